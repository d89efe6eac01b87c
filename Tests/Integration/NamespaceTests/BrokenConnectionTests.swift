// Tests that clients are told of an abort although the VIP does not stay with the successor.

import Control
import Drill
import Testbed
import Testing

@Suite("Broken connections", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct BrokenConnectionTests {
  @Test("Without ride-through, a master that was mute for a moment tells its clients when the VIP is back")
  func muteMaster() throws {
    var plan = DaemonPlan()
    plan.allowsRideThrough = false
    try Cluster<DaemonPlan>.inLab { pair in
      try pair.startAndSettle(plan)
      let connections = try (0..<5).map { _ in
        try Connection(from: pair.lab.clientNamespace, to: Lab.virtualAddress, servedIn: pair.alpha.namespace)
      }
      // Beta resets nobody, as when the answers to its tickles arrive after it has given the VIP back.
      try pair.nft(pair.beta, "table inet f { chain i { type filter hook input priority 0; tcp dport 7000 drop; }; }")
      try pair.nft(
        pair.alpha,
        "table inet mute { chain o { type filter hook output priority 0; tcp sport 7000 drop; }; }"
      )
      try pair.nft(pair.beta, "table inet deaf { chain i { type filter hook input priority 0; policy drop; }; }")
      try pair.wait(for: "alpha to abort its sockets") { connections.allSatisfy(\.isServerEnded) }
      #expect(connections.allSatisfy { !$0.isClientEnded })
      try pair.nft(pair.alpha, "delete table inet mute")
      try pair.nft(pair.beta, "delete table inet deaf")
      try pair.waitUntilSettled(master: pair.alpha)
      try pair.wait(for: "the clients to be reset") { connections.allSatisfy(\.isClientEnded) }
    }
  }
}
