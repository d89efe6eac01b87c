// A peer or a local daemon that is older than the oldest supported release.

import ArgumentParser
import Control
import Testing

@testable import baton

@Suite struct UnsupportedReleaseTests {
  private static let oldStatus = Array(#"{"status":{"node":"alpha","version":"0.3.0"},"version":1}\#n"#.utf8)

  private func pair(with version: String) -> StatusReport {
    var status = Samples.status
    status.groups = []
    status.nodes.removeLast()
    status.nodes[1].paths.removeLast()
    (status.nodes[1].configurationMatches, status.nodes[1].version) = (true, version)
    return status
  }

  @Test(arguments: [("0.1.0", false), ("0.4.12", false), ("0.5.0", true), ("0.10.0", true), ("1.0.0", true)])
  func `a cluster with an older peer is not healthy`(version: String, isSupported: Bool) {
    #expect(Headline(pair(with: version)).title == (isSupported ? "Healthy" : "Degraded"))
  }

  @Test func `status and diagnose name the peer and the way out, as long as it is heard`() {
    var status = pair(with: "0.4.0")
    let text =
      "beta runs Baton 0.4.0, but the oldest supported release is 0.5.0; "
      + "upgrade beta to 0.5.0 first, or stop all daemons for the upgrade"
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    #expect(statusText(status, on: Canvas()).contains(text))
    #expect(diagnosis.items.contains { $0.grade == .warning && $0.text == text })
    status.nodes[1].state = .leaving
    #expect(status.unsupportedPeers.isEmpty)
  }

  @Test func `the status of an older daemon is an error with the way out`() throws {
    let directory = try SocketDirectory()
    let daemon = try FakeDaemon(path: directory.socketPath)
    daemon.serve([Self.oldStatus])
    let error = #expect(throws: ControlError.self) { try ControlClient(path: directory.socketPath).status() }
    #expect(error?.description.hasPrefix("alpha runs Baton 0.3.0") == true)
    #expect(error?.hint?.hasPrefix("upgrade alpha to 0.5.0 first") == true)
  }

  @Test(arguments: [("0.4.0", true), ("0.5.0", false)])
  func `so is the one that an older command line prints`(version: String, isTooOld: Bool) {
    let json = Array(#"{"node":"alpha","version":"\#(version)"}"#.utf8)
    #expect((UnsupportedRelease(status: json) != nil) == isTooOld)
  }

  /// After the exit statuses 1 and 5, the package would not restart the daemon.
  @Test func `a daemon that is too old to check its files has not refused them`() throws {
    let directory = try SocketDirectory()
    let daemon = try FakeDaemon(path: directory.socketPath)
    let refusal = try Response.failure(Failure(.unknownCommand, "unknown command")).encoded()
    daemon.serve([refusal]) { daemon.serve([Self.oldStatus]) }
    var command = try Baton.parseAsRoot(["reload", "--check", "--runtime-directory", directory.path])
    #expect(throws: Exit.noAnswer) { try command.run() }
  }
}
