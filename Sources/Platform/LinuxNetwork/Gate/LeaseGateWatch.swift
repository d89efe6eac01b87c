// Detects outside changes to the gate: `nft flush ruleset`, a firewall that loads its rules again, a saved copy of the
// gate itself. The gate does not listen to the events of nf_tables, because the kernel makes one for each element of
// each set then, for everybody (Docs/Design/Rationale.md). It looks instead:
//
// 1. Every transaction gives nf_tables a new generation. A renewal names the one that is known, and the kernel says if that
//    is not the present one. Where nothing is renewed, to ask for the number costs a few microseconds.
// 2. Only when another program has made a transaction, the gate's tables are compared with what should be there.
//
// A table or rule that was removed and put back has another handle. So a copy is told from the original.

import Base
import CNetlink
import Glibc

/// A table or a rule that was put up, by the number that the kernel gave it.
struct LeaseGateMark: Hashable, Sendable {
  let family: UInt8
  let isRule: Bool
  let handle: UInt64
  /// Of a table, such as `NFT_TABLE_F_DORMANT`.
  let flags: UInt32
}

extension LeaseGate {
  /// Whether no other program has changed nf_tables since the gate was last verified. Never blocks.
  package func isUndisturbed() -> Bool {
    state.withLock { state in
      defer { state.isConfirmed = false }
      guard let known = state.generation else { return false }
      return state.isConfirmed || state.socket.generation() == known
    }
  }

  /// Whether the gate is as it was put up, around these addresses and with those open; whether the lease lives does not matter.
  ///
  /// - Throws: `refused`.
  package func isIntact(_ addresses: GuardedAddresses, holding: [VirtualAddress]) throws(LeaseGateError) -> Bool {
    let addresses: GuardedAddresses = withDrain(addresses)
    // Asked first: what changes during the comparison makes another one necessary.
    let generation = state.withLock { $0.socket.generation() }
    do throws(LeaseGateError) {
      guard try hasItsMarks() else { return false }
      for table in LeaseGateTable.allCases {
        for set in table.addressSets {
          let wanted = table.keys(of: addresses.content(of: set, holding: holding), in: set)
          guard Set(try list(set, in: table).map { LeaseGateKey(bytes: $0.key) }) == wanted else { return false }
        }
      }
    } catch .notInstalled {
      return false
    }
    state.withLock { $0.generation = generation }
    return true
  }

  /// Whether the tables and rules are those that were put up.
  func hasItsMarks() throws(LeaseGateError) -> Bool { try readMarks() == state.withLock { $0.marks } }

  /// Remembers the tables and rules that were just put up.
  func noteMarks() {
    // Without them the next comparison fails, and the gate is put up again.
    let marks = (try? readMarks()) ?? []
    state.withLock { $0.marks = marks }
  }

  private func readMarks() throws(LeaseGateError) -> Set<LeaseGateMark> {
    var marks = Set(try list(LeaseGateChanges.listTables()) { LeaseGateMark(table: $0, named: changes.name) })
    for table in LeaseGateTable.allCases {
      marks.formUnion(try list(changes.listRules(in: table)) { LeaseGateMark(rule: $0) })
    }
    return marks
  }
}

// MARK: - Other gates

extension LeaseGate {
  /// The names of all other clusters' gates.
  ///
  /// - Throws: `refused`.
  package func others() throws(LeaseGateError) -> Set<String> {
    let names = try list(LeaseGateChanges.listTables()) { message in
      message.netfilterAttributes.text(NFTA_TABLE_NAME)
    }
    return Set(names.filter { $0.hasPrefix(Self.prefix) && $0 != changes.name })
  }

  /// Those of the addresses that the gate with this name guards as well; none where there is no such gate.
  ///
  /// - Throws: `refused`.
  package func addresses(
    _ addresses: [VirtualAddress],
    guardedBy other: String
  ) throws(LeaseGateError) -> [VirtualAddress] {
    var found: [VirtualAddress] = []
    for (table, set) in [(LeaseGateTable.ip, LeaseGateSet.guarded), (.ip6, .guarded), (.ip6, .guardedLink)] {
      do throws(LeaseGateError) {
        let keys = Set(try list(set, in: table, of: LeaseGateChanges(name: other)).map { LeaseGateKey(bytes: $0.key) })
        // A link-local address counts together with its interface.
        found += addresses.filter { address in
          address.address.isLinkLocal == (set == .guardedLink)
            && table.keys(of: [address], in: set).contains(where: keys.contains)
        }
      } catch .notInstalled {
        continue
      }
    }
    return found
  }

  /// Takes away the gate with this name, whose daemon is gone.
  ///
  /// - Throws: `refused`.
  package func remove(_ other: String) throws(LeaseGateError) { try remove(LeaseGateChanges(name: other)) }
}

// MARK: - What the kernel lists

extension LeaseGateMark {
  /// Reads an `NFT_MSG_NEWTABLE` message; nil for a table of another name.
  init?(table message: NetlinkMessage, named name: String) {
    var handle: UInt64?
    var flags: UInt32 = 0
    for (type, value) in message.netfilterAttributes {
      switch type {
      case Int(NFTA_TABLE_NAME.rawValue): guard value.text == name else { return nil }
      case Int(NFTA_TABLE_HANDLE.rawValue): handle = value.read(UInt64.self, at: 0)
      case Int(NFTA_TABLE_FLAGS.rawValue): flags = value.read(UInt32.self, at: 0) ?? 0
      default: break
      }
    }
    guard let handle, let family = message.payload.first else { return nil }
    self.init(family: family, isRule: false, handle: handle, flags: flags)
  }

  /// Reads an `NFT_MSG_NEWRULE` message.
  init?(rule message: NetlinkMessage) {
    let handle = message.netfilterAttributes.value(NFTA_RULE_HANDLE)?.read(UInt64.self, at: 0)
    guard let handle, let family = message.payload.first else { return nil }
    self.init(family: family, isRule: true, handle: handle, flags: 0)
  }
}

extension NetlinkMessage {
  /// The attributes of a message of nf_tables.
  var netfilterAttributes: NetlinkAttributes { attributes(after: MemoryLayout<nfgenmsg>.size) }
}
