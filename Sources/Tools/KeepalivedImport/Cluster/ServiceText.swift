// Builds the settings of one service. Settings that its servers share are written once, for the service.

import Base

struct ServiceText {
  /// The traffic that the service matches.
  enum Traffic {
    case port(Int, of: [IPAddress])
    case mark(Int)
  }

  let server: VirtualServer
  let traffic: Traffic
  /// The number of the service's group.
  let group: Int
  let vips: VIPIndex
  let hosts: [ImportedHost]
  /// The real servers that Baton supports.
  private(set) var members: [VirtualServer.Member] = []
  /// The service's settings, except those that select its traffic.
  private(set) var settings: [Setting] = []
  private(set) var findings: [Finding] = []
  /// Where `members` receive the traffic.
  private var destinations: Set<Destination> = []

  private struct Destination: Hashable {
    let address: IPAddress
    let port: Int?
  }

  init(server: VirtualServer, traffic: Traffic, group: Int, vips: VIPIndex, hosts: [ImportedHost]) {
    (self.server, self.traffic, self.group, self.vips, self.hosts) = (server, traffic, group, vips, hosts)
  }

  mutating func build(user: String) {
    members.reserveCapacity(server.members.count)
    let first: VirtualServer.Member? = server.members.first
    for member in server.members where fits(member, first) {
      members.append(member)
      destinations.insert(Destination(address: member.address, port: port(of: member)))
    }
    guard !members.isEmpty else { return }
    if let scheduler = server.scheduler, scheduler != .wlc { add("scheduler", .text(scheduler.rawValue)) }
    if server.forwarding != .nat { add("forwarding", .text(server.forwarding.rawValue)) }
    if let persistence = server.persistence {
      add("persistence", .text(DurationText.format(persistence)))
      let width = members[0].address.width
      add("persistence-prefix", server.persistencePrefix.flatMap { $0 < width ? .number($0) : nil })
    }
    addQuorum()
    addFailureRule()
    addServers(user: user)
    guard let sorry = server.sorryServer, fits(sorry, members.first) else { return }
    add("sorry-server", value(of: sorry, nil))
    if let own = sorry.port, own != port(of: sorry) {
      let text: String = "port \(own) is left out: only NAT rewrites the port, under keepalived too"
      note(.warning, sorry.place, "sorry_server", text, "let the sorry server listen at the port of the service")
    }
  }

  private mutating func add(_ key: String, _ value: Value?) {
    if let value { settings.append(Setting(key, value)) }
  }

  private mutating func note(_ kind: Finding.Kind, _ place: FileLine, _ word: String, _ text: String, _ advice: String)
  {
    findings.append(Finding(kind, at: place, word: word, text, advice: advice))
  }

  // MARK: What the service is for

  private var port: Int? { if case .port(let port, _) = traffic { port } else { nil } }
  private var transport: ServiceTraffic.Transport { server.transport ?? .udp }

  /// The keys by which IPVS identifies the service.
  var keys: [ServiceTraffic] {
    switch traffic {
    case .mark(let mark): [.mark(UInt32(mark), members.first?.address.family ?? .v4)]
    case .port(let port, let addresses): addresses.map { .port(UInt16(port), of: $0, over: transport) }
    }
  }

  var trafficSettings: [Setting] {
    switch traffic {
    case .mark(let mark): return [Setting("mark", .number(mark))]
    case .port(let port, let addresses):
      let port = Setting("port", .text(transport == .tcp ? "\(port)" : "\(port)/\(transport.rawValue)"))
      if let family, vips.count(of: family, in: group) == addresses.count { return [port] }
      let values = addresses.map { Value.text("\($0)") }
      return [port, Setting("address", values.count == 1 ? values[0] : .list(values))]
    }
  }

  /// The service's name in the imported file.
  var name: String {
    guard case .port(let port, _) = traffic else { return trafficSettings.map { "mark-\($0.value.text)" }.joined() }
    if let name = Self.names[port], transport == .tcp || port == 53 { return name }
    return "port-\(port)" + (transport == .tcp ? "" : "-" + transport.rawValue)
  }

  private static let names = [
    25: "smtp", 53: "dns", 80: "http", 443: "https", 3306: "mysql", 5432: "postgres", 6443: "kubernetes",
  ]

  // MARK: Real servers

  /// Whether the balancers are servers themselves, and so have the address on `lo`.
  var sendsToOwnHosts: Bool {
    let own = Set(hosts.flatMap(\.addresses))
    return members.contains { forwarding(to: $0) != .nat && own.contains($0.address) }
  }

  private func forwarding(to member: VirtualServer.Member) -> RealServer.Forwarding {
    member.forwarding ?? server.forwarding
  }

  /// The port in Baton's file. Only with NAT the server may have one of its own.
  private func port(of member: VirtualServer.Member) -> Int? {
    forwarding(to: member) == .nat && !member.address.isLoopback ? member.port ?? port : port
  }

  /// The server's name as hooks receive it.
  func name(of member: VirtualServer.Member) -> String {
    port(of: member).map { "\(Endpoint(address: member.address, port: UInt16($0)))" } ?? "\(member.address)"
  }

  /// Why a server cannot be one of the service, and what to do; nil when it can.
  private func obstacle(to member: VirtualServer.Member, _ first: VirtualServer.Member?) -> (String, String)? {
    if member.address.family != (family ?? first?.address.family) {
      return ("is of another family than the virtual address", "make a service for each family")
    }
    if vips.entries(in: member.address...member.address).contains(where: { $0.group == group }) {
      return ("is the virtual address itself", "write the server's own address")
    }
    if member.address.isLoopback, let own = member.port, own != port {
      return (
        "has another port than the service",
        "a host answers itself at the port of the service; have a program listen there"
      )
    }
    let isKnown: Bool = destinations.contains(Destination(address: member.address, port: port(of: member)))
    return isKnown ? ("is there twice", "remove one of the two") : nil
  }

  private mutating func fits(_ member: VirtualServer.Member, _ first: VirtualServer.Member?) -> Bool {
    guard let reason = obstacle(to: member, first) else { return true }
    note(.decision, member.place, "real_server", "\(member.address) \(reason.0), and is left out", reason.1)
    return false
  }

  private var family: IPAddress.Family? { if case .port(_, let own) = traffic { own.first?.family } else { nil } }

  private mutating func addServers(user: String) {
    let probes = members.map { member in
      var text = ServerProbeText(service: server, member: member, port: port(of: member), user: user)
      text.build()
      findings += text.findings
      return text.settings.isEmpty ? Value.text("off") : .mapping(text.settings)
    }
    // The most common probe is written only once.
    let counts = Dictionary(probes.map { ($0, 1) }, uniquingKeysWith: +)
    let common = probes.max { counts[$0, default: 0] < counts[$1, default: 0] }
    let values = zip(members, probes).map { value(of: $0, $1 == common ? nil : $1) }
    add("servers", .list(values))
    // Baton probes the servers of a TCP port by default, so `off` must be written there.
    if common != .text("off") || port != nil && transport == .tcp { add("probe", common) }
  }

  /// A server's entry in the file: one string if it has only an address, port and weight, and otherwise a mapping.
  private func value(of member: VirtualServer.Member, _ probe: Value?) -> Value {
    let weight = member.weight ?? server.weight
    let own = port(of: member).flatMap { $0 == port ? nil : $0 }
    var others: [Setting] = []
    if let method = member.forwarding, method != server.forwarding {
      others.append(Setting("forwarding", .text(method.rawValue)))
    }
    if let most = member.mostConnections, most > 0 {
      others.append(Setting("max-connections", .number(most)))
      if let resume = member.resumeBelow, (1...most).contains(resume) {
        others.append(Setting("resume-below", .number(resume)))
      }
    }
    if let probe { others.append(Setting("probe", probe)) }
    let isSorry = server.sorryServer?.place == member.place
    let weights = weight == 1 || isSorry ? [] : [Setting("weight", .number(weight))]
    let ports = own.map { [Setting("port", .number($0))] } ?? []
    if others.isEmpty {
      let host = member.address.family == .v4 || own == nil ? "\(member.address)" : "[\(member.address)]"
      return .text(host + (own.map { ":\($0)" } ?? "") + weights.map { " weight \($0.value.text)" }.joined())
    }
    return .mapping([Setting("address", .text("\(member.address)"))] + ports + weights + others)
  }

  // MARK: When servers fail

  /// keepalived's hysteresis applies below and above the quorum, and Baton's only above, so both values are converted.
  /// They are also capped at what the servers' total weight can reach.
  private mutating func addQuorum() {
    let total = members.reduce(0) { $0 + ($1.weight ?? server.weight) }
    let quorum = min(server.quorum, total)
    let hysteresis = min(server.hysteresis, quorum - 1, total - quorum)
    if quorum - max(hysteresis, 0) > 1 { add("min-weight", .number(quorum - max(hysteresis, 0))) }
    if hysteresis > 0 { add("hysteresis", .number(2 * hysteresis)) }
  }

  private mutating func addFailureRule() {
    let drained = members.filter { $0.keepsConnections || server.keepsConnections }
    let isUsual = drained.count * 2 > members.count
    if isUsual { add("on-failure", .text("drain")) }
    guard let first = drained.first, drained.count < members.count else { return }
    note(
      .warning,
      first.place,
      "inhibit_on_failure",
      "\(drained.count) of \(members.count) servers keep their connections when they fail, and in Baton all do or none",
      isUsual ? "remove `on-failure: drain` if none shall" : "write `on-failure: drain` into the service if all shall"
    )
  }
}
