// Rebuilds the plain lab into one of the surroundings.

import Testbed

/// A pair of hosts in some surroundings, before any service or agent runs.
struct SurroundedLab: Network {
  /// A VIP with a group of its own.
  struct Side {
    let address: String
    let interface: String
  }

  let lab: Lab
  private(set) var sides = [Side(address: Lab.virtualAddress, interface: Host.interface(path: 0))]
  /// The addresses that clients connect to.
  private(set) var destinations = [Lab.virtualAddress]
  /// Where a host reaches its own service.
  private(set) var serviceAddress = "127.0.0.1"
  /// Containers, or a server behind the gateway.
  private var added: [Host] = []
  private var delayLine: DelayLine?
  private let surroundings: Surroundings

  /// Where the service runs. The first two belong to alpha and beta.
  var servers: [Host] { surroundings.hasContainers ? added : lab.hosts + added }

  /// - Parameter number: Tells labs apart that stand in a workspace at the same time.
  init(_ surroundings: Surroundings, workspace: Workspace, number: Int) throws(DrillError) {
    self.surroundings = surroundings
    lab = try Lab(workspace: workspace, number: number, paths: [.gateway, .twoCards].contains(surroundings) ? 2 : 1)
    do {
      try build()
    } catch {
      tearDown()
      throw error
    }
  }

  /// Ends all processes in the lab and removes it.
  func tearDown() {
    delayLine?.stop()
    for host in added { Workspace.removeNamespace(host.namespace) }
    lab.tearDown()
  }

  var workspace: Workspace { lab.workspace }

  func inject(_ fault: Fault) throws(DrillError) { try lab.inject(fault) }

  func heal() throws(DrillError) { try lab.heal() }

  private mutating func build() throws(DrillError) {
    for host in lab.hosts {
      if let ruleset = surroundings.firewall { try Self.nft(ruleset, in: host.namespace) }
      if surroundings.hasContainers { try addContainer(to: host) }
      if surroundings.filtersSenders { try filterSenders(of: host) }
      if surroundings == .twoCards { try moveSecondCard(of: host) }
    }
    if surroundings == .gateway { try makeGateway() }
    if surroundings == .roundTrip {
      delayLine = try DelayLine(at: lab.hosts[1].ports[0], of: lab.networkSwitch, oneWay: .milliseconds(20))
    }
  }

  /// Puts the LAN on a bridge, and publishes a container's port with the rules that Docker would make.
  private mutating func addContainer(to host: Host) throws(DrillError) {
    serviceAddress = "172.17.0.2"
    sides = [Side(address: Lab.virtualAddress, interface: "br0")]
    let container: Host = try lab.addHost(host.name, number: 10 + host.number, address: serviceAddress)
    added.append(container)
    try Self.ip("link set \(container.ports[0]) netns \(host.namespace)", in: lab.networkSwitch.namespace)
    try Self.ip("route add default via 172.17.0.1", in: container.namespace)
    let links = """
      address flush dev eth0
      link add br0 address \(host.hardwareAddress) up type bridge
      link set eth0 master br0
      address add \(host.addresses[0])/\(Lab.prefixLength) dev br0
      link add docker0 up type bridge
      link set \(container.ports[0]) master docker0 up
      address add 172.17.0.1/\(Lab.prefixLength) dev docker0
      """
    try Self.ip(links, in: host.namespace)
    try Self.enable(["ipv4/ip_forward", "bridge/bridge-nf-call-iptables"], in: host.namespace)
    let rules = """
      table ip docker {
        chain published {
          iifname != docker0 tcp dport \(Service.port) dnat to \(serviceAddress)
        }
        chain prerouting {
          type nat hook prerouting priority -100
          fib daddr type local jump published
        }
        chain output {
          type nat hook output priority -100
          ip daddr != 127.0.0.0/8 fib daddr type local jump published
        }
        chain postrouting {
          type nat hook postrouting priority 100
          ip saddr 172.17.0.0/16 oifname != docker0 masquerade
        }
        chain forward {
          type filter hook forward priority 0; policy drop
          iifname docker0 accept
          oifname docker0 ct state established,related accept
          oifname docker0 ip daddr \(serviceAddress) tcp dport \(Service.port) accept
        }
      }
      """
    try Self.nft(rules, in: host.namespace)
  }

  /// ARP probes (RFC 5227) have no sender address, and pass.
  private func filterSenders(of host: Host) throws(DrillError) {
    let allowed = "\(host.addresses[0]), \(Lab.virtualAddress)"
    let rules = """
      table bridge senders {
        chain \(host.name) {
          type filter hook prerouting priority 0
          iifname != \(host.ports[0]) accept
          ether saddr != \(host.hardwareAddress) drop
          ip saddr != { \(allowed) } drop
          arp saddr ip != { \(allowed), 0.0.0.0 } drop
        }
      }
      """
    try Self.nft(rules, in: lab.networkSwitch.namespace)
  }

  private func moveSecondCard(of host: Host) throws(DrillError) {
    try Self.ip("link set \(host.ports[1]) master br0", in: lab.networkSwitch.namespace)
    let address = "10.77.0.\(21 + host.number)/\(Lab.prefixLength)"
    try Self.ip("address flush dev eth1\naddress add \(address) dev eth1", in: host.namespace)
  }

  /// The client also uses the service on the outer VIP, and a server beyond it.
  private mutating func makeGateway() throws(DrillError) {
    let outer = Side(address: "10.78.0.100", interface: Host.interface(path: 1))
    let server: Host = try lab.addHost("server", number: 10, address: "10.78.0.9", path: 1)
    added.append(server)
    sides.append(outer)
    destinations += [outer.address, server.addresses[0]]
    try Self.ip("route add default via \(outer.address)", in: server.namespace)
    try Self.ip("route add default via \(Lab.virtualAddress)", in: lab.clientNamespace)
    for host in lab.hosts { try Self.enable(["ipv4/ip_forward"], in: host.namespace) }
  }

  static func ip(_ commands: String, in namespace: String) throws(DrillError) {
    try Tool.run(["ip", "-n", namespace, "-batch", "-"], input: commands + "\n")
  }

  static func nft(_ ruleset: String, in namespace: String) throws(DrillError) {
    try Tool.run(["ip", "netns", "exec", namespace, "nft", "-f", "-"], input: ruleset + "\n")
  }

  private static func enable(_ parameters: [String], in namespace: String) throws(DrillError) {
    try Worker(in: namespace) { () throws(DrillError) in
      for parameter in parameters { try Files.write("1", to: "/proc/sys/net/" + parameter) }
    }.join()
  }
}
