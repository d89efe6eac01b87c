// A run stops before it does harm, and ends at once when it has done some.

import ConfigFile
import Foundation
import System
import Testing

@testable import Rollout

@Suite struct HarmTests {
  private let old = configuration()
  private let new = configuration(probe: "tcp: 127.0.0.1:81")
  private let misspelt = configuration().replacing("eth0", with: "eht0")
  private let noInterface = Hazard.unusableAddress(address: "192.0.2.10", interface: "eht0")

  private func failure(_ body: () throws -> Void) throws -> RolloutError {
    try #require(throws: RolloutError.self) { try body() }
  }

  @Test func `no node is started behind a firewall, except by force`() throws {
    let cluster = try FakeCluster(running: nil)
    cluster["alpha"].hazards = ["shop": .blockedPath(index: 0, peer: "beta")]
    cluster["beta"].hazards = ["shop": .blockedPath(index: 0, peer: nil)]
    let refusal = try failure { try cluster.apply(old) }
    #expect(refusal.kind == .invalid && refusal.details == ["alpha: shop", "beta: shop"] && cluster.changes == 0)
    try cluster.apply(old) { $0.isForced = true }
    #expect(cluster.said.contains("beta: shop"))
    try cluster.expectInForce(old)
  }

  @Test func `a running node's firewall blocks only the start of its peer`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["alpha"].hazards = ["shop": .blockedPath(index: 0, peer: "beta")]
    try cluster.apply(new)
    cluster["beta"].running = nil
    #expect(try failure { try cluster.apply(new) }.details == ["alpha: shop"])
    try cluster.apply(old) { $0.skipped = ["beta"] }
  }

  @Test func `one open path is enough`() throws {
    let text = old.replacing("address: 192.0.2.11", with: "addresses: [192.0.2.11, 10.0.0.11]")
      .replacing("address: 192.0.2.12", with: "addresses: [192.0.2.12, 10.0.0.12]")
    let cluster = try FakeCluster(running: nil)
    cluster["alpha"].hazards = ["shop": .blockedPath(index: 0, peer: "beta")]
    try cluster.apply(text) { $0.isDryRun = true }
    cluster["beta"].hazards = ["shop": .blockedPath(index: 1, peer: "alpha")]
    #expect(try failure { try cluster.apply(text) { $0.isDryRun = true } }.details.count == 2)
  }

  @Test(arguments: [false, true], [false, true])
  func `a missing interface blocks only the file that introduces it`(isNew: Bool, isEditedEverywhere: Bool) throws {
    let cluster = try FakeCluster(running: isNew ? old : misspelt)
    let text = misspelt.replacing("200", with: "210")
    for node in ["alpha", "beta"] {
      cluster[node].hazards = ["eht0": noInterface]
      if isEditedEverywhere { cluster[node].put(Array(text.utf8), at: UsualPaths.configuration) }
    }
    guard isNew else { return try cluster.apply(text) }
    #expect(try failure { try cluster.apply(text) }.details == ["alpha: eht0", "beta: eht0"] && cluster.changes == 0)
  }

  @Test func `a neighbour keeps its address, and the master is no such neighbour`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["beta"].neighbours = ["192.0.2.1", "192.0.2.10"]
    cluster["beta"].running = nil
    let text = old.replacing("on eth0", with: "on eth0, 192.0.2.1/24 on eth0")
    #expect(try failure { try cluster.apply(text) }.details == ["beta: 192.0.2.1"] && cluster.changes == 0)
    try cluster.apply(new)
  }

  @Test func `a VIP in no network needs force only in place of one that is in a network`() throws {
    let cluster = try FakeCluster(running: old)
    for host in cluster.hosts {
      for address in ["192.0.3.10", "192.0.4.10"] {
        host.hazards[address] = .strayAddress(address: address, interface: "eth0")
      }
    }
    let typo = old.replacing("192.0.2.10", with: "192.0.3.10")
    let refusal = try failure { try cluster.apply(typo) }
    #expect(refusal.details == ["alpha: 192.0.3.10", "beta: 192.0.3.10"] && cluster.changes == 0)
    #expect(refusal.hint?.contains("removes 192.0.2.10") == true)
    try cluster.apply(typo) { ($0.isForced, $0.isDryRun) = (true, true) }
    // It is added, stays while the other goes, and is replaced by another of its kind.
    try cluster.apply(old.replacing("on eth0", with: "on eth0, 192.0.3.10/24 on eth0"))
    try cluster.apply(typo)
    try cluster.apply(old.replacing("192.0.2.10", with: "192.0.4.10"))
  }

  @Test func `a VIP needs force to move to an interface without its network`() throws {
    let cluster = try FakeCluster(running: old)
    cluster["beta"].hazards = ["eth1": .strayAddress(address: "192.0.2.10", interface: "eth1")]
    #expect(try failure { try cluster.apply(old.replacing("eth0", with: "eth1")) }.details == ["beta: eth1"])
  }

  @Test func `the obstacles of all hosts are listed together`() throws {
    let cluster = try FakeCluster(running: nil)
    let text = configuration(witness: "gamma", group: "hooks: { master: /usr/local/bin/notify }")
    (cluster["alpha"].hazards, cluster["beta"].refusedByCheck) = (["eth0": noInterface], "shop")
    let details = try failure { try cluster.apply(text) }.details
    #expect(details.contains("alpha: eth0") && details.contains("beta: unknown key"))
    #expect(details.count { $0.contains("notify") } == 2)
    (cluster["alpha"].isUp, cluster["beta"].ownName, cluster["gamma"].isUp) = (false, "gamma", false)
    #expect(try failure { try cluster.apply(text) }.details.count == 3)
  }

  @Test(arguments: [false, true]) func `a lost VIP is rolled back at once`(isForced: Bool) throws {
    let cluster = try FakeCluster(running: old)
    for host in cluster.hosts {
      host.alterReport = { if $0.addresses.values.contains("eht0") { $0.groups["web"]?.lacking = 1 } }
    }
    #expect(try failure { try cluster.apply(misspelt) { $0.isForced = isForced } }.kind == .failed)
    #expect(cluster.orders.contains("alpha reload") == isForced && cluster.now < RolloutOptions().timeout / 4)
    try cluster.expectInForce(old)
  }

  @Test(arguments: [false, true]) func `a deaf node is awaited, unless it has taken the group`(isMaster: Bool) throws {
    let cluster = try FakeCluster(running: nil)
    cluster["alpha"].alterReport = { if isMaster { $0.groups["web"]?.master = "beta" } }
    cluster["beta"].alterReport = {
      $0.peers["alpha"]?.isAlive = false
      $0.groups["web"]?.master = isMaster ? "beta" : nil
    }
    #expect(try failure { try cluster.apply(old) }.kind == .failed)
    #expect(cluster.orders.last == "beta stop" && (cluster.now < .seconds(1)) == isMaster)
    #expect(cluster.said.count { $0.hasSuffix("because beta does not hear alpha") } == (isMaster ? 0 : 1))
  }

  @Test func `hazards keep their names between releases`() throws {
    let text = """
      [{"blockedPath":{"index":1,"peer":"beta"}}, {"unusableAddress":{"address":"192.0.2.10","interface":"eht0"}},
       {"missingResource":{"name":"bgp"}}, {"takenAddress":{"address":"::1"}},
       {"strayAddress":{"address":"::2","interface":"eth0"}}]
      """
    let all: [Hazard] = [
      .blockedPath(index: 1, peer: "beta"), noInterface, .missingResource(name: "bgp"), .takenAddress(address: "::1"),
      .strayAddress(address: "::2", interface: "eth0"),
    ]
    #expect(try JSONDecoder().decode([Hazard].self, from: Data(text.utf8)) == all)
  }
}
