// Two daemons with a provider that is a shell script, and a cloud that is a file.

import Control
import Drill
import Glibc
import Testbed
import Testing

/// The file `holder` names the node that the cloud points at. Other files are faults.
private struct FileCloud {
  let directory: String

  init(for pair: Cluster<DaemonPlan>) throws {
    directory = pair.alpha.directory
    let script: String = """
      cd "$1" || exit 1
      [ -e "denied-$BATON_NODE" ] && { echo "bad token" >&2; exit 77; }
      [ -e away ] && exit 69
      case $2 in
        locate) [ "$(cat holder)" = "$BATON_NODE" ] && echo here || echo "elsewhere $(cat holder)" ;;
        move)
          [ -e "slow-$BATON_NODE" ] && { echo $$ > pid; exec sleep 60; }
          echo "$BATON_ADDRESSES" > addresses; printf %s "$BATON_NODE" > holder ;;
      esac
      """
    try Files.write(script, to: directory + "/provider")
  }

  func provider(_ keys: String = "") -> String {
    "{ command: [/bin/sh, \"\(directory)/provider\", \"\(directory)\"], check-interval: 200ms\(keys) }"
  }

  subscript(name: String) -> String? { Files.text(of: directory + "/" + name) }
  func set(_ name: String, to text: String = "") throws { try Files.write(text, to: directory + "/" + name) }
  func clear(_ name: String) { unlink(directory + "/" + name) }
}

extension BatonTests {
  @Suite("Daemons with a provider")
  struct DaemonProviderTests {
    private func start(_ pair: Cluster<DaemonPlan>, _ plan: DaemonPlan, _ cloud: FileCloud) throws {
      try pair.startAndSettle(plan)
      try pair.wait(for: "the cloud to follow") { pair.group(on: pair.alpha)?.provider?.view == .here }
      #expect(cloud["holder"] == pair.alpha.name)
    }

    @Test("The winner of a split brain repairs the cloud, and a lost group ends the request")
    func splitBrain() throws {
      try Cluster.inLab { pair in
        let cloud = try FileCloud(for: pair)
        var plan = DaemonPlan()
        (plan.provider, plan.pingsVIP) = (cloud.provider(", interval: 1h"), true)
        try start(pair, plan, cloud)
        #expect(cloud["addresses"] == Lab.virtualAddress + "\n")
        try pair.inject(.pathCut(0))
        try pair.wait(for: "beta to take the address") { cloud["holder"] == pair.beta.name }
        try pair.heal()
        try pair.waitUntilSettled(master: pair.alpha)
        try pair.wait(for: "the repair") {
          cloud["holder"] == pair.alpha.name
            && pair.events(of: pair.alpha).contains { $0.fields["became"] == "repaired" }
        }
        #expect(try pair.baton(pair.alpha, "metrics").output.contains("baton_provider_repairs_total{"))

        try cloud.set("slow-" + pair.beta.name)
        #expect(try pair.baton(pair.alpha, "handover", "web").status == 0)
        try pair.wait(for: "beta's request") { cloud["pid"]?.last == "\n" }
        let request: pid_t = try #require(cloud["pid"].flatMap { pid_t($0.dropLast()) })
        #expect(try pair.baton(pair.beta, "handover", "web").status == 0)
        try pair.wait(for: "the request to end") { kill(request, 0) != 0 }
      }
    }

    @Test("Maintenance waits for the standby's credentials, and then for the cloud")
    func maintenance() throws {
      try Cluster.inLab { pair in
        let cloud = try FileCloud(for: pair)
        var plan = DaemonPlan()
        plan.provider = cloud.provider(", timeout: 2s")
        try cloud.set("denied-beta")
        try start(pair, plan, cloud)
        try pair.wait(for: "beta's failure") { pair.group(on: pair.alpha)?.nodes.last?.providerFails == true }
        #expect(try pair.baton(pair.beta, "handover", "web").status == 1)
        #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 1)
        #expect(pair.isHeld(by: pair.alpha))

        try cloud.set("slow-beta")
        cloud.clear("denied-beta")
        try pair.wait(for: "beta's request") { cloud["pid"] != nil }
        cloud.clear("slow-beta")
        #expect(try pair.baton(pair.alpha, "maintenance", "on", "--wait").status == 0)
        #expect(cloud["holder"] == "beta")
      }
    }

    @Test("A group without a local address reports bad credentials, outlasts the API and a reload, and fails over")
    func withoutLocalAddress() throws {
      try Cluster.inLab { pair in
        let cloud = try FileCloud(for: pair)
        var plan = DaemonPlan()
        (plan.virtualAddresses, plan.provider) = ([], cloud.provider(", interval: 200ms, addresses: 203.0.113.7"))
        try start(pair, plan, cloud)
        let mark: ClusterMark = try pair.mark()
        try cloud.set("denied-" + pair.beta.name)
        try pair.wait(for: "alpha to hear of beta's credentials") {
          pair.group(on: pair.alpha)?.nodes.last?.providerFails == true
        }
        #expect(pair.group(on: pair.beta)?.provider?.failure?.cause.contains("bad token") == true)
        #expect(try pair.diagnose(on: pair.alpha).output.contains("the cloud may not follow"))
        cloud.clear("denied-" + pair.beta.name)

        try cloud.set("away")
        try pair.wait(for: "alpha to miss the API") {
          pair.group(on: pair.alpha)?.provider?.failure?.action == "locate"
        }
        plan.provider = cloud.provider(", interval: 300ms, addresses: 203.0.113.7")
        try pair.write(plan, on: pair.alpha)
        try pair.reload(pair.alpha)
        try pair.exchange(2)
        pair.expectSameMaster(since: mark)
        cloud.clear("away")

        try pair.end(pair.alpha, by: SIGKILL)
        try pair.wait(for: "the failover") { cloud["holder"] == pair.beta.name }
        #expect(cloud["addresses"] == "203.0.113.7\n" && !pair.has("203.0.113.7", pair.beta))
      }
    }
  }
}
