// What a CLI may ask of a daemon: one line of JSON, one object, whose `command` says what the other keys mean.
//
//   {"version":1,"command":"handover","group":"web","to":"b"}
//
// Unknown keys are skipped, so that a newer CLI may say more than an older daemon understands; an unknown command or a
// newer version is refused by name, because guessing what an operator wants is worse than saying no.

import FoundationEssentials

package enum Command: Hashable, Sendable {
  /// The whole cluster, or one group of it; `watch` for a report now and at each change.
  case status(group: String?, watch: Bool)
  /// Send an empty list of events each second, while the node responds. It travels as a key of `status`, so that 0.5.0,
  /// which skips the key, answers at the same pace.
  case liveness
  /// Move a group from its master to the named node, or to the best other one. `force` declares that node's database the true primary.
  case handover(group: String, to: String?, force: Bool = false)
  /// Enter maintenance, for so many seconds or until told otherwise; or leave it.
  case maintenance(on: Bool, forSeconds: Int?)
  /// The last `limit` journal records after the one numbered `since`; `follow` to go on with those to come.
  case events(since: UInt64?, limit: Int, follow: Bool, matching: EventFilter = EventFilter())
  /// Explain a group's current state.
  case why(group: String)
  /// Count the groups whose clients a node serves, as master or while it drains.
  case served(node: String)
  /// Report the counters and measurements, with the status of the whole cluster.
  case stats
  /// Report the probes' states and recent results, for all groups or for one.
  case probes(group: String?)
  /// Make an attempt of a probe now, step by step; the group is needed where several have a probe of this name.
  case probe(name: String, group: String?)
  /// Save the flight recording of the last minutes.
  case record
  /// Report the virtual services of all groups, or of one.
  case services(group: String?)
  /// Begin or end the drain of a real server.
  case drain(ServerDrainRequest)
  /// Read configuration and key again; with `check`, only say whether they are in force. `all` is for every cluster of a witness.
  case reload(check: Bool, all: Bool)
  /// Have the standbys check now that the VIPs answer, and report the status. With `pings`, they also ping them.
  case checkVIPs(group: String?, pings: Bool)
  /// Note in the journal that a drill begins or goes on; nil when it has ended.
  case drillMark(DrillMark?)
  /// Allow failback again after a manual handover to this node. The command itself moves nothing.
  case resumeFailback(group: String)

  /// The word in `command`.
  package var name: String {
    switch self {
    case .status, .liveness: "status"
    case .handover: "handover"
    case .maintenance: "maintenance"
    case .events: "events"
    case .why: "why"
    case .served: "served"
    case .stats: "stats"
    case .probes: "probes"
    case .probe: "probe"
    case .record: "record"
    case .services: "services"
    case .drain: "drain"
    case .reload: "reload"
    case .checkVIPs: "check-vips"
    case .drillMark: "drill-mark"
    case .resumeFailback: "resume-failback"
    }
  }

  /// All words that `command` may be.
  package static let names = [
    "status", "handover", "maintenance", "events", "why", "served", "stats", "probes", "probe", "record",
    "services", "drain", "reload", "check-vips", "drill-mark", "resume-failback",
  ]

  /// Whether the command changes the cluster or runs something, and therefore needs root.
  package var isChange: Bool {
    switch self {
    case .handover, .maintenance, .probe, .record, .drain, .reload, .drillMark, .resumeFailback: true
    case .status, .liveness, .events, .why, .served, .stats, .probes, .services, .checkVIPs: false
    }
  }

  /// Whether the action token permits it too.
  package var isAction: Bool {
    switch self {
    case .handover(_, _, let force): !force
    case .maintenance, .drain: true
    default: false
    }
  }

  /// Whether it is answered by many lines, until either side closes.
  package var isStream: Bool {
    switch self {
    case .status(_, let watch): watch
    case .liveness: true
    case .events(_, _, let follow, _): follow
    case .handover, .maintenance, .why, .served, .stats, .probes, .probe, .record, .services, .drain, .reload,
      .drillMark, .resumeFailback, .checkVIPs:
      false
    }
  }
}

/// A request to begin or end the drain of a real server.
package struct ServerDrainRequest: Hashable, Sendable {
  /// The service, and its group where several have one of this name.
  package var service: String
  package var group: String?
  /// Its address, with the port where several have the same one.
  package var server: String
  /// Whether to begin or end the drain, and its length in seconds, which is nil for an indefinite one.
  package var isOn: Bool
  package var seconds: Int?

  package init(service: String, group: String?, server: String, isOn: Bool, seconds: Int? = nil) {
    self.service = service
    self.group = group
    self.server = server
    self.isOn = isOn
    self.seconds = seconds
  }
}

package struct Request: Hashable, Sendable {
  /// The client's protocol version.
  package var version: Int
  package var command: Command
  /// The action token. With one, it alone decides whether the command is permitted, even for root.
  package var token: String?
  /// Whether the client can read a packed answer. Streams and daemons of 0.5.0 answer in JSON anyway.
  package var acceptsPacked: Bool

  package init(_ command: Command, token: String? = nil, acceptsPacked: Bool = false) {
    (self.token, self.acceptsPacked) = (token, acceptsPacked)
    version = ControlProtocol.version
    self.command = command
  }

  /// The line to send, newline included.
  package func encoded() throws(ProtocolError) -> [UInt8] {
    var body = Body(version: version, command: command.name)
    body.token = token
    body.packed = acceptsPacked ? true : nil
    switch command {
    case .status(let group, let watch):
      body.group = group
      body.follow = watch ? true : nil
    case .liveness: (body.follow, body.liveness) = (true, true)
    case .handover(let group, let to, let force):
      body.force = force ? true : nil
      body.group = group
      body.to = to
    case .maintenance(let on, let seconds):
      body.on = on
      body.forSeconds = seconds
    case .events(let since, let limit, let follow, let filter):
      body.group = filter.group
      body.node = filter.node
      body.kind = filter.kinds.isEmpty ? nil : filter.kinds.map(\.rawValue).sorted().joined(separator: ",")
      body.from = filter.from
      body.until = filter.until
      body.before = filter.before
      body.latest = filter.latestOnly ? true : nil
      body.since = since
      body.limit = limit
      body.follow = follow ? true : nil
    case .why(let group), .resumeFailback(let group):
      body.group = group
    case .served(let node):
      body.node = node
    case .stats, .record: break
    case .probes(let group):
      body.group = group
    case .probe(let name, let group):
      body.probe = name
      body.group = group
    case .services(let group):
      body.group = group
    case .drain(let drain):
      body.group = drain.group
      body.service = drain.service
      body.server = drain.server
      body.on = drain.isOn
      body.forSeconds = drain.seconds
    case .reload(let check, let all):
      body.check = check ? true : nil
      body.all = all ? true : nil
    case .checkVIPs(let group, let pings):
      body.group = group
      body.ping = pings ? true : nil
    case .drillMark(let mark):
      body.on = mark != nil
      body.groups = mark?.groups
      body.forSeconds = mark?.seconds
    }
    return try JSONLine.encode(body)
  }

  /// Reads a line without its newline.
  package init(line: [UInt8]) throws(ProtocolError) {
    try JSONLine.checkVersion(line)
    let body = try JSONLine.decode(Body.self, from: line)
    version = body.version
    token = body.token
    acceptsPacked = body.packed ?? false
    command =
      switch body.command {
      case "status" where body.follow == true && body.liveness == true: .liveness
      case "status": .status(group: body.group, watch: body.follow ?? false)
      case "handover": .handover(group: try Self.require(body.group, "group"), to: body.to, force: body.force ?? false)
      case "maintenance":
        .maintenance(on: try Self.require(body.on, "on"), forSeconds: try Self.checkSeconds(body))
      case "events":
        .events(
          since: body.since,
          limit: try Self.checkLimit(body.limit),
          follow: body.follow ?? false,
          matching: EventFilter(
            group: body.group,
            kinds: EventKind.all(in: body.kind),
            node: body.node,
            from: body.from,
            until: body.until,
            before: try Self.checkPosition(body),
            latestOnly: body.latest ?? false
          )
        )
      case "why": .why(group: try Self.require(body.group, "group"))
      case "served": .served(node: try Self.require(body.node, "node"))
      case "stats": .stats
      case "probes": .probes(group: body.group)
      case "probe": .probe(name: try Self.require(body.probe, "probe"), group: body.group)
      case "record": .record
      case "check-vips": .checkVIPs(group: body.group, pings: body.ping ?? false)
      case "drill-mark": .drillMark(try Self.checkMark(body))
      case "resume-failback": .resumeFailback(group: try Self.require(body.group, "group"))
      case "reload": .reload(check: body.check ?? false, all: body.all ?? false)
      case "services": .services(group: body.group)
      case "drain":
        .drain(
          ServerDrainRequest(
            service: try Self.require(body.service, "service"),
            group: body.group,
            server: try Self.require(body.server, "server"),
            isOn: try Self.require(body.on, "on"),
            seconds: try Self.checkSeconds(body)
          )
        )
      default: throw .unknownCommand(body.command)
      }
  }

  private static func require<Value>(_ value: Value?, _ key: String) throws(ProtocolError) -> Value {
    guard let value else { throw .malformed("the key \"\(key)\" is missing") }
    return value
  }

  private static func checkSeconds(_ body: Body) throws(ProtocolError) -> Int? {
    guard let seconds = body.forSeconds else { return nil }
    guard body.on == true else { throw .malformed("\"forSeconds\" means something only with \"on\": true") }
    guard (1...ControlProtocol.maximumMaintenance).contains(seconds) else {
      throw .malformed("\"forSeconds\" is \(seconds), expected 1 to \(ControlProtocol.maximumMaintenance)")
    }
    return seconds
  }

  private static func checkMark(_ body: Body) throws(ProtocolError) -> DrillMark? {
    let isOn = try require(body.on, "on")
    let seconds: Int? = try checkSeconds(body)
    let groups: [String] = body.groups ?? []
    guard groups.isEmpty != isOn else { throw .malformed("\"groups\" is needed with \"on\": true, and only then") }
    return isOn ? DrillMark(groups: groups, seconds: try require(seconds, "forSeconds")) : nil
  }

  private static func checkPosition(_ body: Body) throws(ProtocolError) -> EventPosition? {
    guard body.before == nil || body.since == nil else {
      throw .malformed("\"before\" and \"since\" exclude each other")
    }
    return body.before
  }

  private static func checkLimit(_ limit: Int?) throws(ProtocolError) -> Int {
    let limit = limit ?? ControlProtocol.defaultEventLimit
    guard (0...ControlProtocol.maximumEventLimit).contains(limit) else {
      throw .malformed("\"limit\" is \(limit), expected 0 to \(ControlProtocol.maximumEventLimit)")
    }
    return limit
  }

  /// The object on the wire; absent keys are left out.
  private struct Body: Codable {
    var version: Int
    var command: String
    var token: String?
    var packed: Bool?
    var group: String?
    var groups: [String]?
    var probe: String?
    var service: String?
    var server: String?
    var to: String?
    var force: Bool?
    var on: Bool?
    var forSeconds: Int?
    var since: UInt64?
    var limit: Int?
    var follow: Bool?
    var liveness: Bool?
    var check: Bool?
    var all: Bool?
    var ping: Bool?
    var kind: String?
    var node: String?
    var from: Timestamp?
    var until: Timestamp?
    var before: EventPosition?
    var latest: Bool?
  }
}
