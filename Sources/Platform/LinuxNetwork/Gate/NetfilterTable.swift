// Builds the netlink messages that change or query any nf_tables table.

import Base
import CNetlink
import Glibc

/// Adds changes of one table to a transaction.
struct NetfilterTable {
  let name: String
  /// `NFPROTO_…`
  let family: UInt8

  /// Creates the table, or leaves it as it is.
  func create(flags: UInt32? = nil, _ batch: inout NetfilterBatch) {
    batch.add(NFT_MSG_NEWTABLE, family: family, flags: NLM_F_CREATE) { message in
      message.put(NFTA_TABLE_NAME, name)
      if let flags { message.put(NFTA_TABLE_FLAGS, flags) }
    }
  }

  /// Deletes the table, and succeeds even if the table does not exist.
  func delete(_ batch: inout NetfilterBatch) {
    // Creating the table first never fails, whereas deleting a missing table would fail the transaction.
    create(&batch)
    batch.add(NFT_MSG_DELTABLE, family: family) { $0.put(NFTA_TABLE_NAME, name) }
  }

  // MARK: Chains

  /// Creates a chain that accepts all packets, unless the chain exists.
  ///
  /// - Parameters:
  ///   - hook: The netfilter hook number in the table's family; nil for a regular chain, reached only by a jump.
  ///   - device: The interface to attach to, in the family `netdev`.
  func create(
    chain: String,
    hook: UInt32? = nil,
    priority: Int32 = LeaseGateChain.priority,
    device: String? = nil,
    _ batch: inout NetfilterBatch
  ) {
    batch.add(NFT_MSG_NEWCHAIN, family: family, flags: NLM_F_CREATE) { message in
      message.put(NFTA_CHAIN_TABLE, name)
      message.put(NFTA_CHAIN_NAME, chain)
      guard let hook else { return }
      message.nest(NFTA_CHAIN_HOOK) { message in
        message.put(NFTA_HOOK_HOOKNUM, hook)
        message.put(NFTA_HOOK_PRIORITY, priority)
        if let device { message.put(NFTA_HOOK_DEV, device) }
      }
      message.put(NFTA_CHAIN_POLICY, UInt32(NF_ACCEPT))
      message.put(NFTA_CHAIN_TYPE, "filter")
    }
  }

  func append(_ rules: [[NetfilterExpression]], to chain: String, _ batch: inout NetfilterBatch) {
    for rule in rules {
      batch.add(NFT_MSG_NEWRULE, family: family, flags: NLM_F_CREATE | NLM_F_APPEND) { message in
        message.put(NFTA_RULE_TABLE, name)
        message.put(NFTA_RULE_CHAIN, chain)
        message.nest(NFTA_RULE_EXPRESSIONS) { message in
          for expression in rule { expression.put(into: &message) }
        }
      }
    }
  }

  /// Empties all chains.
  func deleteRules(_ batch: inout NetfilterBatch) {
    batch.add(NFT_MSG_DELRULE, family: family) { $0.put(NFTA_RULE_TABLE, name) }
  }

  // MARK: Sets

  /// - Parameters:
  ///   - key: The key's type in nft's numbering, which the kernel only stores, and its length in bytes.
  ///   - flags: `NFT_SET_…`
  ///   - size: The maximum number of elements.
  ///   - number: The set's id, unique among the table's sets in this transaction.
  func create(
    set: String,
    key: (type: UInt32, length: UInt32),
    flags: UInt32,
    size: Int?,
    number: UInt32,
    _ batch: inout NetfilterBatch
  ) {
    batch.add(NFT_MSG_NEWSET, family: family, flags: NLM_F_CREATE) { message in
      message.put(NFTA_SET_TABLE, name)
      message.put(NFTA_SET_NAME, set)
      message.put(NFTA_SET_FLAGS, flags)
      message.put(NFTA_SET_KEY_TYPE, key.type)
      message.put(NFTA_SET_KEY_LEN, key.length)
      message.put(NFTA_SET_ID, number)
      if let size { message.nest(NFTA_SET_DESC) { $0.put(NFTA_SET_DESC_SIZE, UInt32(size)) } }
    }
  }

  /// - Parameters:
  ///   - value: The value for all these keys, if the set is a map.
  ///   - milliseconds: The elements' timeout; nil if they never expire.
  func add(
    _ keys: [[UInt8]],
    to set: String,
    value: [UInt8]? = nil,
    milliseconds: UInt64? = nil,
    _ batch: inout NetfilterBatch
  ) {
    change(keys, of: set, NFT_MSG_NEWSETELEM, &batch) { message in
      if let value { message.nest(NFTA_SET_ELEM_DATA) { $0.put(NFTA_DATA_VALUE, bytes: value) } }
      if let milliseconds { message.put(time: milliseconds) }
    }
  }

  /// Deletes elements from a set. The transaction fails if one of them is missing.
  func delete(_ keys: [[UInt8]], from set: String, _ batch: inout NetfilterBatch) {
    change(keys, of: set, NFT_MSG_DELSETELEM, &batch) { _ in }
  }

  /// Takes all elements out of a set, if there are any.
  func clear(_ set: String, _ batch: inout NetfilterBatch) {
    batch.add(NFT_MSG_DELSETELEM, family: family) { put(set, into: &$0) }
  }

  private func change(
    _ keys: [[UInt8]],
    of set: String,
    _ operation: nf_tables_msg_types,
    _ batch: inout NetfilterBatch,
    _ details: (inout NetfilterMessage) -> Void
  ) {
    let flags: Int32 = operation == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0
    for start in stride(from: 0, to: keys.count, by: NetfilterBatch.elementsPerMessage) {
      batch.add(operation, family: family, flags: flags) { message in
        put(set, into: &message)
        message.nest(NFTA_SET_ELEM_LIST_ELEMENTS) { message in
          for key in keys[start...].prefix(NetfilterBatch.elementsPerMessage) {
            message.nest(NFTA_LIST_ELEM) { message in
              message.nest(NFTA_SET_ELEM_KEY) { $0.put(NFTA_DATA_VALUE, bytes: key) }
              details(&message)
            }
          }
        }
      }
    }
  }

  private func put(_ set: String, into message: inout NetfilterMessage) {
    message.put(NFTA_SET_ELEM_LIST_TABLE, name)
    message.put(NFTA_SET_ELEM_LIST_SET, set)
  }

  // MARK: Queries

  /// Asks for the rules of all chains.
  func listRules() -> NetfilterBatch {
    .question(NFT_MSG_GETRULE, family: family, flags: NLM_F_DUMP) { $0.put(NFTA_RULE_TABLE, name) }
  }

  /// Asks for the elements of a set.
  func list(_ set: String) -> NetfilterBatch {
    .question(NFT_MSG_GETSETELEM, family: family, flags: NLM_F_DUMP) { put(set, into: &$0) }
  }
}

extension Duration {
  /// This duration as a set element's timeout in milliseconds. It is at least two ticks, because the kernel would treat
  /// less than one tick as infinite.
  var elementTimeout: UInt64 { UInt64(clamping: max(self, LeaseGate.tick * 2).nanoseconds / 1_000_000) }
}
