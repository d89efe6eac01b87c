// The ordinary events that the judge understands, and the hosts that they hit. In a scenario:
//
//     inflict stall 1s on master
//     inflict cut 1s 6 times on standby

/// Something that goes wrong on a host, and ends by itself.
package struct Fault: Hashable, Sendable, CustomStringConvertible {
  package enum Kind: String, Hashable, Sendable, CaseIterable {
    /// Agent and guardian do not run.
    case stall
    /// The host stands still, and its clock too, as a paused virtual machine does.
    case pause
    /// The host sleeps, and its clock goes on.
    case suspend
    /// The switch drops the host's frames.
    case cut
    /// The agent is killed, and its guardian starts another.
    case kill
    /// The agent is stopped, and started again.
    case restart
    case reboot
    case power
    /// The service refuses connections, never answers, or answers with errors.
    case crash = "service-crash"
    case hang = "service-hang"
    case errors = "service-errors"
    case reload
    /// Somebody without the key sends replayed, altered and forged heartbeats.
    case forgery

    /// The state that it puts the service in; nil if it is no fault of the service.
    var service: Command.Service? {
      switch self {
      case .crash: .ill
      case .hang: .hung
      case .errors: .erring
      default: nil
      }
    }

    /// Whether the host keeps its connections, and returns without having been told to leave.
    var isHiccup: Bool { [.stall, .pause, .suspend, .cut, .kill].contains(self) }
    /// Whether it keeps nothing from working.
    var isHarmless: Bool { self == .reload || self == .forgery }
  }

  package var kind: Kind
  package var span: Duration
  package var times: Int

  package init(_ kind: Kind, _ span: Duration = .zero, times: Int = 1) {
    (self.kind, self.span, self.times) = (kind, span, times)
  }

  init?(_ words: inout Words) {
    guard let kind = words.choice(Kind.self) else { return nil }
    self.init(kind, words.span() ?? .zero)
    guard let count = words.number() else { return }
    guard count > 1, words.take("times") else { return nil }
    times = count
  }

  package var description: String {
    kind.rawValue + (span > .zero ? " \(span.spelled)" : "") + (times > 1 ? " \(times) times" : "")
  }
}

/// The hosts that a fault hits.
package enum Victim: Hashable, Sendable, CustomStringConvertible {
  /// As clients see the cluster when the fault is inflicted.
  package enum Role: String, Hashable, Sendable, CaseIterable {
    case master
    /// The best of the other nodes with a priority, and the next one.
    case standby
    case secondStandby = "second-standby"
    case witness
    case all
    /// All hosts, and the master recovers before or after the others. Its service also fails last or first.
    case allMasterFirst = "all-master-first"
    case allMasterLast = "all-master-last"
  }

  case role(Role)
  case host(Int)

  init?(_ words: inout Words) {
    guard words.take("on"), let victim = words.host().map(Self.host) ?? words.choice(Role.self).map(Self.role) else {
      return nil
    }
    self = victim
  }

  package var description: String {
    switch self {
    case .role(let role): role.rawValue
    case .host(let host): Plan.names[host]
    }
  }
}
