// The laboratory: two or three hosts, a client and a switch, each a network namespace, joined by virtual cables.
//
//        alpha eth0 ──┐            ┌── eth0 beta        path 0: 10.77.0.0/24, the clients' network
//                     ├── switch ──┤
//        alpha eth1 ──┘    │  │    └── eth1 beta        path 1 (where asked for): 10.78.0.0/24, hosts only
//                    client┘  └watch
//
// "watch" is a free port of the switch for an observer. Network faults are injected on the switch, so the hosts need no
// special configuration.

import Glibc

/// A fresh set of namespaces.
package struct Lab: Network, Sendable {
  /// The hosts, in the order of their priority.
  package let hosts: [Host]
  /// The client's network namespace.
  package let clientNamespace: String
  /// The switch.
  package let networkSwitch: Switch
  /// How many separate networks join the hosts, 1 or 2.
  package let paths: Int
  /// The workspace that records the lab's processes for the clean-up.
  package let workspace: Workspace
  /// Where this lab's files lie.
  package let directory: String

  /// The VIP, without its prefix length.
  package static let virtualAddress = "10.77.0.100"
  /// The IPv6 VIP, in a lab with IPv6.
  package static let virtualAddress6: String = "2001:db8::100"
  /// The prefix length of every network in the lab.
  package static let prefixLength = 24
  /// The names of the hosts, as many as there may be.
  package static let hostNames = ["alpha", "beta", "gamma"]

  /// Builds the lab.
  ///
  /// - Parameters:
  ///   - workspace: Where its parts are written down.
  ///   - number: Tells labs apart that stand in a workspace at the same time.
  ///   - paths: How many separate networks join the hosts, 1 or 2.
  ///   - size: How many hosts there are, 2 or 3.
  package init(workspace: Workspace, number: Int = 0, paths: Int = 1, size: Int = 2) throws(DrillError) {
    self.workspace = workspace
    self.paths = paths
    directory = "\(workspace.directory)/lab\(number)"
    let prefix = "\(workspace.name)-lab\(number)"
    Files.removeTree(directory)
    try Files.makeDirectory(directory)
    let directory = directory
    hosts = Self.hostNames.prefix(size).enumerated().map { number, name in
      Host(
        name: name,
        number: number,
        namespace: "\(prefix)-\(name)",
        addresses: (0..<paths).map { "10.\(77 + $0).0.\(number + 1)" },
        ports: (0..<paths).map { "\(name)\($0)" },
        directory: "\(directory)/\(name)"
      )
    }
    clientNamespace = prefix + "-client"
    networkSwitch = Switch(namespace: prefix + "-switch")
    do {
      try build()
    } catch {
      tearDown()
      throw error
    }
  }

  /// Ends all processes in the namespaces and removes them, and with them the cables.
  package func tearDown() {
    for namespace in hosts.map(\.namespace) + [clientNamespace, networkSwitch.namespace] {
      Workspace.removeNamespace(namespace)
    }
  }

  package func inject(_ fault: Fault) throws(DrillError) { try networkSwitch.inject(fault, hosts: hosts) }

  package func heal() throws(DrillError) { try networkSwitch.heal() }

  /// Whether a host's kernel has the VIP with an unlimited lifetime.
  package func hasVirtualAddressForEver(_ host: Host) -> Bool {
    let command = ["ip", "-n", host.namespace, "-oneline", "address", "show", "to", Self.virtualAddress]
    return (try? Tool.run(command))?.contains("valid_lft forever") ?? false
  }

  /// Gives the client a permanent neighbour entry for the VIP, with the MAC address of virtual router 1.
  package func fixVirtualMAC() throws(DrillError) {
    try Tool.run([
      "ip", "-n", clientNamespace, "neighbour", "replace", Self.virtualAddress, "lladdr", "00:00:5e:00:01:01", "dev",
      "eth0",
      "nud", "permanent",
    ])
  }

  /// Gives the hosts and the client an address in the network of `virtualAddress6`.
  package func enableIPv6() throws(DrillError) {
    for (namespace, number) in hosts.map({ ($0.namespace, $0.number + 1) }) + [(clientNamespace, 9)] {
      try Self.set(in: namespace, ["net/ipv6/conf/all/disable_ipv6": "0"])
      try Tool.run(["ip", "-n", namespace, "address", "add", "2001:db8::\(number)/64", "dev", "eth0", "nodad"])
    }
  }

  /// How a host gets to the client's own network, in the words of `ip route`.
  package static let routeBack = "10.76.0.0/24 via 10.77.0.9"

  /// Has the client speak from an address of its own network, to which a host has no way without `routeBack`.
  package func moveClientAway() throws(DrillError) {
    let source = "10.76.0.9"
    try Tool.run(["ip", "-n", clientNamespace, "address", "add", source + "/32", "dev", "lo"])
    try Tool.run(["ip", "-n", clientNamespace, "route", "add", Self.virtualAddress, "dev", "eth0", "src", source])
  }

  /// Plugs one more host into the switch. The caller removes its namespace.
  ///
  /// - Parameter path: The network that its one cable leads to.
  package func addHost(_ name: String, number: Int, address: String, path: Int = 0) throws(DrillError) -> Host {
    let host = Host(
      name: name,
      number: number,
      namespace: "\(hosts[0].namespace)-\(number)",
      addresses: [address],
      ports: ["c\(number)"],
      directory: "\(directory)/\(number)"
    )
    try workspace.makeNamespace(host.namespace)
    try Tool.run(["ip", "-n", host.namespace, "link", "set", "lo", "up"])
    try Files.makeDirectory(host.directory)
    try networkSwitch.plugIn(
      namespace: host.namespace,
      interface: "eth0",
      port: host.ports[0],
      bridge: path,
      hardwareAddress: .host(number, path: 0),
      address: host.addresses[0]
    )
    return host
  }

  private func build() throws(DrillError) {
    try addNamespace(networkSwitch.namespace)
    try networkSwitch.build(bridges: paths)
    for host in hosts {
      try addNamespace(host.namespace)
      try Files.makeDirectory(host.directory)
      for path in 0..<paths {
        try networkSwitch.plugIn(
          namespace: host.namespace,
          interface: Host.interface(path: path),
          port: host.ports[path],
          bridge: path,
          hardwareAddress: .host(host.number, path: path),
          address: host.addresses[path]
        )
      }
    }
    try addNamespace(clientNamespace)
    try networkSwitch.plugIn(
      namespace: clientNamespace,
      interface: "eth0",
      port: "client",
      bridge: 0,
      hardwareAddress: .host(hosts.count, path: 0),
      address: "10.77.0.9"
    )
    // A thousand connections a second need many ports.
    try Self.set(in: clientNamespace, ["net/ipv4/ip_local_port_range": "1024 65535"])
  }

  private func addNamespace(_ name: String) throws(DrillError) {
    try workspace.makeNamespace(name)
    try Tool.run(["ip", "-n", name, "link", "set", "lo", "up"])
    // Duplicate address detection would only delay the start: all addresses here are the lab's own.
    try Self.set(in: name, ["net/ipv6/conf/default/accept_dad": "0", "net/ipv6/conf/all/accept_dad": "0"])
  }

  /// Writes a namespace's sysctls, skipping any that the kernel lacks.
  private static func set(in namespace: String, _ parameters: [String: String]) throws(DrillError) {
    let script = parameters.map { "[ ! -e /proc/sys/\($0) ] || echo \($1) > /proc/sys/\($0)" }
    try Tool.run(["ip", "netns", "exec", namespace, "sh", "-c", script.joined(separator: "\n")])
  }
}
