// The client of the control socket. It opens a connection for each request, and its errors tell the user what to do. It
// blocks, so it must not be used on an event loop.

package struct ControlClient: Sendable {
  private let expectedPath: String
  /// The socket's path. It is looked up each time, because a witness may start after its client.
  package var path: String { ControlSocket.locate(expectedPath) }
  /// The timeout for requests that the daemon answers at once.
  package var patience: Duration = .seconds(5)
  /// How long to wait for a handover or for maintenance to take hold.
  package var changePatience: Duration = .seconds(60)
  /// Whether answers lose what hooks, `exec` probes and providers have printed.
  package var hidesOutput: Bool = false

  package init(path: String) {
    expectedPath = path
  }

  /// Sends a command and returns the response. A refusal is returned as a response, not thrown.
  package func ask(_ command: Command, token: String? = nil) throws(ControlError) -> Response {
    var connection = try ControlConnection.open(path: path)
    let deadline = Deadline(command.isChange ? changePatience : patience)
    try connection.send(try Self.line(for: command, token: token), deadline: deadline)
    guard let line = try connection.receive(deadline: deadline) else { throw .truncated(path: path) }
    return try response(line)
  }

  /// Like `ask`, over a connection that stays open. The command may be sent twice, so it must change nothing.
  package func ask(_ command: Command, over connection: KeptConnection) throws(ControlError) -> Response {
    try response(try connection.exchange(try Self.line(for: command), at: path, deadline: Deadline(patience)))
  }

  /// Asks for a stream and hands over each of its answers until `body` returns false or the daemon closes.
  ///
  /// Only the first answer must come within `patience`: the next comes when something happens.
  package func follow(
    _ command: Command,
    _ body: (Response) throws(ControlError) -> Bool
  ) throws(ControlError) {
    var connection = try ControlConnection.open(path: path)
    var deadline: Deadline? = Deadline(patience)
    try connection.send(try Self.line(for: command), deadline: deadline)
    while let line = try connection.receive(deadline: deadline) {
      deadline = nil
      guard try body(try response(line)) else { return }
    }
    guard deadline == nil else { throw .truncated(path: path) }
  }

  /// Returns the daemon's release as the cause if it is too old for a request. Only a status names the release.
  package func cause(of failure: ControlError) -> ControlError {
    switch failure {
    case .unreadable(.malformed): break
    case .refused(let refusal) where refusal.code == .unknownCommand: break
    default: return failure
    }
    do throws(ControlError) {
      _ = try status()
    } catch {
      if case .tooOld = error { return error }
    }
    return failure
  }

  private static func line(for command: Command, token: String? = nil) throws(ControlError) -> [UInt8] {
    do throws(ProtocolError) {
      return try Request(command, token: token, acceptsPacked: true).encoded()
    } catch {
      throw .unreadable(error)
    }
  }

  private func response(_ line: [UInt8]) throws(ControlError) -> Response {
    do throws(ProtocolError) {
      guard hidesOutput else { return try Response(line: line) }
      return try Response(line: line, hidingOutput: true).withoutProviderOutput
    } catch {
      throw UnsupportedRelease(status: line).map(ControlError.tooOld) ?? .unreadable(error)
    }
  }
}

extension ControlClient {
  /// Fetches the status of the cluster, or of one group.
  package func status(group: String? = nil) throws(ControlError) -> StatusReport {
    try ask(.status(group: group, watch: false)).statusReport()
  }

  /// Fetches the status after the standbys have checked the VIPs, which takes seconds only if one is unanswered. Nil from
  /// a daemon of 0.5.0, which checks nothing.
  package func checkVIPs(of group: String? = nil, pings: Bool = false) throws(ControlError) -> StatusReport? {
    var client: ControlClient = self
    client.patience += .seconds(6)
    let answer: Response = try client.ask(.checkVIPs(group: group, pings: pings))
    if case .failure(let failure) = answer, failure.code == .unknownCommand { return nil }
    return try answer.statusReport()
  }

  /// Counts the groups whose clients a node serves.
  package func groupsServed(by node: String) throws(ControlError) -> Int {
    switch try ask(.served(node: node)) {
    case .served(let count): return count
    // A daemon of 0.5.0 does not count.
    case .failure(let failure) where failure.code == .unknownCommand: return try status().groupsServed(by: node)
    case let answer: throw answer.asError
    }
  }

  /// Moves a group; returns when it has moved.
  package func handover(group: String, to node: String? = nil, force: Bool = false) throws(ControlError)
    -> HandoverReport
  {
    let answer = try ask(.handover(group: group, to: node, force: force))
    if case .handover(let report) = answer { return report }
    throw answer.asError
  }

  package func maintenance(on: Bool, forSeconds: Int? = nil) throws(ControlError) -> MaintenanceOutcome {
    let answer = try ask(.maintenance(on: on, forSeconds: forSeconds))
    if case .maintenance(let outcome) = answer { return outcome }
    throw answer.asError
  }

  /// The last `limit` journal records after the one numbered `since`.
  package func events(
    since: UInt64? = nil,
    limit: Int = ControlProtocol.defaultEventLimit,
    matching filter: EventFilter = EventFilter()
  ) throws(ControlError) -> [EventRecord] {
    try ask(.events(since: since, limit: limit, follow: false, matching: filter)).eventRecords()
  }

  /// Fetches the probes' current states and recent results.
  package func probes(group: String? = nil) throws(ControlError) -> ProbesReport {
    let answer = try ask(.probes(group: group))
    if case .probes(let report) = answer { return report }
    throw answer.asError
  }

  /// Runs a probe once, now.
  package func probe(_ name: String, group: String? = nil) throws(ControlError) -> ProbeTrialReport {
    let answer = try ask(.probe(name: name, group: group))
    if case .trial(let report) = answer { return report }
    throw answer.asError
  }

  /// Fetches the explanation of a group's current state.
  package func why(group: String) throws(ControlError) -> WhyReport {
    let answer = try ask(.why(group: group))
    if case .why(let report) = answer { return report }
    throw answer.asError
  }

  /// Makes the daemon save its flight recording of the last minutes.
  package func record() throws(ControlError) -> RecordingReport {
    let answer = try ask(.record)
    if case .recording(let report) = answer { return report }
    throw answer.asError
  }

  /// Fetches the state of the virtual services.
  package func services(group: String? = nil) throws(ControlError) -> ServicesReport {
    let answer = try ask(.services(group: group))
    if case .services(let report) = answer { return report }
    throw answer.asError
  }

  /// Begins or ends the drain of a real server.
  package func drainServer(_ request: ServerDrainRequest) throws(ControlError) -> ServerDrainReport {
    let answer = try ask(.drain(request))
    if case .drain(let report) = answer { return report }
    throw answer.asError
  }

  /// Makes the daemon reload its configuration and key, and returns the result.
  ///
  /// - Parameters:
  ///   - check: Changes nothing, and only asks whether the files are in force.
  ///   - all: Concerns every cluster of a witness, and new ones.
  package func reload(check: Bool = false, all: Bool = false) throws(ControlError) -> ReloadReport {
    let answer: Response = try ask(.reload(check: check, all: all))
    if case .reload(let report) = answer { return report }
    throw answer.asError
  }

  package func stats() throws(ControlError) -> StatsReport {
    let answer = try ask(.stats)
    if case .stats(let report) = answer { return report }
    throw answer.asError
  }
}

extension Response {
  /// The status in this answer; anything else is thrown.
  package func statusReport() throws(ControlError) -> StatusReport {
    if case .status(let report) = self { return report }
    throw asError
  }

  /// The events in this answer; anything else is thrown.
  package func eventRecords() throws(ControlError) -> [EventRecord] {
    if case .events(let records) = self { return records }
    throw asError
  }

  /// The error to throw when this response is not of the expected kind.
  var asError: ControlError {
    switch self {
    case .failure(let failure): .refused(failure)
    case .status: .unexpected("a status")
    case .events: .unexpected("events")
    case .why: .unexpected("an explanation")
    case .served: .unexpected("a number of groups")
    case .stats: .unexpected("numbers")
    case .probes: .unexpected("probes")
    case .trial: .unexpected("an attempt of a probe")
    case .handover: .unexpected("a handover")
    case .maintenance: .unexpected("maintenance")
    case .recording: .unexpected("a recording")
    case .services: .unexpected("virtual services")
    case .drain: .unexpected("a server")
    case .reload: .unexpected("a reload")
    }
  }
}
