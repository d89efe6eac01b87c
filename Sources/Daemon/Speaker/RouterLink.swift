// Runs one BGP session on a socket: feeds it the socket's events, and carries out its actions.

import BGP
import Base
import Glibc
import System

/// The connection to one router. Used on the speaker's only thread.
final class RouterLink {
  /// Where a connection is on this host.
  private struct LocalEnd {
    let address: IPAddress
    /// Nil when the agent has not named the address.
    let interface: String?
    /// The addresses of that interface, as the session knows them.
    let others: [IPAddress]
  }

  private enum Connection {
    case connecting(BufferedSocket)
    case open(BufferedSocket, LocalEnd)
  }

  private(set) var session: BGPSession
  private var connection: Connection?
  private let hopLimit: UInt8
  private let password: [UInt8]?
  private var addresses: [String: [IPAddress]] = [:]

  /// Far more than all routes of any configuration.
  private static let largestBacklog: Int = 32 << 20

  init(_ peer: BGPPeer, _ plan: SpeakerPlan) {
    session = BGPSession(peer: peer, settings: plan.settings, node: plan.node)
    (hopLimit, password) = (peer.hopLimit(from: plan.settings.autonomousSystem), plan.password(of: peer))
  }

  /// Whether the session can go on under a new plan.
  func matches(_ plan: SpeakerPlan) -> Bool {
    plan.settings.peers.contains { session.matches($0, plan.settings) } && plan.password(of: session.peer) == password
  }

  /// What to wait for; poll(2) skips a negative descriptor.
  var interest: pollfd {
    switch connection {
    case .connecting(let socket): pollfd(fd: socket.descriptor, events: Int16(POLLOUT), revents: 0)
    case .open(let socket, _): socket.interest
    case nil: pollfd(fd: -1, events: 0, revents: 0)
    }
  }

  var status: BGPSessionStatus { session.status }

  /// Whether the session is established, and the kernel has taken all that the router is to be told.
  var isUpToDate: Bool {
    guard case .open(let socket, _) = connection else { return false }
    return socket.backlog == 0 && status.state == .established
  }

  /// Whether the kernel has taken bytes that it cannot send to the router.
  var isBlocked: Bool { if case .open(let socket, _) = connection { socket.isBlocked } else { false } }

  func handle(_ input: BGPSession.Input) {
    let actions: [BGPSession.Action] = session.handle(input, at: BootClock.now)
    for action in actions {
      switch action {
      case .connect: connect()
      case .send(let bytes): if case .open(let socket, _) = connection { socket.queue(bytes) }
      case .close: close()
      }
    }
    guard !actions.isEmpty else { return }
    flush()
  }

  /// Does what poll(2) has found to be possible.
  func advance() {
    switch connection {
    case .connecting(let socket):
      if let cause = socket.pendingError { return lose(SystemError("connect to \(session.peer.id)", cause: cause)) }
      guard let address = socket.localAddress else { return lose(.last("get the session's own address")) }
      let interface: String? = interface(of: address)
      let end = LocalEnd(address: address, interface: interface, others: interface.flatMap { addresses[$0] } ?? [])
      connection = .open(socket, end)
      handle(.connected(local: address, others: end.others))
    case .open(let socket, _):
      do throws(Errno) {
        guard let bytes = try socket.read() else { return lose(.closed) }
        if !bytes.isEmpty { handle(.received(bytes)) }
        flush()
      } catch {
        lose(SystemError("read from \(session.peer.id)", cause: error))
      }
    case nil: break
    }
  }

  /// Takes the host's addresses. A session whose link has gone ends at once, so that the node does not rank as if it
  /// had one until the hold time is over.
  ///
  /// - Parameter families: The address families that the session should be able to carry.
  func take(_ new: [String: [IPAddress]], needing families: Set<IPAddress.Family>) {
    addresses = new
    guard case .open(_, let end) = connection, let interface = end.interface else { return }
    guard let present = new[interface], present.contains(end.address) else {
      return lose(.failed("\(interface) has lost its carrier or the address \(end.address)"))
    }
    let status: BGPSessionStatus = session.status
    let isOutdated: Bool = families.contains { (family: IPAddress.Family) in
      guard family != end.address.family, !session.peer.nextHops.contains(where: { $0.family == family }) else {
        return false
      }
      let isNextHop: (IPAddress) -> Bool = { $0.family == family && !$0.isLinkLocal }
      let (former, usable): ([IPAddress], [IPAddress]) = (end.others.filter(isNextHop), present.filter(isNextHop))
      return status.families.contains(family)
        ? !former.isEmpty && !former.contains(where: usable.contains) : former.isEmpty && !usable.isEmpty
    }
    guard isOutdated else { return }
    handle(.stop("the next hop has changed"))
    handle(.start)
  }

  private func interface(of address: IPAddress) -> String? {
    let names: [String] = addresses.keys.filter { addresses[$0]?.contains(address) == true }
    return names.first { $0 == session.peer.interface } ?? names.min()
  }

  private func connect() {
    do throws(SystemError) {
      connection = .connecting(try BufferedSocket.connecting(to: session.peer, hopLimit: hopLimit, password: password))
    } catch {
      lose(error)
    }
  }

  private func flush() {
    guard case .open(let socket, _) = connection else { return }
    do throws(Errno) {
      try socket.flush()
      if socket.backlog > Self.largestBacklog { lose(.failed("the router does not read what it is sent")) }
    } catch {
      lose(SystemError("write to \(session.peer.id)", cause: error))
    }
  }

  private func close() {
    if case .open(let socket, _) = connection {
      // With unread bytes the kernel would send a reset, and the router might not see the NOTIFICATION.
      _ = try? socket.read()
      try? socket.flush()
    }
    connection = nil
  }

  private func lose(_ error: SystemError) { lose(BGPDisconnection(error)) }

  private func lose(_ end: BGPDisconnection) {
    connection = nil
    handle(.disconnected(end))
  }
}
