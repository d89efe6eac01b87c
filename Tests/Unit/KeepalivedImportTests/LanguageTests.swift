// The language of keepalived.conf(5), from the text to the tree.

import Testing

@testable import KeepalivedImport

private func read(_ text: String, for identity: String? = nil, included: [String: String] = [:]) -> LineReader {
  let search = IncludeSearch(main: SourceFile(path: "test.conf", text: text), hasCompany: false) { pattern, _ in
    included[pattern].map { [SourceFile(path: pattern, text: $0)] } ?? []
  }
  return LineReader(search, identity: identity)
}

private func lines(_ text: String, for identity: String? = nil) -> [String] {
  read(text, for: identity).lines.map(\.text)
}

@Test(arguments: [
  ("state MASTER # or BACKUP", ["state MASTER"]),
  ("! nothing\n\t priority 100 \t! here", ["priority 100"]),
  ("auth_pass \"a#b!\"", ["auth_pass \"a#b!\""]),
  ("auth_pass a\\#b", ["auth_pass a#b"]),
  ("a\r\nb\r\n", ["a", "b"]),
  ("\u{feff}a", ["a"]),
])
func `comments and blanks are gone`(text: String, expected: [String]) {
  #expect(lines(text) == expected)
}

@Test func `lines for one host are read for that host`() {
  let text = "@alpha a\n@beta b\n@^alpha c\nd"
  #expect(lines(text, for: "alpha") == ["a", "d"])
  #expect(lines(text, for: "beta") == ["b", "c", "d"])
  #expect(read(text).identities.map(\.name) == ["alpha", "beta"])
}

@Test(arguments: [
  ("$A=1\n$B=$A$A\nx $B ${A}2 $C", ["x 11 12 $C"]),
  ("$A=one \\\n  two \\\n  three\n$A", ["one", "two", "three"]),
  ("~SEQ(N, 3) a$N", ["a1", "a2", "a3"]),
  ("~SEQ(N, 10, -5, 0) a$N", ["a10", "a5", "a0"]),
  ("~SEQx(N, 9, 11) a${N}", ["a9", "aa", "ab"]),
  ("~SEQ(N, 2) ~LST(L, x, y) $L$N", ["x1", "y1", "x2", "y2"]),
  ("~LST({A, B}, {1, 2}, {3, 4}) $A-$B", ["1-2", "3-4"]),
])
func `variables and sequences are written out`(text: String, expected: [String]) {
  #expect(lines(text) == expected)
}

@Test func `a line that leads to itself is a mistake and ends`() {
  #expect(read("$A=x $A\n$A").findings.map(\.kind) == [.mistake])
  #expect(read("include a", included: ["a": "include a"]).findings.map(\.kind) == [.mistake])
}

@Test func `what is included stands in its own file`() {
  let reader = read("a\ninclude b\nc", included: ["b": "x\ny"])
  #expect(reader.lines.map { "\($0.place) \($0.text)" } == ["test.conf:1 a", "b:1 x", "b:2 y", "test.conf:3 c"])
  #expect(read("include gone").findings.map(\.kind) == [.mistake])
}

@Test func `braces count wherever they stand`() {
  let (parsed, findings) = StatementParser.parse(read("a b{c \"{\"\nd}\ne\n{\n}").lines, depth: 1)
  let statements: [Statement] = parsed ?? []
  #expect(findings == [])
  #expect(statements.map(\.words) == [["a", "b"], ["e"]])
  #expect(statements.first?.body.map(\.words) == [["c", "{"], ["d"]])
  #expect(statements.last?.block == [])
}

@Test(arguments: [
  ("/bin/a 'b c' \"d 'e\"", ["/bin/a", "b c", "d 'e"]),
  ("a\\ b \\x41 \\101 \\n '' c\"d\"e", ["a b", "A", "A", "\n", "", "cde"]),
])
func `a command has words`(text: String, expected: [String]) {
  #expect(Words.ofCommand(text) == expected)
}
