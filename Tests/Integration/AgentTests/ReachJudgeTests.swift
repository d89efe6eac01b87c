// Which VIPs a standby asks for, from which address, and when it calls one unreachable.

import Base
import Settings
import Testing

@testable import Agent

@Suite("The check of VIPs")
struct ReachJudgeTests {
  private static let start = Instant(nanoseconds: 0)
  private let web = ReachJudgeTests.subject("web", 100)

  private static func vip(_ number: UInt32) -> VirtualAddress {
    VirtualAddress(address: IPAddress(v4: 0x0a00_0000 + number), prefixLength: 24, interface: "eth0")
  }

  private static func subject(_ group: String, _ number: UInt32, term: UInt64 = 1) -> ReachSubject {
    ReachSubject(group: WireID(name: group), vip: vip(number), master: WireID(name: "alpha"), term: term)
  }

  private static func group(_ name: String, _ numbers: [UInt32], _ delivery: Delivery = .link(.init())) -> GroupSettings
  {
    var group = GroupSettings(
      name: name,
      virtualAddresses: numbers.map(vip),
      priorities: [200, 100],
      preempt: true,
      preemptDelay: .zero,
      probes: []
    )
    group.delivery = delivery
    return group
  }

  /// Returns a judge after one unanswered question and some comparisons: `v` if the VIP answers, `o` if only the
  /// master's own address does, and `-` if neither does.
  private func judge(after comparisons: String) -> ReachJudge {
    var judge = ReachJudge()
    judge.note(web, isAnswered: false, at: Self.start)
    for result in comparisons { judge.compare(web, isAnswered: result == "v", isControlAnswered: result != "-") }
    return judge
  }

  private func take(_ turns: inout VIPTurns, of group: String? = nil) -> [UInt8] {
    let subjects = turns.take(4, of: group.map { WireID(name: $0) }) { group, vip in
      ReachSubject(group: group, vip: vip, master: WireID(name: "alpha"), term: 1)
    }
    return subjects.map { $0.vip.address.bytes[3] }
  }

  @Test(arguments: ["oo", "o--o", "--oo", "oo--"])
  func `two comparisons make a finding, despite lost frames`(comparisons: String) {
    #expect(judge(after: comparisons).findings.map(\.since) == [Self.start])
  }

  @Test(arguments: ["", "v", "o", "ov", "oov", "---", "o---o", "oo---"])
  func `there is no finding without them, or after an answer`(comparisons: String) {
    #expect(judge(after: comparisons).findings.isEmpty)
  }

  @Test func `a finding is compared again after each miss, and only its own VIP ends it`() {
    var judge = self.judge(after: "oo")
    #expect(judge.undecided() == nil)
    judge.note(Self.subject("web", 101), isAnswered: true, at: Self.start)
    judge.note(web, isAnswered: false, at: Self.start + .seconds(9))
    #expect(judge.undecided(in: web.group)?.isFinding == true)
    #expect(judge.undecided(in: WireID(name: "mail")) == nil)
    judge.note(web, isAnswered: true, at: Self.start + .seconds(12))
    #expect(judge.doubts.isEmpty)
  }

  @Test func `findings take turns`() {
    var judge = self.judge(after: "oo")
    let mail = Self.subject("mail", 101)
    judge.note(mail, isAnswered: false, at: Self.start + .seconds(1))
    for _ in 0..<2 { judge.compare(mail, isAnswered: false, isControlAnswered: true) }
    #expect(judge.findings.map(\.subject) == [web, mail])
    judge.note(web, isAnswered: false, at: Self.start + .seconds(2))
    #expect(judge.findings.map(\.subject) == [mail, web])
  }

  @Test func `comparisons of different terms do not add up`() {
    var judge = self.judge(after: "o")
    let moved = Self.subject("web", 100, term: 2)
    judge.keep { $0 == moved }
    judge.note(moved, isAnswered: false, at: Self.start)
    judge.compare(web, isAnswered: false, isControlAnswered: true)
    judge.compare(moved, isAnswered: false, isControlAnswered: true)
    #expect(judge.findings.isEmpty)
  }

  @Test func `groups take turns, and a large one does not crowd out a small one`() {
    var turns = VIPTurns([Self.group("many", Array(1...7)), Self.group("one", [100])])
    #expect(take(&turns) == [1, 100, 2, 3])
    #expect(take(&turns) == [100, 4, 5, 6])
    #expect(take(&turns, of: "many") == [7, 1, 2, 3])
    #expect(take(&turns, of: "one") == [100])
    #expect(take(&turns, of: "none") == [])
  }

  @Test(arguments: [
    Delivery.routed(GroupAnnouncement(), overlap: nil), .anycast(nil, overlap: nil), .cloud(.init(healthPort: 62_500)),
    .link(.init(isDirectReturn: true)),
  ])
  func `a group that clients do not find by ARP alone is skipped`(delivery: Delivery) {
    #expect(VIPTurns([Self.group("web", [100], delivery)]).isEmpty)
  }

  @Test func `only the VIP is asked for without a sender, and only from another subnet`() {
    func questions(from own: [IPAddress]) -> [String] {
      let port = PingExchange.Port(index: 2, hardwareAddress: .zero, addresses: own)
      return ReachRound.comparison(of: web.vip, with: IPAddress(v4: 0x0a00_0001), on: port).map {
        "\($0.source.address) \($0.target)"
      }
    }
    let near = questions(from: [IPAddress(v4: 0x0a00_0002)])
    #expect(near == ["10.0.0.2 10.0.0.100", "10.0.0.2 10.0.0.100", "10.0.0.2 10.0.0.100", "10.0.0.2 10.0.0.1"])
    let far = questions(from: [IPAddress(v4: 0x0b00_0002)])
    #expect(far.filter { $0.hasPrefix("0.0.0.0") } == ["0.0.0.0 10.0.0.100"])
    #expect(questions(from: []) == [])
  }
}
