// The driver carries out what the node wants, in order, and a lost lease reaches the node before anything else.

import Base
import Control
import Election
import NIOCore
import Testing

@testable import Agent

@Suite("Node driver")
struct NodeDriverTests {
  private let stage = DriverStage()

  private func isSending(_ effect: Effect) -> Bool {
    if case .send = effect { true } else { false }
  }

  private func events(_ effects: [Effect]) -> [Event] {
    effects.compactMap { if case .journal(let event) = $0 { event } else { nil } }
  }

  @Test func `a master sends its heartbeat, then renews its lease, and then beats to the guardian`() throws {
    try #require(stage.becomeMaster())
    try #require(stage.pass { !stage.host.effects.isEmpty })
    let effects = stage.host.take()
    #expect(
      effects.map(\.name) == ["allowAddresses", "send", "send", "renewLease", "countFrames", "beat"]
        || effects.map(\.name) == ["allowAddresses", "limit", "send", "send", "renewLease", "countFrames", "beat"],
      "\(effects)"
    )
    guard case .allowAddresses(let deadline?)? = effects.first, case .beat(let due, true)? = effects.last else {
      Issue.record("\(effects)")
      return
    }
    // One lease for all of them.
    #expect(deadline == due && due > stage.host.now)
  }

  @Test func `what has arrived is read before a timer concludes anything`() throws {
    try #require(stage.becomeMaster())
    stage.host.unread = [.maintenance(on: true, until: nil)]
    try #require(stage.pass { stage.host.effects.contains(where: isSending) })
    for case .send(let heartbeat, _) in stage.host.effects { #expect(heartbeat.flags.contains(.maintenance)) }
  }

  @Test(arguments: [(250, false), (251, true)])
  func `the peers hear of 250 things that happened together before more are looked at`(count: Int, isHeard: Bool)
    throws
  {
    try #require(stage.becomeMaster())
    _ = stage.host.take()
    let nothing = [Input](repeating: .neighboursOutdated(group: WireID(name: "unknown")), count: count - 2)
    stage.driver.handleTogether([.maintenance(on: true, until: nil)] + nothing + [.maintenance(on: false, until: nil)])
    let said = stage.host.effects.contains { effect in
      if case .send(let heartbeat, _) = effect { heartbeat.flags.contains(.maintenance) } else { false }
    }
    #expect(said == isHeard)
  }

  @Test func `how late the timer fires is measured`() throws {
    try #require(stage.becomeMaster())
    let before = stage.driver.lateness
    stage.host.now = stage.host.now + .milliseconds(30)
    try #require(stage.pass { stage.driver.lateness.count > before.count })
    let (bound, count) = try #require(stage.driver.lateness.cumulative.last { $0.bound < .milliseconds(20) })
    // All but the one that was late fired in time.
    #expect(count == before.count, "\(bound)")
  }

  @Test func `an agent that hangs while it sends says nothing more, and lets go`() throws {
    try #require(stage.becomeMaster())
    let host = stage.host
    host.carryingOut = { [isSending] effect in
      // The first one leaves, and then the process is stopped for a second.
      if isSending(effect), host.effects.count(where: isSending) == 1 { host.now = host.now + .seconds(1) }
      return nil
    }
    try #require(stage.pass { host.effects.contains(where: isSending) })
    let effects = host.take()
    let released = try #require(effects.firstIndex { $0.name == "removeAddresses" }, "\(effects)")
    #expect(effects[..<released].count(where: isSending) == 1)
    #expect(!effects[..<released].contains { $0.name == "renewLease" })
    #expect(events(effects).contains(.leaseLost(.expired)))
  }

  @Test func `a lease that the kernel refuses is lost before the next input is looked at`() throws {
    try #require(stage.becomeMaster())
    stage.host.carryingOut = { $0.name == "renewLease" ? .refused("ENOMEM") : nil }
    // The heartbeat is due, and a cable is pulled as well.
    stage.host.now = stage.host.now + .milliseconds(100)
    stage.driver.handle([.timer, .link(interface: "eth0", isUp: false)])
    let events = events(stage.host.take())
    let lost = try #require(events.firstIndex(of: .leaseLost(.refused("ENOMEM"))), "\(events)")
    let pulled = try #require(events.firstIndex(of: .linkChanged(interface: "eth0", isUp: false)), "\(events)")
    #expect(lost < pulled)
  }

  @Test func `a timer that fires late tells the node how late it is`() throws {
    try #require(stage.becomeMaster())
    stage.host.now = stage.host.now + .seconds(2)
    stage.loop.advanceTime(by: .milliseconds(100))
    let effects = stage.host.take()
    guard case .late(let lateness)? = events(effects).first else {
      Issue.record("\(effects)")
      return
    }
    #expect(lateness > .milliseconds(1900) && lateness <= .seconds(2))
    let released = try #require(effects.firstIndex { $0.name == "removeAddresses" }, "\(effects)")
    #expect(!effects[..<released].contains(where: isSending))
    #expect(stage.driver.status.leaseEnds == nil)
  }

  @Test func `an operator learns of what does not exist at once, and of maintenance when all has settled`() throws {
    try #require(stage.becomeMaster())
    let asker = Collector<Response>()
    stage.driver.handover(of: "mail", to: nil, isForced: false, answer: asker.take)
    stage.driver.handover(of: "web", to: "delta", isForced: false, answer: asker.take)
    #expect(
      asker.all == [
        .failure(.unknownGroup("mail", known: ["web"])),
        .failure(.unknownNode("delta", known: ["alpha", "beta", "gamma"])),
      ]
    )
    stage.driver.maintenance(true, for: nil, answer: asker.take)
    // No other node can take the group, so nothing moves.
    let outcome = MaintenanceOutcome(node: "alpha", maintenance: MaintenanceReport(on: true), stillHeld: ["web"])
    #expect(asker.all.count == 3 && asker.all.last == .maintenance(outcome))
  }
}
