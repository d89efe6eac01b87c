// Files as editors, Windows and web pages leave them: each gives the same result, or a message that names the cause.

import Base
import ConfigFile
import System
import Testing

/// A way to save a text that does not change what it says.
enum SavedForm: CaseIterable {
  case byteOrderMark, crlf, cr, controlZ, noFinalNewline, trailingBlanks, concatenated, latin1Comment, gbkComment
  case powerShell, utf16LE, utf16BE, utf16BEWithMark, utf32LE, utf32LEWithMark, utf32BE, utf32BEWithMark

  func bytes(of text: String) -> [UInt8] {
    let marked: String = "\u{feff}" + text
    let utf8: [UInt8] = Array(text.utf8)
    switch self {
    case .byteOrderMark: return Array(marked.utf8)
    case .crlf: return Array(text.replacing("\n", with: "\r\n").utf8)
    case .cr: return Array(text.replacing("\n", with: "\r").utf8)
    case .controlZ: return utf8 + [0x1a]
    case .noFinalNewline: return Array(utf8.dropLast())
    case .trailingBlanks: return Array(text.replacing("\n", with: "  \n").utf8)
    case .concatenated: return Array(("\u{feff}# header\n" + marked).utf8)
    case .latin1Comment: return Array("# f".utf8) + [0xfc, 0x72, 0x0a] + utf8
    case .gbkComment: return Array("# ".utf8) + [0xd6, 0xf7, 0xbb, 0xfa, 0x0a] + utf8
    case .powerShell: return Self.bytes(marked.replacing("\n", with: "\r\n").utf16, isBigEndian: false)
    case .utf16LE: return Self.bytes(text.utf16, isBigEndian: false)
    case .utf16BE: return Self.bytes(text.utf16, isBigEndian: true)
    case .utf16BEWithMark: return Self.bytes(marked.utf16, isBigEndian: true)
    case .utf32LE: return Self.bytes(text.unicodeScalars.map(\.value), isBigEndian: false)
    case .utf32LEWithMark: return Self.bytes(marked.unicodeScalars.map(\.value), isBigEndian: false)
    case .utf32BE: return Self.bytes(text.unicodeScalars.map(\.value), isBigEndian: true)
    case .utf32BEWithMark: return Self.bytes(marked.unicodeScalars.map(\.value), isBigEndian: true)
    }
  }

  private static func bytes<Unit: FixedWidthInteger>(_ units: some Sequence<Unit>, isBigEndian: Bool) -> [UInt8] {
    units.flatMap { unit in withUnsafeBytes(of: isBigEndian ? unit.bigEndian : unit.littleEndian) { Array($0) } }
  }
}

@Suite("Forms in which a file is saved")
struct SavedFormTests {
  private static let examples: [String] = ["pair.yaml", "http-service.yaml", "web-farm.yaml"]
  private static let secret = String(repeating: "0123456789abcdef", count: 4)

  private func example(_ name: String) throws -> String {
    let root: String = "\(#filePath)".split(separator: "/").dropLast(4).joined(separator: "/")
    return String(decoding: try FileContent(path: "/\(root)/etc/examples/\(name)", limit: 1 << 20).bytes, as: UTF8.self)
  }

  @Test(arguments: examples, SavedForm.allCases)
  func `an example means the same`(name: String, form: SavedForm) throws {
    let text: String = try example(name)
    let saved = try NodeConfiguration.parse(bytes: form.bytes(of: text), fileName: "baton.yaml", hostName: "alpha")
    #expect(try saved.settings == parse(text).settings)
    #expect(saved.warnings == [])
  }

  @Test(
    arguments: examples,
    [
      ["cluster: ", "cluster:\u{a0}", "a no-break space (U+00A0)"],
      ["\n  ", "\n\u{a0}\u{a0}", "a no-break space (U+00A0)"],
      ["\n  ", "\n\u{3000}", "a full-width space (U+3000)"],
      ["\n  ", "\n\t", "a tab is used for indentation"],
      ["nodes:", "nodes\u{ff1a}", "a full-width character (U+FF1A)"],
      ["/etc/baton/key", "/etc/baton/\u{200b}key", "a zero-width character (U+200B)"],
      ["/etc/baton/key", "“/etc/baton/key”", "a curly quote (U+201C)"],
      ["/etc/baton/key", "‘/etc/baton/key’", "a curly quote (U+2018)"],
      ["key-file", "key–file", "a typographic dash (U+2013)"],
      ["192.0.2.10/", "192.000.002.010/", "leading zeros, which some programs read as octal; write `192.0.2.10`"],
    ]
  )
  func `a pasted example is answered with the cause`(name: String, change: [String]) throws {
    let said: [String] = complaints(about: try example(name).replacing(change[0], with: change[1]))
    #expect(said.contains { $0.contains(change[2]) }, "\(said)")
  }

  @Test(arguments: [
    ("preempt: false", "preempt-delay: 0,5s", "write `0.5s`, with a decimal point"),
    ("preempt: false", "preempt-delay: 1,500ms", "write `1500ms` without the thousands separator, or `1.500ms`"),
    ("preempt: false", "availability-target: 99,9 %", "write `99.9 %`, with a decimal point"),
    ("interval: 500ms", "interval: 0,5s", "inside `{ }` a comma ends the value"),
    ("preempt: false", "routes: [10.01.0.0/16 via 192.0.2.1]", "write `10.1.0.0` if it is decimal"),
    ("preempt: false", "routes: [10.1.0.0/16 via 192.0.2.001]", "write `192.0.2.1` if it is decimal"),
    ("127.0.0.1:5432", "127.0.0.1:080", "the port `080` has leading zeros"),
    ("127.0.0.1:5432", "5432", "write, for example, `127.0.0.1:5432`"),
  ])
  func `a slip is named`(old: String, new: String, cause: String) {
    let said: [String] = complaints(about: goodFile(replacing: old, by: new))
    #expect(said.contains { $0.contains(cause) }, "\(said)")
  }

  @Test(arguments: ["it’s fine – really", "\"“sic”\"", "'it''s: “sic”'", "状态：正常", "\"a\\u00a0b\""])
  func `typography that is meant gets no warning`(value: String) {
    let text: String = goodFile(replacing: "fall: 2", by: "body-contains: \(value)") + "# “a\u{a0}comment”\n"
    #expect(complaints(about: text) == [])
  }

  @Test func `curly quotes stay part of the text, with one warning for all lines`() throws {
    let text: String = goodFile(replacing: "/etc/baton/key", by: "“key”").replacing("fall: 2", with: "body-lacks: “no”")
    let configuration: NodeConfiguration = try parse(text)
    #expect(configuration.keyFile == "“key”")
    #expect(
      configuration.warnings.map(\.description) == [
        "baton.yaml:2:11: warning: this is a curly quote (U+201C), "
          + "which YAML does not treat like the character it resembles "
          + "(also in line 17); replace it with `\"`; if it is meant, write `\\u201c` in double quotes"
      ]
    )
  }

  @Test(arguments: SavedForm.allCases)
  func `a key file and the options of baton-web mean the same`(form: SavedForm) throws {
    let keys: String = "2 \(Self.secret)\n1 \(String(Self.secret.reversed()))\n"
    #expect(
      try KeyFile.parse(bytes: form.bytes(of: keys), fileName: "key") == KeyFile.parse(text: keys, fileName: "key")
    )
    let directory = try TemporaryDirectory()
    _ = try directory.write("token", SavedForm.powerShell.bytes(of: Self.secret + "\n"))
    let path: String = try directory.write("web.yaml", form.bytes(of: "listen: 127.0.0.1:7200\ntoken-file: token\n"))
    let options: WebConfiguration = try withExtendedLifetime(directory) { try WebConfiguration.load(path: path) }
    #expect(options.listen.port == 7200 && options.token == Self.secret)
  }

  @Test func `a no-break space in a key file is named`() {
    let error = #expect(throws: ConfigurationErrors.self) {
      try KeyFile.parse(text: "1\u{a0}\(Self.secret)\n", fileName: "key")
    }
    #expect(error?.description == "key:1:2: error: this is a no-break space (U+00A0); replace it with a plain space")
  }

  @Test func `surrogate pairs are joined, and broken units stay invalid`() {
    #expect(DecodedText(SavedForm.powerShell.bytes(of: "ä😀\n")).text == "ä😀\n")
    #expect(DecodedText([0x61, 0, 0x3d, 0xd8, 0x62, 0, 0x63]).utf8 == [0x61, 0xff, 0x62, 0xff])
  }

  @Test(arguments: [("BETA", 1), ("Alpha.Example.ORG", 0)])
  func `a host name has no case`(hostName: String, here: Int) throws {
    #expect(try NodeConfiguration.parse(text: goodFile, fileName: "f", hostName: hostName).settings.here == here)
  }

  @Test func `nodes that differ in case alone need the exact host name`() throws {
    let text: String = goodFile.replacing("beta", with: "ALPHA")
    #expect(try NodeConfiguration.parse(text: text, fileName: "f", hostName: "ALPHA").settings.here == 1)
    #expect(throws: ConfigurationErrors.self) {
      try NodeConfiguration.parse(text: text, fileName: "f", hostName: "Alpha")
    }
  }
}
