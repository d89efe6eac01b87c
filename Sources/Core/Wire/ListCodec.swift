// Connection lists as bytes: a header in clear text, and an encrypted message. They share the heartbeats' port, so that
// no firewall needs another rule. Docs/Design/WireFormat.md has the layout.

import Base
import Connections
import Sodium

/// Turns the messages of one incarnation into datagrams, and those to it back.
package struct ListCodec: Sendable {
  /// `BATC`
  static let magic: UInt32 = 0x4241_5443
  static let version: UInt8 = 1
  /// With the nonce.
  private static let headerSize: Int = 40 + AEAD.nonceSize
  /// The least and the most bytes of a datagram.
  package static let shortest: Int = headerSize + 9 + AEAD.tagSize
  package static let longest: Int = headerSize + 9 + ListMessage.room + AEAD.tagSize

  private enum Kind: UInt8 {
    case update = 1
    case acknowledgement = 2
  }

  private enum Block: UInt8 {
    case added = 1
    case removed = 2
  }

  private let keys: KeyRing
  private let cluster: UInt64
  private let here: ListPeer

  package init(keys: KeyRing, cluster: UInt64, here: ListPeer) {
    (self.keys, self.cluster, self.here) = (keys, cluster, here)
  }

  /// Whether a datagram is meant for this codec rather than for that of heartbeats.
  package static func isList(_ datagram: UnsafeRawBufferPointer) -> Bool {
    datagram.count >= 4 && UInt32(bigEndian: datagram.loadUnaligned(as: UInt32.self)) == magic
  }

  /// The marks of every such datagram of a cluster to one of its nodes. They stand where those of heartbeats do.
  package static func marks(cluster: UInt64, receiver: WireID) -> [HeartbeatMark] {
    [HeartbeatMark(offset: 0, mask: .max, value: magic)]
      + HeartbeatCodec.marks(cluster: cluster, receiver: receiver).filter { $0.offset >= 8 }
  }

  // MARK: Encoding

  /// - Parameters:
  ///   - chosen: The ring that signs for this peer, if that is not the codec's own.
  ///   - generator: Must be a cryptographic one.
  package func encode(
    _ message: ListMessage,
    to peer: ListPeer,
    keys chosen: KeyRing? = nil,
    using generator: inout some RandomNumberGenerator
  ) -> [UInt8] {
    let keys: KeyRing = chosen ?? self.keys
    var writer = ByteWriter(size: Self.headerSize)
    writer.write(Self.magic)
    writer.write(Self.version)
    writer.write(keys.signingID)
    writer.write(UInt16(0))
    writer.write(cluster)
    writer.write(here.id.rawValue)
    writer.write(peer.id.rawValue)
    writer.write(here.bootID)
    writer.write(peer.bootID)
    for _ in 0..<AEAD.nonceSize / 8 { writer.write(generator.next() as UInt64) }
    let header: [UInt8] = writer.bytes
    let cipher: AEAD? = keys.listCipher(keys.signingID)
    return header + (cipher?.seal(Self.plain(message), header: header, nonce: header.suffix(AEAD.nonceSize)) ?? [])
  }

  /// A message before it is encrypted.
  package static func plain(_ message: ListMessage) -> [UInt8] {
    var writer = ByteWriter(size: 9 + ListMessage.room)
    switch message {
    case .acknowledgement(let sequence):
      writer.write(Kind.acknowledgement.rawValue)
      writer.write(sequence)
    case .update(let sequence, let changes):
      writer.write(Kind.update.rawValue)
      writer.write(sequence)
      for change in changes {
        writer.writeBlock((change.isAddition ? Block.added : Block.removed).rawValue) { write(change, to: &$0) }
      }
    }
    return writer.bytes
  }

  private static func write(_ change: ListChange, to writer: inout ByteWriter) {
    let family: IPAddress.Family = change.address.family
    func write(_ address: IPAddress) {
      if family == .v4 {
        writer.write(UInt32(truncatingIfNeeded: address.number))
      } else {
        writer.write(address.number)
      }
    }
    writer.write(family.rawValue)
    write(change.address)
    for flow in change.flows {
      write(flow.remote(family))
      writer.write(flow.remotePort)
      writer.write(flow.port)
    }
  }

  // MARK: Decoding

  /// The message in a datagram, and its sender; nil for one to another node or incarnation.
  package func decode(_ datagram: [UInt8]) throws(HeartbeatCodec.Refusal) -> (message: ListMessage, sender: ListPeer)? {
    guard datagram.count >= Self.shortest else { throw .truncated }
    guard datagram.withUnsafeBytes(Self.isList) else { throw .foreign }
    guard datagram[4] == Self.version else { throw .version }
    guard let cipher = keys.listCipher(datagram[5]) else { throw .unknownKey }
    let header: [UInt8] = Array(datagram.prefix(Self.headerSize))
    guard let sender = header.withUnsafeBytes(sender(in:)) else { return nil }
    let sealed: [UInt8] = Array(datagram.dropFirst(Self.headerSize))
    guard let plain = cipher.open(sealed, header: header, nonce: header.suffix(AEAD.nonceSize)) else { throw .badMAC }
    guard let message = Self.message(plain: plain) else { throw .malformed }
    return (message, sender)
  }

  private func sender(in header: UnsafeRawBufferPointer) -> ListPeer? {
    var reader = ByteReader(header)
    reader.skip(8)
    guard reader.read() == cluster, let id = reader.read(UInt32.self), reader.read() == here.id.rawValue,
      let bootID = reader.read(UInt64.self), reader.read() == here.bootID
    else { return nil }
    return ListPeer(id: WireID(rawValue: id), bootID: bootID)
  }

  /// The message in decrypted bytes; nil when they are not well-formed.
  package static func message(plain: [UInt8]) -> ListMessage? {
    plain.withUnsafeBytes { (bytes: UnsafeRawBufferPointer) -> ListMessage? in
      var reader = ByteReader(bytes)
      guard let kind = reader.read(UInt8.self).flatMap(Kind.init), let sequence = reader.read(UInt64.self),
        reader.remaining <= ListMessage.room
      else { return nil }
      guard kind == .update else { return .acknowledgement(sequence: sequence) }
      var changes: [ListChange] = []
      while !reader.isAtEnd {
        guard var block = reader.readBlock() else { return nil }
        guard let type = Block(rawValue: block.type) else { continue }
        guard let change = change(&block.value, isAddition: type == .added) else { return nil }
        changes.append(change)
      }
      return .update(sequence: sequence, changes)
    }
  }

  private static func change(_ reader: inout ByteReader, isAddition: Bool) -> ListChange? {
    guard let family = reader.read(UInt8.self).flatMap(IPAddress.Family.init(rawValue:)) else { return nil }
    func address() -> IPAddress? {
      family == .v4
        ? reader.read(UInt32.self).map(IPAddress.init(v4:)) : reader.read(UInt128.self).map(IPAddress.init(v6:))
    }
    guard let virtual = address() else { return nil }
    var flows: [Flow] = []
    while !reader.isAtEnd {
      guard let remote = address(), let remotePort = reader.read(UInt16.self), let port = reader.read(UInt16.self)
      else {
        return nil
      }
      // A list makes this node send packets, and no TCP connection has such a peer.
      if remote.isMulticast || remote.isUnspecified { continue }
      flows.append(Flow(remote: remote, remotePort: remotePort, port: port))
    }
    return ListChange(virtual, isAddition: isAddition, flows)
  }
}
