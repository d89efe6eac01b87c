// What a daemon answers: one line of JSON, one object, whose only key beside `version` says what it is.
//
//   {"status":{…},"version":1}    {"failure":{"code":"unknownGroup",…},"version":1}

import Base
import FoundationEssentials

package enum Response: Hashable, Sendable {
  /// To `status` and `check-vips`; one line of many when watching.
  case status(StatusReport)
  /// To `events`, `drill-mark` and `resume-failback`. When following, the first of many lines holds the past events.
  case events([EventRecord])
  /// To `why`.
  case why(WhyReport)
  /// To `served`.
  case served(Int)
  /// To `stats`.
  case stats(StatsReport)
  /// To `probes`.
  case probes(ProbesReport)
  /// To `probe`.
  case trial(ProbeTrialReport)
  /// To `handover`, once it is done.
  case handover(HandoverReport)
  /// To `maintenance`.
  case maintenance(MaintenanceOutcome)
  /// To `record`.
  case recording(RecordingReport)
  /// To `services`.
  case services(ServicesReport)
  /// To `drain`.
  case drain(ServerDrainReport)
  /// To `reload`, also when it is refused.
  case reload(ReloadReport)
  /// To anything that was refused or failed.
  case failure(Failure)

  /// The line to send, newline included.
  package func encoded(isPacked: Bool = false) throws(ProtocolError) -> [UInt8] {
    var body = Body(version: ControlProtocol.version)
    switch self {
    case .status(let report): body.status = report
    case .events(let records): body.events = records
    case .why(let report): body.why = report
    case .served(let count): body.served = count
    case .stats(let report): body.stats = report
    case .probes(let report): body.probes = report
    case .trial(let report): body.trial = report
    case .handover(let report): body.handover = report
    case .maintenance(let outcome): body.maintenance = outcome
    case .recording(let report): body.recording = report
    case .services(let report): body.services = report
    case .drain(let report): body.drain = report
    case .reload(let report): body.reload = report
    case .failure(let failure): body.failure = failure
    }
    return try isPacked ? JSONLine.encode(PackedLine(body)) : JSONLine.encode(body)
  }

  /// Reads a line without its newline.
  ///
  /// - Parameter hidingOutput: Whether its texts end before the output of a program.
  package init(line: [UInt8], hidingOutput: Bool = false) throws(ProtocolError) {
    let body = try PackedLine.decode(Body.self, from: line, hidingOutput: hidingOutput)
    if let report = body.status {
      self = .status(report)
    } else if let records = body.events {
      self = .events(records)
    } else if let report = body.why {
      self = .why(report)
    } else if let count = body.served {
      self = .served(count)
    } else if let report = body.stats {
      self = .stats(report)
    } else if let report = body.probes {
      self = .probes(report)
    } else if let report = body.trial {
      self = .trial(report)
    } else if let report = body.handover {
      self = .handover(report)
    } else if let outcome = body.maintenance {
      self = .maintenance(outcome)
    } else if let report = body.recording {
      self = .recording(report)
    } else if let report = body.services {
      self = .services(report)
    } else if let report = body.drain {
      self = .drain(report)
    } else if let report = body.reload {
      self = .reload(report)
    } else if let failure = body.failure {
      self = .failure(failure)
    } else {
      throw .malformed("the answer has no part that this version knows")
    }
  }

  private struct Body: Codable {
    var version: Int
    var status: StatusReport?
    var events: [EventRecord]?
    var why: WhyReport?
    var served: Int?
    var stats: StatsReport?
    var probes: ProbesReport?
    var trial: ProbeTrialReport?
    var handover: HandoverReport?
    var maintenance: MaintenanceOutcome?
    var recording: RecordingReport?
    var services: ServicesReport?
    var drain: ServerDrainReport?
    var reload: ReloadReport?
    var failure: Failure?
  }
}

/// Why a request was refused or came to nothing.
package struct Failure: Error, Codable, Hashable, Sendable, CustomStringConvertible {
  /// The sort of failure, for scripts and exit codes; a newer daemon may have more.
  package struct Code: RawRepresentable, Codable, Hashable, Sendable {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The request could not be read.
    package static let badRequest = Code(rawValue: "badRequest")
    /// The daemon does not know the command.
    package static let unknownCommand = Code(rawValue: "unknownCommand")
    /// The daemon speaks an older protocol.
    package static let unsupportedVersion = Code(rawValue: "unsupportedVersion")
    package static let unknownGroup = Code(rawValue: "unknownGroup")
    /// There is no such probe, or several.
    package static let unknownProbe = Code(rawValue: "unknownProbe")
    /// There is no such virtual service, or several; or it has no such server, or several.
    package static let unknownService = Code(rawValue: "unknownService")
    package static let unknownNode = Code(rawValue: "unknownNode")
    /// The client lacks permission.
    package static let notPermitted = Code(rawValue: "notPermitted")
    /// The cluster's state forbids it; the message says why.
    package static let refused = Code(rawValue: "refused")
    /// It was begun but not finished in time.
    package static let timeout = Code(rawValue: "timeout")
    /// Too many connections.
    package static let busy = Code(rawValue: "busy")
    /// An unexpected error in the daemon.
    package static let `internal` = Code(rawValue: "internal")
  }

  package var code: Code
  /// What is wrong, for people: one line.
  package var message: String
  /// What to do about it, if anything.
  @Nullable package var hint: String?

  package init(_ code: Code, _ message: String, hint: String? = nil) {
    self.code = code
    self.message = message
    self.hint = hint
  }

  package var description: String { hint.map { "\(message)\n\($0)" } ?? message }

  /// The refusal of an action token by a node that has none configured.
  package static let actionsAreOff = Failure(
    .notPermitted,
    "actions are not enabled on this node",
    hint: "run `baton keygen --action-token`, and name the file as `action-token-file` under `control`"
  )

  /// The failure for an unknown group, which suggests known ones.
  package static func unknownGroup(_ name: String, known: [String]) -> Failure {
    let hint: String = known.isEmpty ? "this cluster has no groups" : choices(for: name, among: known, "groups")
    return Failure(.unknownGroup, "there is no group \"\(name)\"", hint: hint)
  }

  /// The failure for an unknown node, which suggests known ones.
  package static func unknownNode(_ name: String, known: [String]) -> Failure {
    Failure(.unknownNode, "there is no node \"\(name)\"", hint: choices(for: name, among: known, "nodes"))
  }

  /// The failure for an unknown kind of event.
  package static func unknownKind(_ kind: EventKind) -> Failure {
    let isMove: Bool = nearest(to: kind.rawValue, among: ["failover", "failback", "takeover", "switchover"]) != nil
    let hint: String =
      isMove
      ? "a change of master shows in the kinds `transition,master,outage`"
      : choices(for: kind.rawValue, among: EventKind.known.map(\.rawValue), "kinds")
    return Failure(.badRequest, "there is no kind of event \"\(kind)\"", hint: hint)
  }
}

extension ProtocolError {
  /// The error as sent to the client.
  package var failure: Failure {
    switch self {
    case .lineTooLong, .malformed: Failure(.badRequest, description)
    case .unsupportedVersion:
      Failure(.unsupportedVersion, description, hint: "this batond is older than the CLI: restart it after an upgrade")
    case .unknownCommand:
      Failure(
        .unknownCommand,
        description,
        hint: "this batond knows: \(Command.names.joined(separator: ", "))"
      )
    case .unencodable: Failure(.internal, description)
    }
  }
}
