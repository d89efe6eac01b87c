// Each request gets one answer: on completion or on timeout.

import Base
import Control
import Election
import Testing

@testable import Agent

@Suite("Operators' requests")
struct OperatorRequestsTests {
  private let stage = DriverStage()
  private let asker = Collector<Response>()

  /// The status of a node whose kernel is just adding the address.
  private func moving() throws -> NodeStatus {
    stage.driver.handle(.start)
    try #require(stage.answerAddresses())
    try #require(stage.pass { stage.driver.status.groups[0].state == .master })
    return stage.driver.status
  }

  @Test func `a handover is answered with who had the group, who has it, and how long it took`() throws {
    try #require(stage.becomeMaster())
    var requests = OperatorRequests()
    let number = requests.begin(group: "web", stage.driver.status, asker.take)
    stage.host.now = stage.host.now + .milliseconds(30)
    let status = stage.driver.status
    requests.answer(number, .done(master: "beta"), status)
    requests.answer(number, .done(master: "beta"), status)
    let report = HandoverReport(
      group: "web",
      from: "alpha",
      to: "beta",
      term: status.groups[0].term,
      tookMicroseconds: 30_000
    )
    #expect(asker.all == [.handover(report)])
  }

  @Test func `a refusal says why`() {
    var requests = OperatorRequests()
    let number = requests.begin(group: "web", stage.driver.status, asker.take)
    requests.answer(number, .refused("beta is unreachable from this node"), stage.driver.status)
    #expect(asker.all == [.failure(Failure(.refused, "beta is unreachable from this node"))])
  }

  @Test func `maintenance is answered once no group moves any more`() throws {
    let moving = try moving()
    var requests = OperatorRequests()
    requests.awaitSettling(at: stage.host.now, asker.take)
    requests.settle(moving)
    #expect(asker.all.isEmpty)
    try #require(stage.answerAddresses())
    requests.settle(stage.driver.status)
    requests.settle(stage.driver.status)
    let outcome = MaintenanceOutcome(node: "alpha", maintenance: MaintenanceReport(on: false), stillHeld: [])
    #expect(asker.all == [.maintenance(outcome)])
  }

  @Test func `a group that goes on moving is not waited for without end`() throws {
    _ = try moving()
    var requests = OperatorRequests()
    requests.awaitSettling(at: stage.host.now, asker.take)
    stage.host.now = stage.host.now + OperatorRequests.settleTimeout - .milliseconds(1)
    requests.settle(stage.driver.status)
    #expect(asker.all.isEmpty)
    stage.host.now = stage.host.now + .milliseconds(1)
    requests.settle(stage.driver.status)
    #expect(asker.all.count == 1)
  }

  @Test func `a node that nobody waits for is not looked at`() {
    var requests = OperatorRequests()
    var looks = 0
    func look() -> NodeStatus {
      looks += 1
      return stage.driver.status
    }
    requests.settle(look())
    #expect(looks == 0)
  }
}
