// No word that people use is unknown to the importer, and each appears in a sample. The words are in `words-in-use.tsv`.

import Foundation
import KeepalivedImport
import Testing

/// A word of keepalived, and how many people use it.
private struct WordInUse {
  let block: String
  let word: String
  let count: Int

  static let all: [WordInUse] = {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("words-in-use.tsv")
    let lines = ((try? String(contentsOf: file, encoding: .utf8)) ?? "").split(separator: "\n")
    return lines.filter { !$0.hasPrefix("#") }.map { line in
      let fields = line.split(separator: "\t").map(String.init)
      return WordInUse(block: fields[0], word: fields[1], count: Int(fields[2]) ?? 0)
    }
  }()

  /// Nil when the block itself is misspelt.
  var section: Section? {
    if block == "(outside)" { return .outside }
    return Section(block: block, in: .outside)
      ?? Section(block: block, in: .balancer).flatMap {
        KnownWords.fate(of: block, in: $0) == nil ? nil : $0
      }
  }

  /// What becomes of it; nil when it is a mistake, which the importer names.
  var fate: Fate? { section.flatMap { KnownWords.fate(of: word, in: $0) } }
}

@Test func `every word in use is known, or is a mistake that is named`() {
  #expect(WordInUse.all.count > 100)
  let strays = WordInUse.all.filter { $0.fate == nil }
  for stray in strays {
    let isKnownElsewhere = Section.allCases.contains { KnownWords.fate(of: stray.word, in: $0) != nil }
    #expect(stray.block == "(outside)" || stray.section == nil, "\(stray.block) \(stray.word)")
    #expect(isKnownElsewhere, "\(stray.block) \(stray.word)")
  }
}

@Test func `every word that is left out has its reason`() {
  for section in Section.allCases {
    for word in KnownWords.words(in: section) {
      guard let fate = KnownWords.fate(of: word, in: section), fate.kind != .translated else { continue }
      #expect(fate.text.count > 10, "\(word)")
    }
  }
}

@Test func `every word in use is in a sample`() {
  let words = Set(Sample.all.map(\.text).joined(separator: "\n").split { !$0.isLetter && !$0.isNumber && $0 != "_" })
  #expect(WordInUse.all.map(\.word).filter { !words.contains($0[...]) } == [])
}

@Test func `most of what people use is translated, or is left out without harm`() {
  let total = WordInUse.all.map(\.count).reduce(0, +)
  let share = { (kind: Finding.Kind) in
    let count = WordInUse.all.filter { ($0.fate?.kind ?? .mistake) == kind }.map(\.count).reduce(0, +)
    return 100 * Double(count) / Double(total)
  }
  print("What becomes of the words in 157 repositories, each counted once for each repository that has it:")
  for (kind, name) in [
    (Finding.Kind.translated, "translated"), (.dropped, "left out without harm"), (.warning, "left out with a warning"),
    (.decision, "needs a decision"), (.mistake, "a mistake, which is named"),
  ] {
    print(String(format: "  %5.1f %%  ", share(kind)) + name)
  }
  #expect(share(.translated) + share(.dropped) > 95)
  #expect(share(.mistake) < 1)
}
