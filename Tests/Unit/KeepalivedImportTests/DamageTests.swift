// Damaged files: whatever is missing or cut off, the import ends, and says what it cannot read.

import Base
import KeepalivedImport
import Testing

private let nodes = [("alpha", 1), ("beta", 2)].map { GivenNode(name: $0.0, address: IPAddress(v4: UInt32($0.1))) }

private func read(_ text: some StringProtocol) -> Import {
  Import([SourceFile(path: "f", text: String(text))], options: ImportOptions(nodes: nodes)) { _, _ in [] }
}

private let texts = Sample.all.compactMap(\.files.first?.text)

@Test(arguments: texts)
func `a file may lack any of its lines`(text: String) {
  let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
  for index in lines.indices {
    let result = read((lines[..<index] + lines[(index + 1)...]).joined(separator: "\n"))
    #expect(result.hasMistakes == !ImportReport(result.findings).mistakes.isEmpty)
  }
}

@Test(arguments: texts)
func `a file may end anywhere`(text: String) {
  for count in stride(from: 0, to: text.count, by: 31) {
    #expect(!read(text.prefix(count)).findings.isEmpty)
  }
}

@Test(arguments: [
  "~SEQ(A, 60000) ~SEQ(B, 60000) $C=$A$B",
  "$A=$B$B$B$B$B$B$B$B\n$B=$C$C$C$C$C$C$C$C\n$C=$D$D$D$D$D$D$D$D\n$D=$E$E$E$E$E$E$E$E\n$E=xxxxxxxx\n$A",
  "~SEQ(A, 0xffffffff) a",
])
func `a few lines do not become endless ones`(text: String) {
  #expect(read(text).hasMistakes)
}
