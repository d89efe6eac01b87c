// Builds the gate's nf_tables transactions.
//
// Adding a set element again does not reset its timeout. So a renewal deletes the lease and adds it with a new timeout,
// in one atomic transaction. The deletion is what makes this safe: deleting an expired element fails, and the whole
// transaction with it. So a process that was stopped, starved or waiting for another transaction changes nothing if it
// comes too late. A transaction that opens addresses starts with such a renewal, and a transaction that begins a new
// lease also empties the held set. (Kernels from 6.12 on can update an element in place, but then a late renewal would
// open the gate.)

import Base
import CLinux
import CNetlink
import Glibc

/// Builds the transactions of the gate with this name.
struct LeaseGateChanges {
  /// The name of the tables.
  let name: String

  /// Returns a transaction that creates or replaces the tables and guards the addresses in `first`. If `milliseconds`
  /// is given, the lease starts too, so the addresses in `holding` are open at once.
  func install(
    _ addresses: GuardedAddresses,
    first: GuardedAddresses,
    holding: [VirtualAddress],
    milliseconds: UInt64?,
    quorum: UInt64?
  ) -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        self[table].delete(&batch)
        create(table, &batch)
        for (number, (set, time)) in [(LeaseGateSet.lease, milliseconds), (.quorumLease, quorum)].enumerated() {
          create(set, size: nil, number: UInt32(number), in: table, &batch)
          if let time { add(set, table, time, &batch) }
        }
        if addresses.timeouts != nil { prepareForPackets(table, &batch) }
        if table == .ip6 { addresses.drain.createSolicitors(in: name, &batch) }
        fill(table, addresses, first, holding, &batch)
      }
    }
  }

  /// Returns a transaction that replaces the tables' address sets and rules. With `milliseconds` it renews the lease,
  /// and fails if that has expired; with nil it ends the lease. The chains stay hooked in, and every packet meets
  /// either all of the old rules and sets or all of the new.
  func update(_ addresses: GuardedAddresses, first: GuardedAddresses, holding: [VirtualAddress], milliseconds: UInt64?)
    -> NetfilterBatch
  {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        if let milliseconds { renew(.lease, table, milliseconds, &batch) } else { clear(.lease, in: table, &batch) }
        self[table].deleteRules(&batch)
        for set in table.addressSets {
          batch.add(NFT_MSG_DELSET, family: table.family) { message in
            message.put(NFTA_SET_TABLE, name)
            message.put(NFTA_SET_NAME, set.rawValue)
          }
        }
        fill(table, addresses, first, holding, &batch)
      }
    }
  }

  /// Returns a transaction that edits the existing sets, removing `gone` and adding `first`, and rewrites the rules.
  func amend(_ addresses: GuardedAddresses, gone: GuardedAddresses, first: GuardedAddresses, holding: [VirtualAddress])
    -> NetfilterBatch
  {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        for set in table.addressSets { takeOut(gone.content(of: set, holding: gone.all), of: set, in: table, &batch) }
        enter(first, holding, in: table, &batch)
        self[table].deleteRules(&batch)
        addRules(in: table, around: addresses, &batch)
      }
    }
  }

  /// Returns a transaction that guards more addresses. Adding held ones is safe without a renewal, because they are
  /// open only during a lease, and the next lease begins with nothing held.
  func enter(_ addresses: GuardedAddresses, holding: [VirtualAddress]) -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases { enter(addresses, holding, in: table, &batch) }
    }
  }

  /// Returns a transaction that starts a lease. Of the addresses that need it, only those in `holding` are then held.
  func begin(_ kind: LeaseKind, _ addresses: GuardedAddresses, holding: [VirtualAddress], milliseconds: UInt64)
    -> NetfilterBatch
  {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        for set in table.addressSets where kind == .node ? set.isHeld : set.isElected {
          clear(set, in: table, &batch)
          add(addresses.content(of: set, holding: holding), to: set, in: table, &batch)
        }
        clear(LeaseGateSet(kind), in: table, &batch)
        add(LeaseGateSet(kind), table, milliseconds, &batch)
      }
    }
  }

  /// Returns a transaction that resets a lease's timeout, and fails if the lease has expired.
  func renew(_ kind: LeaseKind, milliseconds: UInt64) -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases { renew(LeaseGateSet(kind), table, milliseconds, &batch) }
    }
  }

  /// Returns a transaction that renews the lease and marks `holding` as held. It fails if the lease has expired.
  ///
  /// - Parameter drained: The addresses whose drain has ended.
  func open(_ addresses: GuardedAddresses, holding: [VirtualAddress], drained: [VirtualAddress], milliseconds: UInt64)
    -> NetfilterBatch
  {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        renew(.lease, table, milliseconds, &batch)
        takeOut(drained, of: .draining, in: table, &batch)
        for set in table.addressSets where set.isHeld {
          add(addresses.content(of: set, holding: holding), to: set, in: table, &batch)
        }
      }
    }
  }

  /// Returns a transaction that removes `holding` from the held sets. Addresses that are no longer guarded are skipped,
  /// because the sets have no room for them and there is nothing to close.
  ///
  /// - Parameters:
  ///   - drained: The addresses of `holding` that may be draining.
  ///   - next: The gate's new state if the addresses are to drain instead of closing completely.
  func close(
    _ addresses: GuardedAddresses,
    holding: [VirtualAddress],
    drained: [VirtualAddress] = [],
    next: GuardedAddresses? = nil
  ) -> NetfilterBatch {
    let holding = holding.filter(addresses.contains)
    return .transaction { batch in
      next?.drain.replaceSolicitors(in: name, &batch)
      for table in LeaseGateTable.allCases {
        takeOut(drained.filter(addresses.contains), of: .draining, in: table, &batch)
        if let next { add(next.content(of: .draining, holding: holding), to: .draining, in: table, &batch) }
        for set in table.addressSets where set.isHeld {
          takeOut(addresses.content(of: set, holding: holding), of: set, in: table, &batch)
        }
      }
    }
  }

  /// Returns a transaction that empties all sets of held addresses.
  func closeAll() -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        for set in table.addressSets where set.isHeld { clear(set, in: table, &batch) }
      }
    }
  }

  /// Returns a transaction that ends the lease in one table, and succeeds even if it has already expired.
  func end(_ table: LeaseGateTable) -> NetfilterBatch {
    .transaction { batch in clear(.lease, in: table, &batch) }
  }

  /// Returns a transaction that removes the gate's tables, and succeeds even if they do not exist.
  func remove() -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases { self[table].delete(&batch) }
    }
  }

  /// Returns a transaction after which only packets with the mark `ticket` can renew a lease.
  func replaceTicket(by ticket: UInt32) -> NetfilterBatch {
    let key: [UInt8] = withUnsafeBytes(of: ticket) { Array($0) }
    return .transaction { batch in
      for table in LeaseGateTable.allCases {
        clear(.ticket, in: table, &batch)
        self[table].add([key], to: LeaseGateSet.ticket.rawValue, &batch)
      }
    }
  }

  /// Returns the queries for each table's count of packets that have renewed a lease.
  func readCounters(of tables: [LeaseGateTable]) -> NetfilterBatch {
    var batch = NetfilterBatch()
    for table in tables { batch.add(NFT_MSG_GETOBJ, family: table.family) { putCounter(into: &$0) } }
    return batch
  }

  /// Returns a dump request for all nf_tables tables, including those of other programs.
  static func listTables() -> NetfilterBatch { .question(NFT_MSG_GETTABLE, flags: NLM_F_DUMP) }

  func listRules(in table: LeaseGateTable) -> NetfilterBatch { self[table].listRules() }

  func list(_ set: LeaseGateSet, in table: LeaseGateTable) -> NetfilterBatch { self[table].list(set.rawValue) }

  private subscript(table: LeaseGateTable) -> NetfilterTable { NetfilterTable(name: name, family: table.family) }
}

// MARK: - Tables

extension LeaseGateChanges {
  /// Creates a table with its chains, which let everything pass.
  private func create(_ table: LeaseGateTable, _ batch: inout NetfilterBatch) {
    self[table].create(&batch)
    for chain in table.chains { self[table].create(chain: chain.name, hook: chain.hook, &batch) }
  }

  /// Creates the empty set for the mark that renewal packets must carry, and the counter of successful renewals.
  private func prepareForPackets(_ table: LeaseGateTable, _ batch: inout NetfilterBatch) {
    create(.ticket, size: 4, number: UInt32(table.addressSets.count + 2), in: table, &batch)
    batch.add(NFT_MSG_NEWOBJ, family: table.family, flags: NLM_F_CREATE) { message in
      putCounter(into: &message)
      message.nest(NFTA_OBJ_DATA) { $0.put(NFTA_COUNTER_PACKETS, UInt64(0)) }
    }
  }

  private func putCounter(into message: inout NetfilterMessage) {
    message.put(NFTA_OBJ_TABLE, name)
    message.put(NFTA_OBJ_NAME, RenewalPacket.counter)
    message.put(NFTA_OBJ_TYPE, UInt32(NFT_OBJECT_COUNTER))
  }

  /// Creates a table's address sets, adds the addresses in `first` to them, and adds the rules to its chains.
  private func fill(
    _ table: LeaseGateTable,
    _ addresses: GuardedAddresses,
    _ first: GuardedAddresses,
    _ held: [VirtualAddress],
    _ batch: inout NetfilterBatch
  ) {
    for (number, set) in table.addressSets.enumerated() {
      let size = max(addresses.counts.room.size(of: set, in: table), 1)
      // Set ids 0 and 1 belong to the two leases.
      create(set, size: size, number: UInt32(number + 2), in: table, &batch)
    }
    enter(first, held, in: table, &batch)
    addRules(in: table, around: addresses, &batch)
  }

  private func addRules(in table: LeaseGateTable, around addresses: GuardedAddresses, _ batch: inout NetfilterBatch) {
    for chain in table.chains(around: addresses) {
      // An optional chain stays, empty, until the tables are recreated.
      if !table.chains.contains(chain) { self[table].create(chain: chain.name, hook: chain.hook, &batch) }
      self[table].append(chain.rules(in: table, around: addresses), to: chain.name, &batch)
    }
  }

  /// - Parameters:
  ///   - size: The capacity of a set without timeouts, which lets the kernel use a faster hash table; nil for a set
  ///     whose elements have timeouts.
  ///   - number: The set's id, unique among the table's sets in this transaction.
  private func create(
    _ set: LeaseGateSet,
    size: Int?,
    number: UInt32,
    in table: LeaseGateTable,
    _ batch: inout NetfilterBatch
  ) {
    let flags: UInt32 = size == nil ? NFT_SET_TIMEOUT.rawValue | NFT_SET_EVAL.rawValue : 0
    self[table].create(set: set.rawValue, key: set.key(in: table), flags: flags, size: size, number: number, &batch)
  }
}

// MARK: - Elements

extension LeaseGateChanges {
  /// Deletes and re-adds the lease element, which fails if the lease has expired. The IPv6 table skips that check and
  /// relies on the other two, because packets renew its lease only where IPv6 is in use.
  private func renew(
    _ set: LeaseGateSet,
    _ table: LeaseGateTable,
    _ milliseconds: UInt64,
    _ batch: inout NetfilterBatch
  ) {
    if table == .ip6 {
      clear(set, in: table, &batch)
    } else {
      self[table].delete([table.packetProtocol], from: set.rawValue, &batch)
    }
    add(set, table, milliseconds, &batch)
  }

  private func add(_ set: LeaseGateSet, _ table: LeaseGateTable, _ milliseconds: UInt64, _ batch: inout NetfilterBatch)
  {
    self[table].add([table.packetProtocol], to: set.rawValue, milliseconds: milliseconds, &batch)
  }

  private func add(
    _ addresses: [VirtualAddress],
    to set: LeaseGateSet,
    in table: LeaseGateTable,
    _ batch: inout NetfilterBatch
  ) {
    self[table].add(table.keys(of: addresses, in: set).map(\.bytes), to: set.rawValue, &batch)
  }

  /// Puts addresses into all sets in which they belong.
  private func enter(
    _ addresses: GuardedAddresses,
    _ held: [VirtualAddress],
    in table: LeaseGateTable,
    _ batch: inout NetfilterBatch
  ) {
    for set in table.addressSets { add(addresses.content(of: set, holding: held), to: set, in: table, &batch) }
  }

  /// Removes addresses from a set. They are added first, because deleting a missing element would fail the transaction.
  private func takeOut(
    _ addresses: [VirtualAddress],
    of set: LeaseGateSet,
    in table: LeaseGateTable,
    _ batch: inout NetfilterBatch
  ) {
    let keys = table.keys(of: addresses, in: set).map(\.bytes)
    self[table].add(keys, to: set.rawValue, &batch)
    self[table].delete(keys, from: set.rawValue, &batch)
  }

  private func clear(_ set: LeaseGateSet, in table: LeaseGateTable, _ batch: inout NetfilterBatch) {
    self[table].clear(set.rawValue, &batch)
  }
}
