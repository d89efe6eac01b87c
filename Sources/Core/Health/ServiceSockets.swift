// The kernel's list of the connections of a local service.

import Base

/// One listing of a service's TCP sockets.
package struct ServiceSockets: Sendable {
  /// A connection that the service has accepted and not closed.
  package struct Connection: Sendable {
    /// The address to which the client has connected.
    package let address: IPAddress
    /// The bytes that the service has read.
    package let read: Int64
    /// The bytes that the service has written, counted in two ways. Each count can grow without a write: the first if
    /// an acknowledgement arrives during the listing, the second if this host drops a packet and sends it again.
    package let written: (byAcknowledgements: Int64, byTransmissions: Int64)

    package init(to address: IPAddress, read: Int64, written: (Int64, Int64)) {
      self.address = address
      self.read = read
      self.written = written
    }

    /// Whether the service has read or written since an earlier listing, which is nil for a new connection.
    func wasUsed(since earlier: Connection?, byReading: Bool = true) -> Bool {
      let earlier: Connection = earlier ?? Connection(to: address, read: 0, written: (0, 0))
      if byReading, read > earlier.read { return true }
      return written.byAcknowledgements > earlier.written.byAcknowledgements
        && written.byTransmissions > earlier.written.byTransmissions
    }
  }

  /// The connections on all of the service's addresses, by the kernel's socket cookie.
  package var accepted: [UInt64: Connection] = [:]
  /// The source ports of the connections to the probed address that wait to be accepted.
  package var waitingPorts: Set<UInt16> = []
  /// Whether any connection waits in the accept queue of the probed port.
  package var hasQueue: Bool = false
  /// Whether a socket of this network namespace listens on the probed port. That of a container does not.
  package var hasListener: Bool = false

  package init() {}
}
