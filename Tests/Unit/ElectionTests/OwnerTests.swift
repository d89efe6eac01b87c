// The owner keeps its connections through any hiccup, and hooks can follow it.

import Base
import Heartbeats
import Settings
import Simulation
import Testing

@testable import Election

extension SmallCluster {
  fileprivate init(hooks: GroupSettings.RunHooks) throws {
    var plan = Plan()
    plan.nodes = 2
    plan.hasMasterHook = true
    plan.hasFinalHooks = hooks == .whenFinal
    try self.init(plan) { _ in }
    run(for: .seconds(2))
  }

  fileprivate var hooksRun: [[GroupState]] {
    hosts.map { $0.effects.compactMap { if case .notifyHook(_, let change) = $0 { change.to } else { nil } } }
  }
}

@Suite struct OwnerTests {
  enum Hiccup: CaseIterable {
    case stall, cut, mute, deaf

    var flag: WritableKeyPath<SmallCluster.Host, Bool> {
      switch self {
      case .stall: \.isDown
      case .cut: \.isCut
      case .mute: \.isMute
      case .deaf: \.isDeaf
      }
    }
  }

  @Test(arguments: Hiccup.allCases, [0, 1]) func `a hiccup runs no hook`(hiccup: Hiccup, victim: Int) throws {
    var cluster = try SmallCluster(hooks: .whenFinal)
    cluster.forgetEffects()
    cluster[victim][keyPath: hiccup.flag] = true
    cluster.run(for: .seconds(2))
    if victim == 0, hiccup != .deaf { #expect(cluster.masters.contains(1)) }
    cluster[victim][keyPath: hiccup.flag] = false
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [0])
    #expect(cluster.hooksRun == [[], []])
  }

  @Test func `hooks run when the move is final`() throws {
    var cluster = try SmallCluster(hooks: .whenFinal)
    cluster.forgetEffects()
    cluster[0].isMute = true
    cluster.run(for: .seconds(4))
    #expect(cluster.hooksRun == [[.backup], [.master]])
    cluster.tell(0, .maintenance(on: true, until: nil))
    cluster[0].isMute = false
    cluster.run(for: .seconds(1))
    #expect(cluster.hooksRun == [[.backup], [.master]])
  }

  @Test func `a handover runs them at once`() throws {
    var cluster = try SmallCluster(hooks: .whenFinal)
    cluster.forgetEffects()
    #expect(cluster.handover(on: 0) == .done(master: Plan.names[1]))
    #expect(cluster.hooksRun == [[.backup], [.master]])
  }

  @Test(arguments: [false, true]) func `only a killed owner goes on without its hook`(wasKilled: Bool) throws {
    var cluster = try SmallCluster(hooks: .whenFinal)
    cluster.restart(0, wasKilled: wasKilled)
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == [0])
    #expect(cluster.hooksRun[0].count { $0 == .master } == (wasKilled ? 1 : 2))
  }

  @Test func `a killed stand-in remembers the owner`() throws {
    var cluster = try SmallCluster(hooks: .whenFinal)
    cluster[0].isDown = true
    cluster.run(for: .milliseconds(500))
    cluster.restart(1, wasKilled: true)
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [1])
    #expect(cluster[1].group.ownership.isProvisional)
  }

  @Test(arguments: [false, true])
  func `the winner runs its hook again only if the loser's could reach a host`(hasSecondNetwork: Bool) throws {
    var cluster = try SmallCluster(hooks: .atOnce)
    cluster.forgetEffects()
    cluster[1].hasSecondNetwork = hasSecondNetwork
    cluster.cut(1, for: .seconds(8))
    #expect(cluster.masters == [0])
    #expect(cluster.hooksRun == [hasSecondNetwork ? [.master] : [], [.master]])
  }

  @Test func `a better node that starts behind a slow port yields`() throws {
    var cluster = try SmallCluster(hooks: .atOnce)
    cluster[0].isCut = true
    cluster.restart(0, wasKilled: false)
    cluster.forgetEffects()
    cluster.cut(0, for: .seconds(8))
    let reasons = cluster[0].events.compactMap {
      if case .group(_, .transition(.master, _, _, let why)) = $0 { why } else { nil }
    }
    #expect(reasons == [.yieldedToOldMaster(node: Plan.names[1])])
  }

  @Test(arguments: [false, true]) func `a deaf master is replaced unless it has hooks`(hasHooks: Bool) throws {
    var cluster = try hasHooks ? SmallCluster(hooks: .whenFinal) : SmallCluster(Plan()) { _ in }
    cluster[0].isDeaf = true
    cluster.run(for: .seconds(5))
    #expect(cluster.masters == (hasHooks ? [0] : [0, 1]))
  }
}
