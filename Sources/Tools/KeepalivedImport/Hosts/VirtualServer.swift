// What the file of one host says of balancing, in keepalived's terms.

import Base

/// `virtual_server`
struct VirtualServer {
  let place: FileLine
  /// The words that follow `virtual_server`.
  let subject: String
  var traffic: [BalancedTraffic] = []
  /// The `virtual_server_group` that defines its traffic; nil for none.
  var group: String?
  var scheduler: VirtualService.Scheduler?
  var forwarding = RealServer.Forwarding.nat
  /// Nil where no `protocol` stands.
  var transport: ServiceTraffic.Transport?
  var persistence: Duration?
  var persistencePrefix: Int?
  var quorum = 1
  var hysteresis = 0
  var sorryServer: Member?
  var rhythm = CheckRhythm()
  var virtualHost: String?
  /// `inhibit_on_failure`
  var keepsConnections = false
  /// The default weight of its real servers.
  var weight = 1
  var members: [Member] = []

  /// `real_server`, or `sorry_server`
  struct Member {
    let place: FileLine
    let address: IPAddress
    /// Nil to use the port of the virtual server.
    var port: Int?
    var weight: Int?
    var forwarding: RealServer.Forwarding?
    var mostConnections: Int?
    var resumeBelow: Int?
    var keepsConnections = false
    var rhythm = CheckRhythm()
    var virtualHost: String?
    var checks: [ServerCheck] = []
    /// `notify_up` and `notify_down`, by the names of Baton's hooks.
    var programs: [String: NotifyScript] = [:]
    /// `smtp_alert`; nil when the file's default holds.
    var sendsMail: Bool?
  }
}

/// The traffic that a virtual server matches: a line of `virtual_server_group`, or the words after `virtual_server`.
struct BalancedTraffic {
  enum Kind {
    case addresses(ClosedRange<IPAddress>)
    /// Packets with this firewall mark.
    case mark(Int)
  }

  let kind: Kind
  /// Nil for all ports.
  var port: Int?
  let place: FileLine
}

/// Check timing. Unset values are inherited from the enclosing block.
struct CheckRhythm: Hashable {
  /// `delay_loop`
  var interval: Duration?
  /// `connect_timeout`
  var timeout: Duration?
  /// `retry`: how many more failures it takes after the first one.
  var retries: Int?
  /// `delay_before_retry`
  var retryDelay: Duration?

  func completed(by outer: CheckRhythm) -> CheckRhythm {
    CheckRhythm(
      interval: interval ?? outer.interval,
      timeout: timeout ?? outer.timeout,
      retries: retries ?? outer.retries,
      retryDelay: retryDelay ?? outer.retryDelay
    )
  }
}

/// `TCP_CHECK` and its like.
struct ServerCheck {
  enum Kind: String {
    case tcp = "TCP_CHECK"
    case http = "HTTP_GET"
    case https = "SSL_GET"
    case smtp = "SMTP_CHECK"
    case dns = "DNS_CHECK"
    case udp = "UDP_CHECK"
    case ping = "PING_CHECK"
    case program = "MISC_CHECK"
  }

  let kind: Kind
  let place: FileLine
  /// `connect_ip`; nil for that of the server.
  var address: IPAddress?
  /// `connect_port`; nil for that of the server.
  var port: Int?
  var rhythm = CheckRhythm()
  var virtualHost: String?
  /// `sni_name`
  var serverName: String?
  var pages: [Page] = []
  /// `misc_path`
  var command = ""
  var user: String?
  /// What a name server is asked for: the records of the root.
  var query = "."
  var recordType = "SOA"
  /// What a datagram carries; nil for anything.
  var payload: [UInt8]?
  /// What must come back; nil where nothing needs to.
  var reply: [UInt8]?

  /// `url`
  struct Page: Hashable {
    var path = "/"
    /// Such as `200` and `300-399`; none for those from 200 to 299.
    var statuses: [String] = []
    var virtualHost: String?
  }
}
