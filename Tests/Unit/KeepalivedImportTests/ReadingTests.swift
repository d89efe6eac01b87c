// Files as people have them: included from elsewhere, with repeated words, and as their editors saved them.

import Base
import Foundation
import Testing

@testable import KeepalivedImport

private func instance(_ extra: String = "", priority: Int = 150) -> String {
  "vrrp_instance WEB {\n  interface eth0\n  virtual_router_id 9\n  priority \(priority)\n"
    + "  virtual_ipaddress {\n    192.0.2.10/24\n  }\n\(extra)\n}\n"
}

/// - Parameter disk: The files that can be included. In a pattern, `*` matches the rest of a path.
private func read(_ files: [SourceFile], disk: [SourceFile] = [], limits: ImportLimits = ImportLimits()) -> Import {
  var options = ImportOptions(
    nodes: [1, 2].map { GivenNode(name: "lb\($0)", address: IPAddress(v4: 0xc000_0200 + $0)) }
  )
  options.limits = limits
  return Import(files, options: options) { pattern, directory in
    let path: String = pattern.hasPrefix("/") || directory.isEmpty ? pattern : directory + "/" + pattern
    return disk.filter { path.contains("*") ? $0.path.hasPrefix(path.prefix { $0 != "*" }) : $0.path == path }
  }
}

private func file(_ path: String, _ text: String) -> SourceFile { SourceFile(path: path, text: text) }
private func read(_ text: String) -> Import { read([file("f", text)]) }

extension Import {
  fileprivate func said(_ kind: Finding.Kind) -> [String] {
    findings.filter { $0.kind == kind }.map { "\($0.place?.line ?? 0): \($0.text); \($0.advice ?? "")" }
  }

  fileprivate func says(_ kind: Finding.Kind, _ text: String) -> Bool { said(kind).contains { $0.contains(text) } }
}

// MARK: Includes

@Test(arguments: [
  ("/etc/keepalived/conf.d/*", "", "/conf.d/web"), ("/etc/keepalived/conf.d/web", "", "/web"),
  ("/opt/lb/parts/*", "", "/parts/web"), ("/srv/web", "/etc/keepalived", "/srv/web"),
])
func `an absolute include is resolved for each host`(pattern: String, folder: String, copy: String) {
  let mains: [SourceFile] = [1, 2].map { file("lb\($0)\(folder)/keepalived.conf", "include " + pattern) }
  let local: SourceFile = file(pattern.replacingOccurrences(of: "*", with: "web"), instance(priority: 7))
  let result: Import = read(
    mains,
    disk: [local, file("lb1" + copy, instance()), file("lb2" + copy, instance(priority: 90))]
  )
  #expect(result.said(.mistake) == [])
  #expect(result.text.contains("priority: { lb1: 150, lb2: 90 }"))
}

@Test func `the included files of this machine are not taken for another host's`() {
  let line: String = "include /etc/keepalived/conf.d/*"
  let disk: [SourceFile] = [file("/etc/keepalived/conf.d/web", instance())]
  let result: Import = read(
    [file("/etc/keepalived/keepalived.conf", line), file("lb2/keepalived.conf", line)],
    disk: disk
  )
  #expect(result.findings.filter { $0.kind == .mistake }.map(\.advice) == ["copy that host's own to `lb2/conf.d/*`"])
  let shared: Import = read([file("/etc/keepalived/lb1", line), file("/etc/keepalived/lb2", line)], disk: disk)
  #expect(shared.says(.warning, "was read for both"))
}

@Test func `an included file that cannot be read is a mistake, also beside others that can`() {
  let closed = SourceFile(path: "d/mail", unreadable: "cannot open it", suggestion: "try it as root")
  let result: Import = read([file("f", "include d/*")], disk: [closed, file("d/web", instance())])
  #expect(result.said(.mistake) == ["1: `d/mail` is included: cannot open it; try it as root"])
}

@Test func `a pattern without a match is a warning, unless keepalived demands one or nothing else is there`() {
  let result: Import = read("include d/*\n" + instance())
  #expect(!result.hasMistakes && result.says(.warning, "matches no file"))
  #expect(read("includew d/*\n" + instance()).hasMistakes)
  #expect(read("include d/*").says(.mistake, "matches no file"))
}

// MARK: Words

@Test(arguments: [
  ("notify_master /bin/one\nnotify_master /bin/two", "/bin/one", "/bin/two", "first"),
  ("preempt_delay 11\npreempt_delay 22", "22s", "11s", "last"),
])
func `of repeated words the one counts that keepalived takes`(lines: String, kept: String, lost: String, which: String)
{
  let result: Import = read(instance(lines))
  #expect(result.text.contains(kept) && !result.text.contains(lost))
  #expect(result.says(.warning, "keepalived takes the \(which) one"))
}

@Test(arguments: ["persistence_timeout 0", "quorum 0", "delay_loop 0", "connect_timeout 0"])
func `a zero that keepalived passes over is as good as no line`(line: String) {
  let text = { (line: String) in
    instance() + "virtual_server 192.0.2.10 80 {\nprotocol TCP\n\(line)\nreal_server 10.0.0.1 80 { TCP_CHECK { } }\n}"
  }
  #expect(!read(text(line)).hasMistakes)
  #expect(read(text(line)).text == read(text("")).text)
}

@Test func `braces in a comment or a command make no template`() {
  let command: String = "/usr/bin/podman inspect -f '{{.State.Running}}' web"
  let check: String = "! {{ managed }}\nvrrp_script box { # {% x %}\nscript \"\(command)\"\n}\n"
  let result: Import = read(check + instance("track_script { box }"))
  #expect(!result.hasMistakes && result.text.contains("{{.State.Running}}"))
  #expect(read(instance("advert_int {{ interval }}")).said(.mistake).map { $0.contains("template") } == [true])
  #expect(read(instance("notify \"/bin/tell {{ name }}\"")).says(.warning, "template"))
}

// MARK: Editors

private let savedForms: [[UInt8]] = {
  let windows: String = instance().replacingOccurrences(of: "\n", with: "\r\n")
  let encodings: [String.Encoding] = [.utf8, .utf16LittleEndian, .utf16BigEndian, .utf32LittleEndian]
  let marked: [[UInt8]] = encodings.map { Array(("\u{feff}" + windows).data(using: $0) ?? Data()) }
  // GBK that reads as a combining accent, Latin-1, and characters that Unicode takes for line ends.
  let comments: [[UInt8]] = [[0xd6, 0xb8, 0xb6, 0xa8], [0xfc, 0x62, 0x65, 0x72], Array("a\u{85}b\u{2028}c “d”".utf8)]
  let plain: [UInt8] = Array(instance().utf8)
  let commented: [[UInt8]] = comments.map { (comment: [UInt8]) -> [UInt8] in
    [[0x23], comment, [0x0a], plain].flatMap(\.self)
  }
  let others: [[UInt8]] = [plain.map { $0 == 0x0a ? 0x0d : $0 }, plain + [0x1a], Array(plain.dropLast())]
  return marked + commented + others
}()

@Test(arguments: savedForms)
func `encodings, line ends and the bytes of comments change nothing`(bytes: [UInt8]) {
  let result: Import = read([SourceFile(path: "f", bytes: bytes)])
  #expect(result.said(.mistake) == [])
  #expect(result.text == read(instance()).text)
}

@Test(arguments: [
  ("\u{a0}\u{a0}nopreempt\n\u{a0}\u{a0}advert_int 2", "no-break space"), ("advert_int\u{3000}2", "full-width space"),
  ("no\u{200b}preempt", "zero-width"), ("notify “/bin/tell all”", "curly quote"), ("nopreempt ＃ remark", "full-width"),
  ("advert_int 0,5", "decimal point"), ("advert_int 2;", "semicolon"), ("advert_int ２", "full-width"),
  ("virtual_ipaddress { 192.0.2.011/24 }", "leading zeros"), ("notify /bin/\u{fffd}", "UTF-8"), ("a\0b\0", "NUL"),
])
func `one message names what an editor has left in a line`(line: String, cause: String) {
  #expect(read(instance(line)).said(.mistake).map { $0.hasPrefix("8: ") && $0.contains(cause) } == [true])
}

// MARK: Limits

@Test(arguments: [
  (String(repeating: "a {\n", count: 33), "limit of 32"), ("$A=x $A\n$A", "limit of 32"),
  (String(repeating: "a", count: 10_001), "limit of 10000"), ("~SEQ(A, 600) ~SEQ(B, 600) a", "limit of 250000"),
  ((0...64).map { "@h\($0) a\n" }.joined(), "limit of 64"),
  ("include " + String(repeating: "{a,b}", count: 10), "limit of 1000"),
])
func `beyond a limit there is one message, which names it`(text: String, limit: String) {
  #expect(read(instance() + text).said(.mistake).map { $0.contains(limit) } == [true])
}

@Test func `what files and variables multiply counts against the limits`() {
  var limits = ImportLimits()
  (limits.includedFiles, limits.generatedLines, limits.bytes) = (20, 20, 2 << 10)
  let disk: [SourceFile] = (0..<9).map { file("\($0)", "include \($0 + 1)\ninclude \($0 + 1)") } + [file("9", "")]
  let texts: [(String, String)] = [
    ("include 0", "more files"), ("$A=a \\\na \\\na\n$B=$A \\\n$A \\\n$A\n$B\n$B\n$B", "more lines"),
    ("$A=" + String(repeating: "a", count: 900) + "\n$A\n$A", "2 KiB"),
  ]
  for (text, cause) in texts {
    #expect(read([file("f", text)], disk: disk, limits: limits).said(.mistake).map { $0.contains(cause) } == [true])
  }
}

@Test func `a file that includes itself is refused at that line alone`() {
  let text: String = "include ./f\n" + instance()
  let result: Import = read([file("f", text)], disk: [file("./f", text)])
  #expect(result.said(.mistake) == ["1: `./f` includes itself; remove the line, or narrow its pattern"])
}

@Test func `the number of plain lines has no limit of its own`() {
  var limits = ImportLimits()
  limits.generatedLines = 10
  let emails: String = "global_defs { notification_email {\n" + String(repeating: "a@b\n", count: 21_000) + "} }\n"
  #expect(read([file("f", emails + instance())], limits: limits).text == read(instance()).text)
}
