// A rolling reload: for a while two hosts have different names for one group, and still one of them answers.

import Testbed
import Testing

extension BatonTests {
  @Suite("Configurations that disagree")
  struct DaemonDisagreementTests {
    @Test("A group that is renamed on one host after the other stays where it is, and both hosts say what disagrees")
    func renamed() throws {
      try DaemonPair.settled { pair in
        var plan = DaemonPlan()
        plan.group = "www"
        try pair.write(plan, on: pair.alpha)
        try pair.reload(pair.alpha)
        try pair.wait(for: "both hosts to see the other name") { pair.lab.hosts.allSatisfy { disagrees($0, pair) } }
        try pair.expectToLast("only alpha has the address") {
          pair.has(Lab.virtualAddress, pair.alpha) && !pair.has(Lab.virtualAddress, pair.beta)
        }
        for host in pair.lab.hosts { #expect(pair.log(of: host).contains("in a differently named group")) }

        try pair.write(plan, on: pair.beta)
        try pair.reload(pair.beta)
        try pair.wait(for: "both hosts to agree") { !pair.lab.hosts.contains { disagrees($0, pair) } }
        #expect(pair.has(Lab.virtualAddress, pair.alpha) && !pair.has(Lab.virtualAddress, pair.beta))
        #expect(pair.lab.hosts.map { pair.group(on: $0)?.master } == ["alpha", "alpha"])
        #expect(try pair.journal(of: pair.alpha).allSatisfy { $0.kind != "addresses" }, "the address was never gone")
      }
    }

    /// Whether a host says that the other one has the group's address under another name.
    private func disagrees(_ host: Host, _ pair: DaemonPair) -> Bool {
      pair.group(on: host)?.nodes.contains { $0.elsewhere == Lab.virtualAddress } ?? false
    }
  }
}
