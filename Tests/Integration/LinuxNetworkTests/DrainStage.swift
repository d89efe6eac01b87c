// What the tests of a drain play on: hosts with gates and a TCP service on one switch, and a client that learns who answers it.

import Base
import CLinux
import Connections
import Glibc
import System
import Testbed
import Testing

@testable import LinuxNetwork

/// A switch with a client, which is number 9. Number N has 10.0.0.N, 2001:db8::N and fe80::N on `e0`.
struct DrainStage {
  let wire: Namespace
  let client: Namespace
  let old: DrainHost
  let new: DrainHost

  static let v4 = VirtualAddress(address: IPAddress(v4: 0x0a00_0005), prefixLength: 24, interface: "e0")
  static let v6 = VirtualAddress(
    address: IPAddress(v6: 0x2001_0db8 << 96 | 5),
    prefixLength: 64,
    interface: "e0"
  )
  static let both: [VirtualAddress] = [v4, v6]
  static let port: UInt16 = 80

  /// `old` serves the VIPs.
  ///
  /// - Parameter isNumbered: Whether `old` has addresses of its own in their subnets.
  init(virtualMAC: Bool = false, isNumbered: Bool = true) throws {
    wire = try Namespace()
    try wire.ip(["link add sw type bridge mcast_snooping 0", "link set sw addrgenmode none", "link set sw up"])
    client = try Self.plug(9, into: wire)
    old = try DrainHost(1, on: wire, virtualMAC: virtualMAC, isNumbered: isNumbered)
    new = try DrainHost(2, on: wire, virtualMAC: virtualMAC)
    try old.serve()
  }

  static func plug(_ number: UInt8, into wire: Namespace, isNumbered: Bool = true) throws -> Namespace {
    let host = try Namespace()
    try wire.ip([
      "link add p\(number) type veth peer name e0 address 02:00:00:00:00:0\(number) netns \(host.path)",
      "link set p\(number) addrgenmode none master sw up",
    ])
    try host.ip([
      "link set lo up", "link set e0 addrgenmode none", "link set e0 up", "addr add fe80::\(number)/64 dev e0 nodad",
    ])
    if isNumbered {
      try host.ip(["addr add 10.0.0.\(number)/24 dev e0", "addr add 2001:db8::\(number)/64 dev e0 nodad"])
    }
    try waitUntil("the switch forwards") {
      try wire.command("bridge link show dev p\(number)").contains("state forwarding")
    }
    try waitUntil("e0 is up") { try host.command("ip -o link show e0").contains("state UP") }
    return host
  }

  /// A planned move, in the agent's order. The client asks anew who has the VIPs.
  func move(from: DrainHost, to: DrainHost, keeping own: [Conversation] = []) throws {
    var list: ConnectionList = [:]
    for conversation in own { list[conversation.address, default: []].insert(try conversation.flow) }
    try to.forwarding.install(to.plan(to: from), keeping: list)
    try from.drain()
    try to.serve()
    try client.command("ip neigh flush all")
  }

  /// Opens a connection to each VIP, which this host must get.
  func connect(to host: DrainHost) throws -> [Conversation] {
    try Self.both.map { try Conversation(from: client, to: $0.address, at: host) }
  }
}

/// A node, with strict reverse path filtering and a stateful firewall.
struct DrainHost {
  let namespace: Namespace
  let hardwareAddress: HardwareAddress
  let table: AddressTable
  let gate: LeaseGate
  let guarded: GuardedAddresses
  var forwarding: DrainForwarding
  let listeners: [IPAddress.Family: Descriptor]
  private let virtualMACs: [HardwareAddress]

  init(_ number: UInt8, on wire: Namespace, virtualMAC: Bool = false, isNumbered: Bool = true) throws {
    let namespace: Namespace = try DrainStage.plug(number, into: wire, isNumbered: isNumbered)
    self.namespace = namespace
    hardwareAddress = try #require(HardwareAddress(bytes: [2, 0, 0, 0, 0, number]))
    table = try namespace.run { try AddressTable() }
    gate = try namespace.run { try LeaseGate() }
    forwarding = try namespace.run { try DrainForwarding(cluster: "test") }
    listeners = try namespace.run { [.v4: try Self.listen(IPAddress(v4: 0)), .v6: try Self.listen(IPAddress(v6: 0))] }
    var guarded = GuardedAddresses(DrainStage.both)
    guarded.mayDrain = true
    var plan = RoutingPlan()
    if virtualMAC {
      plan.interfaceGroup = LeaseGate.interfaceGroup(of: "baton")
      guarded.virtual = .init(addresses: DrainStage.both, interfaceGroup: plan.interfaceGroup)
      for address in DrainStage.both {
        let mac = HardwareAddress(virtualRouter: 51, address.address.family)
        plan.interfaces[address] = VirtualInterface(parent: "e0", hardwareAddress: mac)
      }
    }
    self.guarded = guarded
    virtualMACs = plan.interfaces.values.map(\.hardwareAddress)
    table.configure(plan)
    try gate.install(guarded)
    try gate.begin(for: GateStage.long)
    try namespace.command("sysctl -w net.ipv4.conf.all.rp_filter=1")
    try load(Self.firewall)
  }

  private static let firewall: String = """
    table inet firewall {
      chain input {
        type filter hook input priority 0
        meta l4proto tcp ct state invalid drop
        ct state new tcp flags != syn drop
      }
    }

    """

  private static func listen(_ address: IPAddress) throws -> Descriptor {
    let socket = Descriptor(try TestSocket.open(SOCK_STREAM, bound: nil, like: address))
    if address.family == .v6 { setSocketOption(socket.number, level: Int32(IPPROTO_IPV6), IPV6_V6ONLY, to: 1) }
    try SocketName(address, port: DrainStage.port).use(socket.number, bind)
    guard Glibc.listen(socket.number, 16) == 0 else { throw Errno.current }
    return socket
  }

  func load(_ rules: String) throws {
    let file = try TemporaryFile(rules)
    try withExtendedLifetime(file) { _ = try namespace.command("nft -f \(file.path)") }
  }

  func plan(to hops: DrainHost..., lifetime: Duration = GateStage.long) -> ForwardingPlan {
    let link = ForwardingPlan.Link(
      interface: "e0",
      addresses: DrainStage.both.map(\.address),
      hops: hops.map(\.hardwareAddress),
      virtualMACs: virtualMACs
    )
    return ForwardingPlan(group: "web", links: [link], lifetime: lifetime)
  }

  func serve() throws {
    try namespace.run {
      try table.setDraining([])
      try gate.open(DrainStage.both, for: GateStage.long)
      #expect(table.add(DrainStage.both) == [])
    }
  }

  func drain() throws {
    try namespace.run {
      try table.setDraining(Set(DrainStage.both))
      try gate.drain(DrainStage.both)
    }
  }
}

/// A socket that can stand in a collection.
final class Descriptor {
  private let owned: OwnedDescriptor
  var number: Int32 { owned.number }

  init(_ owned: consuming OwnedDescriptor) { self.owned = owned }

  func isReadable(within milliseconds: Int32) -> Bool {
    var watched = pollfd(fd: number, events: Int16(POLLIN), revents: 0)
    return poll(&watched, 1, milliseconds) == 1
  }
}

/// Both ends of a TCP connection to a VIP.
struct Conversation {
  let address: IPAddress
  let client: Descriptor
  let server: Descriptor

  init(from source: Namespace, to address: IPAddress, at host: DrainHost) throws {
    self.address = address
    client = try source.run { Descriptor(try TestSocket.open(SOCK_STREAM, bound: nil, like: address)) }
    try TestSocket.connect(client.number, to: address, port: DrainStage.port)
    guard let listener = host.listeners[address.family], listener.isReadable(within: 5_000) else {
      throw StageError(description: "\(host.hardwareAddress) got no connection to \(address)")
    }
    server = Descriptor(OwnedDescriptor(owning: accept(listener.number, nil, nil)))
  }

  var flow: Flow {
    get throws {
      let remote: IPAddress = address.family == .v4 ? IPAddress(v4: 0x0a00_0009) : IPAddress(v6: 0x2001_0db8 << 96 | 9)
      return Flow(remote: remote, remotePort: try TestSocket.port(of: client.number), port: DrainStage.port)
    }
  }

  /// Whether so many bytes get to the server, and as many back.
  func works(bytes count: Int = 1, within milliseconds: Int32 = 5_000) -> Bool {
    Self.carry(count, from: client, to: server, milliseconds)
      && Self.carry(count, from: server, to: client, milliseconds)
  }

  /// Whether the client is reset when it writes.
  var isReset: Bool {
    var byte: UInt8 = 0
    _ = send(client.number, &byte, 1, Int32(MSG_NOSIGNAL))
    return client.isReadable(within: 5_000) && recv(client.number, &byte, 1, 0) < 0 && errno == ECONNRESET
  }

  private static func carry(_ count: Int, from: Descriptor, to: Descriptor, _ milliseconds: Int32) -> Bool {
    var buffer = [UInt8](repeating: 0, count: min(count, 1 << 18))
    var (sent, received): (Int, Int) = (0, 0)
    while received < count {
      sent += max(send(from.number, buffer, min(buffer.count, count - sent), Int32(MSG_NOSIGNAL | MSG_DONTWAIT)), 0)
      guard to.isReadable(within: milliseconds) else { return false }
      let size: Int = recv(to.number, &buffer, buffer.count, 0)
      guard size > 0 else { return false }
      received += size
    }
    return true
  }
}
