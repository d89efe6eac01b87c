// Carries out the `ConnectionTracker`'s requests with Linux system calls.

import Base
import ConnectionFeed
import Connections
import Glibc
import Heartbeats
import Journal
import LinuxNetwork
import Settings
import System
import Wire

/// The Linux implementation of `ConnectionHost`. Used on the connections' thread only.
final class KernelConnections: ConnectionHost {
  private let node: NodeView
  private let kernel: Kernel
  private let journal: JournalService
  private var facts: NodeView.Facts?
  private var plan = ResetPlan()
  /// The VIPs of all groups, in the plan or not.
  private var vips: Set<IPAddress> = []
  /// Nil before the first `refresh`.
  private(set) var codec: ListCodec?
  /// Each peer's addresses, one for each heartbeat path.
  private var peers: [WireID: [IPAddress]] = [:]
  /// Opened on first use and kept open, because closing a packet socket takes tens of milliseconds.
  private var listener: ConflictListener?
  private var sockets: SocketTable?
  private let segments = SegmentWatch()
  private let translations = LocalTranslations()
  private let clients: LocalClients
  let exemption = TickleExemption()
  let containers = ContainerResets()
  private var generator = KernelRandomness()
  private var warnings: Set<String> = []

  /// How many ARP or neighbour queries are sent for a VIP, since a frame may be lost. Each waits for `answerTime`.
  private static let questions: Int = 2
  private static let answerTime: Duration = .milliseconds(15)
  private static let mostWarnings: Int = 32

  init(_ node: NodeView, _ kernel: Kernel, _ journal: JournalService) {
    (self.node, self.kernel, self.journal) = (node, kernel, journal)
    clients = LocalClients(translations)
  }

  /// Asks the node for its configuration and its peers, and tells the tracker.
  func refresh(_ tracker: inout ConnectionTracker) {
    guard let new = node.facts else { return }
    let settings: ClusterSettings = new.settings
    if settings != facts?.settings {
      plan = ResetPlan(settings)
      tracker.configure(plan)
      vips = Set(settings.groups.flatMap(\.virtualAddresses).map(\.address))
      peers = Dictionary(settings.nodes.map { (WireID(name: $0.name), $0.addresses) }) { first, _ in first }
      let interfaces: [String] = settings.groups.flatMap(\.virtualAddresses).map(\.interface)
      translations.shared = (Set(interfaces), settings.node.boundAddresses)
      translations.stopWatching()
      segments.stop()
    }
    facts = new
    let here = ListPeer(id: WireID(name: settings.node.name), bootID: new.bootID)
    codec = ListCodec(keys: new.keys.ring, cluster: settings.clusterID, here: here)
    tracker.meet(new.peers, settings)
  }

  /// Logs a warning, once.
  func warn(_ message: String) {
    if warnings.count < Self.mostWarnings, warnings.insert(message).inserted { journal.warn(message) }
  }

  var now: Instant { BootClock.now }
  var socketCount: Int { SocketTable.count }

  func connections(of addresses: Set<IPAddress>, _ scope: ListingScope) -> [LocalConnection]? {
    let followsMove: Bool = scope == .sockets || scope == .all
    if followsMove {
      node.awaitKernel(kernel)
      clients.noteMove()
    }
    func listSockets() throws(SystemError) -> [LocalConnection] {
      if sockets == nil { sockets = try SocketTable() }
      return try sockets?.connections(
        of: addresses,
        withClients: followsMove,
        withHandshakes: scope == .draining,
        isEstablishedOnly: scope == .established
      ) ?? []
    }
    var found: [LocalConnection]
    do throws(SystemError) {
      if scope == .served {
        found = try segments.connections(of: addresses, list: listSockets)
      } else {
        if scope != .established { segments.stop() }
        found = try listSockets()
      }
    } catch {
      // The netlink socket is reopened, because the rest of an interrupted dump would corrupt the next reply.
      sockets = nil
      warn("\(error): connections are not reset after a move; run `modprobe tcp_diag`")
      return nil
    }
    do throws(SystemError) {
      switch scope {
      case .served: found += try translations.routine(of: addresses)
      case .established: found += try translations.current(of: addresses, isEstablishedOnly: true)
      case .all, .draining:
        translations.stopWatching()
        found += try translations.current(of: addresses)
      case .sockets: try clients.survey(addresses, sockets: &found)
      }
    } catch {
      warn("\(error): connections to containers are not reset after a move; run `modprobe nf_conntrack_netlink`")
    }
    return found
  }

  func has(_ address: IPAddress) -> Bool { (try? Route.find(to: address, through: nil))?.isLocal ?? false }

  func holders(of groups: Set<String>) -> [String: Holder] { node.holders(of: groups) }

  func answeredElsewhere(_ addresses: [IPAddress]) -> Set<IPAddress> {
    do throws(SystemError) {
      if listener == nil { listener = try ConflictListener() }
      // Discard late replies to the previous query.
      _ = listener?.wait(atMost: 0)
      try listener?.listen(for: addresses)
    } catch {
      warn("\(error): connections may be reset during a split brain")
      return []
    }
    defer { try? listener?.listen(for: []) }
    var heard: Set<ConflictListener.Binding> = []
    for _ in 0..<Self.questions {
      kernel.ask(about: addresses.compactMap { plan.targets[$0]?.address }, on: [])
      // The timeout starts only once the query has been sent, which a busy kernel thread delays.
      node.awaitKernel(kernel)
      let end: Instant = now + Self.answerTime
      repeat {
        heard.formUnion(listener?.wait(atMost: Int32(max((end - now).nanoseconds, 0) / 1_000_000) + 1) ?? [])
      } while now < end
    }
    // Collect the replies that arrived while this thread was descheduled.
    heard.formUnion(listener?.wait(atMost: 0) ?? [])
    guard !heard.isEmpty else { return [] }
    // Replies from this host's own interfaces are ignored, except from a virtual MAC, which a rival master uses too.
    let virtual: [HardwareAddress] = (facts?.settings.groups ?? []).compactMap(\.delivery.virtualMAC).flatMap {
      [$0.address(for: .v4), $0.address(for: .v6)]
    }
    let own: Set<HardwareAddress> = NeighbourTable.ownHardwareAddresses().subtracting(virtual)
    return Set(heard.filter { !own.contains($0.hardwareAddress) }.map(\.address)).intersection(addresses)
  }

  func abort(_ connections: ArraySlice<LocalConnection>) -> [LocalConnection] {
    let entries: [LocalConnection] = connections.filter { $0.kind == .translation }
    let plain: [LocalConnection] = connections.filter { $0.kind != .translation }
    var outcomes: [(LocalConnection, Errno?)] = []
    var unreachable: ConnectionList = [:]
    do throws(SystemError) {
      if sockets == nil { sockets = try SocketTable() }
      outcomes += zip(plain, sockets?.destroy(plain) ?? [])
      // An aborted socket's conntrack entry would outlive it by days. If the VIP returned with a client that had
      // reconnected from its old port, a firewall would drop that client's segments as invalid, and no reset would
      // reach it.
      let closed: [LocalConnection] = outcomes.filter { $0.0.kind == .service && $0.1 == nil }.map(\.0)
      if !closed.isEmpty, Conntrack.isInUse, var table = try? Conntrack() { _ = table.delete(closed) }
      if !entries.isEmpty {
        unreachable = (try? translations.targets(of: entries, vips: vips)) ?? [:]
        var table = try Conntrack()
        outcomes += zip(entries, table.delete(entries))
      }
    } catch {
      warn("\(error): connections of a VIP that has moved stay open on this host")
    }
    if let cause = outcomes.lazy.compactMap(\.1).first(where: { ![ENOENT, ESTALE].contains($0.code) }) {
      warn(
        "abort connections: \(cause): those of a VIP that has moved stay open on this host; `baton check` may say why"
      )
    }
    let ended: [LocalConnection] = outcomes.filter { $0.1 == nil }.map(\.0)
    reset(unreachable.merging(clients.inContainers(ended)) { $0.union($1) })
    return ended
  }

  /// Resets the sockets on this host that sock_diag does not find by a VIP.
  private func reset(_ sockets: ConnectionList) {
    guard let cluster = facts?.settings.cluster else { return }
    do throws(SystemError) {
      try containers.reset(sockets, cluster: cluster)
    } catch {
      warn("\(error): containers on this host keep the dead connections of a VIP that has moved")
    }
  }

  func tickle(_ flows: ArraySlice<Flow>, of address: IPAddress, with tickle: Tickle) -> Int {
    guard let target = plan.targets[address], let cluster = facts?.settings.cluster else { return 0 }
    do throws(SystemError) {
      try exemption.install(cluster: cluster)
    } catch {
      warn("\(error): no tickles are sent, so clients may hang after a move; run `modprobe -a nf_tables nft_ct`")
      return 0
    }
    do throws(SystemError) {
      let socket = try TickleSocket(target.address)
      let causes: [Errno?] = flows.map { socket.send(tickle, for: $0) }
      // EPERM points to a firewall only while this node holds the group. Afterwards, the gate drops tickles too.
      if let cause = causes.lazy.compactMap(\.self).first(where: { $0.code == EPERM }),
        [.here, .hereUnverified].contains(holders(of: [target.group])[target.group])
      {
        warn(
          "send tickles from \(address): \(cause): clients may hang after a move; "
            + "let the firewall's output chain accept untracked TCP from the VIP"
        )
      }
      return zip(flows, causes).count { $1 == nil && clients.canReach($0, of: address) }
    } catch {
      warn("\(error): clients may hang after a move")
      return 0
    }
  }

  func send(_ message: ListMessage, to peer: ListPeer, path: Int?) {
    guard let facts, let codec else { return }
    let paths: [(HeartbeatSocket, IPAddress)] = Array(zip(facts.sockets, peers[peer.id] ?? []))
    let keys: KeyRing = facts.keys.ring(for: peer.id, among: facts.peers)
    let datagram: [UInt8] = codec.encode(message, to: peer, keys: keys, using: &generator)
    for (index, (socket, address)) in paths.enumerated() where path.map({ $0 % paths.count == index }) ?? true {
      // Errors are ignored, because lost datagrams are retransmitted and the heartbeats report a failing path.
      _ = socket.send(datagram, to: SocketName(address, port: facts.settings.port), isConfirmed: false)
    }
  }
}
