// Finds the services that `baton init` is to probe: those that `--probe` names, or those that clients can reach.

import ConfigText
import Base
import ConfigFile

/// Selects among the services of this host.
struct ServiceSelection {
  private var host: HostView
  private let vips: [IPAddress]
  /// The addresses of all nodes.
  private let nodes: [IPAddress]
  /// The interfaces that other nodes are on too.
  private let shared: Set<String>

  init(host: HostView, vips: [VirtualAddress], nodes: [IPAddress]) {
    self.host = host
    self.vips = vips.map(\.address)
    self.nodes = nodes
    shared = Set(vips.map(\.interface) + nodes.compactMap { host.network.neighbour(of: $0)?.interface })
    // A router's rules lead to other hosts, whose failure is no reason to move the VIP.
    for port in host.translated(self.vips) {
      if let container = port.container, isOfContainer(container.address) { add(port) }
    }
  }

  private func isOfContainer(_ address: IPAddress) -> Bool {
    !address.isLoopback && !host.network.addresses.contains(address) && host.leadsHere(address, shared)
  }

  /// Joins a DNAT rule with the socket that holds its port. A known server does not hold it for a container, but merely
  /// loses the VIP's clients to the rule.
  private mutating func add(_ rule: LocalService) {
    let all: [LocalService] = host.services
    let samePort: [Int] = all.indices.filter { all[$0].port == rule.port && all[$0].isUDP == rule.isUDP }
    let holder: Int? = samePort.first { (index: Int) -> Bool in
      all[index].isPublished || !ProbeChoice.knows(all[index]) && rule.addresses.contains(where: all[index].serves)
    }
    guard let holder else {
      var service: LocalService = rule
      // Engines translate loopback too, which a trial will show.
      if !samePort.contains(where: { all[$0].serves(LocalService.localhost) }) {
        service.addresses.append(LocalService.localhost)
      }
      host.services.insert(service, at: samePort.first ?? all.count)
      return
    }
    host.services[holder].container = all[holder].container ?? rule.container
    host.services[holder].addresses += rule.addresses.filter { !all[holder].serves($0) }
  }

  /// The services to propose, each program with its lowest port on a VIP, or else its lowest, and each published port.
  /// SSH and the port mapper run on most hosts, and so do programs with a UDP socket on the wildcard address.
  var candidates: [LocalService] {
    let databases = DatabaseChoice(host: host)
    let omitted: Set<String> = databases.parts.union(["patroni"])
    let services: [LocalService] = host.services.filter {
      $0.isPublished || $0.program != nil && !omitted.contains($0.name) && ![22, 111].contains($0.port)
    }
    func isUsual(_ service: LocalService) -> Bool { !service.isUDP || service.port == 53 || service.isPublished }
    let onVIP: [LocalService] = services.filter { $0.addresses.contains(where: vips.contains) }
    let onAll: [LocalService] = services.filter { isUsual($0) && $0.addresses.contains(where: \.isUnspecified) }
    let patroni: [LocalService] = [databases.patroni].compactMap(\.self)
    // A service on the node's own address may be the intended one, unless another is more likely.
    let isEvident: Bool = !onVIP.isEmpty || !patroni.isEmpty || onAll.contains(where: ProbeChoice.knows)
    let onNode: [LocalService] = services.filter {
      !isEvident && isUsual($0) && $0.addresses.contains(where: nodes.contains)
        && (onAll.isEmpty || ProbeChoice.knows($0))
    }
    var known: Set<String> = []
    return [onVIP, onAll, patroni, onNode].joined().filter {
      known.insert($0.isPublished ? "port \($0.port)" : $0.name).inserted
    }
  }

  /// The ports that are in use, if all these services are in one container; otherwise none. An image may publish a port
  /// that its configuration leaves closed.
  func ofOneContainer(_ services: [LocalService]) -> [LocalService] {
    guard services.count > 1, Set(services.map { $0.container?.address }).count == 1 else { return [] }
    return services.filter { (service: LocalService) -> Bool in
      guard let container = service.container else { return false }
      return service.isUDP || host.trial(ServiceTrial(.endpoint(container))).failure == nil
    }
  }

  func probe(of service: LocalService) -> FirstConfiguration.Probe {
    if service.isPublished {
      let sockets: [LocalService] = host.services.filter { $0.isPublished && $0.port == service.port }
      var probe: FirstConfiguration.Probe = ContainerChoice(sockets: sockets, host: host, vips: vips).probe(of: service)
      probe.preparation += missedVIPs(of: service)
      return probe
    }
    if let probe = DatabaseChoice(host: host).probe(of: service) { return probe }
    var probe: FirstConfiguration.Probe = ProbeChoice(service: service, host: host, vips: vips).probe
    probe.preparation += DatabaseChoice.caveat(for: service) + missedVIPs(of: service)
    return probe
  }

  /// Warns if clients of a VIP would be refused. The probed port may be that of a status page, so the program's other
  /// TCP ports count too. BIND binds each address as it appears.
  private func missedVIPs(of service: LocalService) -> [String] {
    if service.isPublished {
      let missed: [String] = vips.filter { !service.serves($0) }.map { "\($0)" }
      return missed.isEmpty
        ? [] : ["Port \(service.port) is not published on the VIP \(missed.joined(separator: ", "))."]
    }
    let sockets: [LocalService] = host.services.filter {
      $0.program == service.program && ($0.port == service.port || $0.program != nil && !$0.isUDP && service.port != 53)
    }
    let missed: [IPAddress] = vips.filter { vip in !sockets.contains { $0.serves(vip) } }
    guard !missed.isEmpty, service.name != "named" else { return [] }
    return [
      "\(service.name) does not listen on the VIP \(missed.map { "\($0)" }.joined(separator: ", ")). "
        + "Unless it binds new addresses itself, or a proxy or DNAT serves the VIP,",
      "\(ListenerCheck.remedy).",
    ]
  }

  /// Reads an answer with several values of `--probe`, which spaces separate.
  func probes(named text: String) throws(UnreadableText) -> [FirstConfiguration.Probe] {
    var probes: [FirstConfiguration.Probe?] = []
    for word in text.split(separator: " ") { probes.append(try probe(named: String(word))) }
    return probes.compactMap(\.self)
  }

  /// Reads the value of `--probe`. A VIP or a node's address stands for the service on its port, since all nodes share
  /// the file, and a probe of such an address would test one host from all of them.
  func probe(named text: String) throws(UnreadableText) -> FirstConfiguration.Probe? {
    if text == "none" { return nil }
    var named = try FirstConfiguration.Probe(text)
    guard let endpoint: Endpoint = named.endpoint else { return named }
    let isShared: Bool = (vips + nodes + host.addresses).contains(endpoint.address)
    if !isShared, isOfContainer(endpoint.address) { return self.probe(named, ofContainerAt: endpoint) }
    guard isShared || endpoint.address == LocalService.localhost else {
      if !endpoint.address.isLoopback {
        named.preparation = ["Every node asks \(endpoint.address), so the probe does not test the node's own service."]
      }
      return named
    }
    let isPort: Bool = UInt16(text) != nil
    let service: LocalService? = service(on: endpoint.port, preferring: isPort ? vips : [endpoint.address])
    var probe: FirstConfiguration.Probe = named
    if named.key == "http", service.map({ $0.loopback != nil }) ?? true {
      if isShared { probe = named.redirected(to: service?.loopback ?? LocalService.localhost) }
      probe.preparation += service.map(missedVIPs(of:)) ?? []
    } else if let service {
      probe = self.probe(of: service)
    } else if isPort || isShared {
      probe = awaiting(named, at: endpoint.port)
    }
    if isShared {
      probe.preparation.insert("A probe of \(endpoint.address) would test the same host from every node.", at: 0)
    }
    if named.key == "http", probe.key != "http" { probe.preparation.append("The URL \(text) is not used.") }
    return probe
  }

  /// A container's address leads to each host's own instance, as loopback does.
  private func probe(_ named: FirstConfiguration.Probe, ofContainerAt endpoint: Endpoint) -> FirstConfiguration.Probe {
    guard named.key != "http" else {
      var probe: FirstConfiguration.Probe = named
      probe.preparation = [ContainerChoice.fixedAddress(endpoint.address)]
      return probe
    }
    let sockets: [LocalService] = [false, true].map {
      LocalService(program: nil, port: endpoint.port, isUDP: $0, addresses: [], container: endpoint, hasSocket: false)
    }
    return ContainerChoice(sockets: sockets, host: host, vips: vips).probe(of: sockets[0])
  }

  /// Several programs may share a port, as a name server does with systemd-resolved's stub on 127.0.0.53.
  private func service(on port: UInt16, preferring addresses: [IPAddress]) -> LocalService? {
    let services: [LocalService] = host.services.filter { $0.port == port }
    return services.first { addresses.contains(where: $0.serves) }
      ?? services.first { !$0.addresses.allSatisfy(\.isLoopback) }
      ?? services.first { $0.addresses.contains(LocalService.localhost) || $0.addresses.contains(IPAddress(v6: 1)) }
  }

  /// The probe for a port without a socket. `listener` will pass wherever the service binds for its clients.
  private func awaiting(_ named: FirstConfiguration.Probe, at port: UInt16) -> FirstConfiguration.Probe {
    // DNAT may lead to a container without a socket on the host.
    if let endpoint = named.endpoint, endpoint.address.isLoopback,
      host.trial(ServiceTrial(.endpoint(endpoint))).failure == nil
    {
      return named
    }
    let target: String = port == 53 ? "53/udp" : "\(port)"
    var probe = FirstConfiguration.Probe(name: named.name, key: "listener", target: target, options: named.options)
    probe.isOfWebServer = [80, 443].contains(port)
    probe.preparation = [
      "This probe only checks that something listens on port \(port). For one that also notices a hang, start the service,",
      "remove the configuration file, and run `baton init` again.",
    ]
    return probe
  }
}
