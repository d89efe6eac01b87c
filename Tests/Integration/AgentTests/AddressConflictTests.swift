// A foreign host that has an address of a group: once it is said, and whether the group stays is the operator's choice.

import Base
import Control
import Election
import Settings
import Testing

@testable import Agent

@Suite("Foreign owners of an address")
struct AddressClaimTests {
  private let stage = DriverStage()
  private let claim = AddressConflict(address: DriverStage.address.address, owner: "02:00:00:00:00:0d")

  private func handleClaim() { stage.driver.handle(.addressClaimed(group: DriverStage.group, claim)) }

  /// Becomes master, and lets pass what may still be heard of the one before.
  private func becomeMaster() -> Bool {
    guard stage.becomeMaster() else { return false }
    for _ in 0..<100 { stage.passMillisecond() }
    return true
  }

  private func configure(_ rule: ConflictRule) {
    var settings = DriverStage.settings(hooks: [
      .conflict: HookCommand(arguments: ["/bin/true"], user: "root", timeout: .seconds(1))
    ])
    settings.groups[0].delivery = .link(.init(onConflict: rule))
    stage.driver.handle(.reconfigure(settings))
    _ = stage.host.take()
  }

  /// Whether the node wants the addresses within so many times ten seconds.
  private func takesAddresses(within spans: Int, isAnswered: Bool = false) -> Bool {
    (0..<spans).contains { _ in
      stage.pass {
        let names: [String] = stage.host.take().map(\.name)
        if isAnswered, names.contains("askForOwners") { handleClaim() }
        return names.contains("addAddresses")
      }
    }
  }

  @Test func `a master that keeps the address says so once, runs the hook, and shows it while the other answers`() {
    #expect(becomeMaster())
    configure(.keep)
    for _ in 1...3 { handleClaim() }
    let names = stage.host.take().map(\.name)
    #expect(names.filter { $0 == "notifyHook" }.count == 1 && names.filter { $0 == "journal" }.count == 1)
    #expect(stage.driver.status.groups[0].isHolding)
    #expect(stage.driver.status.groups[0].claims == [claim])
  }

  @Test func `what the old master's host said before the group moved is no claim`() {
    #expect(stage.becomeMaster())
    configure(.yield)
    handleClaim()
    #expect(stage.driver.status.groups[0].isHolding)
    #expect(stage.driver.status.groups[0].claims == [])
  }

  @Test(arguments: [ConflictRule.keep, .yield])
  func `a node that yields asks before it takes what nobody holds, and leaves it to whoever answers`(rule: ConflictRule)
  {
    configure(rule)
    stage.driver.handle(.start)
    #expect(stage.host.effects.contains { $0.name == "askForOwners" } == (rule == .yield))
    #expect(stage.answerAddresses())
    handleClaim()
    #expect(takesAddresses(within: 1, isAnswered: true) == (rule == .keep))
  }

  @Test func `it takes the group once nobody answers any more`() {
    configure(.yield)
    stage.driver.handle(.start)
    #expect(stage.answerAddresses())
    handleClaim()
    #expect(stage.pass { stage.driver.status.groups[0].state == .fault })
    #expect(!takesAddresses(within: 7, isAnswered: true))
    #expect(takesAddresses(within: 1))
  }

  @Test func `it takes the group when a reload says to keep it`() {
    configure(.yield)
    stage.driver.handle(.start)
    #expect(stage.answerAddresses())
    handleClaim()
    #expect(!takesAddresses(within: 1, isAnswered: true))
    configure(.keep)
    #expect(stage.driver.status.groups[0].state != .fault)
  }

  @Test func `one that yields gives the group up, and leaves it alone for a while`() {
    #expect(becomeMaster())
    configure(.yield)
    handleClaim()
    #expect(stage.host.take().map(\.name).contains("removeAddresses"))
    #expect(stage.driver.status.groups[0].claims == [])
    #expect(!stage.driver.status.groups[0].isHolding)
  }

  @Test func `whoever makes up many is told apart up to a limit, and one that comes back is told again`() {
    #expect(becomeMaster())
    configure(.keep)
    for number in 0..<100 {
      let claim = AddressConflict(address: DriverStage.address.address, owner: "02:00:00:00:01:\(number)")
      stage.driver.handle(.addressClaimed(group: DriverStage.group, claim))
    }
    #expect(stage.host.take().count { $0.name == "journal" } == 16)
    #expect(stage.driver.status.groups[0].claims.count == 16)
    // After three rounds of announcements.
    for _ in 0..<20 { _ = stage.pass { false } }
    #expect(stage.driver.status.groups[0].claims == [])
    _ = stage.host.take()
    handleClaim()
    #expect(stage.host.take().map(\.name).contains("journal"))
  }
}
