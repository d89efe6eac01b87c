// Real daemons whose key files differ. The VIP is not pinged, so only the choice of the key prevents a split brain.

import Control
import Drill
import Election
import Glibc
import Testbed
import Testing

@Suite("Key files that differ", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DaemonKeyTests {
  private let old = DaemonKey(id: 1)
  private let new = DaemonKey(id: 2)

  private func withPair(_ keys: [[DaemonKey]], _ body: (Cluster<DaemonPlan>) throws -> Void) throws {
    try Cluster.inLab { pair in
      for (host, own) in zip(pair.hosts, keys) {
        var plan = DaemonPlan()
        plan.pingsVIP = false
        try pair.write(plan, on: host)
        try pair.write(keys: own, on: host)
        try pair.start(on: host)
      }
      try pair.waitUntilSettled(master: pair.alpha)
      try body(pair)
    }
  }

  private func refusals(on host: Host, _ pair: Cluster<DaemonPlan>) throws -> UInt64 {
    let counts: [String: UInt64] = try #require(pair.status(of: host)).rejectedDatagrams
    return counts["unknownKey", default: 0] + counts["badMAC", default: 0]
  }

  @Test("A rotation that misses a host loses no heartbeat, connection list or death notice")
  func missedHost() throws {
    try withPair([[old], [old]]) { pair in
      let mark: ClusterMark = try pair.mark()
      try pair.write(keys: [new, old], on: pair.alpha)
      try pair.reload(pair.alpha)
      let connection = try Connection(
        from: pair.lab.clientNamespace,
        to: Lab.virtualAddress,
        servedIn: pair.alpha.namespace
      )
      try pair.wait(for: "beta to have the list") { pair.group(on: pair.beta)?.connections?.listed == 1 }
      try pair.exchange(3)
      pair.expectSameMaster(since: mark)
      #expect(pair.peer(of: pair.alpha)?.signingKeyID == 1 && pair.peer(of: pair.beta)?.keyIDs == [2, 1])
      for host in pair.hosts { #expect(pair.status(of: host)?.nodes.map(\.keyIDs) == [[2, 1], [1]]) }

      kill(try pair.agent(of: pair.alpha), SIGKILL)
      try pair.wait(for: "the death notice") {
        pair.events(of: pair.beta).has("transition", ["reason": Reason.masterDied(node: "alpha").description])
      }
      withExtendedLifetime(connection) {}
      // The new agent knows nothing of beta's keys.
      try pair.waitUntilSettled(master: pair.alpha)
      try pair.write(keys: [old, new], on: pair.beta)
      try pair.reload(pair.beta)
      try pair.wait(for: "alpha to sign with the new key") { pair.peer(of: pair.alpha)?.signingKeyID == 2 }
    }
  }

  @Test("Nodes whose first keys have one id and different secrets find the key that they share")
  func otherSecret() throws {
    try withPair([[new, old], [DaemonKey(id: 2), old]]) { pair in
      let before: [UInt64] = try pair.hosts.map { try refusals(on: $0, pair) }
      try pair.exchange(5)
      #expect(try pair.hosts.map { try refusals(on: $0, pair) } == before)
      #expect(pair.peer(of: pair.alpha)?.conflictingKeyIDs == [2] && pair.peer(of: pair.beta)?.signingKeyID == 1)
      #expect(try !pair.journal(of: pair.beta).has("transition", ["to": "master"]))
    }
  }
}
