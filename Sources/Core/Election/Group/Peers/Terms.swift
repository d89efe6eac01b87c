// The terms of one group: numbers that grow with every change of its master, so that of two statements the later one
// can be told, and two masters from each other.
//
// A term is taken from what all are known to have said, and never falls: it outlives the agent in a file.

package struct Terms: Hashable, Codable, Sendable {
  /// The highest term known; while this node is master, its own.
  package private(set) var current: UInt64
  /// The highest term that another node has said.
  private var heard: UInt64 = 0
  /// The highest term in which any node is known to have been master before.
  private(set) var ofMasters: UInt64
  /// The terms of the last releases that this node made, accepted and refused: none of them counts twice.
  private(set) var handedOver: UInt64 = 0
  private(set) var accepted: UInt64 = 0
  private(set) var refused: UInt64 = 0

  /// - Parameter kept: The highest term that an earlier incarnation knew. It may have been master with it.
  package init(kept: UInt64) { (current, ofMasters) = (kept, kept) }

  /// The term after another. It takes a damaged state file to come to the last one, after which there is none: then
  /// terms tell masters apart no more, and all else goes on.
  static func after(_ former: UInt64) -> UInt64 { former == .max ? former : former + 1 }

  /// The term that the next master takes, as far as is known here.
  package var next: UInt64 { Self.after(current) }

  /// How far a term may lie above what is known. Each change of masters adds one, so no cluster gets there.
  package static let longestJump: UInt64 = 1 << 32

  /// Whether changes of masters can have led to a term, as far as is known here. A term that is out of reach comes from
  /// a defect or a damaged state file, and would spread to all nodes and use the numbers up.
  package func isInReach(_ term: UInt64) -> Bool {
    let known = max(current, heard)
    return term <= known || term - known <= Self.longestJump
  }

  /// Takes in what another node says.
  package mutating func hear(_ term: UInt64, ofMaster isMaster: Bool) {
    heard = max(heard, term)
    if isMaster { ofMasters = max(ofMasters, term) }
  }

  /// Takes over the highest term heard, so that the next one is greater. Whether there was a greater one. Not for a
  /// master, whose own term stands as long as it is master; what it hears meanwhile counts afterwards.
  package mutating func catchUp() -> Bool {
    guard heard > current else { return false }
    current = heard
    return true
  }

  // MARK: As master

  /// Becomes master with a term.
  package mutating func take(_ term: UInt64) { current = term }

  /// Raises a master's term above one that was heard. Whether there is such a term.
  package mutating func raise(above other: UInt64) -> Bool {
    guard current < .max else { return false }
    current = Self.after(other)
    return true
  }

  /// Notes that this node is not master any more.
  package mutating func letGo() { ofMasters = max(ofMasters, current) }

  /// Takes the next term for a release: the successor is to be master with it.
  package mutating func handOver() {
    current = next
    handedOver = current
  }

  // MARK: As successor

  /// Whether a release with this term has neither been accepted nor refused.
  package func isOpen(_ release: UInt64) -> Bool { release > max(accepted, refused) }

  /// The term with which a release is accepted. The old master names it; should a greater one have been heard
  /// meanwhile, or another node have been master with this one, it must still grow.
  package func accepting(_ release: UInt64) -> UInt64 {
    release >= current && release > ofMasters ? release : next
  }

  /// Notes that a release was accepted, so that a repetition is not.
  package mutating func noteAccepted(_ release: UInt64) { accepted = release }

  /// Notes that a release was refused: it is never accepted then.
  package mutating func noteRefused(_ release: UInt64) { refused = max(refused, release) }
}
