// The old master's half of a `TransitCheck`. A reply from the kernel would be routed to the foreign address.

import Base
import Journal
import LinuxNetwork
import NIOPosix
import Synchronization
import System

/// Answers probes for the VIPs that this node has just offered, on a thread of its own. Any thread may use it.
final class TransitResponder: Sendable {
  private struct State {
    /// Until when each VIP is answered for.
    var offered: [IPAddress: Instant] = [:]
    var isListening: Bool = false
  }

  private let kernel: Kernel
  private let journal: JournalService
  /// A thread separate from the forwarder's, which may itself be waiting for the peer's answer.
  private let thread: NIOThreadPool = .started()
  private let state = Mutex(State())

  /// How long probes are answered. This exceeds the time that a handover offer stays open, not counting hooks.
  private static let offerTime: Duration = .seconds(3)

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  /// Starts answering transit probes for these VIPs.
  ///
  /// - Parameter delay: The longest that the successor may take before it asks.
  func answer(for vips: [IPAddress], after delay: Duration) {
    let end: Instant = BootClock.now + delay + Self.offerTime
    let isListening: Bool = state.withLock { (state: inout State) -> Bool in
      for vip in vips { state.offered[vip] = end }
      return exchange(&state.isListening, with: true)
    }
    guard !isListening else { return }
    thread.submit { [self] _ in
      do throws(SystemError) {
        try listen()
      } catch {
        state.withLock { $0 = State() }
        journal.warn("\(error): the successor cannot check its path to this node, so the move resets connections")
      }
    }
  }

  private func listen() throws(SystemError) {
    let socket = try TransitSocket()
    while expireOffers() {
      var links: EthernetLinks?
      for (probe, index) in socket.read(within: .milliseconds(200)) where !probe.isAnswer && isOffered(probe.vip) {
        if links == nil { links = try EthernetLinks() }
        guard let own = links?.receiver(of: index), [own.hardwareAddress, .broadcast].contains(probe.destination) else {
          continue
        }
        _ = kernel.transmit(probe.answer(from: own.hardwareAddress).frame, on: own.index)
      }
    }
  }

  private func isOffered(_ vip: IPAddress) -> Bool { state.withLock { $0.offered[vip] != nil } }

  /// Removes the expired offers, and returns whether any remain.
  private func expireOffers() -> Bool {
    let now: Instant = BootClock.now
    return state.withLock { (state: inout State) -> Bool in
      state.offered = state.offered.filter { $0.value > now }
      state.isListening = !state.offered.isEmpty
      return state.isListening
    }
  }
}
