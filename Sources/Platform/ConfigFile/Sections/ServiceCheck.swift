import Balancing
import Base

/// Reads the keys of one service that must fit its servers.
struct ServiceCheck {
  /// The group's VIPs, which all its services share.
  struct VIPs {
    let inOrder: [IPAddress]
    let all: Set<IPAddress>

    init(_ addresses: [IPAddress]) { (inOrder, all) = (addresses, Set(addresses)) }
  }

  let map: MappingReader
  let vips: VIPs
  let servers: [DraftServer]
  let sorryServer: DraftServer?

  private static let mostNamed: Int = 8

  private var diagnostics: DiagnosticCollector { map.subject.diagnostics }
  private var name: String { map.subject.name }

  // MARK: What belongs to the service

  /// Reports servers that do not fit the service, and returns the service's addresses, or none if they are unclear.
  func traffic(_ port: ServicePort?, mark: Int?, _ own: [Located<IPAddress>]?) -> [ServiceTraffic] {
    checkServers()
    for key in ["port", "address"] where map.has("mark") {
      guard let position = map.keyPosition(key) else { continue }
      diagnostics.error(
        at: position,
        "\(quoted(key)) in \(name): a service with a `mark` matches packets by that mark alone",
        "remove one of the two"
      )
    }
    guard let family = servers.first?.server.address.family else { return [] }
    if let mark { return [.mark(UInt32(mark), family)] }
    guard let port else { return [] }
    if let own {
      own.forEach { check($0, family) }
      return own.map(\.value).uniqued().map { .port(port.number, of: $0, over: port.transport) }
    }
    guard !map.has("address") else { return [] }
    let fitting = vips.inOrder.filter { $0.family == family }
    if fitting.isEmpty, !vips.all.isEmpty, let first = servers.first {
      diagnostics.error(
        at: first.position,
        "\(name): the group has no \(family.word) address for servers such as \(quoted("\(first.server.address)"))",
        "give it one, or name the \(family == .v4 ? "IPv6" : "IPv4") addresses of the servers"
      )
    }
    return fitting.map { .port(port.number, of: $0, over: port.transport) }
  }

  private func check(_ address: Located<IPAddress>, _ family: IPAddress.Family) {
    if !vips.all.contains(address.value) {
      let areFew: Bool = (1...Self.mostNamed).contains(vips.inOrder.count)
      diagnostics.error(
        at: address.position,
        "\(name): \(quoted("\(address.value)")) is not a VIP of the group",
        areFew ? "it has \(alternatives(vips.inOrder.map { "\($0)" }, "and"))" : nil
      )
    } else if address.value.family != family {
      diagnostics.error(
        at: address.position,
        "\(name): \(quoted("\(address.value)")) is not an \(family.word) address, unlike those of the servers",
        "make a service for each family: IPVS connection sync does not work across address families"
      )
    }
  }

  private func checkServers() {
    var known: Set<Endpoint> = []
    let family = servers.first?.server.address.family
    for draft in servers + (sorryServer.map { [$0] } ?? []) {
      let address = draft.server.address
      if address.family != family, let family {
        diagnostics.error(
          at: draft.position,
          "\(name): \(quoted("\(address)")) is not an \(family.word) address, unlike that of the first server",
          "make a service for each family: IPVS connection sync does not work across address families"
        )
      }
      if vips.all.contains(address) {
        diagnostics.error(
          at: draft.position,
          "\(name): \(quoted("\(address)")) is the virtual address itself",
          "write the server's own address"
        )
      }
      if !known.insert(draft.server.endpoint).inserted {
        diagnostics.error(at: draft.position, "\(name): \(quoted(draft.server.name)) is listed twice", "remove one")
      }
    }
  }

  // MARK: Numbers

  func persistence() -> (Duration?, prefix: Int?) {
    let span = map.located("persistence", .duration(in: .seconds(1) ... .seconds(31 * 86_400)))
    let prefix = map.located("persistence-prefix", .integer(in: 1...128))
    if let span, span.value.components.attoseconds != 0 {
      diagnostics.error(at: span.position, "`persistence` in \(name): the kernel counts whole seconds")
    }
    guard let prefix else { return (span?.value, nil) }
    if !map.has("persistence") {
      diagnostics.error(
        at: prefix.position,
        "`persistence-prefix` has no effect without `persistence`",
        "add, for example, `persistence: 5m`"
      )
    }
    let width = servers.first?.server.address.width ?? 128
    if prefix.value > width {
      diagnostics.error(at: prefix.position, "an address of the service has only \(width) bits, found \(prefix.value)")
    }
    return (span?.value, prefix.value == width ? nil : prefix.value)
  }

  func quorum() -> (Int, hysteresis: Int) {
    let most = Int(UInt16.max) * ServiceDefaults.mostServers
    map.accept("quorum", for: "min-weight")
    let quorum = map.located("min-weight", .integer(in: 1...most))
    let hysteresis = map.located("hysteresis", .integer(in: 0...most))
    let total = servers.reduce(0) { $0 + Int($1.server.weight) }
    let needed = (quorum?.value ?? 1) + (hysteresis?.value ?? 0)
    if needed > total, !servers.isEmpty {
      diagnostics.error(
        at: (hysteresis ?? quorum)?.position ?? map.position,
        "\(name): the servers have a weight of \(total) together, and \(needed) would be needed to serve",
        total == 0 ? "give one of them a weight" : "lower `min-weight` or `hysteresis`, or raise the weights"
      )
    }
    return (quorum?.value ?? 1, hysteresis?.value ?? 0)
  }

  /// Only a scheduler that goes by weight can let a server's share grow.
  func slowStart(_ scheduler: VirtualService.Scheduler) -> Duration? {
    let span = map.located("slow-start", .duration(in: .seconds(1) ... .seconds(3600)))
    let weights = Set(servers.map(\.server.weight)).subtracting([0])
    switch scheduler {
    case .wrr, .wlc: return span?.value
    case .rr, .lc:
      if weights.count > 1, let position = servers.lazy.compactMap(\.weightPosition).first {
        diagnostics.warning(
          at: position,
          "\(name): `\(scheduler.rawValue)` ignores the weights of the servers",
          "write `scheduler: w\(scheduler.rawValue)`"
        )
      }
    case .sh:
      let count = servers.count + (sorryServer == nil ? 0 : 1)
      if count > SourceHashWeights.buckets {
        diagnostics.warning(
          at: map.keyPosition("scheduler") ?? map.position,
          "\(name): `sh` has \(SourceHashWeights.buckets) buckets, so some of the \(count) servers get no clients",
          "write `scheduler: mh`"
        )
      }
    case .mh: break
    }
    if let span {
      diagnostics.error(
        at: span.position,
        "`slow-start` in \(name): it ramps up a server's weight, and \(quoted(scheduler.rawValue)) "
          + ([.rr, .lc].contains(scheduler) ? "has no weights" : "would move clients to other servers each time"),
        "write `scheduler: wlc` or `wrr`, or remove it"
      )
    }
    return nil
  }
}

extension IPAddress.Family {
  fileprivate var word: String { self == .v4 ? "IPv4" : "IPv6" }
}
