// Detects foreign hosts that use one of the cluster's addresses, on its own thread. The kernel passes on only packets
// that name such an address, and the thread reads a bounded share of them.

import Base
import Election
import Glibc
import LinuxNetwork
import Settings
import Synchronization
import System

/// Listens for hosts outside the cluster that claim one of its addresses. Any thread may use it.
final class ConflictWatch: Sendable {
  private struct State {
    var addresses: Set<IPAddress> = []
    var peers: Set<IPAddress> = []
    /// The virtual MAC addresses, which any node of the cluster may use.
    var virtual: Set<HardwareAddress> = []
    var expected: Set<PingFrame.Station> = []
  }

  private let listener: ConflictListener
  private let state = Mutex(State())

  init() throws(SystemError) { listener = try ConflictListener() }

  /// Sets the addresses to watch, and those of the peers, whose claims are not conflicts.
  func configure(_ settings: ClusterSettings) throws(SystemError) {
    // Of the node's own addresses only IPv4 ones are watched, since the kernel detects IPv6 duplicates itself.
    let own = settings.node.boundAddresses.filter { $0.family == .v4 && !$0.isLoopback }
    let addresses =
      settings.ownGroups.filter { $0.delivery.link != nil }.flatMap(\.virtualAddresses).map(\.address) + own
    state.withLock { state in
      state.addresses = Set(addresses)
      state.peers = Set(settings.peers.flatMap { settings.nodes[$0].addresses })
      state.virtual = Set(
        settings.groups.flatMap { group in
          group.virtualAddresses.compactMap { group.virtualInterface(of: $0)?.hardwareAddress }
        }
      )
    }
    try listener.listen(for: addresses)
  }

  /// Ignores one claim of each of these hosts until the next call. A link check may ask the master for a VIP each second.
  func expectReplies(from hosts: [PingFrame.Station]) { state.withLock { $0.expected = Set(hosts) } }

  private func takeExpected(_ claim: ConflictListener.Binding) -> Bool {
    state.withLock { $0.expected.remove(PingFrame.Station(claim.address, at: claim.hardwareAddress)) != nil }
  }

  /// Begins to listen. To be called once.
  ///
  /// - Parameter report: Receives the detected conflicts, on the watch's thread.
  func start(report: @escaping @Sendable ([AddressConflict]) -> Void) {
    SideThread.insist { [self] in
      var known: Set<HardwareAddress> = []
      var readAt = BootClock.now
      var pause = Self.shortestPause
      while true {
        let begun = BootClock.now
        let claims = Set(listener.wait().filter { !self.takeExpected($0) })
        // Back off while claims keep arriving.
        pause = BootClock.now - begun < pause ? min(pause * 2, Self.longestPause) : Self.shortestPause
        let state = state.withLock { $0 }
        let relevant = claims.filter {
          state.addresses.contains($0.address) && !state.virtual.contains($0.hardwareAddress)
        }
        if !relevant.isEmpty {
          // A host may resolve a VIP constantly, so do not reread the tables for each of the master's replies.
          if !relevant.allSatisfy({ known.contains($0.hardwareAddress) }) || BootClock.now - readAt > .seconds(5) {
            known = NeighbourTable.ownHardwareAddresses().union(NeighbourTable.hardwareAddresses(of: state.peers))
            readAt = BootClock.now
          }
          let foreign = relevant.filter { !known.contains($0.hardwareAddress) }
          if !foreign.isEmpty {
            report(foreign.map { AddressConflict(address: $0.address, owner: "\($0.hardwareAddress)") })
          }
        }
        usleep(UInt32(pause.nanoseconds / 1000))
      }
    }
  }

  /// The shortest pause after reading address claims. The pause doubles while claims keep arriving.
  private static let shortestPause: Duration = .milliseconds(20)
  private static let longestPause: Duration = .milliseconds(640)
}
