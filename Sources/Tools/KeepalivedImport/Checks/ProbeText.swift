// The settings of one probe. Where Baton's defaults are not keepalived's, they are written out.

import Base

struct ProbeText {
  /// What a failure does.
  enum Effect: Hashable {
    case nothing
    case fault
    case weight(Int)
    /// The number in a file changes the priority.
    case number
  }

  let tracker: Tracker
  /// Nil for an interface, which needs no definition.
  let check: Check?
  /// The user that programs run as, unless the check names one.
  let user: String
  let target: CheckTarget
  private(set) var settings: [Setting] = []
  /// What stands above the probe.
  private(set) var remark: String?
  private(set) var effect: Effect = .nothing
  /// What keepalived adds to the priority while the check passes.
  private(set) var raises: Int = 0
  private(set) var findings: [Finding] = []
  private(set) var stoppedKeepalived: Bool = false
  /// Whether all hosts asked the same node or VIP, so that the result said nothing about any one of them.
  private var askedOneHost: Bool = false
  /// The time between keepalived's verdict and its move, in which a recovery kept the VIPs in place.
  private var delay: Duration = .zero

  init(tracker: Tracker, check: Check?, user: String, target: CheckTarget) {
    (self.tracker, self.check, self.user, self.target) = (tracker, check, user, target)
  }

  /// - Parameter ignored: The circumstance in which keepalived does not let the weight count; nil when it counts.
  mutating func build(weight: Int, ignored: String?, weightDelay: Duration) {
    if weight != 0, ignored == nil { delay = weightDelay }
    switch tracker.kind {
    case .interface:
      settings = [Setting("interface", .text(tracker.name)), Setting("rise", .number(1))]
      addDebounce(delay)
    case .process: addProcess()
    case .file: return addFile(weight: weight)
    case .script: addScript(weight: weight)
    }
    if isReversed {
      settings.append(Setting("on-failure", .text("ignore")))
      note(
        .decision,
        "is tracked in `reverse`, which no probe does",
        "invert the check itself, and remove `on-failure`"
      )
    } else if askedOneHost {
      settings.append(Setting("on-failure", .text("ignore")))
      raises = ignored == nil ? max(weight, 0) : 0
    } else if stoppedKeepalived {
      // Its status was always 0, so its weight never changed anything.
      raises = ignored == nil ? max(weight, 0) : 0
      effect = .fault
    } else if let ignored {
      settings.append(Setting("on-failure", .text("ignore")))
      remark = "keepalived ignores its weight \(ignored), so this is only shown. To have it count, remove `on-failure`."
      note(
        .warning,
        "causes no failover, because keepalived ignores its weight \(ignored)",
        "to have it count, remove `on-failure: ignore`"
      )
    } else if weight != 0 {
      settings.append(Setting("weight", .number(-abs(weight))))
      raises = max(weight, 0)
      effect = .weight(abs(weight))
    } else {
      effect = .fault
    }
  }

  private var isReversed: Bool { tracker.isReversed || check?.isReversed ?? false }

  private mutating func note(_ kind: Finding.Kind, _ text: String, _ advice: String? = nil) {
    findings.append(Finding(kind, at: tracker.place, "the check \(quoted(tracker.name)) \(text)", advice: advice))
  }

  private mutating func addProcess() {
    // The kernel keeps 15 bytes of a name.
    let name = String(decoding: ShellLine.name(of: check?.subject ?? "").utf8.prefix(15), as: UTF8.self)
    settings = [Setting("process", .text(name))]
    if let minimum = check?.minimum, minimum > 1 {
      settings = [Setting("process", .mapping([Setting("name", .text(name)), Setting("minimum", .number(minimum))]))]
    }
    addDebounce((check?.debounce ?? .zero) + delay)
    settings.append(Setting("rise", .number(1)))
  }

  private mutating func addFile(weight: Int) {
    let path: String = check?.subject ?? ""
    if weight == 0, !isReversed {
      let test: String = "! grep -qs '^[[:space:]]*[-+]*0*[1-9]' " + Program.quotedForShell([path])
      settings = [Setting("exec", .list(Program.shell(test).map(Value.text))), Setting("user", .text("root"))]
      settings += [Setting("rise", .number(1)), Setting("fall", .number(1))]
      remark = "was: track_file without a weight, where any number but 0 is a fault"
      effect = .fault
      return
    }
    settings = [Setting("file", .text(path))]
    effect = .number
    if Program.isHiddenFromProbes(path) {
      note(.decision, "reads \(quoted(path)), which systemd hides from a `file` probe", "move the file to `/run`")
    }
    guard weight != 1 || isReversed else { return }
    note(
      .decision,
      "multiplies the number in its file by \(isReversed ? -weight : weight), and a `file` probe takes it as it is",
      "write the number into the file that shall be added to the priority"
    )
  }

  private mutating func addDebounce(_ time: Duration) {
    guard time > .zero else { return }
    if time > .seconds(60) { note(.warning, "fails sooner now: `debounce` is cut to Baton's limit of a minute") }
    settings.append(Setting("debounce", .text(DurationText.format(min(time, .seconds(60))))))
  }

  // MARK: Scripts

  private mutating func addScript(weight: Int) {
    guard let check else { return }
    let line = ShellLine(check.subject)
    guard !line.command.isEmpty else {
      note(.mistake, "has no `script`, so keepalived never runs it", "write what it runs")
      return
    }
    if line.lacksShell { note(.warning, Program.lackOfShell, Program.adviceOnShell) }
    stoppedKeepalived = line.stoppedKeepalived
    if stoppedKeepalived {
      delay = .zero
      note(
        .warning,
        "failed over by stopping keepalived; it fails instead now, and the host returns when it passes again"
      )
    }
    findings += Program.complaints(about: line.command, user: check.user ?? user, at: check.place)
    noteLimits(check)
    let interval = min(max(check.interval ?? .seconds(1), .milliseconds(10)), .seconds(3600))
    let timeout: Duration = check.timeout.flatMap { $0 > .zero ? $0 : nil } ?? interval
    let (command, native): ([String], NativeProbe?) = share(line, written: check.subject)
    guard let native else {
      settings = [Setting("exec", .list(command.map(Value.text))), Setting("user", .text(check.user ?? user))]
      return addRhythm(interval, timeout: timeout)
    }
    settings = native.settings
    remark = "was: " + check.subject
    // These probes notice a failure at once. keepalived needed `fall` looks, and rarely saw a restart at all. Its first
    // look came after half an interval on average, and a weight then took seconds more to move the VIP.
    let least: Duration = weight == 0 || stoppedKeepalived ? min(interval / 2, .seconds(1)) : .seconds(1)
    let tolerated: Duration = interval * (fall - 1) + delay
    if ["process", "http"].contains(native.key) { addDebounce(max(least, tolerated)) }
    if native.key == "file" { addDebounce(tolerated) }
    guard ["process", "file"].contains(native.key) else {
      return addRhythm(interval, timeout: min(native.timeout ?? timeout, timeout))
    }
    if rise > 1 { settings.append(Setting("interval", .text(DurationText.format(interval)))) }
    settings.append(Setting("rise", .number(rise)))
  }

  /// The check in a form that is right on every host: a command, and the probe that can replace it.
  private mutating func share(_ line: ShellLine, written: String) -> ([String], NativeProbe?) {
    let native: NativeProbe? = NativeProbe(line)
    switch target {
    case .unremarkable: return (line.command, native)
    case .perHost(let command):
      note(
        .warning,
        "names another address on each host, so its probe picks the host's command by `ip address`",
        "if it asks a local service that listens on 127.0.0.1, a probe of that address is simpler"
      )
      return (command, nil)
    case .shared(let address, let role):
      let text: String = "names \(address), \(role), on all hosts"
      guard let native, ["http", "tcp", "gateway"].contains(native.key) else {
        note(.warning, text, "if it connects there, all hosts fail together: let it ask 127.0.0.1")
        return (line.command, native)
      }
      // The service may not listen on loopback, so the changed probe must not count before somebody has looked.
      askedOneHost = true
      let loopback: IPAddress? = IPAddress(address.family == .v4 ? "127.0.0.1" : "::1")
      let local = ShellLine(CheckTarget.replacingAddresses(in: written) { $0 == address ? loopback : nil })
      let advice: String = native.key == "gateway" ? "let it ping a router" : "it asks loopback now; see that it passes"
      note(
        .decision,
        text + ", which would fail together, so its probe is only shown",
        advice + ", then remove `on-failure: ignore`"
      )
      return (line.command, NativeProbe(local))
    }
  }

  private var rise: Int { min(check?.rise ?? 1, 100) }
  /// keepalived was stopped at the first failure.
  private var fall: Int { stoppedKeepalived ? 1 : min(check?.fall ?? 1, 100) }

  private mutating func addRhythm(_ interval: Duration, timeout: Duration) {
    let timing = ProbeTiming(interval: interval, retryInterval: interval, timeout: timeout)
    let failures: Int = min(fall + Int(delay.nanoseconds / interval.nanoseconds), 100)
    settings += timing.settings + [Setting("rise", .number(rise)), Setting("fall", .number(failures))]
    if let difference = timing.difference { note(.warning, difference, ProbeTiming.advice) }
  }

  private mutating func noteLimits(_ check: Check) {
    guard max(check.rise ?? 1, check.fall ?? 1) > 100 || check.interval ?? .zero > .seconds(3600) else { return }
    note(.warning, "is cut to Baton's limits: 100 for `rise` and `fall`, and an hour for `interval`")
  }
}
