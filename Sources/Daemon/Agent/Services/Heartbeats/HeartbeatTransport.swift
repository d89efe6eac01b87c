// Heartbeats over UDP, with one socket per path. Most hostile datagrams are refused by their header alone, in well
// under a microsecond; the MAC is verified only after that.

import Base
import Heartbeats
import NIOCore
import Settings
import System
import Wire

/// Receives the connection lists, which share the heartbeats' sockets and keys.
protocol ConnectionListReceiver: AnyObject {
  /// Handles a datagram that has not been verified yet.
  func receive(_ datagram: UnsafeRawBufferPointer)
  /// Called when a peer's keys have changed.
  func noteChange()
}

/// The sockets of all paths, and the keys that heartbeats are signed with. Used on the heartbeat loop only.
final class HeartbeatTransport {
  private struct Path {
    let socket: HeartbeatSocket
    let endpoint: Endpoint
    /// The peers' addresses on this path, by their position among the nodes; nil for one without such a path.
    var peers: [SocketName?]
  }

  private let eventLoop: any EventLoop
  /// The sockets shared with a witness's other clusters; nil if this cluster has its own.
  private let shared: SharedSockets?
  private let cluster: UInt64
  private var paths: [Path]
  private var codec: HeartbeatCodec
  private var refused: [HeartbeatCodec.Refusal: UInt64] = [:]
  /// Nil for a witness.
  var connections: (any ConnectionListReceiver)?

  /// The keys, and which one signs the heartbeats to each peer.
  private(set) var keys: KeyChoice
  private(set) var refusedKeys = RefusedKeys(nodes: [])
  /// The socket of each heartbeat path. Any thread may send on them.
  var sockets: [HeartbeatSocket] { paths.map(\.socket) }

  /// Binds a socket to each of this node's addresses; they may still be missing from the host.
  ///
  /// - Parameter shared: Sockets that several clusters of this process use.
  /// - Throws: If an address cannot be bound, for example because another agent uses it.
  init(
    _ settings: ClusterSettings,
    _ keys: KeyRing,
    on eventLoop: any EventLoop,
    sharing shared: SharedSockets? = nil
  ) throws(SystemError) {
    self.eventLoop = eventLoop
    self.shared = shared
    cluster = settings.clusterID
    codec = HeartbeatCodec(keys: keys)
    self.keys = KeyChoice(keys, nodes: [])
    paths = []
    do throws(SystemError) {
      for address in settings.node.boundAddresses {
        let endpoint = Endpoint(address: address, port: settings.port)
        let socket: HeartbeatSocket
        if let shared {
          socket = try shared.open(endpoint, for: settings)
        } else {
          socket = try InstanceLock.bind(\.self) { () throws(SystemError) in
            try HeartbeatSocket(endpoint, HeartbeatFilter([settings]))
          }
        }
        paths.append(Path(socket: socket, endpoint: endpoint, peers: []))
      }
    } catch {
      if shared == nil { for path in paths { path.socket.close() } }
      throw error
    }
    reconfigure(settings, keys)
  }

  /// Updates the peers' addresses and the keys.
  func reconfigure(_ settings: ClusterSettings, _ keys: KeyRing) {
    codec.keys = keys
    refusedKeys = RefusedKeys(nodes: settings.nodes.map { WireID(name: $0.name) })
    self.keys = KeyChoice(keys, nodes: settings.nodes.map { WireID(name: $0.name) })
    for path in paths.indices {
      paths[path].peers = settings.nodes.map { node in
        guard node.addresses.indices.contains(path) else { return nil }
        return SocketName(node.addresses[path], port: settings.port)
      }
    }
  }

  // MARK: Receiving

  /// Starts passing incoming heartbeats to the receiver.
  func listen(_ receiver: any HeartbeatReceiver) {
    let bound = NIOLoopBound((transport: self, receiver: receiver), eventLoop: eventLoop)
    for path in paths {
      let take = { @Sendable datagram in bound.value.transport.take(datagram, for: bound.value.receiver) }
      if let shared {
        shared.receive(path.endpoint, for: cluster, take)
      } else {
        path.socket.listen(on: eventLoop, take)
      }
    }
  }

  /// Reads the pending datagrams on all paths immediately, without waiting for NIO.
  func readPending(into receiver: any HeartbeatReceiver) {
    for path in paths {
      path.socket.readPending { datagram in
        if let shared { shared.take(datagram, from: path.endpoint) } else { take(datagram, for: receiver) }
      }
    }
  }

  private func take(_ datagram: UnsafeRawBufferPointer, for receiver: any HeartbeatReceiver) {
    if ListCodec.isList(datagram), let connections { return connections.receive(datagram) }
    do throws(HeartbeatCodec.Refusal) {
      guard !receiver.refuses(try codec.header(of: datagram)) else { return }
      let heartbeat: Heartbeat = try codec.decode(datagram)
      if keys.hear(heartbeat) { connections?.noteChange() }
      refusedKeys.forget(heartbeat.sender)
      receiver.receive(heartbeat)
    } catch {
      if error == .unknownKey || error == .badMAC, let sender = HeartbeatCodec.sender(of: datagram) {
        keys.noteRefusal(of: sender)
        if let key = HeartbeatCodec.keyID(of: datagram) { refusedKeys.note(key, of: sender, at: BootClock.now) }
      }
      refused[error, default: 0] += 1
    }
  }

  /// The number of datagrams rejected before they reached the node, keyed by the cause's name in reports.
  var refusals: [String: UInt64] {
    var counts = ["dropped": paths.reduce(0) { $0 + UInt64($1.socket.dropped) }]
    for refusal in HeartbeatCodec.Refusal.allCases { counts["\(refusal)"] = refused[refusal, default: 0] }
    return counts
  }

  // MARK: Sending

  /// Encodes a heartbeat, and signs it with a key that its receiver has.
  func encode(_ heartbeat: Heartbeat, among peers: [PeerSession]) -> [UInt8] {
    let sequence: UInt64? = heartbeat.flags.contains(.obituary) ? nil : heartbeat.sequence
    return HeartbeatCodec(keys: keys.ring(for: heartbeat.receiver, among: peers, sequence: sequence)).encode(
      heartbeat
    )
  }

  /// Sends a heartbeat over the path that it names. Delivery is not confirmed.
  ///
  /// - Parameter isConfirmed: Whether the peer is known to hear us.
  /// - Returns: The error if sending failed, or nil otherwise.
  func send(_ heartbeat: Heartbeat, to peer: Int, among peers: [PeerSession], isConfirmed: Bool) -> Errno? {
    let path = Int(heartbeat.path)
    guard paths.indices.contains(path), paths[path].peers.indices.contains(peer),
      let address = paths[path].peers[peer]
    else { return nil }
    return paths[path].socket.send(encode(heartbeat, among: peers), to: address, isConfirmed: isConfirmed)
  }
}
