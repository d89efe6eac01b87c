// Loads the configuration at startup. The host name identifies the node and may arrive late, from DHCP for example, so
// the agent waits for it, as it does for a disk that hangs. Any other error is fatal.
//
// Meanwhile the service counts as started: the host's own start would wait for it otherwise. Its status says what is
// missing. Nothing on the host has been touched yet.

import Base
import ConfigFile
import Glibc
import Guardian
import Logging
import Supervision
import System

/// The startup phase before a node runs. Used on the main thread.
struct Startup {
  /// The agent was told to stop while it waited for the disk.
  struct Stopped: Error {}

  /// The path of the configuration file.
  let path: String
  let logger: Logger
  let signals: Signals
  let manager: ServiceManager
  /// Nil for a witness.
  var guardian: GuardianLink?

  /// Loads the configuration, waiting until the host name matches one of its nodes.
  ///
  /// - Parameter read: Reads all files for a host of that name.
  /// - Returns: Nil if the agent was told to stop while waiting.
  /// - Throws: Any configuration error other than an unknown host name.
  func load<Loaded>(
    _ read: (_ hostName: String) throws(ConfigurationErrors) -> Loaded
  ) throws(AgentError) -> Loaded? {
    var complainedOf: String?
    while true {
      let name = HostName.current
      let names: [String]
      do throws(ConfigurationErrors) {
        return try read(name)
      } catch {
        names = error.awaitedNames
        guard let node = names.first else { throw .configuration(error) }
        do throws(ConfigurationErrors) {
          // Another host name would not fix other errors, such as a missing key.
          _ = try read(node)
        } catch {
          throw .configuration(error)
        }
      }
      if complainedOf != name { complain(of: name, names) }
      complainedOf = name
      guard try awaitNews(since: name) else { return nil }
    }
  }

  private func complain(of name: String, _ names: [String]) {
    let wanted = alternatives(names)
    logger.warning(
      """
      this host is called \(quoted(name)), and no node in \(path) is; waiting until it is called \(wanted); \
      if that is not to come, run `hostnamectl hostname \(names.first ?? "")`, or correct `nodes`
      """
    )
    manager.ready()
    manager.status("Waiting: no node matches the host name \(quoted(name))")
  }

  /// Waits until the host name changes, or a reload or stop signal arrives.
  ///
  /// - Returns: False if the agent was told to stop.
  private func awaitNews(since name: String) throws(AgentError) -> Bool {
    while HostName.current == name {
      try showLife(waitingFor: "a host name")
      switch signals.next(within: 1) {
      case .stop:
        manager.stopping()
        return false
      case .reload:
        manager.reloading()
        manager.ready()
        return true
      case .wake, nil: break
      }
    }
    return true
  }

  /// Waits for a result from a disk that hangs, for as long as that takes.
  ///
  /// - Throws: `Stopped`, or that the guardian has ended.
  func wait<Value: Sendable>(for result: LateResult<Value>, because problem: String) throws -> Value {
    logger.error("\(problem)")
    manager.ready()
    manager.status("Waiting: \(problem)")
    let value: Value? = try result.wait { () throws -> Bool in
      try showLife(waitingFor: "the disk")
      return !signals.awaitStop()
    }
    guard let value else {
      manager.stopping()
      guardian?.rest()
      throw Stopped()
    }
    logger.notice("the disk answers again")
    return value
  }

  private func showLife(waitingFor subject: String) throws(AgentError) {
    manager.alive()
    guard let guardian else { return }
    // Without its guardian the agent would get no stop signal, so it exits, and the service manager restarts both.
    guard getppid() == guardian.pid else { throw .system("the guardian ended while batond waited for \(subject)") }
    guardian.beat(holds: false, due: BootClock.now + Watch.beginningTime, obituaries: [])
  }
}
