// When an agent sends its heartbeats, seen on its cable. How long a death goes unnoticed depends on how far the next
// heartbeat was: several runs spread their faults evenly over that time, so that their median says something about the
// agent and little about luck.

import Base
import Glibc
import Heartbeats
import Settings
import Testbed

/// Waits for heartbeats.
enum HeartbeatTap {
  /// Waits for the next heartbeat of a host; returns when it was seen, or at the timeout.
  static func waitForHeartbeat(of host: Host, in lab: Lab, atMost timeout: Duration) throws(DrillError) {
    // The last network has the heartbeats of every agent, and the fewest other frames.
    guard let port = host.ports.last else { return }
    let deadline = MonotonicClock.now + timeout
    let worker = try Worker(in: lab.networkSwitch.namespace, realtimePriority: 4) { () throws(DrillError) in
      let socket = try PacketSocket(interface: port, protocol: PacketSocket.all)
      defer { socket.close() }
      while MonotonicClock.now < deadline {
        var polled = pollfd(fd: socket.descriptor, events: Int16(POLLIN), revents: 0)
        poll(&polled, 1, 10)
        while let frame = socket.receive() {
          if Datagram(frame: frame, port: ClusterSettings.defaultPort) != nil { return }
        }
      }
    }
    try worker.join()
  }

  /// The next heartbeat of a host that says something of groups, as the other host reads it.
  static func record(from host: Host, in lab: Lab) throws(DrillError) -> [UInt8] {
    let port = host.ports[0]
    let deadline = MonotonicClock.now + .seconds(5)
    return try Worker.result(in: lab.networkSwitch.namespace) { () throws(DrillError) in
      let socket = try PacketSocket(interface: port, protocol: PacketSocket.all)
      defer { socket.close() }
      while MonotonicClock.now < deadline {
        var polled = pollfd(fd: socket.descriptor, events: Int16(POLLIN), revents: 0)
        poll(&polled, 1, 10)
        guard let frame = socket.receive(), let datagram = Datagram(frame: frame, port: ClusterSettings.defaultPort)
        else {
          continue
        }
        if datagram.payload.count > Heartbeat.emptySize { return datagram.payload }
      }
      throw DrillError("record", "a heartbeat of \(host.name)", "none came")
    }
  }
}
