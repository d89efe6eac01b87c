// A switch port stops forwarding while the heartbeats have another path.

import Base
import Election
import Settings
import Simulation
import Testing

struct SilentLinkTests {
  private func cluster(_ network: BypassedLAN = BypassedLAN(), _ change: (inout GroupSettings) -> Void = { _ in })
    throws
    -> SmallCluster
  {
    var plan = Plan()
    plan.nodes = 2
    var cluster = try SmallCluster(plan, change)
    cluster.network = network
    cluster.run(for: .seconds(11))
    try #require(cluster.masters == [0])
    cluster.forgetEffects()
    return cluster
  }

  private func link(of host: Int, _ cluster: SmallCluster) -> LinkStatus? {
    cluster[host].node.linkStatuses(at: cluster.now).first
  }

  private func questions(of host: Int, _ cluster: SmallCluster) -> [IPAddress] {
    cluster[host].effects.flatMap { if case .askLinks(let all) = $0 { all.flatMap(\.hosts) } else { [IPAddress]() } }
  }

  private func senders(of host: Int, towards target: IPAddress, _ cluster: SmallCluster) -> [LinkQuestion.Sender?] {
    var senders: [LinkQuestion.Sender?] = []
    for case .askLinks(let all) in cluster[host].effects {
      for question in all where question.hosts.contains(target) { senders.append(question.senders[target]) }
    }
    return senders
  }

  @Test(arguments: [true, false], [true, false])
  func theGroupLeavesADeadPortAndReturns(hasAddresses: Bool, isIsolated: Bool) throws {
    var cluster = try cluster(BypassedLAN(arePortsIsolated: isIsolated, nodesHaveAddresses: hasAddresses))
    cluster.network?.deadPorts = [0]
    cluster.run(for: .seconds(2))
    #expect(cluster.masters == [0])
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [1])
    #expect(link(of: 0, cluster)?.state == .silent)
    #expect(link(of: 1, cluster)?.silentPeers == ["a"])
    cluster.network?.deadPorts = []
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [0])
    #expect(link(of: 1, cluster)?.silentPeers == [])
  }

  @Test func aClientThatLooksForTheVIPDecides() throws {
    var cluster = try cluster(BypassedLAN(neighbours: [:]))
    cluster.network?.deadPorts = [0]
    cluster.run(for: .seconds(10))
    #expect(cluster.masters == [0])
    #expect(link(of: 0, cluster)?.state == .unanswered)
    cluster.network?.seekers = [BypassedLAN.client]
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: [true, false], [true, false])
  func theLastNeighbourLeavesWithoutEffect(hasAddresses: Bool, isIsolated: Bool) throws {
    var cluster = try cluster(BypassedLAN(arePortsIsolated: isIsolated, nodesHaveAddresses: hasAddresses))
    cluster.network?.stations = []
    cluster.run(for: .seconds(20))
    #expect(cluster[0].did("removeAddresses", "announce", "journal") == [])
    #expect(cluster[1].events.isEmpty)
  }

  @Test func aHostThatOnlyThePeerKnowsVouchesForTheMaster() throws {
    let cluster = try cluster(BypassedLAN(arePortsIsolated: true, neighbours: [1: [BypassedLAN.client]]))
    #expect(link(of: 0, cluster)?.state == .alive)
  }

  @Test func aSharedFailureMovesNothingAndEndsWithAnAnnouncement() throws {
    var cluster = try cluster()
    cluster.network?.deadPorts = [0, 1]
    cluster.run(for: .seconds(10))
    #expect(cluster[0].did("announce") == [])
    cluster.network?.deadPorts = []
    cluster.run(for: .seconds(5))
    #expect(Set(cluster[0].did("removeAddresses", "announce")) == ["announce"])
  }

  @Test(arguments: [true, false])
  func noFailbackGoesBehindASlowPort(hasAddresses: Bool) throws {
    var cluster = try cluster(BypassedLAN(nodesHaveAddresses: hasAddresses))
    cluster[0].isDown = true
    cluster.network?.deadPorts = [0]
    cluster.network?.neighbours = [1: [BypassedLAN.client]]
    cluster.run(for: .seconds(5))
    cluster[0].isDown = false
    cluster.restart(0, wasKilled: false)
    cluster.run(for: .seconds(10))
    #expect(cluster[0].did("addAddresses") == [])
    cluster.network?.deadPorts = []
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [0])
  }

  @Test func aSilentStandbyGetsTheGroupOnlyByFailover() throws {
    var cluster = try cluster(BypassedLAN(framesPerSecond: 1000))
    cluster.network?.deadPorts = [1]
    cluster.run(for: .milliseconds(2500))
    #expect(cluster.handover(on: 0, to: "b") != .done(master: "b"))
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [0])
    cluster[0].isDown = true
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [1])
  }

  @Test func aFullLinkIsExcusedForABoundedTime() throws {
    var cluster = try cluster(BypassedLAN(framesPerSecond: 1000))
    cluster.network?.deadPorts = [0]
    cluster.run(for: .seconds(25))
    #expect(link(of: 0, cluster)?.state == .busy)
    #expect(cluster.masters == [0])
    cluster.run(for: .seconds(8))
    #expect(cluster.masters == [1])
  }

  @Test(arguments: BypassedLAN.Proxy.allCases, [true, false])
  func anAnswerInTheMastersNameDoesNotHideItsDeadPort(proxy: BypassedLAN.Proxy, hasAddresses: Bool) throws {
    var cluster = try cluster(BypassedLAN(nodesHaveAddresses: hasAddresses, proxy: proxy))
    cluster.network?.deadPorts = [0]
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [1])
  }

  @Test func withoutAThirdHostSuchALinkIsUnchecked() throws {
    var cluster = try cluster(BypassedLAN(stations: [], proxy: .secondCard))
    cluster.network?.deadPorts = [0]
    cluster.run(for: .seconds(10))
    #expect(cluster.masters == [0])
    #expect(link(of: 0, cluster)?.state == .unanswered)
  }

  @Test(arguments: [true, false])
  func aMasterAsksFromItsVIP(hasAddresses: Bool) throws {
    var cluster = try cluster(BypassedLAN(nodesHaveAddresses: hasAddresses))
    cluster.run(for: .seconds(3))
    let vip = try #require(cluster[0].group.servable.first).address
    let expected: LinkQuestion.Sender? = .vip(vip, virtualMAC: nil)
    #expect(Set(senders(of: 0, towards: BypassedLAN.client, cluster)) == [expected])
  }

  @Test func aMasterPrefersAVIPInTheSubnetOfTheHost() throws {
    let near = (200..<220).map { IPAddress(v4: 0xc633_6400 + UInt32($0)) }
    let far = (1..<20).map { IPAddress(v4: 0xcb00_7100 + UInt32($0)) }
    var cluster = try cluster(BypassedLAN(nodesHaveAddresses: false)) { group in
      group.virtualAddresses = (far + near).map { VirtualAddress(address: $0, prefixLength: 24, interface: "eth0") }
    }
    cluster.run(for: .seconds(3))
    let expected: LinkQuestion.Sender? = .vip(near[0], virtualMAC: nil)
    #expect(Set(senders(of: 0, towards: BypassedLAN.client, cluster)) == [expected])
  }

  @Test func aFilterOfVIPsMovesNothing() throws {
    var cluster = try cluster(BypassedLAN(arePortsIsolated: true, filtersVIPs: true))
    cluster.run(for: .seconds(20))
    #expect(cluster[0].did("removeAddresses") == [])
    #expect(link(of: 0, cluster)?.state == .alive)
  }

  @Test(arguments: [true, false])
  func aRouterThatRebootsIsSoonLeftAlone(isIsolated: Bool) throws {
    var cluster = try cluster(BypassedLAN(arePortsIsolated: isIsolated, nodesHaveAddresses: false))
    cluster.network?.stations = []
    cluster.run(for: .seconds(5))
    #expect(senders(of: 1, towards: BypassedLAN.client, cluster).isEmpty == !isIsolated)
    cluster.forgetEffects()
    cluster.run(for: .seconds(20))
    #expect(senders(of: 1, towards: BypassedLAN.client, cluster).isEmpty)
    #expect(!senders(of: 0, towards: BypassedLAN.client, cluster).contains(.unspecified))
    #expect(cluster.masters == [0])
  }

  @Test func aStandbyThatCannotCompareIsUncheckedAndGetsTheGroup() throws {
    var cluster = try cluster(BypassedLAN(arePortsIsolated: true, nodesHaveAddresses: false, ignoresProbes: true))
    cluster.run(for: .seconds(10))
    #expect(link(of: 1, cluster)?.state == .unanswered)
    #expect(link(of: 0, cluster)?.uncheckedPeers == ["b"])
    #expect(questions(of: 0, cluster).count == 10)
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster.run(for: .seconds(7))
    #expect(cluster.masters == [1])
    cluster.tell(0, .maintenance(on: false, until: nil))
    cluster.run(for: .seconds(3))
    #expect(cluster.masters == [0])
  }

  @Test func anUncheckedLinkHoldsAFailbackForABoundedTime() throws {
    var cluster = try cluster(BypassedLAN(arePortsIsolated: true, nodesHaveAddresses: false))
    cluster[0].isDown = true
    cluster.run(for: .seconds(5))
    cluster[0].isDown = false
    cluster.restart(0, wasKilled: false)
    cluster.run(for: .seconds(40))
    #expect(cluster.masters == [0])
  }

  @Test func roundsThatWereNotSentDoNotCount() throws {
    var cluster = try cluster()
    cluster.network?.throttled = [0]
    cluster.run(for: .seconds(10))
    #expect(cluster.masters == [0])
    #expect(link(of: 0, cluster)?.state == .alive)
  }

  @Test func anUntrackedLinkIsNotChecked() throws {
    var cluster = try cluster { $0.untracked = .init($0.virtualAddresses) }
    cluster.network?.deadPorts = [0]
    cluster.run(for: .seconds(6))
    #expect(cluster.masters == [0])
    #expect(questions(of: 0, cluster) == [])
  }

  @Test func aWorkingLinkCostsOneQuestionASecond() throws {
    var cluster = try cluster()
    cluster.run(for: .seconds(10))
    #expect(questions(of: 0, cluster).count == 10)
    #expect(questions(of: 1, cluster).count == 10)
  }
}
