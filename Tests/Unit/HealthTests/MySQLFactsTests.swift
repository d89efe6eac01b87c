// What the members of a Group Replication amount to. Debian has no MySQL, so the answers are given here.

import Testing

@testable import Health

@Test(arguments: [
  (["ONLINE", "ONLINE", "ONLINE"], true), (["ONLINE", "ONLINE", "UNREACHABLE"], true), (["OFFLINE"], true),
  (["ONLINE", "UNREACHABLE", "UNREACHABLE"], false), (["ONLINE", "UNREACHABLE"], false),
])
func `a primary needs the majority of its group`(members: [String], passes: Bool) {
  var facts = MySQLFacts(MySQLProbe(target: .socket(path: "/socket"), role: .primary))
  _ = facts.take([["group_replication_group_name", "shop"]], of: .variables)
  _ = facts.take([["0", "1000"]], of: .readOnly)
  #expect(facts.needs(.members) && !facts.requires(.members))
  _ = facts.take(members.map { [$0] }, of: .members)
  #expect((facts.verdict == .complete(fault: nil, said: "it is the primary")) == passes)
}

@Test(arguments: [("1", nil), ("60", 940)] as [(String, UInt64?)])
func `a start that a restart could repeat names no server`(uptime: String, instance: UInt64?) {
  var facts = MySQLFacts(MySQLProbe(target: .socket(path: "/socket"), role: .primary))
  _ = facts.take([["Uptime", uptime]], of: .status)
  _ = facts.take([["1", "1000"]], of: .readOnly)
  #expect(facts.evidence?.role == .replica && facts.evidence?.instance == instance)
}
