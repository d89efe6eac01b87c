// One ping of a VIP, without I/O: resolve the VIP, identify the MAC address that answered, and send it an echo.
//
// The kernel's neighbour table cannot say which MAC addresses are those of nodes: their heartbeats may never have
// arrived, or take another link. So the nodes' configured addresses are asked for on the VIP's own link, in two ways,
// since each fails somewhere: by ARP or neighbour discovery, and by an echo to that MAC address, which a Linux host
// answers for any address that it has.

import Base
import Election
import LinuxNetwork

/// The pings that are under way, and the MAC addresses that they have shown to be those of nodes.
struct PingExchange {
  /// A network interface from which pings are sent.
  struct Port: Hashable {
    let index: Int32
    let hardwareAddress: HardwareAddress
    /// This host's own addresses on the interface.
    let addresses: [IPAddress]

    /// Returns the interface's address that shares the longest prefix with the target, or nil if none has its family.
    func source(for target: IPAddress) -> PingFrame.Station? {
      addresses.filter { $0.family == target.family }.min { $0.number ^ target.number < $1.number ^ target.number }
        .map { PingFrame.Station($0, at: hardwareAddress) }
    }
  }

  /// One ping of one VIP.
  struct Question {
    let group: WireID
    let address: VirtualAddress
    let virtualMAC: HardwareAddress?
    let port: Port
    let askedAt: Instant
    /// An echo request sent since this time may answer the ping; see `Effect.pingVIPs`.
    let echoSince: Instant
    /// How long an echo usually takes.
    let roundTrip: Duration
    /// Whether an echo from an unknown MAC address counts, unless that belongs to one of the `routers`.
    var acceptsStrangers: Bool = false
    var routers: [IPAddress] = []
  }

  /// An action for the caller: send a frame, or report an answer to the node.
  enum Step: Hashable {
    case send([UInt8], interface: Int32)
    case report(WireID, VIPAnswer)
  }

  private struct AddressOnLink: Hashable {
    let interface: Int32
    let address: IPAddress
  }

  private struct Neighbour: Hashable {
    let interface: Int32
    let hardwareAddress: HardwareAddress
  }

  /// The names of the other nodes, by their configured addresses.
  let peers: [IPAddress: String]
  /// The pings whose VIP has not resolved to a node yet, with the unknown MAC addresses that answered for it.
  private var unresolved: [AddressOnLink: (question: Question, strangers: [HardwareAddress])] = [:]
  private var echoes: [Neighbour: SharedEchoes] = [:]
  /// The echo requests that are under way, by their tokens.
  private var requests: [UInt64: (neighbour: Neighbour, address: IPAddress, sentAt: Instant)] = [:]
  private var nodes: [Neighbour: String] = [:]
  /// When each default router was last asked for its MAC address, and its latest answer.
  private var routers: [AddressOnLink: (askedAt: Instant, hardwareAddress: HardwareAddress?)] = [:]
  /// When the nodes' addresses were last asked for on each interface.
  private var lastProbes: [Int32: Instant] = [:]
  private let probeToken: UInt64 = .random(in: .min ... .max)
  private var sweptAt: Instant?

  /// How long an answer is waited for.
  static let lifetime: Duration = .seconds(1)
  /// The limit on unknown MAC addresses per VIP, since any host on the link can forge them.
  private static let mostStrangers: Int = 4
  private static let mostNodes: Int = 1024
  private static let probeSpacing: Duration = .milliseconds(4)
  private static let routerSpacing: Duration = .milliseconds(100)

  init(peers: [IPAddress: String]) { self.peers = peers }

  /// Whether any ping still waits for a reply.
  var isWaiting: Bool { !unresolved.isEmpty || !requests.isEmpty }

  /// Starts a ping. Returns no steps if this host has no source address on the interface.
  mutating func ask(_ question: Question) -> [Step] {
    sweep(at: question.askedAt)
    let target: IPAddress = question.address.address
    guard let source = question.port.source(for: target) else { return [] }
    unresolved[AddressOnLink(interface: question.port.index, address: target)] = (question, [])
    let first: [Step] = question.routers.compactMap { askRouter($0, on: question.port, at: question.askedAt) }
    return first + [.send(PingFrame.resolution(of: target, from: source), interface: question.port.index)]
  }

  /// Resolves a router ahead of the VIP, so that its MAC address is known by the time that it answers for the VIP.
  private mutating func askRouter(_ router: IPAddress, on port: Port, at now: Instant) -> Step? {
    let place = AddressOnLink(interface: port.index, address: router)
    let known: HardwareAddress? = routers[place]?.hardwareAddress
    let spacing: Duration = known == nil ? Self.routerSpacing : Self.lifetime
    if let last = routers[place]?.askedAt, now - last < spacing { return nil }
    guard let source = port.source(for: router) else { return nil }
    routers[place] = (now, known)
    return .send(PingFrame.resolution(of: router, from: source), interface: port.index)
  }

  private func isKnown(_ neighbour: Neighbour, to question: Question) -> Bool {
    nodes[neighbour] != nil || neighbour.hardwareAddress == question.virtualMAC
  }

  private func acceptsStranger(_ neighbour: Neighbour, for question: Question) -> Bool {
    guard question.acceptsStrangers else { return false }
    return question.routers.allSatisfy {
      routers[AddressOnLink(interface: neighbour.interface, address: $0)]?.hardwareAddress != neighbour.hardwareAddress
    }
  }

  /// Handles an ARP, neighbour or echo reply that arrived on an interface.
  mutating func take(_ reply: PingFrame.Reply, on interface: Int32, at now: Instant) -> [Step] {
    switch reply {
    case .resolved(let station) where peers[station.address] != nil: return learn(station, on: interface, at: now)
    case .resolved(let station): return resolve(station, on: interface, at: now)
    case .echoed(let station, probeToken): return learn(station, on: interface, at: now)
    case .echoed(let station, let token):
      guard let (neighbour, address, sentAt) = requests[token], address == station.address else { return [] }
      requests[token] = nil
      let answered: [Question] = echoes[neighbour]?.hearEcho(of: address, sentAt: sentAt) ?? []
      return answered.flatMap { report(.echoed, $0, from: neighbour) }
    }
  }

  private mutating func resolve(_ station: PingFrame.Station, on interface: Int32, at now: Instant) -> [Step] {
    let place = AddressOnLink(interface: interface, address: station.address)
    routers[place]?.hardwareAddress = station.hardwareAddress
    guard let (question, strangers) = unresolved[place] else { return [] }
    let neighbour = Neighbour(interface: interface, hardwareAddress: station.hardwareAddress)
    guard isKnown(neighbour, to: question) else {
      guard strangers.count < Self.mostStrangers, !strangers.contains(station.hardwareAddress) else { return [] }
      unresolved[place] = (question, strangers + [station.hardwareAddress])
      let inquiry: [Step] = inquire(about: station.hardwareAddress, on: question.port, at: now)
      guard acceptsStranger(neighbour, for: question) else { return inquiry }
      return inquiry + askForEcho(question, of: neighbour, at: now)
    }
    unresolved[place] = nil
    return askForEcho(question, of: neighbour, at: now)
  }

  private mutating func askForEcho(_ question: Question, of neighbour: Neighbour, at now: Instant) -> [Step] {
    switch echoes[neighbour, default: SharedEchoes()].ask(question, at: now) {
    case .answered: return report(.resolved, question, from: neighbour) + report(.echoed, question, from: neighbour)
    case .send(let addresses):
      let frames: [Step] = addresses.compactMap { requestEcho(of: $0, at: neighbour, on: question.port, at: now) }
      return frames + report(.resolved, question, from: neighbour)
    }
  }

  private mutating func requestEcho(of address: IPAddress, at neighbour: Neighbour, on port: Port, at now: Instant)
    -> Step?
  {
    guard let source = port.source(for: address) else { return nil }
    let token: UInt64 = .random(in: .min ... .max)
    requests[token] = (neighbour, address, now)
    let station = PingFrame.Station(address, at: neighbour.hardwareAddress)
    return .send(PingFrame.echo(to: station, from: source, token: token), interface: port.index)
  }

  /// Asks whether a MAC address is that of a node, unless that is known.
  mutating func inquire(about stranger: HardwareAddress, on port: Port, at now: Instant) -> [Step] {
    guard nodes[Neighbour(interface: port.index, hardwareAddress: stranger)] == nil else { return [] }
    if let last = lastProbes[port.index], now - last < Self.probeSpacing { return [] }
    lastProbes[port.index] = now
    return peers.keys.flatMap { (address: IPAddress) -> [Step] in
      guard let source = port.source(for: address) else { return [] }
      let echo: [UInt8] = PingFrame.echo(to: .init(address, at: stranger), from: source, token: probeToken)
      return [PingFrame.resolution(of: address, from: source), echo].map { .send($0, interface: port.index) }
    }
  }

  /// Records a peer's MAC address, and resumes the pings that waited for that address to be identified.
  private mutating func learn(_ station: PingFrame.Station, on interface: Int32, at now: Instant) -> [Step] {
    let neighbour = Neighbour(interface: interface, hardwareAddress: station.hardwareAddress)
    guard let node = peers[station.address], nodes[neighbour] != node else { return [] }
    if nodes.count >= Self.mostNodes { nodes.removeAll() }
    nodes[neighbour] = node
    let waiting: [AddressOnLink] = unresolved.compactMap { place, entry in
      place.interface == interface && entry.strangers.contains(station.hardwareAddress) ? place : nil
    }
    return waiting.flatMap { resolve(.init($0.address, at: station.hardwareAddress), on: interface, at: now) }
  }

  private func report(_ kind: VIPAnswer.Kind, _ question: Question, from neighbour: Neighbour) -> [Step] {
    let stranger: HardwareAddress? = isKnown(neighbour, to: question) ? nil : neighbour.hardwareAddress
    guard stranger == nil || kind == .echoed && acceptsStranger(neighbour, for: question) else { return [] }
    let answer = VIPAnswer(
      kind,
      on: question.address.interface,
      askedAt: question.askedAt,
      by: nodes[neighbour],
      stranger: stranger
    )
    return [.report(question.group, answer)]
  }

  /// Discards the pings that have timed out.
  mutating func sweep(at now: Instant) {
    if let sweptAt, now - sweptAt < Self.lifetime { return }
    sweptAt = now
    unresolved = unresolved.filter { now - $0.value.question.askedAt < Self.lifetime }
    requests = requests.filter { now - $0.value.sentAt < Self.lifetime }
    echoes = echoes.compactMapValues { $0.swept(at: now) }
  }
}
