// `notify_up` and `notify_down` of servers become the hooks `server-up` and `server-down` of their group.

import Base

/// Collects the programs of all servers, and makes one hook of those for the same event.
struct ServerHooks {
  private(set) var findings: [Finding] = []
  /// By the number of the group.
  private var entries: [Int: [Entry]] = [:]

  private struct Entry {
    /// As a hook hears of it: `http 10.0.0.11:80`.
    let server: String
    let hook: String
    let command: [String]
    /// Nil without a program of the file's own.
    let user: String?
  }

  /// - Parameters:
  ///   - service: Its name in Baton's file.
  ///   - user: The user that programs run as, unless the file names one.
  mutating func add(_ text: ServiceText, as service: String, in group: Int, user: String, mail: MailAlerts) {
    for member in text.members {
      let server: String = "\(service) \(text.name(of: member))"
      for hook in ["server-up", "server-down"] {
        let program = member.programs[hook]
        findings += program?.findings(defaultUser: user) ?? []
        let commands: [[String]] = [program?.command, mail.command(for: member)].compactMap(\.self)
        entries[group, default: []].append(
          Entry(
            server: server,
            hook: hook,
            command: commands.isEmpty ? [] : HookBuilder.joined(commands),
            user: program.map { $0.user ?? user }
          )
        )
      }
    }
  }

  /// The hooks of a group.
  ///
  /// - Parameter others: The group's existing hook settings, whose user does not apply to these hooks.
  func settings(for group: Int, beside others: [Setting]) -> [Setting] {
    ["server-up", "server-down"].compactMap { hook in
      let entries = entries[group, default: []].filter { $0.hook == hook }
      let commands = entries.map(\.command).uniqued()
      guard commands.contains(where: { !$0.isEmpty }) else { return nil }
      let user: String = entries.compactMap(\.user).first ?? "root"
      let command = commands.count == 1 ? commands[0] : ["/bin/sh", "-c", Self.choice(entries, commands)]
      var settings = [Setting("command", .list(command.map(Value.text)))]
      if user != "root" || others.contains(where: { $0.key == "user" }) {
        settings.append(Setting("user", .text(user)))
      }
      settings.append(Setting("timeout", .text(NotifyScript.timeout)))
      return Setting(hook, .mapping(settings))
    }
  }

  /// A line of shell that runs what belongs to the server.
  private static func choice(_ entries: [Entry], _ commands: [[String]]) -> String {
    let byCommand: [[String]: [Entry]] = Dictionary(grouping: entries, by: \.command)
    let cases = commands.filter { !$0.isEmpty }.map { command in
      let servers = byCommand[command, default: []].map { "\"\($0.server)\"" }.uniqued()
      return "\(servers.joined(separator: "|"))) \(Program.quotedForShell(command));;"
    }
    return "case \"$BATON_SERVICE $BATON_SERVER\" in \(cases.joined(separator: " ")) esac"
  }
}
