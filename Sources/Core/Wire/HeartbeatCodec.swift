// Heartbeats as bytes: a header, blocks, and a MAC. Docs/Design/WireFormat.md has the layout; this target is its
// only implementation.
//
// Before the MAC holds, a datagram can only be refused: by its length, by the fields of its header that have fixed
// places, and by one hash. Blocks that this version does not know are skipped, and so is what stands behind the known
// part of a value: a newer version may say more while old and new run side by side.

import Base
import Heartbeats
import Settings

/// Turns heartbeats into datagrams and back.
package struct HeartbeatCodec: Sendable {
  /// Why a datagram was refused.
  package enum Refusal: Hashable, Sendable, Error, CaseIterable {
    /// Shorter than the shortest heartbeat.
    case truncated
    /// Not one of ours: the magic number is missing.
    case foreign
    /// A version of the format that this software does not speak.
    case version
    /// Signed by a key that is not on the ring.
    case unknownKey
    /// The MAC does not match: forged, damaged, or signed with another secret.
    case badMAC
    /// Authentic, and yet not well-formed.
    case malformed
  }

  /// `BATN`
  static let magic: UInt32 = 0x4241_544e
  /// The version of the format.
  static let version: UInt8 = 1
  /// Clock readings that make sense: 2^62 ns are 146 years, and leave room to reckon with.
  static let clocks: Range<Int64> = 0..<1 << 62

  /// The keys to sign and verify with.
  package var keys: KeyRing

  package init(keys: KeyRing) {
    self.keys = keys
  }

  // MARK: Encoding

  /// The datagram for a heartbeat.
  package func encode(_ heartbeat: Heartbeat) -> [UInt8] {
    var writer = ByteWriter(size: heartbeat.encodedSize)
    writer.write(Self.magic)
    writer.write(Self.version)
    writer.write(keys.signingID)
    Self.write(heartbeat, to: &writer)
    let mac = writer.withWritten { keys.sign($0) }
    mac.withUnsafeBytes { writer.write(contentsOf: $0) }
    return writer.bytes
  }

  private static func write(_ heartbeat: Heartbeat, to writer: inout ByteWriter) {
    writer.write(heartbeat.flags.rawValue)
    writer.write(heartbeat.path)
    writer.write(heartbeat.cluster)
    writer.write(heartbeat.sender.rawValue)
    writer.write(heartbeat.receiver.rawValue)
    writer.write(heartbeat.bootID)
    writer.write(heartbeat.receiverBootID)
    writer.write(heartbeat.sequence)
    writer.write(heartbeat.sentAt)
    writer.write(heartbeat.echo)
    writer.write(heartbeat.echoAge)
    writer.write(heartbeat.interval)
    writer.write(heartbeat.challenge)
    writer.write(heartbeat.response)
    writer.write(heartbeat.fingerprint)
    writer.write(heartbeat.version.major)
    writer.write(heartbeat.version.minor)
    writer.write(heartbeat.version.patch)
    writer.write(heartbeat.loss)
    for record in heartbeat.groups { writer.write(record) }
    if let host = heartbeat.host { writer.write(host) }
    for notice in heartbeat.outages { writer.write(notice) }
    for note in heartbeat.serverDrains { writer.write(note) }
    for note in heartbeat.reachNotes { writer.write(note) }
    for note in heartbeat.links { writer.write(note) }
    if let standing = heartbeat.standing {
      writer.writeBlock(BlockType.standing.rawValue) { $0.write(standing.rawValue) }
    }
    if let notice = heartbeat.replacement {
      writer.writeBlock(BlockType.replacement.rawValue) { $0.write(notice.kept) }
    }
    if let interval = heartbeat.savedInterval {
      writer.writeBlock(BlockType.savedInterval.rawValue) { $0.write(interval) }
    }
    guard let arbiter = heartbeat.arbiter else { return }
    writer.writeBlock(BlockType.arbiter.rawValue) { value in
      value.write(arbiter.cluster)
      value.write(arbiter.mark)
    }
  }

  // MARK: Decoding

  /// The heartbeat in a datagram, or why it was refused.
  package func decode(_ datagram: UnsafeRawBufferPointer) throws(Refusal) -> Heartbeat {
    let (start, keyID) = try begin(datagram)
    let message = UnsafeRawBufferPointer(rebasing: datagram.dropLast(KeyRing.macSize))
    let mac = UnsafeRawBufferPointer(rebasing: datagram.suffix(KeyRing.macSize))
    guard keys.verify(mac, of: message, keyID: keyID) else { throw .badMAC }
    var reader = start
    guard let heartbeat = Self.parse(&reader) else { throw .malformed }
    return heartbeat
  }

  /// A heartbeat that was authentic, for a record that only this host reads: without key and MAC.
  package static func unsigned(_ heartbeat: Heartbeat) -> [UInt8] {
    var writer = ByteWriter(size: heartbeat.encodedSize)
    write(heartbeat, to: &writer)
    return writer.bytes
  }

  /// The heartbeat in such a record; nil when it is damaged.
  package static func heartbeat(unsigned bytes: [UInt8]) -> Heartbeat? {
    bytes.withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      return parse(&reader)
    }
  }

  /// The heartbeat in a datagram, or why it was refused.
  package func decode(_ datagram: [UInt8]) throws(Refusal) -> Heartbeat {
    try datagram.withUnsafeBytes { bytes in
      Result { () throws(Refusal) -> Heartbeat in try decode(bytes) }
    }.get()
  }

  /// What the header of a datagram says, or why the datagram was refused. The MAC has not been verified.
  package func header(of datagram: UnsafeRawBufferPointer) throws(Refusal) -> HeartbeatHeader {
    var reader = try begin(datagram).reader
    guard let flags = reader.read(UInt8.self), let path = reader.read(UInt8.self),
      let cluster = reader.read(UInt64.self), let sender = reader.read(UInt32.self),
      let receiver = reader.read(UInt32.self), let bootID = reader.read(UInt64.self)
    else { throw .truncated }
    reader.skip(8)
    guard let sequence = reader.read(UInt64.self) else { throw .truncated }
    reader.skip(32)
    guard let response = reader.read(UInt64.self) else { throw .truncated }
    return HeartbeatHeader(
      cluster: cluster,
      sender: WireID(rawValue: sender),
      receiver: WireID(rawValue: receiver),
      path: path,
      bootID: bootID,
      sequence: sequence,
      flags: Heartbeat.Flags(rawValue: flags),
      response: response
    )
  }

  /// Validates the fields before the flags. Returns a reader at the flags, and the key's id.
  private func begin(_ datagram: UnsafeRawBufferPointer) throws(Refusal) -> (reader: ByteReader, keyID: UInt8) {
    guard datagram.count >= Heartbeat.emptySize else { throw .truncated }
    var reader = ByteReader(UnsafeRawBufferPointer(rebasing: datagram.dropLast(KeyRing.macSize)))
    guard reader.read() == Self.magic else { throw .foreign }
    guard reader.read() == Self.version else { throw .version }
    guard let keyID = reader.read(UInt8.self), keys.knows(keyID) else { throw .unknownKey }
    return (reader, keyID)
  }

  /// Parses what follows the key id; the MAC has been found to hold.
  private static func parse(_ reader: inout ByteReader) -> Heartbeat? {
    guard var heartbeat = parseHeader(&reader) else { return nil }
    heartbeat.groups.reserveCapacity(reader.remaining / GroupRecord.leastSize)
    while !reader.isAtEnd {
      guard var block = reader.readBlock() else { return nil }
      if block.type == BlockType.arbiter.rawValue {
        guard let cluster = block.value.read(UInt64.self), let mark = block.value.read(UInt64.self) else { return nil }
        heartbeat.arbiter = StoreIdentity(cluster: cluster, mark: mark)
      }
      if block.type == BlockType.host.rawValue {
        guard heartbeat.host == nil, let host = block.value.readHost() else { return nil }
        heartbeat.host = host
      }
      if block.type == BlockType.outage.rawValue {
        // It is only for the journal, and must not void the heartbeat.
        if let notice = block.value.readOutage() { heartbeat.outages.append(notice) }
      }
      if block.type == BlockType.uncertain.rawValue, var notice = block.value.readOutage() {
        notice.isUncertain = true
        heartbeat.outages.append(notice)
      }
      if block.type == BlockType.serverDrain.rawValue, let note = block.value.readServerDrain() {
        heartbeat.serverDrains.append(note)
      }
      if block.type == BlockType.reach.rawValue, let note = block.value.readReachNote() {
        heartbeat.reachNotes.append(note)
      }
      if block.type == BlockType.link.rawValue, let note = block.value.readLinkNote() { heartbeat.links.append(note) }
      if block.type == BlockType.standing.rawValue {
        heartbeat.standing = block.value.read(UInt8.self).flatMap(FileStanding.init(rawValue:))
      }
      if block.type == BlockType.replacement.rawValue {
        heartbeat.replacement = block.value.readAddresses(mayBeEmpty: true).map { ReplacementNotice(kept: $0) }
      }
      if block.type == BlockType.savedInterval.rawValue {
        guard let interval = block.value.read(UInt32.self) else { return nil }
        heartbeat.savedInterval = interval
      }
      guard block.type == BlockType.group.rawValue else { continue }
      guard let record = block.value.readGroup() else { return nil }
      heartbeat.groups.append(record)
    }
    return heartbeat
  }

  private static func parseHeader(_ reader: inout ByteReader) -> Heartbeat? {
    guard let flags = reader.read(UInt8.self), let path = reader.read(UInt8.self),
      let cluster = reader.read(UInt64.self), let sender = reader.read(UInt32.self),
      let receiver = reader.read(UInt32.self), let bootID = reader.read(UInt64.self),
      let receiverBootID = reader.read(UInt64.self), let sequence = reader.read(UInt64.self),
      let sentAt = reader.read(Int64.self), let echo = reader.read(Int64.self),
      let echoAge = reader.read(UInt32.self), let interval = reader.read(UInt32.self),
      let challenge = reader.read(UInt64.self), let response = reader.read(UInt64.self),
      let fingerprint = reader.read(UInt64.self), let major = reader.read(UInt8.self),
      let minor = reader.read(UInt8.self), let patch = reader.read(UInt8.self), let loss = reader.read(UInt8.self),
      bootID != 0, sequence != 0, Self.clocks.contains(sentAt), Self.clocks.contains(echo),
      ClusterSettings.intervalRange.contains(.microseconds(Int64(interval)))
    else { return nil }
    return Heartbeat(
      cluster: cluster,
      sender: WireID(rawValue: sender),
      receiver: WireID(rawValue: receiver),
      bootID: bootID,
      receiverBootID: receiverBootID,
      path: path,
      sequence: sequence,
      sentAt: sentAt,
      echo: echo,
      echoAge: echoAge,
      challenge: challenge,
      response: response,
      loss: loss,
      interval: interval,
      flags: Heartbeat.Flags(rawValue: flags),
      version: Version(major, minor, patch),
      fingerprint: fingerprint,
      groups: []
    )
  }
}
