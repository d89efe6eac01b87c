// Pings VIPs for a node. The replies are read on the heartbeat loop, shortly after each packet and before each of the
// node's timers: no other thread's delay can make a served VIP look silent.

import Base
import ControlServer
import Election
import Journal
import LinuxNetwork
import NIOCore
import Settings
import System

/// Carries out `Effect.pingVIPs`. Used on the heartbeat loop only.
final class VIPPinger: HostService {
  private let kernel: Kernel
  private let journal: JournalService
  /// The interfaces that use ARP or neighbour discovery, under each of their names.
  private(set) var ports: [String: PingExchange.Port] = [:]
  /// The state of the pings. It outlives the socket, so that the peers' MAC addresses are remembered.
  private var exchange = PingExchange(peers: [:])
  private var survey = EchoSurvey()
  private var requests = PingRequests()
  /// The earlier replies that the next read passes on again, for requests that were left out.
  private var reused: [(reply: PingFrame.Reply, interface: Int32)] = []
  private var targets = SurveyTargets()
  private var session: Session?
  private var warnedAt: Instant?
  private var sources = PingSources()
  private let routers = DefaultRouters()
  /// The names of the interfaces that are not up.
  private var down: Set<String> = []

  /// The ping socket and its poll timer, which exist only while pings are being sent.
  private struct Session {
    let socket: PingSocket
    var sentAt: Instant
    var poll: Scheduled<Void>?
  }

  private static let firstPoll: Duration = .microseconds(250)
  /// How long the socket stays open after the last packet.
  private static let linger: Duration = .seconds(2)

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  // MARK: The host

  func start(on host: OpenedHost, for driver: NodeDriver) {
    (exchange, targets) = (Self.exchange(driver.settings), SurveyTargets(driver.settings))
    routers.start(driver.settings, on: driver.eventLoop)
  }

  func interfacesChanged(_ interfaces: OwnInterfaces, for driver: NodeDriver) {
    let new: [String: PingExchange.Port] = Self.ports(of: interfaces)
    let down = Set<String>(interfaces.links.values.filter { !$0.isUp }.flatMap(\.names))
    guard new != ports || down != self.down else { return }
    (ports, self.down) = (new, down)
    survey.hurry()
    reviewSources(driver.settings)
  }

  private func reviewSources(_ settings: ClusterSettings) {
    for warning in sources.review(settings, ports: ports, down: down) { journal.warn(warning) }
  }

  private static func ports(of interfaces: OwnInterfaces) -> [String: PingExchange.Port] {
    var ports: [String: PingExchange.Port] = [:]
    for link in interfaces.links.values where link.hasNeighbours {
      guard let hardwareAddress = link.hardwareAddress else { continue }
      let addresses: [IPAddress] = interfaces.addresses[link.index] ?? []
      for name in link.names {
        ports[name] = PingExchange.Port(index: link.index, hardwareAddress: hardwareAddress, addresses: addresses)
      }
    }
    return ports
  }

  /// Applies a new configuration. The learnt MAC addresses are discarded if the peers' addresses have changed.
  func configure(_ settings: ClusterSettings) {
    let new: PingExchange = Self.exchange(settings)
    if new.peers != exchange.peers { exchange = new }
    targets = SurveyTargets(settings)
    routers.configure(settings)
    survey.hurry()
    reviewSources(settings)
  }

  private static func exchange(_ settings: ClusterSettings) -> PingExchange {
    var peers: [IPAddress: String] = [:]
    for node in settings.peers.map({ settings.nodes[$0] }) where !node.isWitness {
      for address in node.addresses + node.bind { peers[address] = node.name }
    }
    return PingExchange(peers: peers)
  }

  /// Returns nil for an interface that is down.
  func upPort(named name: String) -> PingExchange.Port? { down.contains(name) ? nil : ports[name] }

  // MARK: Pings

  /// Pings those of the addresses that are on a link with neighbours.
  func ping(
    _ addresses: [VirtualAddress],
    of group: WireID,
    askedAt: Instant,
    echoSince: Instant,
    for driver: NodeDriver
  ) {
    let roundTrip: Duration = driver.peers.flatMap(\.paths).compactMap(\.roundTrip).max() ?? .zero
    let acceptsStrangers: Bool = !driver.hasHeardPeer
    if acceptsStrangers { routers.refresh(on: driver.eventLoop) }
    for address in addresses {
      guard let port = ports[address.interface], !port.addresses.isEmpty, open(for: driver) else { continue }
      let virtualMAC: HardwareAddress? = driver.settings(of: group)?.delivery.virtualMAC?.address(
        for: address.address.family
      )
      let question = PingExchange.Question(
        group: group,
        address: address,
        virtualMAC: virtualMAC,
        port: port,
        askedAt: askedAt,
        echoSince: echoSince,
        roundTrip: roundTrip,
        acceptsStrangers: acceptsStrangers,
        routers: acceptsStrangers ? routers.excluded(for: address.address, on: port.index) : []
      )
      _ = perform(exchange.ask(question))
    }
    poll(in: Self.firstPoll, for: driver)
  }

  func report(to snapshot: inout Snapshot) { snapshot.unansweredEchoes = survey.unanswered }

  /// Passes the pending ping replies to the node, and sends the routine pings of the peers if they are due.
  func readPending(into driver: NodeDriver) {
    read(into: driver)
    let now: Instant = BootClock.now
    guard survey.isDue(at: now) else { return }
    let frames: [PingExchange.Step] = survey.ask(targets.current(driver, on: ports), at: now)
    guard !frames.isEmpty, open(for: driver) else { return }
    _ = perform(frames)
    poll(in: Self.firstPoll, for: driver)
  }

  private func read(into driver: NodeDriver) {
    guard var replies = session?.socket.read() else { return }
    for case (.resolved(let station), let interface) in replies { requests.note(station, on: interface) }
    replies += reused
    reused = []
    guard !replies.isEmpty else { return }
    let now: Instant = BootClock.now
    let answers: [Input] = replies.flatMap {
      perform(exchange.take($0.reply, on: $0.interface, at: now))
        + perform(survey.take($0.reply, on: $0.interface, at: now, &exchange))
    }
    if let sentAt = session?.sentAt, sentAt >= now { poll(in: Self.firstPoll, for: driver) }
    if !answers.isEmpty { driver.handleTogether(answers) }
  }

  /// Sends the frames, and returns the other steps as inputs for the node.
  private func perform(_ steps: [PingExchange.Step]) -> [Input] {
    steps.compactMap { (step: PingExchange.Step) -> Input? in
      switch step {
      case .report(let group, let answer): return .vipAnswered(group: group, answer)
      case .send(let frame, let interface):
        // A failed send counts as no reply; link failures are reported elsewhere.
        if admit(frame, on: interface) { _ = kernel.transmit(frame, on: interface) }
        session?.sentAt = BootClock.now
        return nil
      }
    }
  }

  /// Returns false for an ARP request that is left out, and queues the replies that stand in for it.
  private func admit(_ frame: [UInt8], on interface: Int32) -> Bool {
    guard kernel.arp.isLimited, ARPFrame.isARP(frame), case .request(_, let target)? = ResolutionMessage(frame: frame)
    else { return true }
    let now: Instant = BootClock.now
    let hasRoom: Bool = kernel.arp.hasRoom(for: .question, at: now)
    guard case .reuse(let stations) = requests.ask(for: target, on: interface, hasRoom: hasRoom, at: now) else {
      return true
    }
    for station in stations { reused.append((.resolved(station), interface)) }
    return false
  }

  private func open(for driver: NodeDriver) -> Bool {
    guard session == nil else { return true }
    let now: Instant = BootClock.now
    do throws(SystemError) {
      session = Session(socket: try PingSocket(), sentAt: now)
      return true
    } catch {
      if let warnedAt, now - warnedAt < .seconds(60) { return false }
      warnedAt = now
      journal.warn("\(error): VIPs cannot be pinged, so blocked heartbeats will cause a split brain")
      return false
    }
  }

  private func poll(in delay: Duration, for driver: NodeDriver) {
    guard session != nil else { return }
    session?.poll?.cancel()
    let bound = NIOLoopBound((pinger: self, driver: driver), eventLoop: driver.eventLoop)
    session?.poll = driver.eventLoop.scheduleTask(in: TimeAmount(delay)) {
      bound.value.pinger.look(for: bound.value.driver)
    }
  }

  /// Reads replies, and polls again after a delay equal to the age of the last packet sent. Closes an idle socket.
  private func look(for driver: NodeDriver) {
    read(into: driver)
    guard let (socket, sentAt) = session.map({ ($0.socket, $0.sentAt) }) else { return }
    let isWaiting: Bool = exchange.isWaiting || survey.isWaiting
    let age: Duration = BootClock.now - sentAt
    guard age >= Self.linger else { return poll(in: isWaiting ? max(age, Self.firstPoll) : Self.linger, for: driver) }
    session = nil
    exchange.sweep(at: BootClock.now)
    if !SideThread.start({ socket.close() }) { socket.close() }
  }
}
