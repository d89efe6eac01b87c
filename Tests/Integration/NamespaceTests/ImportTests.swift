// Tests that the same host serves after each failure, under keepalived with its files and under Baton with the imported
// ones.

import Base
import Drill
import Glibc
import Testbed
import Testing

/// Its check scripts start with setgroups(2), which a user namespace made without privilege forbids.
private let canRunKeepalived =
  Tool.find("keepalived") != nil && Files.text(of: "/proc/self/setgroups")?.hasPrefix("allow") ?? true

extension BatonTests {
  @Suite("From keepalived", .enabled(if: canRunKeepalived, "needs keepalived, and its check scripts"))
  struct ImportTests {
    /// One variant of a pair's keepalived configuration.
    struct Setup: Sendable, CustomTestStringConvertible {
      let testDescription: String
      var states = ["MASTER", "BACKUP"]
      var priorities = [101, 100]
      var weight = 0
      /// Another line of each file.
      var extra = ["", ""]
    }

    /// The failures of the serving host. The pair settles after each.
    private enum Step: CaseIterable {
      case start, serviceEnds, serviceReturns, agentStops, agentStarts, powerOff, powerReturns
    }

    /// Starts and ends one product on a host.
    private struct Product {
      let start: (Host) throws -> Void
      let stop: (Host) throws -> Void
      let kill: (Host) throws -> Void
    }

    /// This is several times as long as either product needs for any step.
    private static let patience = Duration.milliseconds(3500)

    @Test(
      "The same host serves under either",
      arguments: [
        Setup(testDescription: "a weight that is added", weight: 2),
        Setup(
          testDescription: "a weight that is taken away, and nopreempt",
          states: ["BACKUP", "BACKUP"],
          weight: -20,
          extra: ["nopreempt", "nopreempt"]
        ),
        Setup(testDescription: "nopreempt beside MASTER, where it is ignored", extra: ["nopreempt", ""]),
      ]
    )
    func sameHost(setup: Setup) throws {
      var passages: [[String]] = []
      try Cluster.inLab { pair in
        let files = try write(setup, in: pair)
        passages.append(try pass(pair, keepalived(pair, files)))
      }
      try Cluster.inLab { pair in
        try importFiles(try write(setup, in: pair), in: pair)
        passages.append(try pass(pair, baton(pair)))
      }
      #expect(passages[0] == passages[1], "first keepalived, then Baton")
      #expect(Set(passages[0]).count > 1, "nothing ever moved: \(passages[0])")
    }

    @Test("Hosts change over with one short outage, in the order that the import prints")
    func changeOver() throws {
      try Cluster.inLab { pair in
        let files = try write(Setup(testDescription: ""), in: pair)
        try importFiles(files, in: pair)
        let services = try pair.hosts.map { try service(on: $0, in: pair) }
        defer { services.forEach { $0.end() } }
        let (old, new) = (try keepalived(pair, files), baton(pair))
        for host in pair.hosts { try old.start(host) }
        try pair.wait(for: "keepalived to serve") { pair.has(Lab.virtualAddress, pair.alpha) }

        try old.stop(pair.beta)
        #expect(pair.has(Lab.virtualAddress, pair.alpha))
        let start = MonotonicClock.now
        try old.stop(pair.alpha)
        try new.start(pair.alpha)
        try pair.wait(for: "Baton to serve") { pair.has(Lab.virtualAddress, pair.alpha) }
        // It takes a second or two, and longer on a busy machine.
        #expect(MonotonicClock.now - start < .seconds(5))
        try new.start(pair.beta)
        try pair.waitUntilSettled(master: pair.alpha)
      }
    }

    /// Makes Baton's file of each host.
    private func importFiles(_ files: [String], in pair: Cluster<DaemonPlan>) throws {
      let result = pair.lab.directory + "/imported.yaml"
      let (status, output) = try Cluster.baton(["import", "keepalived"] + files + ["--output", result])
      try #require(status == 0, "\(output)")
      let text = try #require(Files.text(of: result))
      // In the lab all hosts have one name.
      for host in pair.hosts {
        try Files.write("node: \(host.name)\n\(text)", to: pair.configurationPath(on: host))
      }
    }

    // MARK: The products

    private func baton(_ pair: Cluster<DaemonPlan>) -> Product {
      Product(
        start: { try pair.start(on: $0) },
        stop: { try pair.end($0, by: SIGTERM) },
        kill: { try pair.end($0, by: SIGKILL) }
      )
    }

    private func keepalived(_ pair: Cluster<DaemonPlan>, _ files: [String]) throws -> Product {
      let program = try #require(Tool.find("keepalived"))
      let running = Running()
      return Product(
        start: { host in
          running.processes[host] = try pair.startProgram(
            [
              program, "--dont-fork", "--vrrp", "--log-console", "--no-syslog", "--use-file", files[host.number],
              "--pid",
              host.directory + "/keepalived.pid", "--vrrp_pid", host.directory + "/vrrp.pid",
            ],
            on: host
          )
        },
        stop: { host in
          let process = try #require(running.processes[host])
          process.signal(SIGTERM)
          try #require(process.waitForEnd(atMost: .seconds(10)))
        },
        kill: { host in try #require(running.processes[host]).end() }
      )
    }

    private final class Running {
      var processes: [Host: ChildProcess] = [:]
    }

    // MARK: The passage

    /// Goes through all steps, and returns the holder of the address after each.
    private func pass(_ pair: Cluster<DaemonPlan>, _ product: Product) throws -> [String] {
      var services = try pair.hosts.map { try service(on: $0, in: pair) }
      defer { services.forEach { $0.end() } }
      try pair.wait(for: "the services to listen") { services.allSatisfy(\.isListening) }
      var victim = pair.alpha
      var holders: [String] = []
      for step in Step.allCases {
        switch step {
        case .start:
          // With `nopreempt`, the first master stays.
          try product.start(pair.alpha)
          try pair.wait(for: "the first host to serve") { pair.has(Lab.virtualAddress, pair.alpha) }
          try product.start(pair.beta)
        case .serviceEnds: services[victim.number].end()
        case .serviceReturns: services[victim.number] = try service(on: victim, in: pair)
        case .agentStops: try product.stop(victim)
        case .agentStarts, .powerReturns: try product.start(victim)
        case .powerOff:
          try product.kill(victim)
          // Whatever the kernel still has is gone, too. A leftover gate would make this a hiccup.
          try pair.nft(victim, "flush", "ruleset")
          for line in [pair.line(about: Lab.virtualAddress, on: victim)].compactMap(\.self) {
            let address = line.split(separator: " ").first { $0.hasPrefix(Lab.virtualAddress) }.map(String.init) ?? ""
            try pair.ip(victim.namespace, "address", "del", address, "dev", "eth0")
          }
        }
        MonotonicClock.sleep(for: Self.patience)
        let now = pair.hosts.filter { pair.has(Lab.virtualAddress, $0) }
        holders.append(now.map(\.name).joined(separator: " and "))
        // The next failure hits the current master, once the last victim has recovered.
        if [.start, .serviceReturns, .agentStarts].contains(step), let holder = now.first { victim = holder }
      }
      return holders
    }

    private func service(on host: Host, in pair: Cluster<DaemonPlan>) throws -> Service {
      try Service(on: host, workspace: pair.lab.workspace)
    }

    // MARK: The files

    /// Writes keepalived's file of each host.
    private func write(_ setup: Setup, in pair: Cluster<DaemonPlan>) throws -> [String] {
      try pair.hosts.map { host in
        let path = host.directory + "/keepalived.conf"
        let peers = pair.hosts.filter { $0 != host }.map { $0.addresses[0] }.joined(separator: " ")
        let text = """
          global_defs {
            router_id \(host.name)
            script_user root
            vrrp_version 3
          }
          vrrp_script web {
            script "bash -c '</dev/tcp/127.0.0.1/\(Service.port)'"
            interval 1
            weight \(setup.weight)
          }
          vrrp_instance VI_1 {
            state \(setup.states[host.number])
            interface eth0
            virtual_router_id 51
            priority \(setup.priorities[host.number])
            advert_int 0.3
            \(setup.extra[host.number])
            unicast_src_ip \(host.addresses[0])
            unicast_peer { \(peers) }
            virtual_ipaddress { \(Lab.virtualAddress)/\(Lab.prefixLength) }
            track_script { web }
          }

          """
        try Files.write(text, to: path)
        return path
      }
    }
  }
}
