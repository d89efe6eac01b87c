// The lease gate of a host's kernel: a set of addresses that is worth something only while a timed lease lives. The lease
// is a chain: what has run out cannot be renewed, only begun anew, with nothing open.
//
// The kernel counts in ticks, from the last tick that it has seen and in whole ones: a lease ends up to two ticks early.
// A real tick can be late, which the model leaves out. The kernel does not count while the host sleeps. A packet renews
// the lease with the longest of the gate's timeouts that fits, and a transaction where none does.

import Base
import Election
import Settings

/// What nf_tables does for a host.
struct Gate {
  /// When each lease ends, in the world's time; nil when none was begun.
  private var ends = PerLease<Int64?>(nil)
  private(set) var open: [VirtualAddress] = []
  /// Those of the open addresses for which only TCP gets through.
  private(set) var draining: [VirtualAddress] = []
  /// The addresses that need a quorum lease.
  var elected: Set<VirtualAddress> = []
  /// Whether an agent has set the table up and not removed it.
  var isInstalled = false

  private func isAlive(_ kind: LeaseKind, at now: Int64) -> Bool { ends[kind].map { now < $0 } ?? false }

  /// Whether TCP to an address gets through, and unless it is draining, all else.
  func lets(_ address: VirtualAddress, at now: Int64) -> Bool {
    isAlive(.node, at: now) && open.contains(address) && (!elected.contains(address) || isAlive(.quorum, at: now))
  }

  /// When something may close by itself next; nil when nothing will.
  func nextEnd(after now: Int64) -> Int64? { [ends.node, ends.quorum].compactMap { $0 }.filter { $0 > now }.min() }

  /// The moment of the world's time at which the kernel ends a lease that is to end then.
  private static func end(_ until: Instant, _ clock: Clock, at now: Int64, by timeouts: RenewalTimeouts? = nil)
    -> Int64?
  {
    let tick = Timing.kernelTick.nanoseconds
    let time = clock.time(at: now)
    // One tick more than the agent reckons with, since two may be lost.
    let asked: Duration = until - time + Timing.kernelTick
    let span: Int64 = (timeouts?.longest(within: asked)?.timeout ?? asked).nanoseconds
    guard span > 0 else { return nil }
    return clock.moment(of: Instant(nanoseconds: time.nanoseconds / tick * tick + span / tick * tick))
  }

  mutating func begin(_ kind: LeaseKind, until: Instant, _ clock: Clock, at now: Int64) -> Bool {
    if kind == .node { (open, draining) = ([], []) }
    ends[kind] = Self.end(until, clock, at: now)
    return ends[kind] != nil
  }

  /// Whether the lease was still alive, and is for longer now.
  mutating func renew(
    _ kind: LeaseKind,
    until: Instant,
    _ clock: Clock,
    at now: Int64,
    by timeouts: RenewalTimeouts? = nil
  ) -> Bool {
    guard isAlive(kind, at: now), let end = Self.end(until, clock, at: now, by: timeouts) else { return false }
    ends[kind] = end
    return true
  }

  mutating func open(_ addresses: [VirtualAddress]) {
    for address in addresses where !open.contains(address) { open.append(address) }
    draining.removeAll { addresses.contains($0) }
  }

  mutating func drain(_ addresses: [VirtualAddress]) {
    draining += addresses.filter { open.contains($0) && !draining.contains($0) }
  }

  mutating func close(_ addresses: [VirtualAddress]) {
    open.removeAll { addresses.contains($0) }
    draining.removeAll { addresses.contains($0) }
  }

  /// Closes everything.
  mutating func end() { (ends, open, draining) = (PerLease(nil), [], []) }

  /// Nothing was counted for a while.
  mutating func sleep(for span: Int64) {
    for kind in LeaseKind.allCases { ends[kind] = ends[kind].map { $0 + span } }
  }
}
