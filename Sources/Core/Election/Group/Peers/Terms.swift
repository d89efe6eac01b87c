// The terms of one group: numbers that grow with every change of its master. They tell which of two reports is the
// later, and tell two masters apart.
//
// A new term exceeds all that any node is known to have reported. The term never falls, and the state file keeps it
// across restarts.

package struct Terms: Hashable, Codable, Sendable {
  /// The highest term known; while this node is master, its own.
  package private(set) var current: UInt64
  /// The highest term that any peer has reported.
  private var heard: UInt64 = 0
  /// The highest term in which any node is known to have been master before.
  private(set) var ofMasters: UInt64
  /// The term of the last release that this node made. With `accepted` and `refused`, the terms of the last releases
  /// that it received, this keeps a repeated release from counting twice.
  private(set) var handedOver: UInt64 = 0
  private(set) var accepted: UInt64 = 0
  private(set) var refused: UInt64 = 0

  /// - Parameter kept: The highest term in the state file. The previous agent may have been master in that term.
  package init(kept: UInt64) { (current, ofMasters) = (kept, kept) }

  /// Returns the term after `former`, saturating at the maximum. Only a damaged state file leads there. Terms then no
  /// longer tell masters apart, but everything else keeps working.
  static func after(_ former: UInt64) -> UInt64 { former == .max ? former : former + 1 }

  /// The term that the next master takes, as far as is known here.
  package var next: UInt64 { Self.after(current) }

  /// How far a received term may exceed the highest known one. Each change of master adds one, so no real cluster jumps
  /// this far.
  package static let longestJump: UInt64 = 1 << 32

  /// Whether a received term is plausible, being at most `longestJump` above the highest known one. A higher term comes
  /// from a defect or a damaged state file, and would spread to all nodes and use the numbers up.
  package func isInReach(_ term: UInt64) -> Bool {
    let known = max(current, heard)
    return term <= known || term - known <= Self.longestJump
  }

  /// Records a term that a peer reports, and whether that peer is master in it.
  package mutating func hear(_ term: UInt64, ofMaster isMaster: Bool) {
    heard = max(heard, term)
    if isMaster { ofMasters = max(ofMasters, term) }
  }

  /// Raises the current term to the highest one heard, and returns whether it changed. A master must not call this: its
  /// own term stands while it is master, and what it hears meanwhile counts afterwards.
  package mutating func catchUp() -> Bool {
    guard heard > current else { return false }
    current = heard
    return true
  }

  // MARK: As master

  /// Sets the term in which this node becomes master.
  package mutating func take(_ term: UInt64) { current = term }

  /// Raises a master's term above a rival's. Returns false if the term is already at its maximum.
  package mutating func raise(above other: UInt64) -> Bool {
    guard current < .max else { return false }
    current = Self.after(other)
    return true
  }

  /// Notes that this node is not master any more.
  package mutating func letGo() { ofMasters = max(ofMasters, current) }

  /// Advances to the next term when this node releases the group. The successor becomes master in that term.
  package mutating func handOver() {
    current = next
    handedOver = current
  }

  // MARK: As successor

  /// Whether a release with this term has neither been accepted nor refused.
  package func isOpen(_ release: UInt64) -> Bool { release > max(accepted, refused) }

  /// Returns the term in which this node becomes master when it accepts a release. That is the release's term, or a new
  /// one if a greater term has been heard meanwhile or another node has already been master in it.
  package func accepting(_ release: UInt64) -> UInt64 {
    release >= current && release > ofMasters ? release : next
  }

  /// Records that the release with this term was accepted, so that a repetition of it is not accepted again.
  package mutating func noteAccepted(_ release: UInt64) { accepted = release }

  /// Records that the release with this term was refused, so that it is never accepted later.
  package mutating func noteRefused(_ release: UInt64) { refused = max(refused, release) }
}
