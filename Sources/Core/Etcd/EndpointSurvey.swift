// Which etcd cluster each endpoint belongs to, and which of them a node deals with. It stays with the first that it
// reached, so a stray endpoint is passed over like one that is down. It moves on only when that cluster is gone, as
// after a rebuild. Whether the votes of the new one count is for the nodes to settle among themselves.

import Base

/// What a node knows of the clusters behind its endpoints.
package struct EndpointSurvey: Hashable, Sendable {
  /// The cluster that is dealt with; nil before any has answered.
  package private(set) var chosen: StoreIdentity?
  /// What each endpoint said last, by its position. Silence changes nothing: the cluster may still serve other nodes.
  package private(set) var found: [Int: StoreIdentity] = [:]
  private var heardAt: Instant?
  private let span: Duration

  /// - Parameter span: How long a lease lives without renewal.
  package init(span: Duration) { self.span = span }

  /// Whether no endpoint is known to belong to another cluster than the chosen one.
  package var isUnanimous: Bool { found.values.allSatisfy { $0 == chosen } }

  /// Records that an endpoint has answered for a cluster.
  package mutating func note(_ store: StoreIdentity, at endpoint: Int, now: Instant) {
    found[endpoint] = store
    if store == chosen { heardAt = now }
  }

  /// The same for an endpoint that is to be asked for votes. Whether it may be.
  package mutating func admit(_ store: StoreIdentity, at endpoint: Int, now: Instant) -> Bool {
    note(store, at: endpoint, now: now)
    let isGone = !found.values.contains { $0 == chosen } || heardAt.map { now - $0 >= span } ?? true
    if isGone { (chosen, heardAt) = (store, now) }
    return store == chosen
  }
}

extension StoreIdentity {
  /// Where the mark is kept. No name of a group or a node leads to this key.
  package static func key(under prefix: String) -> String { prefix + ".id" }

  /// Writes a mark, unless there is one.
  package static func marking(with mark: UInt64, under prefix: String) -> StoreRequest {
    let key: String = Self.key(under: prefix)
    let entry = StoreChange.Writing(key: key, text: String(mark, radix: 16), lease: nil)
    return .change(StoreChange(expected: [key: 0], written: [entry]))
  }

  /// The mark among some entries; nil when there is none.
  package static func mark(in entries: [StoreEntry], under prefix: String) -> UInt64? {
    entries.first { $0.key == key(under: prefix) }.map { UInt64($0.text, radix: 16) ?? 0 }
  }
}
