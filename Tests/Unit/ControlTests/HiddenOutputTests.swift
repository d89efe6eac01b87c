// What a client that hides programs' output makes of a daemon's answers.

import Control
import Testing

@Suite struct HiddenOutputTests {
  private func received(_ response: Response, hidesOutput: Bool = true) throws -> Response {
    let directory = try SocketDirectory()
    let daemon = try FakeDaemon(path: directory.socketPath)
    defer { withExtendedLifetime((directory, daemon)) {} }
    daemon.serve([try response.encoded()])
    var client = ControlClient(path: directory.socketPath)
    client.hidesOutput = hidesOutput
    return try client.ask(.stats)
  }

  private func event(_ kind: EventKind, _ message: String, _ fields: [String: String]) -> Response {
    var record = Samples.events[0]
    (record.kind, record.message, record.fields) = (kind, message, fields)
    return .events([record])
  }

  @Test(arguments: [
    "+ PASSWORD=hunter2", #"login "a" "hunter2""#, #"hunter2\"#, #"\"hunter2"#, "exited with status 2: ü",
  ])
  func `any text ends with the exit status`(output: String) throws {
    let (whole, short) = ("exited with status 13: \(output)", "exited with status 13")
    let sent = event(.hook, "web: hook master \(whole)", ["result": whole, "took": "a: 1"])
    #expect(try received(sent) == event(.hook, "web: hook master \(short)", ["result": short, "took": "a: 1"]))
    #expect(try received(sent, hidesOutput: false) == sent)
    let refusal = Response.failure(Failure(.refused, "probe db fails: \(whole)"))
    #expect(try received(refusal) == .failure(Failure(.refused, "probe db fails: \(short)")))
  }

  @Test(arguments: [
    ("denied", "bad token hunter2", "the API refuses the credentials"),
    ("failed", "+ TOKEN=hunter2", "see `baton events` for the cause"),
    ("failed", "timed out after 5 s with hunter2", "see `baton events` for the cause"),
    ("failed", "timed out after 5 s", "timed out after 5 s"),
    ("failed", "exited with status 3: hunter2", "exited with status 3"),
  ])
  func `a provider's cause is Baton's own wording, whichever release wrote it`(
    kind: String,
    cause: String,
    shown: String
  ) throws {
    let failed = { (cause: String) in
      self.event(.provider, "web: provider move failed: \(cause)", ["error": kind, "cause": cause])
    }
    #expect(try received(failed(cause)) == failed(shown))
    let status = { (cause: String, holder: String?) -> Response in
      var provider = ProviderReport(program: "/bin/cloud", addresses: [])
      provider.holder = holder
      provider.failure = ProviderReport.Fault(action: "move", kind: .init(rawValue: kind), cause: cause)
      var report = Samples.status
      report.groups[0].provider = provider
      return .status(report)
    }
    #expect(try received(status(cause, "hunter2")) == status(shown, nil))
  }

  @Test func `the provider's name for another host is output too`() throws {
    let sent = event(.provider, "web: the cloud points at hunter2; repairing", ["holder": "hunter2"])
    #expect(try received(sent) == event(.provider, "web: the cloud points at another host; repairing", ["holder": ""]))
  }
}
