// The few calls of etcd's interface that an arbiter needs (version 3; api/etcdserverpb/rpc.proto and
// api/mvccpb/kv.proto).

import Base
import Protocols

extension StoreRequest {
  package var etcdMethod: String {
    switch self {
    case .begin: "/etcdserverpb.Lease/LeaseGrant"
    case .renew: "/etcdserverpb.Lease/LeaseKeepAlive"
    case .read(_, ifWritable: false): "/etcdserverpb.KV/Range"
    case .read, .change: "/etcdserverpb.KV/Txn"
    }
  }

  package var etcdMessage: ProtobufMessage {
    var message = ProtobufMessage()
    switch self {
    case .begin(let span):
      let (seconds, rest) = span.components
      message.add(1, UInt64(seconds) + (rest > 0 ? 1 : 0))
    case .renew(let lease): message.add(1, lease)
    case .read(let prefix, let isTrial):
      var range = ProtobufMessage()
      range.add(1, prefix.utf8)
      // Up to the first key that does not begin so. A slash, with which each prefix ends, has a next character.
      range.add(2, prefix.utf8.dropLast() + [(prefix.utf8.last ?? 0) + 1])
      guard isTrial else { return range }
      // No entry has this revision, so it is never written. But etcd refuses all of it if it could not be.
      message.addComparison(of: prefix, with: -1)
      message.addPut(.init(key: prefix, text: "", lease: nil))
      message.addOperation(3, kind: 1, range)
    case .change(let change): message.add(change)
    }
    return message
  }

  /// Reads what came of the call; nil when it is no answer to this.
  package func etcdAnswer(_ content: ArraySlice<UInt8>) -> StoreAnswer? {
    guard let fields = ProtobufMessage.fields(of: content) else { return nil }
    switch self {
    case .begin, .renew:
      var (id, seconds): (UInt64, UInt64) = (0, 0)
      for case (let field, .number(let value)) in fields where field == 2 || field == 3 {
        if field == 2 { id = value } else { seconds = value }
      }
      // For a lease that is over etcd says 0, and its gRPC proxy says -1.
      return id == 0 ? nil : .lease(id, for: .seconds(min(max(Int64(bitPattern: seconds), 0), 1 << 31)))
    case .read(_, ifWritable: false): return .entries(Self.entries(inRange: fields))
    case .read: return .entries(Self.entries(inOperations: fields))
    case .change:
      let hasSucceeded = fields.contains { if case (2, .number(1)) = $0 { true } else { false } }
      guard !hasSucceeded else { return Self.revision(fields).map { .changed(revision: $0) } }
      // The current values of the compared entries.
      return .outdated(Self.entries(inOperations: fields))
    }
  }

  private typealias Fields = [(field: Int, value: ProtobufMessage.Value)]

  /// What a transaction has read.
  private static func entries(inOperations fields: Fields) -> [StoreEntry] {
    var entries: [StoreEntry] = []
    for case (3, .bytes(let response)) in fields {
      for case (1, .bytes(let range)) in ProtobufMessage.fields(of: response) ?? [] {
        entries += Self.entries(inRange: ProtobufMessage.fields(of: range) ?? [])
      }
    }
    return entries
  }

  private static func entries(inRange fields: Fields) -> [StoreEntry] {
    fields.compactMap { field, value in
      guard field == 2, case .bytes(let entry) = value else { return nil }
      return StoreEntry(keyValue: entry)
    }
  }

  /// The revision in an answer's header.
  private static func revision(_ fields: Fields) -> Int64? {
    for case (1, .bytes(let header)) in fields {
      for case (3, .number(let revision)) in ProtobufMessage.fields(of: header) ?? [] {
        return Int64(bitPattern: revision)
      }
    }
    return nil
  }
}

extension StoreAnswer {
  /// The cluster id in the header of any answer; nil when it has none.
  package static func etcdCluster(in content: ArraySlice<UInt8>) -> UInt64? {
    for case (1, .bytes(let header)) in ProtobufMessage.fields(of: content) ?? [] {
      for case (1, .number(let cluster)) in ProtobufMessage.fields(of: header) ?? [] { return cluster }
    }
    return nil
  }
}

extension StoreEntry {
  /// Reads a `KeyValue`.
  fileprivate init?(keyValue: ArraySlice<UInt8>) {
    var (key, text) = ("", "")
    var (revision, lease): (UInt64, UInt64) = (0, 0)
    for (field, value) in ProtobufMessage.fields(of: keyValue) ?? [] {
      switch (field, value) {
      case (1, .bytes(let bytes)): key = String(decoding: bytes, as: UTF8.self)
      case (3, .number(let number)): revision = number
      case (5, .bytes(let bytes)): text = String(decoding: bytes, as: UTF8.self)
      case (6, .number(let number)): lease = number
      default: break
      }
    }
    guard !key.isEmpty else { return nil }
    self.init(key: key, text: text, revision: Int64(bitPattern: revision), lease: lease)
  }
}

extension ProtobufMessage {
  /// Adds a transaction: if the entries are as expected they are changed, and else they are read.
  fileprivate mutating func add(_ change: StoreChange) {
    for (key, revision) in change.expected.sorted(by: { $0.key < $1.key }) { addComparison(of: key, with: revision) }
    for new in change.written { addPut(new) }
    for key in change.removed {
      var removal = ProtobufMessage()
      removal.add(1, key.utf8)
      addOperation(2, kind: 3, removal)
    }
    for key in change.expected.keys.sorted() {
      var range = ProtobufMessage()
      range.add(1, key.utf8)
      addOperation(3, kind: 1, range)
    }
  }

  /// Adds the condition that the key's `mod_revision` equals `revision`. A missing key has revision 0.
  fileprivate mutating func addComparison(of key: String, with revision: Int64) {
    var comparison = ProtobufMessage()
    comparison.add(2, 2)
    comparison.add(3, key.utf8)
    comparison.add(6, UInt64(bitPattern: revision))
    add(1, comparison.bytes)
  }

  fileprivate mutating func addPut(_ new: StoreChange.Writing) {
    var put = ProtobufMessage()
    put.add(1, new.key.utf8)
    put.add(2, new.text.utf8)
    put.add(3, new.lease ?? 0)
    addOperation(2, kind: 2, put)
  }

  fileprivate mutating func addOperation(_ field: Int, kind: Int, _ request: ProtobufMessage) {
    var operation = ProtobufMessage()
    operation.add(kind, request.bytes)
    add(field, operation.bytes)
  }
}
