// Terms only grow, and no release is accepted twice.

import Election
import Testing

@Suite("Terms")
struct TermsTests {
  @Test("a backup takes over the highest term heard, and never a lower one")
  func hearing() {
    var terms = Terms(kept: 5)
    for (heard, current) in [(4, 5), (5, 5), (9, 9), (7, 9)] as [(UInt64, UInt64)] {
      let former = terms.current
      terms.hear(heard, ofMaster: false)
      let isNews = terms.catchUp()
      #expect(isNews == (current > former) && terms.current == current)
    }
    #expect(terms.next == 10)
  }

  @Test("a master that has outlasted a rival stands above it")
  func raising() {
    var terms = Terms(kept: 0)
    terms.take(1)
    let isRaised = terms.raise(above: 6)
    #expect(isRaised && terms.current == 7)
  }

  @Test("after the last term there is none, and nothing overflows")
  func last() {
    var terms = Terms(kept: .max)
    let isRaised = terms.raise(above: .max)
    terms.handOver()
    #expect(!isRaised && terms.next == .max && terms.current == .max)
  }

  @Test(
    "a release is accepted with its own term, unless somebody has been master with that one or a later one is known",
    arguments: [(6, nil, 6), (5, nil, 6), (6, 6, 7), (6, 8, 9)] as [(UInt64, UInt64?, UInt64)]
  )
  func accepting(release: UInt64, master: UInt64?, expected: UInt64) {
    var terms = Terms(kept: 5)
    if let master { terms.hear(master, ofMaster: true) }
    _ = terms.catchUp()
    #expect(terms.accepting(release) == expected)
  }

  @Test("a release counts once, whether it was accepted or refused")
  func once() {
    var terms = Terms(kept: 5)
    #expect(terms.isOpen(6))
    terms.noteAccepted(6)
    #expect(!terms.isOpen(6) && terms.isOpen(7))
    terms.noteRefused(8)
    #expect(!terms.isOpen(7) && !terms.isOpen(8) && terms.isOpen(9))
  }

  @Test("whoever has been master does not use its own term again")
  func ownTerm() {
    var terms = Terms(kept: 5)
    terms.take(6)
    terms.letGo()
    #expect(terms.accepting(6) == 7)
  }
}
