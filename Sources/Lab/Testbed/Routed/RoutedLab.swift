// A laboratory without a common LAN: each host has a subnet of its own, and a router joins them and the client.
//
//        alpha ── 10.80.1.0/24, 2001:db8:1::/64 ──┐
//                                                 ├── router ── 10.80.0.0/24, 2001:db8:0::/64 ── client
//         beta ── 10.80.2.0/24, 2001:db8:2::/64 ──┘
//
// Each subnet is a bridge of the switch, so the router keeps its carrier when a host loses power.

/// A fresh set of namespaces. Each `Host` in it has two addresses: one of IPv4, then one of IPv6.
package final class RoutedLab: Network {
  /// The hosts, in the order of their priority.
  package let hosts: [Host]
  /// It has no route to a VIP until a `RoutingDaemon` runs on it. Its addresses are on its loopback interface.
  package let router: Host
  package let client: Host
  /// The workspace that records the lab's processes for the clean-up.
  package let workspace: Workspace
  /// Where this lab's files lie.
  package let directory: String
  /// The daemon on the router, while one runs.
  package private(set) var routingDaemon: RoutingDaemon?
  private let networkSwitch: Switch

  /// The VIPs, which are in none of the subnets.
  package static let virtualAddresses: [String] = ["203.0.113.10", "2001:db8:ffff::10"]
  /// The names of the hosts, as many as there may be.
  package static let hostNames: [String] = Lab.hostNames + ["delta", "epsilon", "zeta"]

  /// Builds the lab.
  ///
  /// - Parameter size: How many hosts there are.
  package init(workspace: Workspace, size: Int = 2) throws(DrillError) {
    let (prefix, directory): (String, String) = (workspace.name + "-routed", workspace.directory + "/routed")
    self.workspace = workspace
    self.directory = directory
    func host(_ name: String, number: Int, addresses: [String]) -> Host {
      Self.host(name, number: number, addresses: addresses, prefix: prefix, directory: directory)
    }
    hosts = Self.hostNames.prefix(size).enumerated().map { number, name in
      host(name, number: number, addresses: Self.addresses(10, in: number + 1))
    }
    client = host("client", number: 100, addresses: Self.addresses(10, in: 0))
    router = host("router", number: 101, addresses: ["192.0.2.1", "2001:db8:ff::1"])
    networkSwitch = Switch(namespace: prefix + "-switch")
    Files.removeTree(directory)
    try Files.makeDirectory(directory)
    do {
      try build()
    } catch {
      tearDown()
      throw error
    }
  }

  /// Ends all processes in the namespaces and removes them.
  package func tearDown() {
    routingDaemon?.end()
    for namespace in (hosts + [client, router]).map(\.namespace) + [networkSwitch.namespace] {
      Workspace.removeNamespace(namespace)
    }
  }

  /// The router's addresses in a host's subnet: IPv4, then IPv6.
  package func gateways(of host: Host) -> [String] { Self.addresses(1, in: Self.subnet(of: host)) }

  /// The router's interface in a host's subnet.
  package func routerInterface(to host: Host) -> String { "net\(Self.subnet(of: host))" }

  /// The hosts to which the router's kernel forwards an address.
  package func nextHops(to address: String) -> [Host] {
    let family: String = address.contains(":") ? "-6" : "-4"
    let route: String = (try? Tool.run(["ip", "-n", router.namespace, family, "route", "show", address])) ?? ""
    return hosts.filter { route.contains(" dev \(routerInterface(to: $0)) ") }
  }

  /// How many routes from BGP the router's kernel has to a host, in both families.
  package func routeCount(to host: Host) -> Int {
    let script: String = "for f in -4 -6; do ip $f route show dev \(routerInterface(to: host)); done"
    return ((try? shell(on: router, script)) ?? "").split(separator: "\n").count { $0.contains(" via ") }
  }

  // MARK: - The router's daemon

  package var logTails: [String] { ["--- router\n" + (routingDaemon?.logTail ?? "")] }

  package func startRouter(_ kind: RoutingDaemon.Kind, configuration: String) throws(DrillError) {
    routingDaemon = try RoutingDaemon(kind, configuration: configuration, on: router, workspace: workspace)
  }

  /// Kills the router's daemon and removes its routes, as a reboot would.
  package func stopRouter() throws(DrillError) {
    routingDaemon.take()?.end()
    // Flushing the next hops removes FRR's routes.
    try shell(on: router, "ip nexthop flush; ip -4 route flush proto bird; ip -6 route flush proto bird")
  }

  // MARK: - Faults

  package func inject(_ fault: Fault) throws(DrillError) {
    switch fault {
    case .powerOff: try networkSwitch.inject(fault, hosts: hosts)
    case .cut(let host, let others): try cut(host, from: others)
    default: throw fault.unsupported(by: "a routed lab")
    }
  }

  private func cut(_ host: Host, from others: [Host]) throws(DrillError) {
    let pairs: [(Host, Host)] = others.flatMap { [(host, $0), ($0, host)] }
    try filter(
      pairs.map { "add rule inet faults cuts iif \(routerInterface(to: $0)) oif \(routerInterface(to: $1)) drop\n" }
        .joined()
    )
  }

  package func heal() throws(DrillError) {
    try networkSwitch.heal()
    try filter("flush chain inet faults cuts\n")
  }

  private func filter(_ commands: String) throws(DrillError) {
    try Tool.run(["ip", "netns", "exec", router.namespace, "nft", "-f", "-"], input: commands)
  }

  // MARK: - Building

  private func build() throws(DrillError) {
    try workspace.makeNamespace(networkSwitch.namespace)
    try networkSwitch.build(bridges: hosts.count + 1)
    try add(
      router,
      parameters: [
        "ipv4/ip_forward": "1", "ipv6/conf/all/forwarding": "1",
        // ECMP by addresses and ports.
        "ipv4/fib_multipath_hash_policy": "1", "ipv6/fib_multipath_hash_policy": "1",
      ]
    )
    var commands: [String] = router.addresses.map { "address add \($0) dev lo" }
    for host in [client] + hosts {
      let (subnet, interface): (Int, String) = (Self.subnet(of: host), routerInterface(to: host))
      try networkSwitch.plugIn(
        namespace: router.namespace,
        interface: interface,
        port: "router\(subnet)",
        bridge: subnet,
        hardwareAddress: .host(router.number, path: subnet),
        address: gateways(of: host)[0]
      )
      commands.append("address add \(gateways(of: host)[1])/64 dev \(interface) nodad")
      try plugIn(host)
    }
    try ip(commands, on: router)
    try filter("table inet faults {\n chain cuts {\n type filter hook forward priority 0\n }\n}\n")
  }

  private func plugIn(_ host: Host) throws(DrillError) {
    // A thousand connections a second need many ports.
    try add(host, parameters: host == client ? ["ipv4/ip_local_port_range": "1024 65535"] : [:])
    try networkSwitch.plugIn(
      namespace: host.namespace,
      interface: "eth0",
      port: host.ports[0],
      bridge: Self.subnet(of: host),
      hardwareAddress: host.hardwareAddress,
      address: host.addresses[0]
    )
    let routes: [String] = gateways(of: host).map { "route add default via \($0)" }
    try ip(["address add \(host.addresses[1])/64 dev eth0 nodad"] + routes, on: host)
  }

  private func add(_ host: Host, parameters: [String: String]) throws(DrillError) {
    try workspace.makeNamespace(host.namespace)
    try Files.makeDirectory(host.directory)
    var all: [String: String] = parameters
    // A new namespace inherits these from the machine.
    for scope in ["all", "default"] {
      for name in ["ipv6/conf/\(scope)/disable_ipv6", "ipv6/conf/\(scope)/accept_dad", "ipv4/conf/\(scope)/rp_filter"] {
        all[name] = "0"
      }
    }
    let script: [String] = all.map { "[ ! -e /proc/sys/net/\($0) ] || echo \($1) > /proc/sys/net/\($0)" }
    try shell(on: host, (script + ["ip link set lo up"]).joined(separator: "\n"))
  }

  private func ip(_ commands: [String], on host: Host) throws(DrillError) {
    try Tool.run(["ip", "-n", host.namespace, "-batch", "-"], input: commands.joined(separator: "\n") + "\n")
  }

  private static func addresses(_ last: Int, in subnet: Int) -> [String] {
    ["10.80.\(subnet).\(last)", subnet == 0 ? "2001:db8::\(last)" : "2001:db8:\(subnet)::\(last)"]
  }

  private static func subnet(of host: Host) -> Int { Int(host.addresses[0].split(separator: ".")[2]) ?? 0 }

  private static func host(_ name: String, number: Int, addresses: [String], prefix: String, directory: String) -> Host
  {
    Host(
      name: name,
      number: number,
      namespace: "\(prefix)-\(name)",
      addresses: addresses,
      ports: ["port\(number)"],
      directory: "\(directory)/\(name)"
    )
  }
}
