// Ways to break beta, the standby.

import Drill
import Glibc
import Testbed

enum StandbyFault: CaseIterable {
  case nothing, otherPriority
  case programMissing, notExecutable, badInterpreter, badInterpreterBehindEnv, carriageReturns, unknownUser
  case providerMissing, providerDenied, probeMissing, probeFails
  case interfaceMissing, interfaceDown, cablePulled, firewallIn, firewallOut
  case otherKey, fileLacksVIP, fileLacksGroup, maintenance, stopped, frozen

  /// These controls show that the lab can fail over, and that `diagnose` can pass.
  var isHarmless: Bool { self == .nothing || self == .otherPriority }

  var isOfHook: Bool {
    [.programMissing, .notExecutable, .badInterpreter, .badInterpreterBehindEnv, .carriageReturns].contains(self)
  }

  func inject(into lab: StandbyLab, hook: String) throws {
    let (pair, beta) = (lab.pair, lab.pair.beta)
    let bin = beta.directory + "/bin/"
    func reload(_ change: (inout DaemonPlan) -> Void) throws {
      var plan = lab.plan
      change(&plan)
      try pair.write(plan, on: beta)
      try pair.reload(beta)
    }
    switch self {
    case .nothing: break
    case .otherPriority: try reload { $0.priorities = [200, 90] }
    case .programMissing: unlink(bin + hook)
    case .notExecutable: chmod(bin + hook, 0o644)
    case .badInterpreter: try Files.write("#!/no/such/shell\n", to: bin + hook)
    case .badInterpreterBehindEnv: try Files.write("#!/usr/bin/env no-such-shell\n", to: bin + hook)
    case .carriageReturns: try Files.write("#!/bin/sh\r\ntrue\r\n", to: bin + hook)
    case .unknownUser: try lab.write(users: "", on: beta)
    case .providerMissing: unlink(bin + "provider")
    case .providerDenied: try Files.write("#!/bin/sh\nexit 77\n", to: bin + "provider")
    case .probeMissing: unlink(bin + "probe")
    case .probeFails: try Files.write("#!/bin/sh\nexit 1\n", to: bin + "probe")
    case .interfaceMissing: try pair.ip(beta.namespace, "link", "del", "v9")
    case .interfaceDown: try pair.ip(beta.namespace, "link", "set", "v9", "down")
    case .cablePulled: try pair.inject(.cablePulled(beta, path: 0))
    case .firewallIn, .firewallOut:
      let chain = self == .firewallIn ? "input" : "output"
      try pair.nft(
        beta,
        "add table inet wall; add chain inet wall shut { type filter hook \(chain) priority 0; policy drop; }"
      )
    case .otherKey:
      try pair.write(keys: [DaemonKey(id: 1)], on: beta)
      try pair.end(beta, by: SIGTERM)
      try lab.start(beta)
    case .fileLacksVIP: try reload { $0.virtualAddresses.removeLast() }
    case .fileLacksGroup:
      try reload { ($0.group, $0.virtualAddresses, $0.provider) = ("mail", ["10.77.0.101/24"], nil) }
    case .maintenance: _ = try pair.baton(beta, "maintenance", "on")
    case .stopped: try pair.end(beta, by: SIGTERM)
    case .frozen: try pair.inject(.freeze(beta))
    }
  }
}
