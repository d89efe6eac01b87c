// Few addresses are announced at once, thousands in turns; of a takeover each is announced at once by one frame.

import Base
import Testing

@testable import Agent

@Suite("Queue of announcements")
struct AnnouncementQueueTests {
  private func round(_ group: String, _ count: Int) -> AnnouncementQueue.Round {
    AnnouncementQueue.Round(
      group: WireID(name: group),
      addresses: (0..<count).map {
        VirtualAddress(address: IPAddress(v4: 0x0a00_0000 + UInt32($0)), prefixLength: 32, interface: "eth0")
      }
    )
  }

  @Test func `a slot has room for some groups, and the others follow in their order`() {
    var queue = AnnouncementQueue()
    let half = AnnouncementQueue.slotSize / 2
    #expect(queue.add(round("a", half), isFirst: true) == .send)
    #expect(queue.add(round("b", half), isFirst: true) == .send)
    #expect(queue.add(round("c", half), isFirst: true) == .sendFirstFrames)
    #expect(queue.add(round("d", half + 1), isFirst: false) == .wait)
    #expect(queue.nextSlot()?.map(\.group) == [WireID(name: "c"), WireID(name: "d")])
    #expect(queue.nextSlot()?.map(\.addresses.count) == [1])
    #expect(queue.nextSlot() == [])
    #expect(queue.nextSlot() == nil)
    #expect(queue.add(round("a", half), isFirst: false) == .send)
  }

  @Test func `thousands of addresses are each announced once for each round, never more than a slot holds`() {
    var queue = AnnouncementQueue()
    let all = round("a", 1000)
    #expect(queue.add(all, isFirst: true) == .sendFirstFrames)
    var sent = queue.nextSlot()?.flatMap(\.addresses) ?? []
    // A round that comes while the last one is under way adds nothing.
    #expect(queue.add(all, isFirst: false) == .wait)
    while let rounds = queue.nextSlot(), !rounds.isEmpty {
      let addresses = rounds.flatMap(\.addresses)
      #expect(addresses.count <= AnnouncementQueue.slotSize)
      sent += addresses
    }
    #expect(sent == all.addresses)
  }

  @Test func `what leaves this host is not announced any more`() {
    var queue = AnnouncementQueue()
    let (leaving, staying) = (round("a", 100), round("b", 100))
    for round in [leaving, staying] { _ = queue.add(round, isFirst: true) }
    queue.remove(leaving.addresses, of: leaving.group)
    #expect(queue.nextSlot()?.allSatisfy { $0.group == staying.group } == true)
  }
}
