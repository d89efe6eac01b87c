// The way to a root shell on a node: the operator's own ssh, with the operator's own configuration, keys and agent.

import Base
import System

/// Opens connections to hosts.
package struct SSH {
  /// What the operator has said of how to reach nodes.
  private let destinations: [String: String]
  private let user: String?
  private let password = SudoPassword()

  /// Runs its first argument in bash, as root. Without a terminal sudo must not ask: PAM may count that as a failed login.
  private static let becomeRoot: String = ShellSession.becomeRoot(mayAsk: SudoPassword.hasTerminal)
  /// The packages of the other programs that a host needs.
  private static let packages: [String: String] = ["systemctl": "systemd", "flock": "util-linux", "find": "findutils"]
  /// Settings that tell whether ~/.ssh/config has an entry for a name.
  private static let hostSettings: [String] = ["user", "port", "identityfile", "proxyjump", "proxycommand"]
  /// Without these, a host that is off or a path that fails would be waited for without end.
  private static let timeouts: [(unset: String, option: String)] = [
    ("connecttimeout none", "ConnectTimeout=10"), ("serveraliveinterval 0", "ServerAliveInterval=5"),
  ]

  package init(destinations: [String: String], user: String?) { (self.destinations, self.user) = (destinations, user) }

  /// - Parameter address: The node's first one.
  package func connect(to node: String, at address: String) throws(RolloutError) -> any RemoteHost {
    let shortName: Substring = HostName.current.prefix { $0 != "." }
    let isHere: Bool =
      [HostName.current.lowercased(), shortName.lowercased()].contains(node.lowercased())
      || InterfaceAddress.all().contains { "\($0.address)" == address }
    if isHere, destinations[node] == nil {
      // Without a controlling terminal, sudo leaves the operator's alone (sudoers(5), use_pty).
      return try open(["setsid", "sh", "-c", Self.becomeRoot, ShellSession.loop()], node: node, way: "on this host")
    }
    let name: String = destinations[node] ?? (Self.hasEntry(node) { Self.settings(for: ["--", $0]) } ? node : address)
    guard let destination = SSHDestination(name)?.arguments else {
      throw RolloutError(.failed, "cannot reach \(node) at \(quoted(name))", hint: "write [USER@]HOST[:PORT]")
    }
    let command: [String] = Self.command(to: destination, user: user, settings: Self.settings(for: destination))
    return try open(command, node: node, way: "by `ssh \(destination.filter { $0 != "--" }.joined(separator: " "))`")
  }

  /// - Parameter settings: What ssh would use for the destination.
  static func command(to destination: [String], user: String?, settings: [String]) -> [String] {
    let options: [String] = ["RemoteCommand=none"] + timeouts.filter { settings.contains($0.unset) }.map(\.option)
    return ["ssh", "-T"] + options.flatMap { ["-o", $0] } + (user.map { ["-l", $0] } ?? [])
      + destination + ["sh -c '\(becomeRoot)' '\(ShellSession.loop())'"]
  }

  /// Whether ssh treats a name otherwise than one that it has never heard of.
  static func hasEntry(_ name: String, settings: (String) -> [String]) -> Bool {
    let own: [String] = settings(name)
    if own.contains(where: { $0.hasPrefix("hostname ") && $0.lowercased() != "hostname \(name.lowercased())" }) {
      return true
    }
    let matters = { (line: String) -> Bool in hostSettings.contains { line.hasPrefix($0 + " ") } }
    return own.filter(matters) != settings("unknown-host").filter(matters)
  }

  /// `ssh -G` connects to nothing.
  private static func settings(for destination: [String]) -> [String] {
    ChildProcess.output(of: ["ssh", "-T", "-G"] + destination).split(separator: "\n").map(String.init)
  }

  /// Files travel on the shell's standard input, so it never has a terminal, even if the operator has one.
  static func remedy(forSudo session: ShellSession, on node: String) -> String {
    guard printableLines(session.preamble).contains(where: { $0.contains("must have a tty") }) else {
      return "log in as root (--user root), or as a user who may use sudo; a password for sudo needs a terminal"
    }
    return "set `Defaults:\(session.user ?? "USER") !requiretty` with visudo on \(node)"
  }

  private func open(_ command: [String], node: String, way: String) throws(RolloutError) -> any RemoteHost {
    let session: ShellSession
    do throws(SystemError) {
      session = try ShellSession(command)
    } catch {
      throw RolloutError(.failed, "cannot reach \(node): \(error)", hint: "install the OpenSSH client")
    }
    guard session.begin(password: { password.answer(for: node, wasRefused: $0) }),
      let tools = session.run(
        "for tool in baton systemctl flock find; do type $tool >/dev/null 2>&1 || echo $tool; done"
      )
    else {
      // ssh(1) ends with 255 for its own failures, and has said why.
      guard session.end() == .exited(255) else {
        throw RolloutError(
          .failed,
          "cannot run bash as root on \(node) \(way)",
          details: printableLines(session.preamble),
          hint: Self.remedy(forSudo: session, on: node)
        )
      }
      throw RolloutError(
        .unreachable,
        "cannot reach \(node) \(way)",
        hint: "log in once with ssh, which asks about an unknown host key; "
          + "to reach it another way, add `Host \(node)` to ~/.ssh/config, or pass --host \(node)=[USER@]HOST[:PORT]"
      )
    }
    if let tool = printableLines(tools.output).first {
      throw RolloutError(
        .failed,
        "\(node) has no \(quoted(tool))",
        hint: "install the package \(Self.packages[tool] ?? "baton") on \(node)"
      )
    }
    return ShellHost(node: node, session)
  }
}
