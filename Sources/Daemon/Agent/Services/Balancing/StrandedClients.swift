// Tells the clients of lost real servers to reconnect. A filter answers their next packet with a reset or an ICMP error,
// and tickles draw that packet from TCP clients that only wait. Docs/Design/Connections.md#failed-real-servers

import Balancing
import Base
import Connections
import Glibc
import LinuxNetwork
import Synchronization
import System

/// The lost servers of one group.
struct LostServers: Hashable, Sendable {
  let group: String
  let addresses: [VirtualAddress]
  let servers: [LostServer]
}

/// Resets the connections of lost servers on a thread of its own, which runs only while there is work. Any thread may use it.
final class StrandedClients: Sendable {
  private struct State {
    /// Nil before the first call, which removes a filter that an earlier agent has left.
    var lost: [LostServers]?
    var isRunning: Bool = false
    var isOver: Bool = false
  }

  private let state = Mutex(State())
  private let cluster: String
  private let warn: @Sendable (String) -> Void

  /// The pauses after the rounds of tickles, which are repeated since any of three packets may be lost.
  private static let pauses: [Duration] = [.seconds(1), .seconds(4), .zero]
  private static let shutdownTimeout: Duration = .seconds(1)

  init(cluster: String, warn: @escaping @Sendable (String) -> Void) { (self.cluster, self.warn) = (cluster, warn) }

  /// Sets the lost servers of the groups that this host holds. Does not block.
  func follow(_ lost: [LostServers]) {
    state.withLock { (state: inout State) in
      guard !state.isOver, state.lost != lost else { return }
      if !state.isRunning { state.isRunning = SideThread.start { [self] in run() } }
      // Without a thread, the next call tries again.
      if state.isRunning { state.lost = lost }
    }
  }

  /// Removes the filter, and waits briefly for that.
  func finish() {
    if state.withLock({ $0.lost != nil }) { follow([]) }
    state.withLock { $0.isOver = true }
    Self.wait(Self.shutdownTimeout) { state.withLock { $0.isRunning } }
  }

  // MARK: On its own thread

  private func run() {
    let filter = StrandedFilter(cluster: cluster)
    var done: [LostServers]?
    while let lost = next(after: done) {
      var isCurrent: Bool = true
      do throws(SystemError) {
        try reset(lost, with: filter) {
          isCurrent = isCurrent && state.withLock { $0.lost == lost }
          return isCurrent
        }
      } catch {
        warn("\(error): the clients of a failed real server may hang")
      }
      try? filter.reject([])
      done = isCurrent ? lost : nil
    }
  }

  /// The servers to work on; nil if they are those that are done, which ends the thread.
  private func next(after done: [LostServers]?) -> [LostServers]? {
    state.withLock { (state: inout State) -> [LostServers]? in
      state.isRunning = state.lost != done
      return state.isRunning ? state.lost : nil
    }
  }

  /// Returns when IPVS has forgotten the connections, or `goesOn` says that the lost servers have changed.
  private func reset(_ lost: [LostServers], with filter: StrandedFilter, while goesOn: () -> Bool) throws(SystemError) {
    guard !lost.isEmpty else { return }
    let addresses: [VirtualAddress] = lost.flatMap(\.addresses)
    let found: [BalancedConnection] = try StrandedConnections.list(
      of: Set(lost.flatMap(\.servers)),
      to: Set(addresses.map(\.address)),
      limit: ConnectionList.limit,
      while: goesOn
    )
    guard goesOn(), let longest = found.map(\.seconds).max() else { return }
    try filter.reject(found)
    do throws(SystemError) {
      try tickle(found.filter { $0.transport == .tcp }, of: addresses, while: goesOn)
    } catch {
      warn("\(error): clients that wait for a failed real server may hang")
    }
    Self.wait(.seconds(longest), step: 200_000, while: goesOn)
  }

  private func tickle(_ connections: [BalancedConnection], of addresses: [VirtualAddress], while goesOn: () -> Bool)
    throws(SystemError)
  {
    // The tickles after a move have a table too, and either may end first.
    let exemption = TickleExemption()
    try exemption.install(cluster: "\(cluster)/stranded")
    defer { exemption.remove() }
    let byAddress: [IPAddress: [BalancedConnection]] = Dictionary(grouping: connections, by: \.virtual.address)
    for pause in Self.pauses {
      for address in addresses {
        guard let own = byAddress[address.address] else { continue }
        let socket = try TickleSocket(address)
        for (index, entry) in own.enumerated() where goesOn() {
          let flow = Flow(remote: entry.client.address, remotePort: entry.client.port, port: entry.virtual.port)
          for tickle in Tickle.all { _ = socket.send(tickle, for: flow) }
          // A burst would overflow the queues on the way, which other clients share.
          if index % 16 == 15 { usleep(1000) }
        }
      }
      Self.wait(pause, while: goesOn)
    }
  }

  /// - Parameter step: The microseconds between two questions.
  private static func wait(_ time: Duration, step: UInt32 = 20_000, while goesOn: () -> Bool) {
    let end: Instant = BootClock.now + time
    while BootClock.now < end, goesOn() { usleep(step) }
  }
}
