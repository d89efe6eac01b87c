// Virtual servers become services of the group that has their address.

import Base

/// Adds the virtual services to groups that have already been built.
struct ServiceBuilder {
  let hosts: [ImportedHost]
  private(set) var groups: [ClusterFile.Group]
  private(set) var findings: [Finding] = []
  /// What was built, and on which host it was found first.
  private var known: [Key: (settings: [Setting], hooks: [[String: [String]]], host: Int, name: String)] = [:]
  private var seen: [Int: Set<Key>] = [:]
  private let vips: VIPIndex
  /// The names of each group's services.
  private var serviceNames: [Int: UniqueNames] = [:]

  /// The group and traffic of a service, which must be unique.
  private struct Key: Hashable {
    let group: Int
    let traffic: [ServiceTraffic]
  }

  init(hosts: [ImportedHost], groups: [ClusterFile.Group]) {
    (self.hosts, self.groups) = (hosts, groups)
    vips = VIPIndex(groups)
  }

  mutating func build() {
    var hooks = ServerHooks()
    for (number, host) in hosts.enumerated() {
      guard let file = host.file else { continue }
      for server in file.virtualServers { add(server, of: file, on: number, &hooks) }
    }
    for index in groups.indices { groups[index].hooks += hooks.settings(for: index, beside: groups[index].hooks) }
    findings += hooks.findings
    for (number, host) in hosts.enumerated() where host.file != nil { noteMissing(on: number) }
  }

  private mutating func note(_ kind: Finding.Kind, _ server: VirtualServer, _ text: String, _ advice: String? = nil) {
    findings.append(
      Finding(kind, at: server.place, word: "virtual_server", "\(server.subject) \(text)", advice: advice)
    )
  }

  private mutating func add(_ server: VirtualServer, of file: HostFile, on host: Int, _ hooks: inout ServerHooks) {
    let traffic = server.group.map { file.serverGroups[$0] ?? [] } ?? server.traffic
    guard !server.members.isEmpty, !traffic.isEmpty else {
      let lack = server.members.isEmpty ? "`real_server`" : "`virtual_server_group` of that name"
      return note(.warning, server, "has no \(lack), so keepalived ignores it")
    }
    noteProtocol(server, traffic)
    if server.sorryServer == nil, server.members.allSatisfy({ !$0.checks.isEmpty }) {
      findings.append(
        Finding(
          .warning,
          at: server.place,
          "when all servers have failed, keepalived refuses connections, and Baton goes on sending them to all servers",
          advice: "add a `sorry-server` if they must not get any"
        )
      )
    }
    for (group, traffic) in place(traffic, of: server) {
      var text = ServiceText(server: server, traffic: traffic, group: group, vips: vips, hosts: hosts)
      text.build(user: file.programUser)
      findings += text.findings
      guard !text.members.isEmpty else { continue }
      if let name = keep(text, Key(group: group, traffic: text.keys), of: server, on: host) {
        hooks.add(text, as: name, in: group, user: file.programUser, mail: file.mail)
      }
    }
  }

  /// - Returns: The service's name; nil when it is there already.
  private mutating func keep(_ text: ServiceText, _ key: Key, of server: VirtualServer, on host: Int) -> String? {
    let isRepeated = !seen[host, default: []].insert(key).inserted
    let hooks: [[String: [String]]] = text.members.map { $0.programs.mapValues(\.command) }
    if let first = known[key] {
      if isRepeated {
        note(.mistake, server, "is there twice", "keep one of the two")
      } else if first.settings != text.settings || first.hooks != hooks {
        note(
          .warning,
          server,
          "is not the same on all hosts",
          "Baton's file has that of \(hosts[first.host].name); check that this is intended"
        )
      }
      return nil
    }
    let name: String = serviceNames[key.group, default: UniqueNames()].take(text.name)
    known[key] = (text.settings, hooks, host, name)
    groups[key.group].services.append(
      ClusterFile.Service(
        name: name,
        remark: "virtual_server " + server.subject,
        settings: text.trafficSettings + text.settings
      )
    )
    if text.sendsToOwnHosts {
      groups[key.group].isDirectReturn = groups[key.group].virtualMAC.isEmpty
      if !groups[key.group].isDirectReturn {
        note(
          .decision,
          server,
          "has the balancers among its servers, and their group a virtual MAC address",
          "remove `virtual-mac`, and write `direct-return: true`"
        )
      }
    }
    return name
  }

  private mutating func noteMissing(on host: Int) {
    let missing = known.filter { !seen[host, default: []].contains($0.key) }.map(\.value).sorted { $0.name < $1.name }
    guard let first = missing.first else { return }
    let names = missing.map { quoted($0.name) }.joined(separator: ", ")
    findings.append(
      Finding(
        .warning,
        at: hosts[host].file?.instances.first?.place,
        word: "virtual_server",
        "\(hosts[host].name) lacks what has become the service \(names) on \(hosts[first.host].name)",
        advice: "in Baton all hosts of a group have the same services; check that this host reaches the servers, too"
      )
    )
  }

  /// keepalived's behaviour without `protocol` is rarely intended.
  private mutating func noteProtocol(_ server: VirtualServer, _ traffic: [BalancedTraffic]) {
    guard server.transport == nil, traffic.contains(where: { $0.mark == nil }) else { return }
    note(
      .warning,
      server,
      "has no `protocol`, and keepalived takes UDP then",
      "write `port: 80` in place of `port: 80/udp` for TCP"
    )
  }

  // MARK: Which group

  /// Assigns a virtual server's traffic to the groups that have its addresses, with one entry for each port or mark.
  private mutating func place(_ traffic: [BalancedTraffic], of server: VirtualServer) -> [(Int, ServiceText.Traffic)] {
    var result: [(Int, ServiceText.Traffic)] = []
    let byPort: [Int?: [BalancedTraffic]] = Dictionary(grouping: traffic, by: \.port)
    for port in traffic.filter({ $0.mark == nil }).map(\.port).uniqued() {
      let spans: [ClosedRange<IPAddress>] = byPort[port, default: []].compactMap(\.addresses)
      let matches: [VIPIndex.Entry] = spans.flatMap { vips.entries(in: $0) }.uniqued()
      let byGroup: [Int: [VIPIndex.Entry]] = Dictionary(grouping: matches, by: \.group)
      let found: [(Int, [IPAddress])] = byGroup.keys.sorted().flatMap { (index: Int) -> [(Int, [IPAddress])] in
        let addresses: [IPAddress] = byGroup[index, default: []].sorted { $0.position < $1.position }.map(\.address)
        return addresses.map(\.family).uniqued().map { family in (index, addresses.filter { $0.family == family }) }
      }
      if found.isEmpty { noteWithoutGroup(server, spans) }
      guard let port else {
        noteAllPorts(server)
        continue
      }
      result += found.map { ($0, .port(port, of: $1)) }
    }
    for mark in traffic.compactMap(\.mark).uniqued() {
      if let group = home(of: mark, server, near: result.first?.0) { result.append((group, .mark(mark))) }
    }
    return result
  }

  private mutating func noteWithoutGroup(_ server: VirtualServer, _ spans: [ClosedRange<IPAddress>]) {
    let first = spans.first.map { "\($0.lowerBound)" } ?? "the address"
    note(
      .decision,
      server,
      "is for an address that no `vrrp_instance` moves, and a service belongs to a group with its address",
      "add \(first) to the `virtual_ipaddress` of an instance, and import again"
    )
  }

  private mutating func noteAllPorts(_ server: VirtualServer) {
    note(
      .decision,
      server,
      "is for all ports, and a service has one",
      "name the port; or have a packet filter mark what is meant, and write `virtual_server fwmark NUMBER`"
    )
  }

  /// Guesses the group of a firewall mark, since the file does not say which addresses get that mark.
  private mutating func home(of mark: Int, _ server: VirtualServer, near other: Int?) -> Int? {
    if let other { return other }
    let fitting: [Int] = server.members.first.flatMap { vips.groups[$0.address.family] } ?? []
    if fitting.count > 1 {
      note(
        .warning,
        server,
        "could belong to any of \(fitting.count) groups, and was put into \(quoted(groups[fitting[0]].name))",
        "move it to the group whose addresses are marked with \(mark)"
      )
    }
    return fitting.first
  }
}

extension BalancedTraffic {
  var mark: Int? { if case .mark(let mark) = kind { mark } else { nil } }
  var addresses: ClosedRange<IPAddress>? { if case .addresses(let range) = kind { range } else { nil } }
}
