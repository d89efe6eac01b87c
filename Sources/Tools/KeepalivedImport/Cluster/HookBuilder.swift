// Converts notify scripts into hooks that get the same arguments as under keepalived.

import Base

struct HookBuilder {
  let bundle: Bundle
  let hosts: [ImportedHost]
  let ranking: [ClusterFile.Priority]
  let priorities: NotifyPriorities
  /// The program that adds keepalived's four arguments to a command.
  let shim: String
  private(set) var result: [Setting] = []
  private(set) var findings: [Finding] = []

  /// The start of the line that tells a stop from a fault. A probe may report that its service is shutting down, too.
  private static let atStop: String = "case $BATON_REASON in *'the agent is shutting down')"

  init(
    bundle: Bundle,
    hosts: [ImportedHost],
    ranking: [ClusterFile.Priority],
    priorities: NotifyPriorities,
    shim: String
  ) {
    (self.bundle, self.hosts, self.shim) = (bundle, hosts, shim)
    (self.ranking, self.priorities) = (ranking, priorities)
  }

  private struct Command: Hashable {
    var arguments: [String]
    var user: String
  }

  mutating func build() {
    let members = bundle.members
    guard let main = members.first(where: { !notifications(on: $0).isEmpty }) ?? members.first else { return }
    let mails: [String: [String]] = chooseMails()
    for other in members where commands(on: other) != commands(on: main) {
      findings.append(
        Finding(
          .warning,
          at: bundle.instances(on: other).first?.place,
          "the notify scripts of \(quoted(bundle.name)) are not the same on all hosts",
          advice: "Baton's file has those of \(hosts[main].name); `BATON_NODE` tells a hook where it runs"
        )
      )
    }
    let found = [
      ("master", commands(.master, on: main)), ("backup", commands(.backup, on: main)), ("fault", faults(on: main)),
    ]
    let users = Set(found.flatMap(\.1).map(\.user))
    let scripts: [NotifyScript] = notifications(on: main).flatMap { source in
      Notifications.Event.allCases.compactMap { source.programs.programs[$0] }
    }
    for script in scripts { findings += script.findings(defaultUser: hosts[main].file?.programUser ?? "root") }
    for (hook, commands) in found {
      // Mail comes last, so that it delays no script.
      let all: [[String]] = commands.map(\.arguments) + [mails[hook]].compactMap(\.self)
      if !all.isEmpty { result.append(Setting(hook, .list(Self.joined(all).map(Value.text)))) }
    }
    guard !result.isEmpty else { return }
    let user: String = users.min() ?? "root"
    result.append(Setting("timeout", .text(NotifyScript.timeout)))
    if user != "root" { result.append(Setting("user", .text(user))) }
    guard users.count > 1 else { return }
    findings.append(
      Finding(
        .warning,
        at: bundle.instances(on: main).first?.place,
        "the notify scripts of \(quoted(bundle.name)) run as several users",
        advice: "all run as \(user) now; a hook may have a `user` of its own"
      )
    )
  }

  // MARK: Mail recipients

  /// The commands that send mail, by their hooks: those of the first host that has any.
  private mutating func chooseMails() -> [String: [String]] {
    let all: [(host: Int, mails: [String: [String]])] = bundle.members.map { ($0, mails(on: $0)) }
    guard let main = all.first(where: { !$0.mails.isEmpty }) else { return [:] }
    for other in all where other.mails != main.mails {
      let text: String = "the mail settings of \(quoted(bundle.name)) are not the same on all hosts"
      let advice: String = "Baton's file has those of \(hosts[main.host].name); each mail names its node"
      findings.append(Finding(.warning, at: bundle.instances(on: other.host).first?.place, text, advice: advice))
    }
    return main.mails
  }

  private func mails(on host: Int) -> [String: [String]] {
    let senders: [Notifications] =
      bundle.instances(on: host).map(\.notifications) + [bundle.syncGroups[host]?.notifications].compactMap(\.self)
    var result: [String: [String]] = [:]
    for hook in ["master", "backup", "fault"] {
      result[hook] = senders.compactMap { hosts[host].file?.mail.command(for: $0, isFault: hook == "fault") }.first
    }
    return result
  }

  /// An instance, or a sync group, which has no router.
  private typealias Source = (router: VirtualRouter?, name: String, programs: Notifications)

  /// The programs of the instances and of their sync group.
  private func notifications(on host: Int) -> [Source] {
    var sources: [Source] = []
    for router in bundle.routers {
      if let instance = router.members[host] { sources.append((router, instance.name, instance.notifications)) }
    }
    if let group = bundle.syncGroups[host] { sources.append((nil, group.name, group.notifications)) }
    return sources.filter { !$0.programs.programs.isEmpty }
  }

  private func commands(on host: Int) -> [[Command]] {
    Notifications.Event.allCases.map { commands($0, on: host, withAny: false) } + [commands(.master, on: host)]
  }

  /// The commands for an event: its own script, such as `notify_master`, and then the generic `notify`.
  private func commands(_ event: Notifications.Event, on host: Int, withAny: Bool = true) -> [Command] {
    let user = hosts[host].file?.programUser ?? "root"
    var result: [Command] = []
    for (router, name, notifications) in notifications(on: host) {
      if let program = notifications.programs[event] {
        result.append(Command(arguments: program.command, user: program.user ?? user))
      }
      if withAny, let program = notifications.programs[.any] {
        let list: String = priorities.list(for: router, hosts: hosts, ranking: ranking)
        let arguments: [String] = [shim, router == nil ? "GROUP" : "INSTANCE", name, list] + program.command
        result.append(Command(arguments: arguments, user: program.user ?? user))
      }
    }
    return result.uniqued()
  }

  /// A stopping agent goes through `fault`, and keepalived has an event of its own for that.
  private mutating func faults(on host: Int) -> [Command] {
    let stops = commands(.stop, on: host, withAny: false)
    let faults = commands(.fault, on: host, withAny: false)
    let known = Set<Command>(faults)
    let anyway = commands(.fault, on: host).filter { !known.contains($0) }
    guard stops != faults, let user = (stops + faults).map(\.user).min() else { return faults + anyway }
    if let stop = notifications(on: host).compactMap({ $0.programs.programs[.stop] }).first {
      let text: String = "the script does not run when the agent stops on a host that is in the fault state already"
      let advice: String = "if it must, run it by `ExecStopPost=+` in `systemctl edit batond` instead"
      findings.append(Finding(.warning, at: stop.place, word: "notify_stop", text, advice: advice))
    }
    if Set((stops + faults).map(\.user)).count > 1 {
      let text: String = "the scripts for a stop and for a fault run as different users, and are one `fault` hook now"
      let advice: String = "check that both work as \(user)"
      findings.append(Finding(.warning, at: bundle.instances(on: host).first?.place, text, advice: advice))
    }
    let line: String =
      "\(Self.atStop) \(Self.line(stops.map(\.arguments)));; *) \(Self.line(faults.map(\.arguments)));; esac"
    return [Command(arguments: ["/bin/sh", "-c", line], user: user)] + anyway
  }

  /// Several commands need a shell that runs one after the other.
  static func joined(_ commands: [[String]]) -> [String] {
    commands.count == 1 ? commands[0] : ["/bin/sh", "-c", line(commands)]
  }

  private static func line(_ commands: [[String]]) -> String {
    commands.map { command in
      // A user's line keeps its own shell, since an `exit` or a final `&` in it would break the commands after it.
      command.count == 3 && command[2].hasPrefix(atStop) ? command[2] : Program.quotedForShell(command)
    }.joined(separator: "; ")
  }
}
