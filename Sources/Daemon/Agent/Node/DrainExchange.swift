// Carries the drains of real servers between the nodes, in the spare room of heartbeats. The election does not see them.

import Base
import Heartbeats
import NIOCore
import Settings
import System

/// Exchanges server drains with the peers. Used on the heartbeat loop only.
final class DrainExchange {
  private struct Peer {
    /// A peer that restarts or reloads may lose drains, so what it has confirmed holds only with these two.
    let bootID: UInt64?
    let fingerprint: UInt64
    var drains: PeerDrains
  }

  private let adopt: ([ServerDrainNote]) -> Void
  private var orders: [UInt64: DrainOrder] = [:]
  private var peers: [String: Peer] = [:]
  /// The commands that wait for confirmations.
  private var waiting: [(server: UInt64, until: Instant, completion: @Sendable ([String]) -> Void)] = []
  private var hasTimer: Bool = false

  /// Earlier releases skip the notes, and would never reply.
  private static let firstVersion = Version(0, 6, 0)
  private static let patience: Duration = .seconds(1)
  /// The time between repetitions where regular heartbeats are full or rare.
  private static let pause: TimeAmount = .milliseconds(250)

  /// - Parameter adopt: Receives the notes that are newer than this node's drains.
  init(adopt: @escaping ([ServerDrainNote]) -> Void) { self.adopt = adopt }

  func share(_ new: [DrainOrder], for driver: NodeDriver) {
    orders = Dictionary(new.map { (DrainOrder.key(of: $0.server, in: $0.name), $0) }) { first, _ in first }
    for name in Array(peers.keys) { peers[name]?.drains.review(orders) }
    flush(driver)
  }

  func confirm(_ server: UInt64, for driver: NodeDriver, _ completion: @escaping @Sendable ([String]) -> Void) {
    waiting.append((server, BootClock.now + Self.patience, completion))
    answer(driver)
  }

  /// Returns the heartbeat with as many of its receiver's notes as fit into a datagram that is safe on any path.
  func loaded(_ heartbeat: Heartbeat, to node: Int, for driver: NodeDriver) -> Heartbeat {
    guard !orders.isEmpty, let name = listener(node, driver), peers[name]?.drains.isUpToDate == false else {
      return heartbeat
    }
    var heartbeat: Heartbeat = heartbeat
    let room: Int = (Heartbeat.safeSize - heartbeat.encodedSize) / ServerDrainNote.encodedSize
    heartbeat.serverDrains = peers[name]?.drains.take(atMost: room, of: orders, at: BootClock.now) ?? []
    // A peer that has just started may be about to take a group, so it does not wait if the groups leave no room.
    setTimer(in: room > 0 || heartbeat.groups.isEmpty ? Self.pause : .zero, for: driver)
    return heartbeat
  }

  func hear(_ heartbeat: Heartbeat, for driver: NodeDriver) {
    // A heartbeat from an incarnation that the node has not admitted may be a replay.
    guard let session = driver.peers.first(where: { $0.id == heartbeat.sender }), session.bootID == heartbeat.bootID,
      let name = meet(session, driver)
    else { return }
    peers[name]?.drains.hear(heartbeat.serverDrains, orders)
    let news: [ServerDrainNote] = heartbeat.serverDrains.filter { $0.revision > orders[$0.server]?.revision ?? 0 }
    if !news.isEmpty { adopt(news) }
    setTimer(for: driver)
    answer(driver)
  }

  /// Makes sure that `peers` describes the peer's present incarnation, and returns its name. Nil if it exchanges no drains.
  private func meet(_ session: PeerSession, _ driver: NodeDriver) -> String? {
    guard let report = session.report, report.version >= Self.firstVersion else { return nil }
    let name: String = driver.settings.nodes[session.node].name
    if peers[name]?.bootID != session.bootID || peers[name]?.fingerprint != report.fingerprint {
      peers[name] = Peer(bootID: session.bootID, fingerprint: report.fingerprint, drains: PeerDrains(of: name, orders))
    }
    return name
  }

  /// The name of a peer that would receive notes now.
  private func listener(_ node: Int, _ driver: NodeDriver) -> String? {
    guard driver.isTwoWay(with: node), let session = driver.peers.first(where: { $0.node == node }) else { return nil }
    return meet(session, driver)
  }

  /// Sends a heartbeat without groups to each peer that has notes waiting.
  private func flush(_ driver: NodeDriver) {
    guard !orders.isEmpty else { return }
    for node in driver.settings.peers {
      guard let name = listener(node, driver), peers[name]?.drains.isUpToDate == false else { continue }
      driver.handle(.sendEmpty(to: node))
    }
  }

  /// Ends the wait of each command that all listening peers have confirmed, or whose time is up.
  private func answer(_ driver: NodeDriver) {
    guard !waiting.isEmpty else { return }
    let listeners: [String] = driver.settings.peers.compactMap { listener($0, driver) }
    for command in exchange(&waiting, with: []) {
      var missing: [String] = []
      if let order = orders[command.server] {
        missing = order.peers.filter { peers[$0]?.drains.has(order, of: command.server) != true }
      }
      if BootClock.now < command.until, missing.contains(where: listeners.contains) {
        waiting.append(command)
        setTimer(for: driver)
      } else {
        command.completion(missing)
      }
    }
  }

  private func setTimer(in time: TimeAmount = DrainExchange.pause, for driver: NodeDriver) {
    guard !hasTimer else { return }
    hasTimer = true
    let bound = NIOLoopBound((exchange: self, driver: driver), eventLoop: driver.eventLoop)
    driver.eventLoop.scheduleTask(in: time) { bound.value.exchange.wake(bound.value.driver) }
  }

  private func wake(_ driver: NodeDriver) {
    hasTimer = false
    flush(driver)
    answer(driver)
  }
}

/// The balancing service's thread-safe access to the exchange.
struct DrainHandle: DrainPeers {
  let node: NIOLoopBound<LocalNode>

  func share(_ orders: [DrainOrder]) { node.execute { $0.serverDrains.share(orders, for: $0.driver) } }

  func confirm(_ server: UInt64, _ completion: @escaping @Sendable ([String]) -> Void) {
    node.execute { $0.serverDrains.confirm(server, for: $0.driver, completion) }
  }
}
