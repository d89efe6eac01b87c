// Announcements, conflict checks and pings share a budget that keeps a host below the limit of ARP inspection.

import Base
import LinuxNetwork
import Settings
import Testing

@testable import Agent

@Suite struct ARPBudgetTests {
  private let group = WireID(name: "web")
  private let master = PingFrame.Station(IPAddress(v4: 1), at: HardwareAddress(virtualRouter: 1, .v4))

  private func time(_ milliseconds: Int) -> Instant { Instant(nanoseconds: Int64(milliseconds) * 1_000_000) }

  private func vips(_ count: Int) -> [VirtualAddress] {
    (1...count).map { VirtualAddress(address: IPAddress(v4: UInt32($0)), prefixLength: 24, interface: "eth0") }
  }

  private func budget(vips: Int) -> ARPBudget {
    let budget = ARPBudget()
    budget.configure(vips: vips)
    return budget
  }

  @Test(arguments: 1...ARPBudget.mostVIPs)
  func aBurstBesideQuickQuestionsLeavesRoomForReplies(count: Int) {
    let budget = budget(vips: count)
    let rounds = (0..<5).map { time(0) + AnnouncementSettings().time(ofRound: $0) }
    var queue = ARPQueue()
    var frames: [ARPQueue.Frame] = []
    var (times, questions) = ([Int](), [Int]())
    for now in stride(from: 0, to: 10_000, by: 10) {
      if rounds.contains(time(now)) { queue.add(ARPQueue.Kind.allCases, for: vips(count), of: group) }
      for frame in queue.take(within: budget, at: time(now)) {
        frames.append(frame)
        times.append(now)
      }
      if now.isMultiple(of: 200), budget.hasRoom(for: .question, at: time(now)) {
        budget.note(.question, at: time(now))
        questions.append(now)
      }
    }
    times += questions
    for start in times {
      let sent = times.count { (start...start + 1000).contains($0) }
      #expect(sent + count + 3 < 15)
    }
    #expect(queue.isEmpty)
    #expect(Set(frames).count == 3 * count)
    let firstSecond = times.count { $0 <= 1000 }
    #expect(firstSecond + count + 5 < 15)
    #expect(frames.prefix(count).map(\.address) == vips(count))
    let longestPause = zip(questions, questions.dropFirst()).map { $1 - $0 }.max() ?? .max
    #expect(longestPause <= 1200)
  }

  @Test func manyVIPsAreNotHeldBack() {
    var queue = ARPQueue()
    queue.add(ARPQueue.Kind.allCases, for: vips(5), of: group)
    let frames = queue.take(within: budget(vips: 5), at: time(0))
    #expect(frames.count == 15)
  }

  @Test func aVIPThatLeavesIsNotAnnouncedAnyMore() {
    var queue = ARPQueue()
    for _ in 0..<2 { queue.add([.reply], for: vips(2), of: group) }
    queue.remove(vips(1))
    let frames = queue.take(within: budget(vips: 2), at: time(0))
    #expect(frames.map(\.address) == [vips(2)[1]])
  }

  @Test func aPingWithoutRoomReusesTheLastReply() {
    var requests = PingRequests()
    var decisions = [requests.ask(for: master.address, on: 1, hasRoom: false, at: time(0))]
    requests.note(master, on: 1)
    for (now, hasRoom) in [
      (100, true), (300, false), (400, true), (405, false), (410, false), (415, false), (1410, false),
    ] {
      decisions.append(requests.ask(for: master.address, on: 1, hasRoom: hasRoom, at: time(now)))
    }
    let reuse = PingRequests.Decision.reuse([master])
    #expect(decisions == [.send, reuse, reuse, .send, .send, .send, reuse, .send])
  }

  @Test func unansweredRequestsVoidTheReplyAndSlowDown() {
    var requests = PingRequests()
    _ = requests.ask(for: master.address, on: 1, hasRoom: true, at: time(0))
    requests.note(master, on: 1)
    let decisions = [300, 305, 310, 315, 320, 345, 420].map {
      requests.ask(for: master.address, on: 1, hasRoom: true, at: time($0))
    }
    #expect(decisions == [.send, .send, .send, .send, .send, .reuse([]), .send])
  }
}
