// A real node with its driver, on a loop and a clock that a test moves. What the node wants done is written down and not done.

import Base
import Control
import Election
import NIOCore
import NIOEmbedded
import Settings

@testable import Agent

/// Writes down what it is to carry out.
final class RecordingHost: EffectHandler {
  var now = Instant(nanoseconds: 1_000_000_000_000)
  private(set) var effects: [Effect] = []
  /// Called with each effect; how the lease was lost, if it was.
  var carryingOut: (Effect) -> LeaseLoss? = { _ in nil }

  /// What has arrived, and has not been read.
  var unread: [Input] = []

  func readPending(into driver: NodeDriver) {
    while !unread.isEmpty { driver.handle(unread.removeFirst()) }
  }

  func carryOut(_ effect: Effect, for driver: NodeDriver) -> LeaseLoss? {
    effects.append(effect)
    return carryingOut(effect)
  }

  /// What was carried out since the last call.
  func take() -> [Effect] {
    defer { effects = [] }
    return effects
  }
}

/// `alpha` and its driver. Nobody hears of the other nodes.
struct DriverStage {
  static let address = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "eth0")
  static let group = WireID(name: "web")

  let loop = EmbeddedEventLoop()
  let host = RecordingHost()
  let driver: NodeDriver

  static func settings(hooks: [Hook: HookCommand] = [:]) -> ClusterSettings {
    var group = GroupSettings(
      name: "web",
      virtualAddresses: [address],
      priorities: [200, 100, 50],
      preempt: true,
      preemptDelay: .zero,
      probes: []
    )
    group.hooks = hooks
    return ClusterSettings(
      cluster: "test",
      interval: .milliseconds(100),
      port: 7112,
      nodes: ["alpha", "beta", "gamma"].enumerated().map { position, name in
        NodeSettings(name: name, addresses: [IPAddress(v4: 0x0a00_0001 + UInt32(position))])
      },
      here: 0,
      groups: [group]
    )
  }

  init() {
    driver = NodeDriver(
      Node(settings: Self.settings(), bootID: 1, at: host.now),
      on: loop,
      host: host,
      clock: { [host] in host.now }
    )
  }

  /// Lets time pass, without any lateness, until a condition holds; whether it does within ten seconds.
  func pass(until isReached: () -> Bool) -> Bool {
    for _ in 0..<10_000 {
      if isReached() { return true }
      passMillisecond()
    }
    return false
  }

  func passMillisecond() {
    host.now = host.now + .milliseconds(1)
    loop.advanceTime(by: .milliseconds(1))
  }

  /// Answers the last request to change addresses, once there is one.
  func answerAddresses() -> Bool {
    var operation: UInt64?
    let isAsked = pass {
      for effect in host.effects {
        switch effect {
        case .addAddresses(_, let number, _), .removeAddresses(_, let number, _): operation = number
        default: break
        }
      }
      return operation != nil
    }
    guard isAsked, let operation else { return false }
    _ = host.take()
    driver.handle(.addressesChanged(group: Self.group, operation: operation, failure: nil))
    return true
  }

  /// Starts the node, and has it take the group that no peer holds. Whether it did.
  func becomeMaster() -> Bool {
    driver.handle(.start)
    // What an earlier incarnation may have left goes, and then the address comes.
    guard answerAddresses(), answerAddresses() else { return false }
    _ = host.take()
    return driver.status.groups[0].isHolding
  }
}

extension Effect {
  /// What a test compares where the rest does not matter.
  var name: String { String("\(self)".prefix { $0 != "(" }) }
}
