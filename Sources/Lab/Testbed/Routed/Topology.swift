// A lab whose machines, addresses and cables its user chooses: for fabrics, and for examples that run with their printed addresses.

/// Network namespaces joined by veth pairs. Subnets are /24 and /64.
package final class Topology: Network {
  package let workspace: Workspace
  package let directory: String
  package private(set) var machines: [Host] = []

  package init(workspace: Workspace) throws(DrillError) {
    self.workspace = workspace
    directory = workspace.directory + "/topology"
    Files.removeTree(directory)
    try Files.makeDirectory(directory)
  }

  /// Ends all processes in the namespaces and removes them.
  package func tearDown() {
    for machine in machines { Workspace.removeNamespace(machine.namespace) }
  }

  /// Adds a machine that forwards packets, with an address on its loopback interface.
  package func addRouter(_ name: String, loopback: String) throws(DrillError) -> Host {
    let router: Host = try add(name, addresses: [loopback], forwards: true)
    try shell(on: router, "ip address add \(loopback) dev lo")
    return router
  }

  /// Adds a host to a router's LAN, which is made if it is new. The router has address 1 there, and is the default gateway.
  ///
  /// - Parameter addresses: One of IPv4, then any others.
  package func addHost(_ name: String, addresses: [String], behind router: Host) throws(DrillError) -> Host {
    let host: Host = try add(name, addresses: addresses, forwards: false)
    let gateways: [String] = Set(addresses.map(Self.gateway)).sorted()
    let bridge: String = "lan" + Self.gateway(of: addresses[0]).dropLast(2)
    try shell(
      on: router,
      """
      [ -e /sys/class/net/\(bridge) ] || ip link add \(bridge) address 02:ba:00:00:ff:01 type bridge mcast_snooping 0
      ip link add to-\(name) type veth peer name eth0 netns \(host.namespace)
      ip link set to-\(name) master \(bridge) up
      """
    )
    try configure(bridge, on: router, gateways)
    try configure("eth0", on: host, addresses)
    try shell(on: host, gateways.map { "ip route add default via \($0)" }.joined(separator: "\n"))
    return host
  }

  /// Lays a cable, whose ends are named `to-` and the other machine. The upper machine has address 1.
  package func connect(_ lower: Host, addresses: [String], to upper: Host) throws(DrillError) {
    try shell(on: lower, "ip link add to-\(upper.name) type veth peer name to-\(lower.name) netns \(upper.namespace)")
    try configure("to-\(upper.name)", on: lower, addresses)
    try configure("to-\(lower.name)", on: upper, addresses.map(Self.gateway))
  }

  /// A topology has no switch, so a host that loses power drops its IP packets itself. Its link stays up.
  package func inject(_ fault: Fault) throws(DrillError) {
    guard case .powerOff(let host) = fault else { throw fault.unsupported(by: "a topology") }
    let chains: [String] = ["input", "output"].map {
      "add chain inet frozen \($0) { type filter hook \($0) priority -500; policy drop; }"
    }
    try shell(on: host, "nft 'add table inet frozen; \(chains.joined(separator: "; "))'")
  }

  package func heal() throws(DrillError) {
    for machine in machines { try shell(on: machine, "nft 'add table inet frozen; delete table inet frozen'") }
  }

  /// A machine's route to exactly this address, in the words of `ip route`.
  package func route(to address: String, on machine: Host) -> [Substring] {
    let family: String = address.contains(":") ? "-6" : "-4"
    let text: String? = try? Tool.run(["ip", "-n", machine.namespace, family, "route", "show", address])
    return (text ?? "").split(whereSeparator: \.isWhitespace)
  }

  private func add(_ name: String, addresses: [String], forwards: Bool) throws(DrillError) -> Host {
    let machine = Host(
      name: name,
      number: machines.count,
      namespace: "\(workspace.name)-topology-\(name)",
      addresses: addresses,
      ports: [],
      directory: "\(directory)/\(name)"
    )
    try workspace.makeNamespace(machine.namespace)
    machines.append(machine)
    try Files.makeDirectory(machine.directory)
    // A new namespace inherits these settings from the real machine.
    try shell(
      on: machine,
      """
      cd /proc/sys/net
      for file in ipv6/conf/*/disable_ipv6 ipv6/conf/*/accept_dad ipv4/conf/*/rp_filter ipv?/conf/*/ignore_routes_with_linkdown
      do echo 0 > $file; done
      for file in ipv?/conf/all/forwarding; do echo \(forwards ? 1 : 0) > $file; done
      ip link set lo up
      """
    )
    return machine
  }

  private func configure(_ interface: String, on machine: Host, _ addresses: [String]) throws(DrillError) {
    let commands: [String] = addresses.map { "address replace \($0)/\($0.contains(":") ? 64 : 24) dev \(interface)\n" }
    try Tool.run(
      ["ip", "-n", machine.namespace, "-batch", "-"],
      input: "link set \(interface) up\n" + commands.joined()
    )
  }

  private static func gateway(of address: String) -> String {
    String(address.reversed().drop(while: \.isHexDigit).reversed()) + "1"
  }
}
