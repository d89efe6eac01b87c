// Many scripts fail over by stopping keepalived, and exit with 0. Under Baton the dead service would keep the VIP.

import Base

/// Finds commands and scripts that stop keepalived, depend on it or mention it.
enum KeepalivedControl {
  static let adviceForHooks: String = "add a probe for the service to the group, which moves the VIP when it fails"
  private static let adviceForChecks: String = "let it `exit 1` there instead, and give its probe no `weight`"

  /// The `CHECK` of `CHECK || systemctl stop keepalived`; nil for any other line.
  static func check(beforeStopIn line: String) -> String? {
    let tokens: [ShellTokens.Token] = ShellTokens(line).tokens
    guard let index = tokens.lastIndex(where: { $0.isOperator && $0.text == "||" }), index > 0 else { return nil }
    let stop: ArraySlice<ShellTokens.Token> = tokens[(index + 1)...]
    let isOneList: Bool = tokens[..<index].allSatisfy { token in
      !token.isOperator || !token.text.contains { ";()\n".contains($0) }
    }
    guard isOneList, stop.allSatisfy({ !$0.isOperator || $0.text.contains(">") }), stops(stop.map(\.text)) else {
      return nil
    }
    return Comment.trimmed(String(line[..<tokens[index].start]))
  }

  /// What the programs of a host do with keepalived, as far as their text can be read.
  static func findings(in file: HostFile, readScript: @escaping (String) -> String?) -> [Finding] {
    let trackers: [Tracker] = file.instances.flatMap(\.trackers) + file.syncGroups.flatMap(\.trackers)
    let tracked = Set<String>(trackers.filter { $0.kind == .script }.map(\.name))
    let members: FlattenSequence<[[VirtualServer.Member]]> = file.virtualServers.map(\.members).joined()
    let notifications: [Notifications] = file.instances.map(\.notifications) + file.syncGroups.map(\.notifications)
    var uses: [Use] = file.checks.filter { $0.kind == .script && tracked.contains($0.name) }.map {
      Use(command: ShellLine($0.subject).command, place: $0.place, isCheck: true, isSuspect: true)
    }
    for program in notifications.flatMap({ $0.programs.values.sorted { $0.place.line < $1.place.line } }) {
      uses.append(Use(command: program.command, place: program.place))
    }
    for (event, program) in members.flatMap({ $0.programs.sorted { $0.key < $1.key } }) {
      uses.append(Use(command: program.command, place: program.place, isSuspect: event == "server-down"))
    }
    for check in members.map(\.checks).joined() where check.kind == .program {
      uses.append(Use(command: ShellLine(check.command).command, place: check.place))
    }
    var reader = ScriptReader(folder: SourceFile(path: file.path, text: "").directory, read: readScript)
    var known: Remarks = [:]
    return uses.flatMap { findings(about: $0, &reader, &known) }
  }

  /// The findings about each script, by its path and by whether it is a check. Thousands of checks may run the same one.
  private typealias Remarks = [String: [Bool: [Finding]]]

  private struct Use {
    let command: [String]
    let place: FileLine
    var isCheck: Bool = false
    /// Whether scripts in this place stop keepalived often enough to mention one that could not be read.
    var isSuspect: Bool = false
  }

  private static func findings(about use: Use, _ reader: inout ScriptReader, _ known: inout Remarks) -> [Finding] {
    let (scripts, isIncomplete): ([ScriptReader.Script], Bool) = reader.scripts(runBy: use.command)
    // The name of a script or of a file beside keepalived.conf says nothing about what the command does.
    let line: String = use.command.joined(separator: " ").split(separator: " ").filter { word in
      !word.contains(ScriptReader.keepalivedFolder) && !word.hasSuffix(".sh") && !word.hasSuffix(".py")
        && !scripts.contains { $0.path == word && !$0.path.contains("/init.d/") }
    }.joined(separator: " ")
    var found: [Finding] = [finding(in: line, of: nil, use)].compactMap(\.self)
    for script in scripts {
      let remarks: [Finding] =
        known[script.path]?[use.isCheck] ?? [finding(in: script.text, of: script.path, use)].compactMap(\.self)
      known[script.path, default: [:]][use.isCheck] = remarks
      found += remarks.map { Finding($0.kind, at: use.place, $0.text, advice: $0.advice).about(script: script.path) }
    }
    found += scripts.compactMap { lackOfInterpreter(in: $0, use) }
    guard use.isSuspect, isIncomplete else { return found }
    let text: String =
      "the script was not found here; if it fails over by stopping keepalived, that causes no failover under Baton"
    let advice: String = "copy it beside the host's keepalived.conf and import again, or look yourself"
    return found + [Finding(.warning, at: use.place, text, advice: advice)]
  }

  /// keepalived gives such a script to a shell only if it was built with libmagic. Otherwise it takes the failed
  /// execve(2) for success, so the script may never have run.
  private static func lackOfInterpreter(in script: ScriptReader.Script, _ use: Use) -> Finding? {
    guard !script.text.hasPrefix("#!"), use.command.starts(with: Program.command([script.path])) else { return nil }
    let text: String =
      "\(quoted(script.path)) does not begin with `#!`, so Baton runs it by /bin/sh; "
      + "a keepalived without libmagic, such as Debian's, never ran it"
    return Finding(.warning, at: use.place, text, advice: "check that it does what you expect").about(
      script: script.path
    )
  }

  /// - Parameter script: The path of the script that has this text; nil for the command itself.
  private static func finding(in text: String, of script: String?, _ use: Use) -> Finding? {
    let lines: [Substring] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    let mentions: [Int] = lines.indices.filter { LogLines.involvesKeepalived(lines[$0]) }
    guard !mentions.isEmpty else { return nil }
    let all: [[String]] = mentions.flatMap { commands(in: lines[$0]) }
    let subject: String = script.map(quoted) ?? "this command"
    // The lines are not quoted, because they may contain passwords.
    let numbers: String = abridged(mentions.map { "\($0 + 1)" }, to: 5)
    let place: String = script == nil ? "" : " (\(mentions.count == 1 ? "line" : "lines") \(numbers))"
    if all.contains(where: stops) {
      let text: String = "\(subject) fails over by stopping keepalived\(place), which causes no failover under Baton"
      return Finding(.decision, at: use.place, text, advice: use.isCheck ? adviceForChecks : adviceForHooks)
    }
    if all.contains(where: controls) {
      let text: String = "\(subject) looks for keepalived or controls it\(place), and keepalived will not run"
      return Finding(.decision, at: use.place, text, advice: "remove that part; `baton status` tells the state")
    }
    let advice: String = "check that it works without keepalived; stopping keepalived causes no failover under Baton"
    return Finding(.warning, at: use.place, "\(subject) mentions keepalived\(place)", advice: advice)
  }

  /// The words of each part of a line between `;`, `&&` and `||`, up to a comment.
  private static func commands(in line: Substring) -> [[String]] {
    let code: String = line.split(whereSeparator: \.isWhitespace).prefix { !$0.hasPrefix("#") }.joined(separator: " ")
    return code.replacing("&&", with: ";").replacing("||", with: ";").split(separator: ";").map {
      ScriptReader.words(in: $0)
    }
  }

  private static func names(_ words: [String]) -> Set<String> {
    Set(words.filter { !$0.contains(" ") }.map(ShellLine.name))
  }

  private static func controls(_ words: [String]) -> Bool {
    let found: Set<String> = names(words)
    let tools: Set<String> = [
      "systemctl", "service", "rc-service", "supervisorctl", "killall", "pkill", "kill", "pidof", "pgrep", "ps",
      "docker", "podman",
    ]
    return words.contains { $0.hasSuffix("/init.d/keepalived") }
      || !found.isDisjoint(with: ["keepalived", "keepalived.service", "keepalived.pid"])
        && !found.isDisjoint(with: tools)
  }

  private static func stops(_ words: [String]) -> Bool {
    let found: Set<String> = names(words)
    let kills: Bool =
      !found.isDisjoint(with: ["killall", "pkill", "kill"])
      && found.isDisjoint(with: ["-0", "0", "-HUP", "-USR1", "-USR2"])
    return controls(words) && (kills || found.contains("stop"))
  }
}
