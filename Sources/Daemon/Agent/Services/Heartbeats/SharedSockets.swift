// A witness's clusters usually use the same address and port. They share a socket, and each datagram goes to the
// cluster that its header names.

import Base
import Election
import NIOCore
import Settings
import System
import Wire

/// Sockets that several clusters use. Used on the heartbeat loop only.
final class SharedSockets {
  typealias Receiver = (UnsafeRawBufferPointer) -> Void

  private struct Line {
    let socket: HeartbeatSocket
    /// The clusters that use this socket, by cluster ID.
    var members: [UInt64: ClusterSettings]
    var receivers: [UInt64: Receiver] = [:]
  }

  private let eventLoop: any EventLoop
  private var lines: [Endpoint: Line] = [:]

  init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

  /// Returns the socket for an endpoint, binding it on first use, and adds the cluster to its filter.
  ///
  /// - Throws: If the endpoint cannot be bound, for example because another agent uses it.
  func open(_ endpoint: Endpoint, for settings: ClusterSettings) throws(SystemError) -> HeartbeatSocket {
    if var line = lines[endpoint] {
      line.members[settings.clusterID] = settings
      line.socket.attach(HeartbeatFilter(Array(line.members.values)))
      lines[endpoint] = line
      return line.socket
    }
    let socket = try HeartbeatSocket(endpoint, HeartbeatFilter([settings]))
    lines[endpoint] = Line(socket: socket, members: [settings.clusterID: settings])
    let bound = NIOLoopBound(self, eventLoop: eventLoop)
    socket.listen(on: eventLoop) { bound.value.take($0, from: endpoint) }
    return socket
  }

  /// Registers the receiver of a cluster's datagrams on an endpoint.
  func receive(_ endpoint: Endpoint, for cluster: UInt64, _ receiver: @escaping Receiver) {
    lines[endpoint]?.receivers[cluster] = receiver
  }

  /// Gives a datagram to the cluster that it names.
  func take(_ datagram: UnsafeRawBufferPointer, from endpoint: Endpoint) {
    guard let receivers = lines[endpoint]?.receivers else { return }
    // A datagram for an unknown cluster goes to an arbitrary one, which counts it as refused.
    let receiver = HeartbeatCodec.cluster(of: datagram).flatMap { receivers[$0] } ?? receivers.first?.value
    receiver?(datagram)
  }
}
