// Detects outside changes to the gate, such as `nft flush ruleset`, a firewall reload, or a restored copy of the gate
// itself. The gate does not subscribe to nf_tables events, because the kernel would then generate one for every element
// of every program's sets (Docs/Design/Rationale.md). It polls instead:
//
// 1. Every transaction advances the ruleset generation. A renewal names the last known generation, and the kernel
//    reports a mismatch. Without a renewal, querying the generation costs a few microseconds.
// 2. Only after another program's transaction are the gate's tables compared with their expected contents.
//
// A table or rule that was removed and added again has a new handle, which tells a copy from the original.

import Base
import CNetlink
import Glibc

/// Identifies an installed table or rule by the handle that the kernel assigned to it.
struct LeaseGateMark: Hashable, Sendable {
  let family: UInt8
  let isRule: Bool
  let handle: UInt64
  /// The table's flags, such as `NFT_TABLE_F_DORMANT`; 0 for a rule.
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

  /// The number that every transaction advances; nil if the kernel does not answer. Never blocks.
  package func rulesetGeneration() -> UInt32? { state.withLock { $0.socket.generation() } }

  /// Returns whether the gate is still as installed, guarding `addresses` and holding `holding`. The lease is not
  /// checked.
  ///
  /// - Throws: `refused`.
  package func isIntact(_ addresses: GuardedAddresses, holding: [VirtualAddress]) throws(LeaseGateError) -> Bool {
    let addresses: GuardedAddresses = withDrain(addresses)
    // The generation is read first, so that a change during the comparison triggers another comparison.
    let generation: UInt32? = rulesetGeneration()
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

  /// Whether the kernel's tables and rules still have the handles that they got when the gate was installed.
  func hasItsMarks() throws(LeaseGateError) -> Bool { try readMarks() == state.withLock { $0.marks } }

  /// Remembers the handles of the tables and rules that were just installed.
  func noteMarks() {
    // If the handles cannot be read, the next comparison fails and the gate is reinstalled.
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
  package func others() throws(LeaseGateError) -> Set<String> { try installedGates().subtracting([changes.name]) }

  /// The names of all gates of which a table is installed.
  ///
  /// - Throws: `refused`.
  package func installedGates() throws(LeaseGateError) -> Set<String> {
    let names = try list(LeaseGateChanges.listTables()) { message in
      message.netfilterAttributes.text(NFTA_TABLE_NAME)
    }
    return Set(names.filter { $0.hasPrefix(Self.prefix) })
  }

  /// Returns the given addresses that the gate named `other` guards too; none if there is no such gate.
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
        // A link-local address matches only on the same interface, so it is looked up in `guardedLink` alone.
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

  /// Removes the named gate, which no daemon may be using.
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
