// Connection lists as datagrams: secret, unforgeable, and bound to two incarnations.

import Base
import Testing
import Wire

@testable import Connections

@Suite("Connection lists on the wire")
struct ListCodecTests {
  private let alpha = ListPeer(id: WireID(name: "alpha"), bootID: 11)
  private let beta = ListPeer(id: WireID(name: "beta"), bootID: 22)
  private let client = IPAddress(v4: 0xc633_6407)

  private var message: ListMessage {
    .update(
      sequence: 1,
      [ListChange(IPAddress(v4: 0xc000_020a), isAddition: true, [Flow(remote: client, remotePort: 1, port: 2)])]
    )
  }

  private func codec(_ here: ListPeer, keys: [UInt8] = [1], cluster: UInt64 = 5) throws -> ListCodec {
    let ring: KeyRing? = KeyRing(keys.compactMap { SharedKey(id: $0, secret: Array(repeating: $0, count: 32)) })
    return ListCodec(keys: try #require(ring), cluster: cluster, here: here)
  }

  private func datagram(_ message: ListMessage, keys: [UInt8] = [1]) throws -> [UInt8] {
    var generator = SystemRandomNumberGenerator()
    return try codec(alpha, keys: keys).encode(message, to: beta, using: &generator)
  }

  @Test func `the largest updates of both families fit the smallest path, and read back`() throws {
    let flows = Set<Flow>((1...200).map { Flow(remote: client, remotePort: $0, port: 443) })
    var sender = ListSender()
    let list: ConnectionList = [IPAddress(v4: 1): flows, IPAddress(v6: 1 << 100): flows]
    for message in sender.messages(for: list, at: Instant(nanoseconds: 0)) + [.acknowledgement(sequence: 7)] {
      let bytes: [UInt8] = try datagram(message)
      let read: (message: ListMessage, sender: ListPeer)? = try codec(beta).decode(bytes)
      #expect((ListCodec.shortest...548).contains(bytes.count) && read?.message == message && read?.sender == alpha)
    }
  }

  @Test func `no client can be read, and no two datagrams are alike`() throws {
    let bytes: [UInt8] = try datagram(message)
    #expect(!bytes.indices.contains { bytes[$0...].starts(with: client.bytes) })
    #expect(try datagram(message).suffix(32) != bytes.suffix(32))
  }

  @Test func `no byte can be changed`() throws {
    let (bytes, receiver): ([UInt8], ListCodec) = (try datagram(message), try codec(beta))
    for index in bytes.indices {
      var damaged: [UInt8] = bytes
      damaged[index] ^= 1
      #expect(
        (try? receiver.decode(damaged)) == nil && (try? receiver.decode(Array(bytes[..<index]))) == nil,
        "byte \(index)"
      )
    }
  }

  @Test func `it is worthless to a later incarnation, to its sender and in another cluster`() throws {
    for receiver in try [codec(ListPeer(id: beta.id, bootID: 23)), codec(alpha), codec(beta, cluster: 6)] {
      #expect(try receiver.decode(datagram(message)) == nil)
    }
  }

  @Test func `keys rotate with those of the heartbeats`() throws {
    #expect(try codec(beta, keys: [1, 2]).decode(datagram(message, keys: [2, 1]))?.message == message)
    #expect(throws: HeartbeatCodec.Refusal.unknownKey) { try codec(beta, keys: [2]).decode(datagram(message)) }
  }
}
