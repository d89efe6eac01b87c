// The message that nodes exchange. A regular heartbeat goes to one peer over one path and carries the sender's whole
// state, so losing one costs only time: the next repeats everything. Docs/Design/WireFormat.md has the bytes.

import Base

/// One heartbeat, authenticated and parsed.
package struct Heartbeat: Hashable, Codable, Sendable {
  /// The hash of the cluster's name.
  package var cluster: UInt64
  package var sender: WireID
  package var receiver: WireID
  /// A random number drawn by the sender at start: tells one incarnation of an agent from the next.
  package var bootID: UInt64
  /// The receiver's boot ID that the sender has accepted as current; 0 for none.
  package var receiverBootID: UInt64
  /// The path's position in both nodes' address lists.
  package var path: UInt8
  /// Strictly increasing per boot id, receiver and path; starts at 1.
  package var sequence: UInt64
  /// The sender's clock when it was sent, in nanoseconds.
  package var sentAt: Int64
  /// `sentAt` of the last heartbeat that the sender received on this path; 0 for none.
  package var echo: Int64
  /// How long before `sentAt` the heartbeat named by `echo` arrived, in microseconds.
  package var echoAge: UInt32
  /// A nonce to be answered at once; 0 for none.
  package var challenge: UInt64
  /// The receiver's challenge nonce that this heartbeat answers; 0 for none.
  package var response: UInt64
  /// The packet loss that the sender measures on this path, in units of 1/255.
  package var loss: UInt8
  /// The sender's heartbeat interval, in microseconds.
  package var interval: UInt32
  package var flags: Flags
  /// The sender's software version.
  package var version: Version
  /// The fingerprint of the sender's configuration.
  package var fingerprint: UInt64
  /// What the sender says about its groups; those not listed are unchanged.
  package var groups: [GroupRecord]
  /// The etcd cluster whose votes the sender counts; nil when it names none.
  package var arbiter: StoreIdentity?
  /// The sender's report on its host; nil in a death notice.
  package var host: HostRecord?
  /// Outages for the receiver's journal, which the daemon adds where there is room.
  package var outages: [OutageNotice] = []
  /// Drains of real servers, which the daemon adds likewise.
  package var serverDrains: [ServerDrainNote] = []
  /// Messages about the check of VIPs, which the daemon adds to heartbeats without groups.
  package var reachNotes: [ReachNote] = []
  package var links: [LinkNote] = []
  package var standing: FileStanding?
  package var replacement: ReplacementNotice?
  /// The longest interval that the sender would allow for after a crash, in microseconds; nil if that covers the
  /// receiver's.
  package var savedInterval: UInt32?

  package init(
    cluster: UInt64,
    sender: WireID,
    receiver: WireID,
    bootID: UInt64,
    receiverBootID: UInt64,
    path: UInt8,
    sequence: UInt64,
    sentAt: Int64,
    echo: Int64,
    echoAge: UInt32,
    challenge: UInt64,
    response: UInt64,
    loss: UInt8,
    interval: UInt32,
    flags: Flags,
    version: Version,
    fingerprint: UInt64,
    groups: [GroupRecord]
  ) {
    self.cluster = cluster
    self.sender = sender
    self.receiver = receiver
    self.bootID = bootID
    self.receiverBootID = receiverBootID
    self.path = path
    self.sequence = sequence
    self.sentAt = sentAt
    self.echo = echo
    self.echoAge = echoAge
    self.challenge = challenge
    self.response = response
    self.loss = loss
    self.interval = interval
    self.flags = flags
    self.version = version
    self.fingerprint = fingerprint
    self.groups = groups
  }

  package struct Flags: OptionSet, Hashable, Codable, Sendable {
    package let rawValue: UInt8
    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The sender is about to stop.
    package static let leaving = Flags(rawValue: 1)
    package static let maintenance = Flags(rawValue: 2)
    /// The sender hears the receiver: the session is two-way.
    package static let hearsReceiver = Flags(rawValue: 4)
    /// The sender asks the receiver to report at once on the groups in this heartbeat.
    package static let asks = Flags(rawValue: 16)
    /// The sender withholds its vote for some group of which the receiver may be master, so this heartbeat does not
    /// renew the receiver's quorum lease.
    package static let withholds = Flags(rawValue: 32)
    /// The sender has lost a carrier or its own addresses, and has had no echo from the receiver since.
    package static let wasOffline = Flags(rawValue: 64)
    /// Sent by the sender's guardian: the agent is gone or has hung, and the host answers for nothing any more.
    package static let obituary = Flags(rawValue: 8)
  }
}
