// Installs the gate, and changes which addresses it guards.
//
// Each address takes the kernel some microseconds, so thousands take longer than a lease has to spare. A change
// therefore lists only the differences, and a caller in a hurry limits the number of addresses per call. The rest form
// a backlog, which `catchUp` works off. An address that stays guarded is guarded throughout.

import Base

extension LeaseGate {
  /// Installs a closed gate for these addresses, with no lease. It atomically replaces any gate that an earlier agent
  /// left.
  ///
  /// - Parameter most: The maximum number of addresses to guard at once. The rest are left to `catchUp`.
  /// - Throws: `refused`.
  package func install(_ addresses: GuardedAddresses, most: Int = .max) throws(LeaseGateError) {
    let first = addresses.first(most)
    var batch = changes.install(addresses, first: first, holding: [], milliseconds: nil, quorum: nil)
    try commit(&batch, .install)
    note(addresses, backlog: addresses.all.dropFirst(most))
  }

  /// Checks in a dry run whether the kernel would accept a gate for these addresses.
  ///
  /// - Throws: `refused`.
  package func rehearse(_ addresses: [VirtualAddress]) throws(LeaseGateError) {
    // An installed gate is proof enough, and the dry run's rollback would delay the running agent's transactions.
    guard !isInstalled else { return }
    let (all, none) = (GuardedAddresses(addresses), GuardedAddresses([]))
    var batch = changes.install(all, first: none, holding: [], milliseconds: nil, quorum: nil)
    batch.omitCommit()
    try commit(&batch, .install)
  }

  /// Whether a gate of this name is installed, by any process.
  package var isInstalled: Bool { (try? list(.lease, in: .ip)) != nil }

  /// Reinstalls a gate that was removed or changed, open for `holding`, with the given lease and quorum lease.
  ///
  /// Unlike other calls, this one opens addresses without the kernel checking that the old lease is still valid,
  /// because that lease vanished with the tables. So the caller must check the lease against its own clock before and
  /// after the call, and call `end` if it was too late.
  ///
  /// - Parameter most: The maximum number of addresses to guard at once. The rest are left to `catchUp`.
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

  /// Atomically replaces the gate's address sets, without a gap for the addresses that stay.
  ///
  /// - Parameters:
  ///   - addresses: The addresses to guard.
  ///   - holding: The addresses that are to be open while the lease is valid.
  ///   - time: Renews the lease, as `renew` does. With nil, any lease ends and no address is held.
  ///   - most: The maximum number of new addresses to guard at once.
  /// - Throws: `expired` if `time` is given and the lease has ended, leaving the gate unchanged; `notInstalled`,
  ///   `refused`.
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

  /// Changes the guarded addresses by editing the existing sets. The lease is unchanged, and the addresses that stay
  /// remain open or closed.
  ///
  /// - Returns: False, with nothing changed, if the sets are too small, new sets would be less work, or another program
  ///   has replaced the tables.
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

  /// Removes the gate if it is installed. The caller should remove the VIPs first, since nothing guards them
  /// afterwards.
  ///
  /// - Throws: `refused`.
  package func remove() throws(LeaseGateError) { try remove(changes) }

  func remove(_ changes: LeaseGateChanges) throws(LeaseGateError) {
    var batch = changes.remove()
    try commit(&batch, .remove)
  }

  var addresses: GuardedAddresses { state.withLock { $0.addresses } }

  /// Returns `addresses` with the gate's current drain state filled in.
  func withDrain(_ addresses: GuardedAddresses) -> GuardedAddresses {
    var addresses: GuardedAddresses = addresses
    addresses.drain = state.withLock { $0.addresses.drain }
    addresses.drain.addresses = addresses.drain.addresses.filter(addresses.contains)
    return addresses
  }

  /// Records which addresses the gate now guards, and which are still to be added to it.
  ///
  /// - Parameter room: The capacity of the sets if they were kept; nil if they were just created.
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

  /// Guards up to `most` addresses from the backlog, and opens those for which `isHeld` is true.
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
