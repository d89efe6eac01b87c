// A service that binds the VIP, on hosts with and without `ip_nonlocal_bind`.

import Drill
import Testbed
import Testing

extension BatonTests {
  @Suite struct BindTests {
    struct Service: Sendable, CustomTestStringConvertible {
      let testDescription: String
      /// The arguments of the script's `serve`, which binds the VIP unless it is given another address.
      var calls = "serve(STREAM)"
      var vip = Lab.virtualAddress
      var hooks: String?
      /// The sysctl that Baton should name.
      var sysctl: String?
    }

    static let ipv4 = "net.ipv4.ip_nonlocal_bind"

    private func run(_ command: String, on host: Host) throws -> String {
      try Tool.run(["ip", "netns", "exec", host.namespace, "sh", "-c", command])
    }

    @Test(arguments: [
      Service(testDescription: "TCP", sysctl: ipv4),
      Service(testDescription: "UDP", calls: "serve(DGRAM)", sysctl: ipv4),
      Service(testDescription: "IPv6", vip: "fd77::100", sysctl: "net.ipv6.ip_nonlocal_bind"),
      Service(testDescription: "IP_FREEBIND", calls: "serve(STREAM, free=1)"),
      Service(testDescription: "the wildcard address", calls: "serve(STREAM, '0.0.0.0')"),
      Service(testDescription: "each address", calls: "serve(DGRAM); serve(STREAM); serve(DGRAM, own)"),
      Service(testDescription: "started by a hook", hooks: "{ master: /bin/true }"),
    ])
    func `a running service is named only if it could not start on a standby`(service: Service) throws {
      try Cluster.inLab { pair in
        let (alpha, isV6) = (pair.alpha, service.vip.contains(":"))
        var plan = DaemonPlan()
        plan.virtualAddresses = [service.vip + (isV6 ? "/64" : "/24")]
        plan.hooks = service.hooks
        try pair.write(plan, on: alpha)
        _ = try run("ip address add \(service.vip) dev eth0 \(isV6 ? "nodad" : "")", on: alpha)
        let script = """
          import socket, time
          STREAM, DGRAM, own, kept = socket.SOCK_STREAM, socket.SOCK_DGRAM, '\(alpha.addresses[0])', []
          def serve(kind, address='\(service.vip)', free=0):
              kept.append(socket.socket(socket.AF_INET6 if ':' in address else socket.AF_INET, kind))
              kept[-1].setsockopt(socket.IPPROTO_IP, 15, free)
              kept[-1].bind((address, 81))
              if kind == STREAM: kept[-1].listen()
          \(service.calls)
          open('\(alpha.directory)/bound', 'w').write('yes')
          time.sleep(60)
          """
        let program = try pair.startProgram(["python3", "-c", script], on: alpha)
        defer { program.end() }
        try pair.wait(for: "the service") { Files.text(of: alpha.directory + "/bound") != nil }
        let output = try pair.check(on: alpha).output
        #expect(output.contains("nonlocal_bind") == (service.sysctl != nil), "\(output)")
        guard let sysctl = service.sysctl else { return }
        #expect(output.contains("run `sysctl \(sysctl)=1`"))
        _ = try run("sysctl -qw \(sysctl)=1", on: alpha)
        #expect(try !pair.check(on: alpha).output.contains("nonlocal_bind"))
      }
    }

    @Test(arguments: ["listener: 81", "tcp: '127.0.0.1:81'", "process: no-such-server"])
    func `every command offers the sysctl for a service that has not started`(probe: String) throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.probes = "{ web: { \(probe) } }"
        try pair.write(plan, on: alpha)
        try pair.start(on: alpha)
        try pair.wait(for: "the status to name it") { pair.group(on: alpha)?.bindProblem != nil }
        let remedy = "run `sysctl \(Self.ipv4)=1`"
        let check = try pair.check(on: alpha)
        #expect(check.output.contains(remedy) && !check.output.contains("warning: web:"), "\(check)")
        #expect(try pair.baton(alpha, "status").output.contains(remedy))
        #expect(try pair.diagnose(on: alpha).output.split(separator: "\n").count { $0.contains(remedy) } == 1)
        _ = try run("sysctl -qw \(Self.ipv4)=1", on: alpha)
        try pair.wait(for: "the note to go") { pair.group(on: alpha).map { $0.bindProblem == nil } ?? false }
      }
    }

    @Test(arguments: ["", "--probe 81"])
    func `init offers the sysctl when it finds no service`(option: String) throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        let nodes = "--node alpha=\(alpha.addresses[0]) --node beta=\(pair.beta.addresses[0])"
        let command =
          "\(BatonTests.programs)/baton init --yes \(nodes) --address \(Lab.virtualAddress)/24 \(option) "
          + "--output \(alpha.directory)/first.yaml"
        let output = try run("unshare --uts sh -c 'hostname alpha; \(command)' 2>&1", on: alpha)
        #expect(output.contains("run `sysctl \(Self.ipv4)=1`"), "\(output)")
      }
    }

    @Test func `the status does not blame the sysctl for a crash`() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        // The second probe keeps the VIP away.
        plan.probes = "{ web: { listener: 81, interval: 100ms, rise: 1, fall: 1 }, bar: { exec: [/bin/false] } }"
        try pair.write(plan, on: alpha)
        let script = "import socket,time; s=socket.create_server(('',81)); time.sleep(60)"
        do {
          let program = try pair.startProgram(["python3", "-c", script], on: alpha)
          defer { program.end() }
          try pair.start(on: alpha)
          try pair.wait(for: "a pass") { pair.group(on: alpha)?.probes.first?.verdict == .passing }
        }
        try pair.wait(for: "a failure") { pair.group(on: alpha)?.probes.first?.verdict == .failing }
        let group = try #require(pair.group(on: alpha))
        #expect(group.bindProblem == nil && group.virtualAddresses.first?.present == false)
      }
    }
  }
}
