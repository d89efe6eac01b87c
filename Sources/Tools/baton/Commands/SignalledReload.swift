// Reloads by SIGHUP, for a 0.1.0 daemon or a daemon that waits for its host name and has no control socket yet.

import ConfigFile
import Control
import Glibc
import System

/// Reloads a daemon that does not support the reload request.
struct SignalledReload {
  let client: ControlClient

  /// Such a daemon does not answer, so this timeout is the only sign of a refusal. Success takes milliseconds.
  private static let timeout: Duration = .seconds(5)

  /// Infers whether a 0.1.0 daemon accepted the reload. It is assumed to use the default file.
  func ofFormerRelease(check: Bool) throws(ControlError) -> ReloadReport {
    let status: StatusReport = try client.status()
    let path: String = LocalConfiguration.path(of: status)
    var report = ReloadReport(configuration: status.configuration)
    let fingerprint: String
    do throws(ConfigurationErrors) {
      fingerprint = try NodeConfiguration.load(path: path, hostName: HostName.current).fingerprint
    } catch {
      report.refusals = [
        UnappliedFile(path: path, cause: .invalid, reason: "\(error.withoutValues)".replacing("\n", with: "; "))
      ]
      report.diagnostics = error.diagnostics.map(\.description)
      return report
    }
    if check, fingerprint == status.configuration { return report }
    if status.isOfWitness {
      let reason = "a witness of version \(status.version) cannot reload; run `systemctl restart baton-witness`"
      report.refusals = [UnappliedFile(path: path, cause: .needsRestart, reason: reason)]
    } else if check {
      let reason = "it differs from what batond \(status.version) runs; try `baton reload`"
      report.refusals = [UnappliedFile(path: path, cause: .unknown, reason: reason)]
    } else if try reloads(status) {
      report.configuration = try client.status().configuration
    } else {
      let reason = "batond \(status.version) has not loaded it; `journalctl -u batond` says why"
      report.refusals = [UnappliedFile(path: path, cause: .unknown, reason: reason)]
    }
    return report
  }

  /// Has a daemon without a control socket read its file again, and says whether it then starts. It has no PID file
  /// either, so this works only for `systemctl reload`, which names the process.
  func wakeStartingDaemon() -> Bool {
    guard let process = getenv("MAINPID").flatMap({ pid_t(String(cString: $0)) }),
      hangUp(process, named: "baton-guardian")
    else { return false }
    return wait { (try? client.status()) != nil }
  }

  private func reloads(_ status: StatusReport) throws(ControlError) -> Bool {
    let last: UInt64 = try client.events(limit: 1).last?.sequence ?? 0
    guard let agent = status.lease.flatMap({ pid_t(exactly: $0.agent) }), hangUp(agent, named: "batond") else {
      throw .refused(Failure(.notPermitted, "cannot signal batond \(status.version)", hint: "try it with sudo"))
    }
    return wait {
      let events: [EventRecord] = (try? client.events(since: last, limit: ControlProtocol.maximumEventLimit)) ?? []
      return events.contains { $0.kind == .configuration && $0.level == .info }
    }
  }

  /// The PID may be stale, or from another PID namespace.
  private func hangUp(_ process: pid_t, named name: String) -> Bool {
    process > 0 && RunningProcess.with(id: process)?.name == name && kill(process, SIGHUP) == 0
  }

  private func wait(until condition: () -> Bool) -> Bool {
    let end: ContinuousClock.Instant = .now + Self.timeout
    while !condition() {
      guard .now < end else { return false }
      usleep(50_000)
    }
    return true
  }
}
