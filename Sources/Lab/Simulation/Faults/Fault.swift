// The ordinary events that the judge understands, and the hosts that they hit. In a scenario:
//
//     inflict stall 1s on master
//     inflict cut 1s 6 times on standby
//     inflict service-hang for good with stalls on master

/// Something that goes wrong on a host.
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
    /// On the VIP's network, it drops the frames that the host sends, those that it would receive, or both.
    case mute, deaf
    case deadPort = "dead-port"
    /// A full queue delays them in one direction.
    case sendQueue = "send-queue"
    case receiveQueue = "receive-queue"
    /// The VIP's interface loses its carrier.
    case carrier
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
    /// While it has the VIP, the service is full, and queues or sheds new clients.
    case full = "service-full"
    case shedding = "service-sheds"
    /// The second probe fails, and the service works.
    case secondProbe = "second-probe"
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

    var load: Command.Load? { self == .full ? .queueing : self == .shedding ? .shedding : nil }

    /// What it does to the host's switch port; nil if it is no fault of the network.
    var port: SwitchPort.Trouble? {
      switch self {
      case .cut: .isolated
      case .mute: .mute
      case .deaf: .deaf
      case .deadPort, .carrier: .dead
      case .sendQueue: .sendQueue
      case .receiveQueue: .receiveQueue
      default: nil
      }
    }

    /// Whether only a probe can notice it.
    var failsProbe: Bool { service != nil || load != nil || self == .secondProbe }
    /// Whether the host keeps its connections, and returns without having been told to leave.
    var isHiccup: Bool { port != nil || [.stall, .pause, .suspend, .kill].contains(self) }
    /// Whether the agent stops in order.
    var isStop: Bool { self == .restart || self == .reboot }
    /// Whether it keeps nothing from working.
    var isHarmless: Bool { self == .reload || self == .forgery }
  }

  package var kind: Kind
  package var span: Duration
  package var times: Int
  /// Whether it never ends. Its span is then the time for which the judge watches it.
  package var isLasting: Bool = false
  /// Whether the host also stalls again and again meanwhile, as one that swaps does.
  package var hasStalls: Bool = false

  package init(_ kind: Kind, _ span: Duration = .zero, times: Int = 1) {
    self.kind = kind
    self.span = span
    self.times = times
  }

  package init(lasting kind: Kind, withStalls: Bool = false) {
    self.init(kind, .seconds(20))
    isLasting = true
    hasStalls = withStalls
  }

  init?(_ words: inout Words) {
    guard let kind = words.choice(Kind.self) else { return nil }
    if words.take("for") {
      guard words.take("good"), kind.failsProbe || kind.port != nil || kind == .power else { return nil }
      self.init(lasting: kind, withStalls: words.take("with"))
      if hasStalls, !words.take("stalls") { return nil }
      return
    }
    self.init(kind, words.span() ?? .zero)
    guard let count = words.number() else { return }
    guard count > 1, words.take("times") else { return nil }
    times = count
  }

  /// Whether the host's peers may miss its heartbeats.
  var isAbsence: Bool { hasStalls || !kind.failsProbe && !kind.isHarmless }

  package var description: String {
    guard !isLasting else { return kind.rawValue + " for good" + (hasStalls ? " with stalls" : "") }
    return kind.rawValue + (span > .zero ? " \(span.spelled)" : "") + (times > 1 ? " \(times) times" : "")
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
