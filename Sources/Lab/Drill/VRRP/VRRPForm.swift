// The forms in which VRRP is spoken, and what speaks it.

import Testbed

/// One way to speak VRRP.
package enum VRRPForm: String, CaseIterable, Sendable {
  case version2 = "v2"
  case version2Unicast = "v2-unicast"
  case version3 = "v3"
  case version3Unicast = "v3-unicast"
  case version3IPv6 = "v3-ipv6"

  var version: Int { self == .version2 || self == .version2Unicast ? 2 : 3 }
  var isUnicast: Bool { self == .version2Unicast || self == .version3Unicast }
  /// FRR has none, and it takes part in the other forms.
  var hasPassword: Bool { self == .version2Unicast }
  /// The advertisements go over IPv6 then, and the clients' address moves along.
  var isIPv6: Bool { self == .version3IPv6 }

  /// The number of the virtual router.
  static let router = 51
  /// The virtual router's own address in IPv6, which it names first.
  static let linkLocalAddress = "fe80::51"
  /// Where a probe fails, so much is taken from the priority.
  static let weight = 150
}

/// A product that speaks VRRP on one host.
protocol VRRPRouter: Sendable {
  /// Its name, as in the table.
  var name: String { get }
  /// How long it takes to serve what it is master of.
  var takeover: Duration { get }
  /// Why it cannot speak in a form; nil when it can.
  func obstacle(to form: VRRPForm) -> String?
  /// Configures and starts it on a host.
  func start(_ form: VRRPForm, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess
  /// Whether it says that it is master, or a backup.
  func stands(on host: Host, asMaster: Bool) -> Bool
}

/// Two routers, one on each host of a lab: the first is to be master.
struct RouterPair: FailoverAgent {
  let form: VRRPForm
  let first: any VRRPRouter
  let second: any VRRPRouter

  var name: String { "\(first.name) + \(second.name)" }
  let meanIntervalShare = 1.0
  let guardian: String? = nil

  private func router(of host: Host) -> any VRRPRouter { host.number == 0 ? first : second }

  func obstacle(to scenario: Scenario) -> String? { nil }

  func start(on host: Host, in lab: Lab, plan: ClusterPlan) throws(DrillError) -> ChildProcess {
    try router(of: host).start(form, on: host, in: lab)
  }

  func hasSettled(master: Host, backups: [Host], plan: ClusterPlan) -> Bool {
    ([master] + backups).allSatisfy { router(of: $0).stands(on: $0, asMaster: $0 == master) }
  }

  func stateChanges(on host: Host) -> Int { 0 }

  func handOver(from: Host, to: Host) throws(DrillError) {
    throw DrillError("hand over", "a group", "VRRP has no handover")
  }
}
