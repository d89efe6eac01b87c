/// The kind of an event, as Docs/Reference/Events.md lists it.
package struct EventKind: OpenWord {
  package static let action = Self(rawValue: "action")
  package static let addresses = Self(rawValue: "addresses")
  package static let agent = Self(rawValue: "agent")
  package static let arbiter = Self(rawValue: "arbiter")
  package static let bgp = Self(rawValue: "bgp")
  package static let blocked = Self(rawValue: "blocked")
  package static let clock = Self(rawValue: "clock")
  package static let configuration = Self(rawValue: "configuration")
  package static let conflict = Self(rawValue: "conflict")
  package static let defect = Self(rawValue: "defect")
  package static let drain = Self(rawValue: "drain")
  package static let draining = Self(rawValue: "draining")
  package static let drill = Self(rawValue: "drill")
  package static let followsVIP = Self(rawValue: "follows-vip")
  package static let full = Self(rawValue: "full")
  package static let group = Self(rawValue: "group")
  package static let guardian = Self(rawValue: "guardian")
  package static let handover = Self(rawValue: "handover")
  package static let hook = Self(rawValue: "hook")
  package static let kept = Self(rawValue: "kept")
  package static let lapse = Self(rawValue: "lapse")
  package static let late = Self(rawValue: "late")
  package static let lease = Self(rawValue: "lease")
  package static let link = Self(rawValue: "link")
  package static let maintenance = Self(rawValue: "maintenance")
  package static let master = Self(rawValue: "master")
  package static let nearMiss = Self(rawValue: "near-miss")
  package static let outage = Self(rawValue: "outage")
  package static let path = Self(rawValue: "path")
  package static let peer = Self(rawValue: "peer")
  package static let pending = Self(rawValue: "pending")
  package static let primary = Self(rawValue: "primary")
  package static let probe = Self(rawValue: "probe")
  package static let program = Self(rawValue: "program")
  package static let promotion = Self(rawValue: "promotion")
  package static let provider = Self(rawValue: "provider")
  package static let recording = Self(rawValue: "recording")
  package static let reset = Self(rawValue: "reset")
  package static let rideThrough = Self(rawValue: "ride-through")
  package static let routes = Self(rawValue: "routes")
  package static let server = Self(rawValue: "server")
  package static let service = Self(rawValue: "service")
  package static let shortage = Self(rawValue: "shortage")
  package static let start = Self(rawValue: "start")
  package static let term = Self(rawValue: "term")
  package static let timeout = Self(rawValue: "timeout")
  package static let transition = Self(rawValue: "transition")
  package static let uncertain = Self(rawValue: "uncertain")

  /// The kinds that this release writes. A journal of another release may have more.
  package static let known: [EventKind] = [
    .action, .addresses, .agent, .arbiter, .bgp, .blocked, .clock, .configuration, .conflict, .defect, .drain,
    .draining, .drill, .followsVIP, .full, .group, .guardian, .handover, .hook, .kept, .lapse, .late, .lease, .link,
    .maintenance, .master, .nearMiss, .outage, .path, .peer, .pending, .primary, .probe, .program, .promotion,
    .provider, .recording, .reset, .rideThrough, .routes, .server, .service, .shortage, .start, .term, .timeout,
    .transition, .uncertain,
  ]

  package let rawValue: String

  package init(rawValue: String) { self.rawValue = rawValue }

  /// Parses a comma-separated list.
  package static func all(in list: String?) -> Set<EventKind> {
    Set((list ?? "").split { $0 == "," || $0 == " " }.map { EventKind(rawValue: String($0)) })
  }
}
