// The few messages of etcd, byte by byte as `protoc --decode` reads them.

import Base
import Testing

@testable import Etcd

@Suite("etcd's messages")
struct EtcdMessageTests {
  @Test func `requests`() {
    #expect(StoreRequest.begin(.milliseconds(1500)).etcdMessage.bytes == [0x08, 2])
    #expect(StoreRequest.renew(lease: 300).etcdMessage.bytes == [0x08, 0xac, 0x02])
    #expect(StoreRequest.read(prefix: "a/").etcdMessage.bytes == [0x0a, 2, 0x61, 0x2f, 0x12, 2, 0x61, 0x30])
    let change = StoreChange(expected: ["k": 5], written: [.init(key: "k", text: "v", lease: 7)])
    #expect(
      StoreRequest.change(change).etcdMessage.bytes == [
        // compare: target MOD, key "k", mod_revision 5
        0x0a, 7, 0x10, 2, 0x1a, 1, 0x6b, 0x30, 5,
        // success: put "k", "v", lease 7
        0x12, 10, 0x12, 8, 0x0a, 1, 0x6b, 0x12, 1, 0x76, 0x18, 7,
        // failure: range "k"
        0x1a, 5, 0x0a, 3, 0x0a, 1, 0x6b,
      ]
    )
  }

  @Test func `a lease that the proxy says has -1 seconds left is over`() {
    let minusOne = [UInt8](repeating: 0xff, count: 9) + [1]
    let answer: [UInt8] = [0x0a, 2, 0x08, 9, 0x10, 7, 0x18] + minusOne
    #expect(StoreRequest.renew(lease: 7).etcdAnswer(answer[...]) == .lease(7, for: .zero))
    #expect(StoreAnswer.etcdCluster(in: answer[...]) == 9)
  }

  @Test func `a read that fails where nothing could be written`() {
    let request = StoreRequest.read(prefix: "a/", ifWritable: true)
    #expect(request.etcdMethod == "/etcdserverpb.KV/Txn")
    #expect(
      request.etcdMessage.bytes == [
        // compare: target MOD, key "a/", mod_revision -1, which no entry has
        0x0a, 17, 0x10, 2, 0x1a, 2, 0x61, 0x2f, 0x30, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1,
        // success: put "a/"
        0x12, 8, 0x12, 6, 0x0a, 2, 0x61, 0x2f, 0x12, 0,
        // failure: range from "a/" to "a0"
        0x1a, 10, 0x0a, 8, 0x0a, 2, 0x61, 0x2f, 0x12, 2, 0x61, 0x30,
      ]
    )
    let range: [UInt8] = [0x12, 3, 0x0a, 1, 0x6b]
    let response: [UInt8] = [0x0a, 5] + range
    #expect(
      request.etcdAnswer(([0x1a, 7] + response)[...])
        == .entries([StoreEntry(key: "k", text: "", revision: 0, lease: 0)])
    )
  }

  @Test func `answers`() {
    let header: [UInt8] = [0x0a, 2, 0x18, 9]
    #expect(
      StoreRequest.begin(.seconds(2)).etcdAnswer((header + [0x10, 7, 0x18, 2])[...]) == .lease(7, for: .seconds(2))
    )
    // A lease that is over has no time to live.
    #expect(StoreRequest.renew(lease: 7).etcdAnswer((header + [0x10, 7])[...]) == .lease(7, for: .zero))
    let entry: [UInt8] = [0x0a, 1, 0x6b, 0x10, 3, 0x18, 4, 0x20, 1, 0x2a, 1, 0x76, 0x30, 7]
    let known = StoreEntry(key: "k", text: "v", revision: 4, lease: 7)
    let range = [0x12, UInt8(entry.count)] + entry
    #expect(StoreRequest.read(prefix: "k").etcdAnswer((header + range)[...]) == .entries([known]))
    let change = StoreRequest.change(StoreChange(expected: ["k": 5]))
    #expect(change.etcdAnswer((header + [0x10, 1])[...]) == .changed(revision: 9))
    let response = [0x0a, UInt8(range.count)] + range
    #expect(change.etcdAnswer((header + [0x1a, UInt8(response.count)] + response)[...]) == .outdated([known]))
  }

  @Test(arguments: [[], [0xff], [0x0a, 200], [0x12, 1, 0x0a]] as [[UInt8]])
  func `what is no answer grants nothing`(bytes: [UInt8]) {
    #expect(StoreRequest.begin(.seconds(2)).etcdAnswer(bytes[...]) == nil)
    switch StoreRequest.change(StoreChange(expected: ["k": 5])).etcdAnswer(bytes[...]) {
    case nil, .outdated?: break
    case let answer?: #expect(Bool(false), "\(answer)")
    }
  }
}
