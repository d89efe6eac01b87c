// A node that hears no peer, and what answers to its pings make it do.

import Base
import Election
import Settings
import Testing

@testable import Agent

@Suite("Pinging the VIP before a takeover")
struct VIPPingTests {
  private let stage = DriverStage()

  private func start(_ change: (inout ClusterSettings) -> Void = { _ in }) -> Bool {
    var settings: ClusterSettings = DriverStage.settings()
    settings.pingsVIP = true
    change(&settings)
    stage.driver.handle(.reconfigure(settings))
    stage.driver.handle(.start)
    return stage.answerAddresses()
  }

  /// Answers each ping for a while. How many there were, and after how many milliseconds the node took over.
  private func run(
    for milliseconds: Int,
    answering kinds: [VIPAnswer.Kind],
    on interfaces: [String] = ["eth0"],
    from stranger: HardwareAddress? = nil
  ) -> (pings: Int, takeover: Int?) {
    var pings: Int = 0
    for time in 0..<milliseconds {
      for effect in stage.host.take() {
        if case .addAddresses = effect { return (pings, time) }
        guard case .pingVIPs(let group, _, let askedAt, _) = effect else { continue }
        pings += 1
        for interface in interfaces {
          stage.driver.handle(
            kinds.map {
              .vipAnswered(
                group: group,
                VIPAnswer($0, on: interface, askedAt: askedAt, by: stranger == nil ? "beta" : nil, stranger: stranger)
              )
            }
          )
        }
      }
      stage.passMillisecond()
    }
    return (pings, nil)
  }

  @Test func `a VIP that answers is left alone, pinged once per interval, and its master is named`() {
    #expect(start())
    #expect(run(for: 1000, answering: [.resolved, .echoed]).takeover == nil)
    let later = run(for: 3000, answering: [.resolved, .echoed])
    #expect(later.takeover == nil && (29...31).contains(later.pings))
    #expect(stage.driver.status.groups[0].unheardMasters == [1])
  }

  @Test(arguments: [([], 2250...2370), ([.resolved], 3570...3690)] as [([VIPAnswer.Kind], ClosedRange<Int>)])
  func `it is taken once an unheard cluster could have failed over, and later if ARP is still answered`(
    kinds: [VIPAnswer.Kind],
    span: ClosedRange<Int>
  ) {
    #expect(start())
    #expect(run(for: 1000, answering: [.resolved, .echoed]).takeover == nil)
    #expect(run(for: 5000, answering: kinds).takeover.map { span.contains($0) } == true)
    #expect(stage.driver.status.groups[0].unheardMasters.isEmpty)
  }

  @Test func `an unknown host keeps the VIP across a gap and a reload, until its answers stop`() {
    let mac = HardwareAddress(virtualRouter: 9, .v4)
    #expect(start())
    #expect(run(for: 1000, answering: [.echoed], from: mac).takeover == nil)
    var settings = stage.driver.settings
    settings.groups[0].preempt = false
    stage.driver.handle(.reconfigure(settings))
    #expect(run(for: 1500, answering: []).takeover == nil)
    #expect(run(for: 2000, answering: [.echoed], from: mac).takeover == nil)
    #expect(stage.driver.status.groups[0].unknownHolder == mac)
    #expect(stage.driver.status.groups[0].unheardMasters.isEmpty)
    #expect(run(for: 3000, answering: []).takeover != nil)
  }

  @Test(arguments: [true, false], [nil, HardwareAddress(virtualRouter: 9, .v4)])
  func `only a forced handover takes a VIP that answers`(isForced: Bool, mac: HardwareAddress?) {
    #expect(start())
    #expect(run(for: 1000, answering: [.echoed], from: mac).takeover == nil)
    stage.driver.handle(.handover(request: 1, group: DriverStage.group, to: nil, isForced: isForced))
    #expect((run(for: 500, answering: [.echoed], from: mac).takeover != nil) == isForced)
  }

  @Test func `an answer to ARP alone delays nothing`() {
    #expect(start())
    #expect(run(for: 185, answering: [.resolved]).takeover != nil)
  }

  @Test func `answers from before the end of the lease block nothing`() {
    #expect(start())
    #expect(run(for: 170, answering: [.resolved, .echoed]).takeover == nil)
    #expect(run(for: 30, answering: []).takeover != nil)
  }

  @Test(arguments: [["eth0"], ["eth0", "eth1"]])
  func `every interface must answer`(interfaces: [String]) {
    let second = VirtualAddress(address: IPAddress(v4: 0x0a00_0105), prefixLength: 24, interface: "eth1")
    #expect(start { $0.groups[0].virtualAddresses.append(second) })
    #expect(
      (run(for: 1000, answering: [.resolved, .echoed], on: interfaces).takeover == nil) == (interfaces.count == 2)
    )
  }

  @Test(arguments: ["off", "no gate", "quorum", "direct return"])
  func `nothing is pinged where an answer would prove nothing`(setting: String) {
    let isStarted: Bool = start { settings in
      switch setting {
      case "off": settings.pingsVIP = false
      case "no gate": settings.isGated = false
      case "quorum": settings.groups[0].safety = .quorum
      default: settings.groups[0].delivery = .link(.init(isDirectReturn: true))
      }
    }
    #expect(isStarted && run(for: 500, answering: []).pings == 0)
  }
}
