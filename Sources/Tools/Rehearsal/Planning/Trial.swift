// What the operator asks for, and the trials that follow from it.

import Base

package enum Fault: Hashable, Sendable {
  case stop, kill, stall, loss
  /// A systemd service is stopped.
  case unit(String)

  /// Reads `stop`, `kill`, `stall`, `loss` or `unit=NAME`.
  package init?(_ word: String) {
    if let fault = [Fault.stop, .kill, .stall, .loss].first(where: { $0.word == word }) {
      self = fault
      return
    }
    let name = String(word.dropFirst("unit=".count))
    // systemctl would take other characters for a pattern or a path.
    let isPlain: Bool = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.@:".contains($0)) }
    guard word.hasPrefix("unit="), isPlain, !name.isEmpty, !name.hasPrefix("-") else { return nil }
    self = .unit(name.hasSuffix(".service") ? name : name + ".service")
  }

  var word: String {
    switch self {
    case .stop: "stop"
    case .kill: "kill"
    case .stall: "stall"
    case .loss: "loss"
    case .unit: "unit"
    }
  }

  /// Whether the guardian ends the fault, so that the groups may return unasked.
  var healsItself: Bool { self == .kill || self == .stall }

  /// The service that the fault acts on.
  var service: String { if case .unit(let name) = self { name } else { "batond.service" } }
}

package struct DrillOptions: Sendable {
  /// Nil for all groups that need not be named.
  package var group: String?
  package var faults: [Fault] = []
  /// Replace the ports of the probes.
  package var ports: [UInt16] = []
  package var budget: Duration?
  /// Whether a fault may move groups with hooks or a provider.
  package var allowsHooks: Bool = false
  package var isDryRun: Bool = false
  /// Whether the drill would have to ask, and has no terminal.
  package var needsYes: Bool = false
  /// How long to wait for routers, a cloud, or a node's recovery.
  package var timeout: Duration = .seconds(30)

  package init() {}
}

/// One disturbance of a master and its undoing. Each half is a measured step.
struct Trial: Hashable, Sendable {
  enum Action: Hashable, Sendable {
    case handover(to: String)
    case fault(Fault)
  }

  let action: Action
  let master: String
  /// The groups that are measured.
  let groups: [String]
  /// The other groups that the master serves, if the action can move them.
  var others: [String] = []
  /// Those of both that are handed back; anycast returns by itself.
  var returning: [String] = []
  /// The VIPs of both.
  var addresses: [IPAddress] = []
  /// How long the cluster may take to move the groups.
  var moveTime: Duration = .zero
  /// How long it takes until every probe has tried a stopped service.
  var noticeTime: Duration = .zero
  /// How long clients may then stay without an answer.
  var followTime: Duration = .zero
  /// How long the master may take to recover and get the groups back.
  var returnTime: Duration = .zero

  var fault: Fault? { if case .fault(let fault) = action { fault } else { nil } }

  /// The times are not compared. They follow the master's timeout, and have room for any change that a stall makes.
  func hasSameEffect(as other: Trial) -> Bool {
    (action, master, groups, others, returning, addresses)
      == (other.action, other.master, other.groups, other.others, other.returning, other.addresses)
  }

  /// How long the master waits for the drill once the action is done.
  var holdTime: Duration { moveTime + followTime + .seconds(10) }

  /// The latest start of the undoing, counted from the start of the action, which may take `moveTime`.
  var deadline: Duration { moveTime + holdTime }

  var title: String {
    switch action {
    case .handover(let standby): "hand \(abridged(groups, to: 3)) to \(standby)"
    case .fault(.stop): "stop the agent on \(master)"
    case .fault(.kill): "kill the agent on \(master)"
    case .fault(.stall): "stall the agent on \(master)"
    case .fault(.loss): "lose \(master)"
    case .fault(.unit(let name)): "stop \(name) on \(master)"
    }
  }

  /// The title for people. Scripts match `title` in the JSON, which therefore keeps its wording.
  var description: String { fault == .loss ? "simulate a power failure of \(master)" : title }

  var returnTitle: String { "back to \(master)" }
}
