// The products of `failover-drill measure load` and `measure hiccups`, configured as a new user would have them.

import Base
import Testbed

/// A product, and its part in the comparison.
package enum LoadContender: Sendable {
  /// The programs that are judged.
  case baton(Baton)
  /// Another build, with the same file.
  case baseline(Baton)
  /// Its defaults. Under load it also checks that the service's process exists.
  case keepalived(Keepalived)

  var name: String {
    switch self {
    case .baton, .keepalived: agent.name
    case .baseline: "baseline"
    }
  }

  var agent: any FailoverAgent {
    switch self {
    case .baton(let baton), .baseline(let baton): baton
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
    case .baton(let baton), .baseline(let baton): return try baton.start(on: host, in: lab, plan: .plain())
    case .keepalived(let keepalived):
      let side = SurroundedLab.Side(address: Lab.virtualAddress, interface: Host.interface(path: 0))
      let check: String = "/bin/kill -0 \(services[host.number].pid)"
      return try keepalived.start(Keepalived.defaults(of: host, sides: [side], check: check), on: host, in: lab)
    }
  }
}
