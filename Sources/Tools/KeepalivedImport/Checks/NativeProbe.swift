// Programs that look at a service from outside, and the probes of Baton that do the same without a program. A command
// that is not understood in every argument, or means anything else, stays a program. So does `ss | grep :80`, which
// also matches port 8080 and loopback listeners, and `wget`, which follows redirects.

import Base

/// What a probe asks or watches.
struct NativeProbe: Hashable {
  /// The key that selects the kind of probe, and its options.
  var settings: [Setting]
  /// How long the program would have waited.
  var timeout: Duration?

  init(_ settings: [Setting], timeout: Duration? = nil) {
    (self.settings, self.timeout) = (settings, timeout)
  }

  /// The kind of probe: `process`, `http`, ….
  var key: String { settings.first?.key ?? "" }

  /// Nil when no probe does what the command does.
  init?(_ line: ShellLine) {
    let arguments = Array(line.words.dropFirst())
    let found: NativeProbe? =
      switch line.programName {
      case "[", "[[", "test": Self.file(line.words)
      case "<": arguments.count == 1 ? Self.opening(arguments[0]) : nil
      case _ where line.hasOperators: nil
      case "killall": Self.killall(arguments)
      case "pidof": Self.pidof(arguments)
      case "pgrep": Self.pgrep(arguments)
      case "curl": Self.curl(arguments)
      case "nc", "ncat", "netcat": Self.connection(arguments)
      case "ping": Self.ping(arguments)
      default: nil
      }
    guard let found else { return nil }
    self = found
  }

  // MARK: The host

  /// Any signal but 0 does something to the process.
  private static func killall(_ arguments: [String]) -> NativeProbe? {
    let parsed = ParsedArguments(arguments, valued: ["s", "signal"])
    let signals: [String] = parsed.given("s", "signal") + (parsed.flag("0") ? ["0"] : [])
    guard parsed.has(only: ["0", "s", "signal", "q", "quiet", "v"]), signals == ["0"] else { return nil }
    return process(named: parsed.operands)
  }

  private static func pidof(_ arguments: [String]) -> NativeProbe? {
    let parsed = ParsedArguments(arguments, valued: [])
    return parsed.has(only: ["s", "q"]) ? process(named: parsed.operands) : nil
  }

  /// Without `-x` or anchors it matches a part of a name.
  private static func pgrep(_ arguments: [String]) -> NativeProbe? {
    let parsed = ParsedArguments(arguments, valued: [])
    guard parsed.has(only: ["x", "exact", "c", "l"]), parsed.operands.count == 1 else { return nil }
    let pattern: String = parsed.operands[0]
    if pattern.hasPrefix("^"), pattern.hasSuffix("$") {
      return process(named: [String(pattern.dropFirst().dropLast())])
    }
    return parsed.flag("x", "exact") ? process(named: [pattern]) : nil
  }

  /// Nil for a path, which selects by executable, and for a name beyond the kernel's limit of 15 bytes.
  private static func process(named operands: [String]) -> NativeProbe? {
    guard operands.count == 1, let name = operands.first, (1...15).contains(name.utf8.count),
      name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-.:_".contains($0)) })
    else { return nil }
    return NativeProbe([Setting("process", .text(name))])
  }

  /// `[ -f PATH ]`, `[ ! -f PATH ]`, and `[ -f PATH ] && exit 1 || exit 0`, which turns it round.
  private static func file(_ words: [String]) -> NativeProbe? {
    var rest = words.dropFirst()
    var mustExist = true
    if Array(rest.suffix(6)) == ["&&", "exit", "1", "||", "exit", "0"] {
      rest = rest.dropLast(6)
      mustExist = false
    }
    let closing: String? = ["[": "]", "[[": "]]"][ShellLine.name(of: words[0])]
    if let closing, rest.popLast() != closing { return nil }
    if rest.first == "!" {
      rest = rest.dropFirst()
      mustExist.toggle()
    }
    guard rest.count == 2, ["-e", "-f"].contains(rest.first), let path = rest.last else { return nil }
    return file(path, mustExist: mustExist)
  }

  private static func file(_ path: String, mustExist: Bool) -> NativeProbe? {
    guard path.hasPrefix("/"), !Program.isHiddenFromProbes(path), !path.contains(where: { "?[{".contains($0) }) else {
      return nil
    }
    let must = Setting("must", .text(mustExist ? "exist" : "not-exist"))
    return NativeProbe([Setting("file", .mapping([Setting("path", .text(path)), must]))])
  }

  /// `</PATH` passes when the file can be opened, and `</dev/tcp/HOST/PORT` when the port can.
  private static func opening(_ path: String) -> NativeProbe? {
    let parts = path.split(separator: "/").map(String.init)
    if parts.count == 4, parts[0] == "dev", parts[1] == "tcp" { return tcp(parts[2], parts[3]) }
    return parts.first == "dev" ? nil : file(path, mustExist: true)
  }
}
