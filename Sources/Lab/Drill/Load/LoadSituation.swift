// The rows of `failover-drill measure load`, and the service and the clients of each.

/// One situation that every contender goes through.
package enum LoadSituation: String, CaseIterable, Sendable {
  case nginxLong = "nginx-long"
  case nginxShort = "nginx-short"
  case haproxyLong = "haproxy-long"
  case haproxyShort = "haproxy-short"
  case nginxKilled = "nginx-killed"
  case nginxFrozen = "nginx-frozen"
  case nginxNoAccept = "nginx-no-accept"
  case haproxyKilled = "haproxy-killed"
  case haproxyFrozen = "haproxy-frozen"
  case haproxyNoAccept = "haproxy-no-accept"
  case hang, uplink
  /// nginx accepts nobody, but goes on answering its open connections. None of its few clients leaves.
  case leak
  case powerOff = "power-off"
  case keepAlive = "keep-alive"
  case noKeepAlive = "no-keep-alive"
  case idle
  case idleConntrack = "idle-conntrack"
  case idleElsewhere = "idle-elsewhere"

  /// Situations that are measured together.
  package enum Family: String, CaseIterable, Sendable {
    /// The service stays at its limit.
    case full
    /// The service fails while it is at its limit.
    case fullFails = "full-fails"
    /// Something happens while the service has room for more clients.
    case busy
    case throughput, cpu
  }

  /// How long a packet waits in the full queue of `uplink`.
  static let queueLatency: Duration = .milliseconds(400)

  package var family: Family {
    switch self {
    case .nginxLong, .nginxShort, .haproxyLong, .haproxyShort: .full
    case .nginxKilled, .nginxFrozen, .nginxNoAccept, .haproxyKilled, .haproxyFrozen, .haproxyNoAccept: .fullFails
    case .hang, .uplink, .leak, .powerOff: .busy
    case .keepAlive, .noKeepAlive: .throughput
    case .idle, .idleConntrack, .idleElsewhere: .cpu
    }
  }

  var hasProxy: Bool { [.haproxyLong, .haproxyShort, .haproxyKilled, .haproxyFrozen, .haproxyNoAccept].contains(self) }

  var request: WebRequest {
    switch self {
    case .nginxShort, .haproxyShort: .short
    case .uplink: .bulk
    default: .long
    }
  }

  /// The service's `worker_connections` or `maxconn`. Low limits let many labs share two cores.
  var limit: Int {
    guard [.full, .fullFails].contains(family) else { return 4_096 }
    return request == .short ? 32 : 200
  }

  /// How often the ARP observer asks. Many observers at full pace would keep a core busy, so only fast moves get it.
  var resolution: Duration { .milliseconds([.nginxKilled, .haproxyKilled, .powerOff].contains(self) ? 5 : 50) }

  var clients: Int {
    switch request {
    // Each client that stays lets Baton wait two seconds longer for a service that accepts nobody.
    case .long: self == .leak ? 3 : 220
    // A new connection then waits 2 s for HAProxy, which is longer than a probe does.
    case .short: limit + 2 * WebRequest.shortRate
    case .bulk: 50
    }
  }
}
