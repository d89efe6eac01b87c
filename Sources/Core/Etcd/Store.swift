// What an arbiter must be able to do: keep a few short texts, change several of them at once or not at all, and forget
// the entries of a client that falls silent. etcd can, and so can the simulation's.

import Base

package enum StoreRequest: Hashable, Sendable {
  /// Begin a lease that lives for so long after each renewal.
  case begin(Duration)
  case renew(lease: UInt64)
  /// All entries whose keys begin so; with `ifWritable` only if this node could change them now.
  case read(prefix: String, ifWritable: Bool = false)
  case change(StoreChange)
}

extension StoreRequest {
  package var isRenewal: Bool { if case .renew = self { true } else { false } }

  /// Whether a store that refuses to be written refuses it.
  package var triesToWrite: Bool {
    switch self {
    case .begin, .renew, .read(_, ifWritable: false): false
    case .read, .change: true
    }
  }
}

/// An atomic compare-and-swap of several entries.
package struct StoreChange: Hashable, Sendable {
  /// The revisions that these entries must still have; 0 for one that must not be there.
  package var expected: [String: Int64]
  package var written: [Writing] = []
  package var removed: [String] = []

  package struct Writing: Hashable, Sendable {
    package let key: String
    package let text: String
    /// The lease with which it goes; nil for what stays.
    package let lease: UInt64?
  }
}

package struct StoreEntry: Hashable, Sendable {
  package let key: String
  package let text: String
  /// Grows with every change of anything.
  package let revision: Int64
  /// The lease with which it goes; 0 for none.
  package let lease: UInt64

  package init(key: String, text: String, revision: Int64, lease: UInt64) {
    (self.key, self.text, self.revision, self.lease) = (key, text, revision, lease)
  }
}

package enum StoreAnswer: Hashable, Sendable {
  /// The lease lives for so long; not at all when that is zero.
  case lease(UInt64, for: Duration)
  case entries([StoreEntry])
  /// The change was made, with this revision.
  case changed(revision: Int64)
  /// The comparison failed. Carries the current values of the compared entries.
  case outdated([StoreEntry])
  /// The request may or may not have been applied.
  case failed
}
