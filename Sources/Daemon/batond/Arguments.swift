// The daemon's options, and the one by which its two processes start each other. They are read by hand: an argument
// parser would cost the daemon a third of its memory (Docs/Design/Rationale.md).

import Agent
import Base
import ConfigFile
import Control
import Glibc
import Guardian
import LinuxNetwork
import Sodium
import System

/// What the command line asks for.
enum Arguments {
  /// Begin in a role; none is the guardian that people start. `given` is what they gave.
  case run(AgentOptions, role: (role: Role, descriptor: Int32)?, given: [String])
  case print(String)
  case refuse(String)

  static let usage = """
    usage: batond --config FILE [--runtime-directory DIR] [--state-directory DIR] [--user USER]
                  [--supervised]
           batond --witness PATH [--runtime-directory DIR] [--state-directory DIR] [--user USER]

    Keeps virtual IP addresses on one healthy host. Runs in the foreground and logs to standard error.

      --config FILE             the configuration, the same file on every node
      --witness PATH            only vote, in the cluster of this file, or in those of all files in this directory
      --runtime-directory DIR   where the control socket is made (default: $BATON_RUNTIME_DIRECTORY, else /run/baton)
      --state-directory DIR     where terms and maintenance are remembered (default: the given runtime directory,
                                else $STATE_DIRECTORY, else /var/lib/baton)
      --user USER               give up root's rights: run as this user, and keep a helper for what needs them
      --helper SOCKET           ask the helper that listens there, which another service runs
      --supervised              end when this process is killed, for supervisors that start it again (runit, s6)
      --version                 print the version, and those of the libraries in it
      --help                    print this

    Signals: SIGTERM hands over and leaves, SIGHUP reads the configuration again.
    Exit status: 0 left in order, 1 could not start, 64 usage error, 78 the configuration is invalid.
    """

  static func parse(_ arguments: [String], environment: (String) -> String?) -> Arguments {
    var values: [String: String] = [:]
    var role: (role: Role, descriptor: Int32)?
    var given: [String] = []
    var isSupervised = false
    var rest = arguments[...]
    while let argument = rest.popFirst() {
      switch argument {
      case "--help", "-h": return .print(usage)
      case "--version":
        return .print(Version.text(of: "batond", with: Component.ofDaemon + [.libnl, .libsodium, .libyaml]))
      default: break
      }
      if let internalRole = Role(rawValue: argument) {
        guard let descriptor = rest.popFirst().flatMap({ Int32($0) }) else {
          return .refuse("batond: \(argument) is for batond itself")
        }
        role = (internalRole, descriptor)
        continue
      }
      given.append(argument)
      if argument == "--supervised" {
        isSupervised = true
        continue
      }
      let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = String(parts[0])
      guard ["--config", "--witness", "--runtime-directory", "--state-directory", "--user", "--helper"].contains(name)
      else {
        return .refuse("batond: unknown argument \(argument)\n\n\(usage)")
      }
      guard let value = parts.count == 2 ? String(parts[1]) : rest.popFirst(), !value.isEmpty else {
        return .refuse("batond: \(name) needs a value\n\n\(usage)")
      }
      if parts.count == 1 { given.append(value) }
      guard values.updateValue(value, forKey: name) == nil else {
        return .refuse("batond: \(name) is given twice")
      }
    }
    guard let configuration = values["--config"] ?? values["--witness"] else {
      return .refuse("batond: --config FILE is missing\n\n\(usage)")
    }
    if values["--config"] != nil, values["--witness"] != nil {
      return .refuse("batond: a process either serves (--config) or only votes (--witness)")
    }
    let runtime = values["--runtime-directory"]
    var options = AgentOptions(
      configuration: configuration,
      runtimeDirectory: ControlSocket.runtimeDirectory(option: runtime),
      stateDirectory: values["--state-directory"] ?? runtime ?? environment("STATE_DIRECTORY") ?? "/var/lib/baton"
    )
    (options.isSupervised, options.user, options.helper) = (isSupervised, values["--user"], values["--helper"])
    options.isWitness = values["--witness"] != nil
    return .run(options, role: role, given: given)
  }

  static func complain(_ text: String) {
    LogQueue.standardError.add { _ in _ = try? WholeFile.write("\(text)\n".utf8, to: STDERR_FILENO) }
  }
}
