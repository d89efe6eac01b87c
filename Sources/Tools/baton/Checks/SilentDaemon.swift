// A daemon whose host has the name of no node waits without a control socket, while systemd calls it running.

import Base
import ConfigFile
import Control
import System

/// Why a daemon does not answer, and what to do.
struct SilentDaemon {
  private(set) var text: String
  private(set) var hint: String?

  init(_ error: ControlError) {
    text = error.description
    hint = error.hint
    // The file of a daemon in another directory is unknown.
    guard case .notRunning(let socket) = error, socket.hasPrefix(ControlSocket.defaultRuntimeDirectory) else { return }
    let path: String = LocalConfiguration.usualPath
    let names: [String] = Self.awaitedNames(in: path)
    guard !names.isEmpty, RunningProcess.all().contains(where: { ["batond", "baton-witness"].contains($0.name) })
    else { return }
    text = "the agent cannot start: this host is called \(quoted(HostName.current)), but no node in \(path) is"
    hint = "rename the host to \(alternatives(names)), or add `node: NAME` to the file and restart the service"
  }

  private static func awaitedNames(in path: String) -> [String] {
    do throws(ConfigurationErrors) {
      _ = try NodeConfiguration.load(path: path, hostName: HostName.current)
      return []
    } catch {
      return error.awaitedNames
    }
  }
}
