// Blocking queries from the connections' thread, each run as a short task on the heartbeat loop.

import Base
import ConnectionFeed
import Connections
import Election
import Heartbeats
import NIOCore
import Settings
import Wire

/// Access to the node's state for a thread that may block.
struct NodeView: Sendable {
  /// The parts of the node's state that seldom change.
  struct Facts: Sendable {
    let settings: ClusterSettings
    let bootID: UInt64
    let peers: [PeerSession]
    let keys: KeyChoice
    /// The heartbeat socket of each path.
    let sockets: [HeartbeatSocket]
  }

  private let node: NIOLoopBound<(driver: NodeDriver, transport: HeartbeatTransport)>

  /// The most groups that one task on the heartbeat loop examines.
  private static let groupsAtOnce: Int = 64

  /// To be called on the heartbeat loop.
  init(_ driver: NodeDriver, _ transport: HeartbeatTransport) {
    node = NIOLoopBound((driver, transport), eventLoop: driver.eventLoop)
  }

  /// Fetches the facts from the heartbeat loop. Nil if that loop has shut down.
  var facts: Facts? {
    try? node.eventLoop.submit { [node] in
      let (driver, transport) = node.value
      return Facts(
        settings: driver.settings,
        bootID: driver.bootID,
        peers: driver.peers,
        keys: transport.keys,
        sockets: transport.sockets
      )
    }.wait()
  }

  func holders(of groups: Set<String>) -> [String: Holder] {
    let names: [String] = Array(groups)
    var holders: [String: Holder] = [:]
    for start in stride(from: 0, to: names.count, by: Self.groupsAtOnce) {
      let part: ArraySlice<String> = names[start...].prefix(Self.groupsAtOnce)
      let answers: [Holder]? = try? node.eventLoop.submit { [node] in
        let driver: NodeDriver = node.value.driver
        return part.map {
          driver.status(of: WireID(name: $0))?.holder(here: driver.settings.here, driver.peers) ?? .nobody
        }
      }.wait()
      holders.merge(zip(part, answers ?? [])) { $1 }
    }
    return holders
  }

  /// Waits up to a second for the kernel thread to finish the jobs submitted so far.
  func awaitKernel(_ kernel: Kernel) {
    let done: EventLoopPromise<Void> = node.eventLoop.makePromise()
    let timer: Scheduled<Void> = node.eventLoop.scheduleTask(in: .seconds(1)) { done.succeed() }
    kernel.perform { done.succeed() }
    try? done.futureResult.wait()
    timer.cancel()
  }
}
