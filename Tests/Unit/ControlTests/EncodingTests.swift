import Control
import FoundationEssentials
import Testing

private func expectFoundationsText(for value: some Encodable) throws {
  let encoder = JSONEncoder()
  encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
  #expect(try JSONText.line(value) == String(decoding: encoder.encode(value), as: UTF8.self))
  encoder.outputFormatting.insert(.prettyPrinted)
  #expect(try JSONText.pretty(value) == String(decoding: encoder.encode(value), as: UTF8.self))
}

private func packed(_ response: Response) throws -> [UInt8] { try response.encoded(isPacked: true).dropLast() }

@Suite("JSON and packed answers")
struct EncodingTests {
  @Test func `reports have the JSON that Foundation writes`() throws {
    try expectFoundationsText(for: Samples.stats)
    try expectFoundationsText(for: Samples.status)
    try expectFoundationsText(for: Samples.events)
    try expectFoundationsText(for: Samples.why)
    try expectFoundationsText(for: Samples.probes)
    try expectFoundationsText(for: Samples.services)
  }

  @Test func `so have unusual texts, numbers and objects`() throws {
    let ascii = String(decoding: UInt8(0)...127, as: UTF8.self)
    try expectFoundationsText(for: [ascii: ["", "é → \u{2028} 🙂", ascii], "B": [], "a10": ["/"], "a9": ["\\"]])
    try expectFoundationsText(for: [0, -0.0, 1, 0.1, 99.95, 1e-7, 1e15, 1e16, 1.5e300] as [Double])
    try expectFoundationsText(for: [Int64.min, .max])
    try expectFoundationsText(for: [UInt64.max, nil])
    try expectFoundationsText(for: [[:], ["b": 1, "a": 2], ["c": 1, "d": 2], ["b": 3, "e": 4]] as [[String: Int]])
  }

  @Test(arguments: ResponseTests.all)
  func `a packed answer reads back as it was`(response: Response) throws {
    let line = try packed(response)
    #expect(line.starts(with: #"{"packed":""#.utf8))
    #expect(try Response(line: line) == response)
  }

  @Test(arguments: [true, false])
  func `the output of programs is hidden in both forms`(isPacked: Bool) throws {
    let line = try Response.failure(Failure(.refused, #"exited with status 3: "secret""#, hint: "a: b"))
      .encoded(isPacked: isPacked)
    let hidden = Failure(.refused, "exited with status 3", hint: "a: b")
    #expect(try Response(line: line, hidingOutput: true) == .failure(hidden))
  }

  @Test func `only a request that says so accepts a packed answer`() throws {
    #expect(try Request(line: Request(.stats, acceptsPacked: true).encoded()).acceptsPacked)
    #expect(try !Request(line: Array(#"{"version":1,"command":"stats"}"#.utf8)).acceptsPacked)
  }

  @Test(arguments: ["", "not base64", "AA==", "BwU=", "/w=="])
  func `a damaged packed answer is refused`(text: String) {
    #expect(throws: ProtocolError.self) { try Response(line: Array(#"{"version":1,"packed":"\#(text)"}"#.utf8)) }
  }

  @Test func `a packed answer cannot bring a number that JSON has no form for`() throws {
    var status = Samples.status
    status.intervalMilliseconds = .nan
    let line = try packed(.status(status))
    #expect(throws: ProtocolError.self) { try Response(line: line) }
  }
}
