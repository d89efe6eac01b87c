// A plan names what the difference between the files does not show.

import System
import Testing

@testable import Rollout

@Suite struct PlanWordsTests {
  private let pair = configuration()
  private let three = configuration(witness: "gamma")
  private let condition = "a master will need the votes of 2 of the 3 nodes, or its VIPs go down."

  private func plan(from old: String, to new: String, about starts: String...) throws -> [String] {
    let cluster = try FakeCluster(running: old)
    try cluster.apply(new) { $0.isDryRun = true }
    return cluster.said.filter { line in starts.contains { line.hasPrefix($0) } }
  }

  @Test func `a quorum is announced when it begins or ends`() throws {
    let available = configuration(witness: "gamma", group: "safety: available")
    for old in [pair, available] {
      #expect(try plan(from: old, to: three, about: "The quorum") == ["The quorum begins: \(condition)"])
    }
    #expect(try plan(from: three, to: available, about: "The quorum ends:").count == 1)
    #expect(try plan(from: pair, to: available, about: "The quorum").isEmpty)
    #expect(try plan(from: three, to: three.replacing("web:", with: "www:"), about: "The quorum").isEmpty)
  }

  @Test(arguments: [false, true]) func `a node that alone has no quorum is named`(isEditedBack: Bool) throws {
    let cluster = try FakeCluster(running: three)
    let beta = cluster["beta"]
    beta.put(Array(configuration(witness: "gamma", top: "safety: available").utf8), at: UsualPaths.configuration)
    beta.running = beta.load(.server)
    if isEditedBack { beta.put(Array(three.utf8), at: UsualPaths.configuration) }
    try cluster.apply(three)
    #expect(cluster.said.contains("beta:"))
    #expect(cluster.said.contains("The quorum begins on beta: \(condition)"))
    try cluster.expectInForce(three)
  }

  @Test func `a renamed group gains nothing, and may still move`() throws {
    let renamed = pair.replacing("web:", with: "www:")
    #expect(try plan(from: pair, to: renamed, about: "web", "www") == ["web is renamed to www"])
    let swapped = configuration(["beta", "alpha"]).replacing("web:", with: "www:")
    #expect(try plan(from: pair, to: swapped, about: "www moves from alpha to beta").count == 1)
    let replaced = renamed.replacing("2.10/", with: "2.20/")
    #expect(try plan(from: pair, to: replaced, about: "web") == ["web loses 192.0.2.10/24 on eth0"])
  }

  @Test(arguments: [(1, "key 1 has different secrets on beta and alpha"), (2, "beta sends key 2, but alpha has key 1")])
  func `the stray key is named`(id: Int, cause: String) throws {
    let cluster = try FakeCluster(running: three)
    cluster["beta"].put(Array("\(id) \(String(repeating: "fedcba9876543210", count: 4))\n".utf8), at: "/etc/baton/key")
    let refusal = try #require(throws: RolloutError.self) { try cluster.apply(three) }
    #expect(refusal.message.hasPrefix(cause))
    #expect(refusal.hint == "to keep the key of alpha, remove /etc/baton/key on beta and run `baton apply`")
  }
}
