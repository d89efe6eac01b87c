// `baton init` beside real DNAT rules and a service in a network namespace of its own.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite struct InitContainerTests {
    @Test func `init probes the port of a container, but not one that is forwarded to another host`() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        let container = try pair.lab.addHost("container", number: 10, address: "10.77.0.20")
        let inner = "ip -n \(container.namespace)"
        let setup = """
          ip link add veth0 up type veth peer name in0 netns \(container.namespace)
          ip address add 172.17.0.1/24 dev veth0
          \(inner) address add 172.17.0.2/24 dev in0; \(inner) link set in0 up
          nft 'table ip nat { chain in { type nat hook prerouting priority -100;
            tcp dport 8080 dnat to 172.17.0.2:\(Service.port); tcp dport 25 dnat to \(pair.beta.addresses[0]); }; }'
          """
        try Tool.run(["ip", "netns", "exec", alpha.namespace, "sh", "-ec", setup])
        try pair.startServices(on: [container])
        let nodes = "--node alpha=\(alpha.addresses[0]) --node beta=\(pair.beta.addresses[0])"
        let command =
          "hostname alpha; \(BatonTests.programs)/baton init --yes \(nodes) --address \(Lab.virtualAddress)/24 "
          + "--name a --name b --output \(alpha.directory)/first.yaml 2>&1"
        let output = try Tool.run(["ip", "netns", "exec", alpha.namespace, "unshare", "--uts", "sh", "-c", command])
        let probes = output.split(separator: "\n").filter { $0.hasPrefix("  probe ") }
        #expect(probes.count == 1 && output.contains("container-8080, "), "\(output)")
        #expect(output.contains("172.17.0.2:\(Service.port)") && output.contains("It passes"), "\(output)")
        #expect(output.contains("--name takes one value"), "\(output)")
      }
    }
  }
}
