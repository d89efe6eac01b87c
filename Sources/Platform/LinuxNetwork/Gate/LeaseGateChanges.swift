// The gate's transactions, spelled out.
//
// The time of an element cannot be set anew by adding it again, so to renew means: delete the lease and add it with new
// time, in one transaction, between which no packet comes. That it must be deleted first is the point: the deletion of
// an element whose time is up fails, and with it the whole. So a process that is late, because it was stopped, starved
// or waiting for another's transaction, changes nothing, whatever it believed when it sent. A transaction that opens
// addresses starts with such a renewal; a transaction that begins a new lease also empties the held set. (Kernels from
// 6.12 on can also change an element in place, but then a late renewal opens the gate.)

import Base
import CLinux
import CNetlink
import Glibc

/// Builds the transactions of the gate with this name.
struct LeaseGateChanges {
  /// The name of the tables.
  let name: String

  /// Makes the tables, in place of any that are there, and enters the first of the addresses. With a time, what is held of them
  /// is open from the start.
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

  /// Gives the tables other addresses. With a time, the lease must live; without, it ends. The chains stay where they are
  /// hooked in, and every packet meets either all of the old rules and sets or all of the new.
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

  /// The same in the sets that are there: some addresses are taken out, others are entered, and the rules are written anew.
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

  /// Guards more addresses. Held ones are open only during a lease, and the next lease begins with nothing held.
  func enter(_ addresses: GuardedAddresses, holding: [VirtualAddress]) -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases { enter(addresses, holding, in: table, &batch) }
    }
  }

  /// Starts a lease. Of the addresses that need it, only those in `holding` are held then.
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

  /// Gives a lease new time, if it lives.
  func renew(_ kind: LeaseKind, milliseconds: UInt64) -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases { renew(LeaseGateSet(kind), table, milliseconds, &batch) }
    }
  }

  /// Gives the lease new time, if it lives, and holds some of the addresses besides.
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

  /// Holds some of the addresses no more. For what is not guarded any more, the sets have no room, nor anything to close.
  ///
  /// - Parameters:
  ///   - drained: Those of them that may be draining.
  ///   - next: The gate in which they drain from now on, if they do.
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

  /// Holds nothing any more.
  func closeAll() -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases {
        for set in table.addressSets where set.isHeld { clear(set, in: table, &batch) }
      }
    }
  }

  /// Ends the lease of one table, whether it lives or not.
  func end(_ table: LeaseGateTable) -> NetfilterBatch {
    .transaction { batch in clear(.lease, in: table, &batch) }
  }

  /// Removes the tables, whether they are there or not.
  func remove() -> NetfilterBatch {
    .transaction { batch in
      for table in LeaseGateTable.allCases { self[table].delete(&batch) }
    }
  }

  /// Lets only packets with this mark renew anything.
  func replaceTicket(by ticket: UInt32) -> NetfilterBatch {
    let key: [UInt8] = withUnsafeBytes(of: ticket) { Array($0) }
    return .transaction { batch in
      for table in LeaseGateTable.allCases {
        clear(.ticket, in: table, &batch)
        self[table].add([key], to: LeaseGateSet.ticket.rawValue, &batch)
      }
    }
  }

  /// Asks how many packets have renewed something in each of these tables.
  func readCounters(of tables: [LeaseGateTable]) -> NetfilterBatch {
    var batch = NetfilterBatch()
    for table in tables { batch.add(NFT_MSG_GETOBJ, family: table.family) { putCounter(into: &$0) } }
    return batch
  }

  /// Asks for the tables of everybody.
  static func listTables() -> NetfilterBatch { .question(NFT_MSG_GETTABLE, flags: NLM_F_DUMP) }

  /// Asks for the rules of a table.
  func listRules(in table: LeaseGateTable) -> NetfilterBatch { self[table].listRules() }

  /// Asks for the elements of a set.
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

  /// Creates the set for the ticket, empty, and the counter.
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

  /// Gives a table its sets of addresses, and its chains the rules.
  private func fill(
    _ table: LeaseGateTable,
    _ addresses: GuardedAddresses,
    _ first: GuardedAddresses,
    _ held: [VirtualAddress],
    _ batch: inout NetfilterBatch
  ) {
    for (number, set) in table.addressSets.enumerated() {
      let size = max(addresses.counts.room.size(of: set, in: table), 1)
      // After the two leases.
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
  ///   - size: The most elements of a set without times, for which the kernel has a faster table; nil for timed elements.
  ///   - number: Tells the table's sets apart within the transaction.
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
  /// Fails when the lease does not live. The other two tables vouch for that of IPv6, which packets renew only
  /// where it is in use.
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

  /// Takes addresses out of a set. Adding them first makes the deletion succeed in any case.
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
