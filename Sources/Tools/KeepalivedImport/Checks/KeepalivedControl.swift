// Many scripts fail over by stopping keepalived, and exit with 0. Under Baton the dead service would keep the VIP.

import Base

/// Finds commands that stop keepalived or depend on it.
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
  static func findings(in file: HostFile, readScript: (String) -> String?) -> [Finding] {
    let trackers: [Tracker] = file.instances.flatMap(\.trackers) + file.syncGroups.flatMap(\.trackers)
    let tracked = Set<String>(trackers.filter { $0.kind == .script }.map(\.name))
    let members: [VirtualServer.Member] = file.virtualServers.flatMap(\.members)
    let notifications: [Notifications] = file.instances.map(\.notifications) + file.syncGroups.map(\.notifications)
    var uses: [Use] = file.checks.filter { $0.kind == .script && tracked.contains($0.name) }.map {
      Use(command: ShellLine($0.subject).command, place: $0.place, isCheck: true, isSuspect: true)
    }
    for program in notifications.flatMap({ $0.programs.values.sorted { $0.place.line < $1.place.line } }) {
      uses.append(Use(command: program.command, place: program.place))
    }
    for program in members.compactMap({ $0.programs["server-down"] }) {
      uses.append(Use(command: program.command, place: program.place, isSuspect: true))
    }
    for check in members.flatMap(\.checks) where check.kind == .program {
      uses.append(Use(command: ShellLine(check.command).command, place: check.place))
    }
    let folder: String = SourceFile(path: file.path, text: "").directory
    return uses.compactMap { finding(about: $0, folder: folder.isEmpty ? "." : folder, readScript) }
  }

  private struct Use {
    let command: [String]
    let place: Place
    var isCheck: Bool = false
    /// Whether scripts in this place stop keepalived often enough to mention one that could not be read.
    var isSuspect: Bool = false
  }

  private static func finding(about use: Use, folder: String, _ readScript: (String) -> String?) -> Finding? {
    let own: [[String]] = [use.command] + use.command.filter { $0.contains(" ") }.flatMap(commands)
    let scripts: [String] = own.flatMap { words in
      words.indices.filter { isScript(at: $0, in: words) }.map { words[$0] }
    }
    let texts: [String?] = scripts.map { path in
      // The hosts' files were copied here, and their scripts perhaps with them.
      let inside: String = path.hasPrefix("/etc/keepalived/") ? String(path.dropFirst(16)) : ShellLine.name(of: path)
      return readScript(folder + "/" + inside) ?? readScript(path)
    }
    let all: [[String]] = own + texts.compactMap(\.self).flatMap(commands)
    let subject: String = scripts.first.map(quoted) ?? "this command"
    if all.contains(where: stops) {
      let text: String = "\(subject) fails over by stopping keepalived, which causes no failover under Baton"
      return Finding(.decision, at: use.place, text, advice: use.isCheck ? adviceForChecks : adviceForHooks)
    }
    if all.contains(where: controls) {
      let text: String = "\(subject) looks for keepalived or controls it, and keepalived will not run"
      return Finding(.decision, at: use.place, text, advice: "remove that part; `baton status` tells the state")
    }
    guard use.isSuspect, texts.contains(nil) else { return nil }
    return Finding(
      .warning,
      at: use.place,
      "the script was not found here; if it fails over by stopping keepalived, that causes no failover under Baton",
      advice: "copy it beside the host's keepalived.conf and import again, or look yourself"
    )
  }

  /// The program or what an interpreter is given, unless the distribution has installed it.
  private static func isScript(at index: Int, in words: [String]) -> Bool {
    let path: String = words[index]
    guard path.hasPrefix("/"), !path.contains(" ") else { return false }
    if path.hasSuffix(".sh") || path.hasSuffix(".py") { return true }
    let isRun: Bool = index == 0 || ["sh", "bash", "sudo"].contains(ShellLine.name(of: words[index - 1]))
    return isRun && !["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/", "/dev/"].contains { path.hasPrefix($0) }
  }

  /// The words of each line that is no comment, and of each part of it between `;`, `&&` and `||`.
  private static func commands(in text: String) -> [[String]] {
    text.split(whereSeparator: \.isNewline).flatMap { line -> [[String]] in
      let tokens = ShellTokens(String(line)).tokens.prefix { !$0.text.hasPrefix("#") }
      let parts = tokens.split { $0.isOperator && [";", "&&", "||"].contains($0.text) }
      return parts.map { part in part.flatMap { $0.text.split(separator: "`").map(String.init) } }
    }
  }

  private static func names(_ words: [String]) -> Set<String> {
    Set(words.filter { !$0.contains(" ") }.map(ShellLine.name))
  }

  private static func controls(_ words: [String]) -> Bool {
    let found: Set<String> = names(words)
    let tools: Set<String> = [
      "systemctl", "service", "rc-service", "supervisorctl", "killall", "pkill", "kill", "pidof", "pgrep", "ps",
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
