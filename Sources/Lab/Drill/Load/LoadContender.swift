// The products of `failover-drill measure load`, configured as a new user would have them.

import Base
import Glibc
import Testbed

/// A product and the origin of its configuration.
package enum LoadContender: Sendable {
  /// The programs that are judged, with the file of their own `baton init`.
  case baton(Baton)
  /// The same programs with the file that another build's `baton init` writes.
  case upgraded(Baton, from: Baton)
  /// Another build, with the file of its own `baton init`.
  case baseline(Baton)
  /// Its defaults, and a check that the service's process exists.
  case keepalived(Keepalived)

  var name: String {
    switch self {
    case .baton, .keepalived: agent.name
    case .upgraded: "earlier file"
    case .baseline: "baseline"
    }
  }

  var agent: any FailoverAgent {
    switch self {
    case .baton(let baton), .upgraded(let baton, _), .baseline(let baton): baton
    case .keepalived(let keepalived): keepalived
    }
  }

  var isJudged: Bool { if case .baton = self { true } else { false } }

  /// A row of the table. Only the judged programs have a budget.
  func finding(
    in situation: LoadSituation,
    _ measured: String,
    figures: [String: Double],
    budget: (text: String, isKept: Bool)? = nil
  ) -> Finding {
    let judged: (text: String, isKept: Bool)? = isJudged ? budget : nil
    return Finding(
      subject: "\(situation.rawValue), \(name)",
      measured: measured,
      budget: judged?.text ?? "",
      passed: judged?.isKept,
      figures: figures
    )
  }
}

/// Starts a contender beside a service that runs already.
struct LoadSetup: ClusterSetup {
  let situation: LoadSituation
  /// The process that serves the clients on each host, in the order of the hosts.
  var services: [ChildProcess] = []
  /// Moves count from this moment.
  var settled: Instant = MonotonicClock.now

  static let polling: (timeout: Duration, pause: Duration) = (.seconds(60), .milliseconds(20))

  func launch(_ contender: LoadContender, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    switch contender {
    case .baton(let baton), .baseline(let baton): return try start(baton, withFileOf: baton, on: host, in: lab)
    case .upgraded(let baton, let author): return try start(baton, withFileOf: author, on: host, in: lab)
    case .keepalived(let keepalived):
      let side = SurroundedLab.Side(address: Lab.virtualAddress, interface: Host.interface(path: 0))
      let check: String = "/bin/kill -0 \(services[host.number].pid)"
      return try keepalived.start(Keepalived.defaults(of: host, sides: [side], check: check), on: host, in: lab)
    }
  }

  private func start(_ baton: Baton, withFileOf author: Baton, on host: Host, in lab: Lab) throws(DrillError)
    -> ChildProcess
  {
    let path: String = lab.directory + "/baton.yaml"
    if access(path, F_OK) != 0 {
      // `init` insists that the host has the name of its node.
      var command: [String] = ["ip", "netns", "exec", host.namespace, "unshare", "--uts", "sh", "-ec"]
      command += ["hostname \"$0\"; exec \"$@\"", host.name, author.tool, "init", "--yes", "--output", path]
      command += ["--address", "\(Lab.virtualAddress)/\(Lab.prefixLength)", "--probe", "\(Service.port)"]
      try Tool.run(command + lab.hosts.flatMap { ["--node", "\($0.name)=\($0.addresses[0])"] })
    }
    guard var text = Files.text(of: path) else { throw .system("read", path) }
    // All hosts share one process table, where the name alone would also find the services of the others.
    let pidFile: String = host.directory + "/service.pid"
    try Files.write("\(services[host.number].pid)\n", to: pidFile)
    for name in ["haproxy", "nginx"] {
      text = text.replacing("process: \"\(name)\"", with: "process: { name: \(name), pidfile: \(pidFile) }")
    }
    try Files.write(text + "node: \(host.name)\n", to: baton.configurationPath(on: host))
    try Tool.run(["cp", lab.directory + "/key", host.directory])
    return try baton.start(on: host, workspace: lab.workspace)
  }
}
