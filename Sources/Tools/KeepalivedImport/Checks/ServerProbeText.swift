// The probe that asks a server in place of keepalived's checks. It names the server as `server` and its port as `port`,
// so that the probes of most servers are one and the same. Where Baton's defaults are not keepalived's, they are
// written out.

import Base

struct ServerProbeText {
  let service: VirtualServer
  let member: VirtualServer.Member
  /// The port that the server has in Baton's file; nil where a mark makes the service, and none is said.
  let port: Int?
  /// The user that programs run as, unless the check names one.
  let user: String
  /// Empty when the server is not probed.
  private(set) var settings: [Setting] = []
  private(set) var findings: [Finding] = []

  init(service: VirtualServer, member: VirtualServer.Member, port: Int?, user: String) {
    (self.service, self.member, self.port, self.user) = (service, member, port, user)
  }

  mutating func build() {
    guard let check = member.checks.max(by: { Self.rank($0) < Self.rank($1) }) else { return }
    if let other = member.checks.first(where: { $0.place != check.place && !proves(check, $0) }) {
      note(
        .decision,
        other,
        "\(member.address) has several checks, and Baton has one probe for each server: "
          + "the `\(check.kind.rawValue)` was taken",
        "to have them all, write `probe: { exec: [PROGRAM, server, port] }` with a program that asks for all of it"
      )
    }
    switch check.kind {
    case .tcp: ask("tcp", check, [])
    case .smtp: ask("tcp", check, [Setting("expect", .text("220"))])
    case .dns: ask("dns", check, [Setting("query", .text(check.query)), Setting("type", .text(check.recordType))])
    case .udp: addDatagram(check)
    case .ping: addPing(check)
    case .http, .https: addPage(check)
    case .program: addProgram(check)
    }
    if !settings.isEmpty { addRhythm(check) }
  }

  private mutating func note(_ kind: Finding.Kind, _ check: ServerCheck, _ text: String, _ advice: String? = nil) {
    findings.append(Finding(kind, at: check.place, word: check.kind.rawValue, text, advice: advice))
  }

  // MARK: Which check

  /// A protocol check implies a TCP check, which implies a ping.
  private static func rank(_ check: ServerCheck) -> Int {
    switch check.kind {
    case .ping: 0
    case .tcp: 1
    case .smtp, .dns, .udp, .program: 2
    case .http, .https: 3
    }
  }

  /// Whether a server that passes the one check passes the other one, too.
  private func proves(_ check: ServerCheck, _ other: ServerCheck) -> Bool {
    guard check.kind != .program, target(check) == target(other) || other.kind == .ping, host(check) == host(other)
    else {
      return false
    }
    return other.kind == .ping || other.kind == .tcp && ![.dns, .udp].contains(check.kind)
  }

  // MARK: Target

  private func host(_ check: ServerCheck) -> String {
    guard let address = check.address, address != member.address else { return "server" }
    return address.family == .v4 ? "\(address)" : "[\(address)]"
  }

  /// `server` alone stands for its port as well. Nil when no port is known.
  private func target(_ check: ServerCheck) -> String? {
    let host = host(check)
    guard let asked = check.port ?? member.port ?? port else { return nil }
    return host == "server" && asked == port ? host : "\(host):\(asked)"
  }

  private mutating func knownTarget(_ check: ServerCheck) -> String? {
    if let target = target(check) { return target }
    note(
      .warning,
      check,
      "\(member.address) has no port to check, so it never passes under keepalived; Baton's file has no probe for it",
      "write a `probe` with the port, such as `tcp: \"server:80\"`"
    )
    return nil
  }

  // MARK: What to ask

  private mutating func ask(_ key: String, _ check: ServerCheck, _ others: [Setting]) {
    guard let target = knownTarget(check) else { return }
    settings = [Setting(key, .text(target))] + others
  }

  private mutating func addPage(_ check: ServerCheck) {
    guard let target = knownTarget(check) else { return }
    let page = check.pages.first ?? ServerCheck.Page()
    if check.pages.count > 1 {
      note(
        .decision,
        check,
        "a probe asks for one page: `\(page.path)` was taken, the first one",
        "write another `path` if that says more, or let a program ask for all: `exec: [PROGRAM, server, port]`"
      )
    }
    let path = page.path.hasPrefix("/") ? page.path : "/" + page.path
    let scheme = check.kind == .https ? "https" : "http"
    let isShort = target == "server" && check.kind == .http
    settings = [Setting("http", .text(isShort ? path : "\(scheme)://\(target)\(path)"))]
    if let name = page.virtualHost ?? check.virtualHost ?? member.virtualHost ?? service.virtualHost {
      settings.append(Setting("host", .text(name)))
    }
    if let name = check.serverName { settings.append(Setting("server-name", .text(name))) }
    let statuses = page.statuses.isEmpty ? ["200-299"] : page.statuses
    settings.append(
      Setting("expect-status", statuses.count == 1 ? .text(statuses[0]) : .list(statuses.map { .text($0) }))
    )
    if check.kind == .https { settings.append(Setting("verify", .text("false"))) }
  }

  private mutating func addPing(_ check: ServerCheck) {
    let address = check.address.map { "\($0)" } ?? "server"
    settings = [Setting("gateway", .text(address)), Setting("method", .text("icmp"))]
  }

  /// keepalived takes silence for health unless the file wants an answer. Baton always wants one.
  private mutating func addDatagram(_ check: ServerCheck) {
    guard let reply = check.reply, let payload = check.payload, !payload.isEmpty else {
      addPing(check)
      return note(
        .decision,
        check,
        "a `udp` probe wants an answer, and this check does not; Baton's file asks whether the server can be reached at all",
        "write what the service answers to: `probe: { udp: server, send: TEXT }`"
      )
    }
    let text = { (bytes: [UInt8]) in
      Value.text(bytes.map { "\\x" + ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined())
    }
    ask("udp", check, [Setting("send", text(payload))] + (reply.isEmpty ? [] : [Setting("expect", text(reply))]))
  }

  private mutating func addProgram(_ check: ServerCheck) {
    let line = ShellLine(check.command)
    guard !line.command.isEmpty else {
      return note(.warning, check, "there is no `misc_path`, so keepalived runs nothing")
    }
    if line.lacksShell { note(.warning, check, "the command " + Program.lackOfShell, Program.adviceOnShell) }
    if line.stoppedKeepalived {
      note(
        .decision,
        check,
        "the command stopped keepalived; now only the server fails",
        KeepalivedControl.adviceForHooks
      )
    }
    var command = line.command
    findings += Program.complaints(about: command, user: check.user ?? user, at: check.place)
    // These two words would be taken for the server's address and port.
    if command.contains(where: { ["server", "port"].contains($0) }) {
      command = Program.shell(Program.quotedForShell(command))
    }
    command = command.map { word in
      word == "\(member.address)" ? "server" : word == port.map { "\($0)" } ? "port" : word
    }
    settings = [
      Setting("exec", .list(command.map(Value.text))), Setting("user", .text(check.user ?? user)),
    ]
  }

  // MARK: How often

  private mutating func addRhythm(_ check: ServerCheck) {
    let rhythm = check.rhythm.completed(by: member.rhythm).completed(by: service.rhythm)
    let interval = min(max(rhythm.interval ?? .seconds(60), .milliseconds(10)), .seconds(3600))
    let usualTimeout = check.kind == .program ? interval : .seconds(5)
    let failures = min(max(rhythm.retries ?? Self.retries(check.kind), 0), 99) + 1
    let pause = min(max(rhythm.retryDelay ?? Self.pause(check.kind) ?? interval, .milliseconds(10)), interval)
    // A program has its own limit, and that of connections does not count for it.
    let limit = check.kind == .program ? check.rhythm.timeout : rhythm.timeout
    let timeout: Duration = limit.flatMap { $0 > .zero ? $0 : nil } ?? usualTimeout
    let timing = ProbeTiming(interval: interval, retryInterval: failures > 1 ? pause : nil, timeout: timeout)
    settings += timing.settings
    if let difference = timing.difference { note(.warning, check, "the check " + difference, ProbeTiming.advice) }
    settings += [Setting("rise", .number(1)), Setting("fall", .number(failures))]
  }

  private static func retries(_ kind: ServerCheck.Kind) -> Int {
    switch kind {
    case .dns: 3
    case .program: 0
    default: 1
    }
  }

  /// Nil for the interval.
  private static func pause(_ kind: ServerCheck.Kind) -> Duration? {
    switch kind {
    case .http, .https: .seconds(3)
    case .dns: nil
    default: .seconds(1)
    }
  }
}
