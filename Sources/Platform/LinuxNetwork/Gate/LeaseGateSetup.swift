// Putting the gate up around some addresses, and around others.
//
// An address takes the kernel some microseconds, so thousands take longer than a lease has to spare. A change names only what
// differs, then, and a caller that is in a hurry says how many it has time for. The others are a backlog, which `catchUp` works
// off. An address that stays guarded is guarded throughout.

import Base

extension LeaseGate {
  /// Puts the gate up around these addresses, in one step, in place of any that is there already, of an earlier incarnation or of
  /// an agent that died. It is closed, and no lease runs.
  ///
  /// - Parameter most: How many are guarded at once.
  /// - Throws: `refused`.
  package func install(_ addresses: GuardedAddresses, most: Int = .max) throws(LeaseGateError) {
    let first = addresses.first(most)
    var batch = changes.install(addresses, first: first, holding: [], milliseconds: nil, quorum: nil)
    try commit(&batch, .install)
    note(addresses, backlog: addresses.all.dropFirst(most))
  }

  /// Finds out whether the kernel would accept a gate around these addresses, and changes nothing.
  ///
  /// - Throws: `refused`.
  package func rehearse(_ addresses: [VirtualAddress]) throws(LeaseGateError) {
    // A gate that stands is proof enough, and a rollback would hold up its agent's transactions.
    guard !isInstalled else { return }
    let (all, none) = (GuardedAddresses(addresses), GuardedAddresses([]))
    var batch = changes.install(all, first: none, holding: [], milliseconds: nil, quorum: nil)
    batch.omitCommit()
    try commit(&batch, .install)
  }

  /// Whether a gate of this name stands, whichever process put it up.
  package var isInstalled: Bool { (try? list(.lease, in: .ip)) != nil }

  /// Reinstalls a gate that was removed or changed, open for `holding`, with the given lease and quorum lease.
  ///
  /// Unlike all else this opens with no chain to protect it, because the chain went with the tables. So the caller must ask
  /// its own clock whether its lease lives, before the call and again after it, and `end` what came too late.
  ///
  /// - Parameter most: How many are guarded at once.
  /// - Throws: `refused`.
  package func restore(
    _ addresses: GuardedAddresses,
    holding: [VirtualAddress],
    for time: Duration,
    quorum: Duration? = nil,
    most: Int = .max
  ) throws(LeaseGateError) {
    let addresses: GuardedAddresses = withDrain(addresses)
    let milliseconds = try Self.milliseconds(time, .restore)
    // A quorum lease that has almost expired is not restored.
    let rest = quorum.flatMap { try? Self.milliseconds($0, .restore) }
    let first = addresses.first(most)
    let held = holding.filter(first.contains)
    var batch = changes.install(addresses, first: first, holding: held, milliseconds: milliseconds, quorum: rest)
    try commit(&batch, .restore)
    note(addresses, backlog: addresses.all.dropFirst(most))
  }

  /// Lets the gate guard these addresses from now on, in new sets, in one step and without a gap for those that stay.
  ///
  /// - Parameters:
  ///   - addresses: What is guarded from now on.
  ///   - holding: Those of them that are open from now on, while the lease lives.
  ///   - time: Renews the lease, as `renew` does. With nil the lease ends, if there is one, and nothing is held.
  ///   - most: How many of those that are new are guarded at once.
  /// - Throws: With a time `expired`, and the gate remains what it was; `notInstalled`, `refused`.
  package func update(
    _ addresses: GuardedAddresses,
    holding: [VirtualAddress],
    for time: Duration?,
    most: Int = .max
  ) throws(LeaseGateError) {
    let addresses: GuardedAddresses = withDrain(addresses)
    var milliseconds: UInt64?
    if let time { milliseconds = try Self.milliseconds(time, .update) }
    let former = Set(self.addresses.all.map(\.address))
    let later = addresses.all.filter { !former.contains($0.address) }.dropFirst(most)
    let first = addresses.without(Set(later))
    let held = time == nil ? [] : holding.filter(first.contains)
    var batch = changes.update(addresses, first: first, holding: held, milliseconds: milliseconds)
    try commit(&batch, .update)
    note(addresses, backlog: later)
  }

  /// The same in the sets that are there. The lease goes on as it is, and what stays remains open or closed.
  ///
  /// - Returns: Whether it did. It does not where the sets have no room, new ones are less work, or the tables are not its own.
  /// - Throws: `notInstalled`, `refused`.
  package func amend(
    _ addresses: GuardedAddresses,
    most: Int = .max,
    isHeld: (VirtualAddress) -> Bool
  ) throws(LeaseGateError) -> Bool {
    let addresses: GuardedAddresses = withDrain(addresses)
    let (former, room, backlog) = state.withLock { ($0.addresses, $0.room, $0.backlog) }
    guard addresses.counts.fits(into: room), try hasItsMarks() else { return false }
    let (gone, back, new) = addresses.difference(from: former)
    guard gone.count * 2 <= addresses.all.count else { return false }
    let first = addresses.only(back + new.prefix(most))
    var batch = changes.amend(addresses, gone: former.only(gone), first: first, holding: first.all.filter(isHeld))
    try commit(&batch, .update, isCounted: true)
    note(addresses, room: room, backlog: backlog + new.dropFirst(most))
    return true
  }

  /// Takes the gate away, if it is there. From then on the addresses are not guarded: they should be gone by now.
  ///
  /// - Throws: `refused`.
  package func remove() throws(LeaseGateError) { try remove(changes) }

  func remove(_ changes: LeaseGateChanges) throws(LeaseGateError) {
    var batch = changes.remove()
    try commit(&batch, .remove)
  }

  var addresses: GuardedAddresses { state.withLock { $0.addresses } }

  /// The caller's addresses, with what drains of them now.
  func withDrain(_ addresses: GuardedAddresses) -> GuardedAddresses {
    var addresses: GuardedAddresses = addresses
    addresses.drain = state.withLock { $0.addresses.drain }
    addresses.drain.addresses = addresses.drain.addresses.filter(addresses.contains)
    return addresses
  }

  /// - Parameter room: That of sets which were there already.
  private func note(
    _ addresses: GuardedAddresses,
    room: GuardedAddresses.Counts? = nil,
    backlog: ArraySlice<VirtualAddress>
  ) {
    state.withLock { ($0.addresses, $0.room, $0.backlog) = (addresses, room ?? addresses.counts.room, Array(backlog)) }
    state.withLock { $0.sender?.follow(addresses) }
    noteMarks()
  }
}

// MARK: - The backlog

extension LeaseGate {
  /// Whether any addresses are still to be guarded or opened.
  package var isBehind: Bool { state.withLock { !$0.backlog.isEmpty } }

  /// Guards so many of those, and opens them if they are held by now.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func catchUp(most: Int, isHeld: (VirtualAddress) -> Bool) throws(LeaseGateError) {
    let portion = state.withLock { Array($0.backlog.prefix(most)) }
    try enter(portion, isHeld: isHeld)
    state.withLock { $0.backlog = Array($0.backlog.dropFirst(portion.count)) }
  }

  func enter(_ some: [VirtualAddress], isHeld: (VirtualAddress) -> Bool) throws(LeaseGateError) {
    let part = addresses.only(some.filter(addresses.contains))
    guard !part.all.isEmpty else { return }
    var batch = changes.enter(part, holding: part.all.filter(isHeld))
    try commit(&batch, .update)
  }
}
