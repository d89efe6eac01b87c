// A node returns with a file that the master has replaced.

import Base
import Settings
import Simulation
import Testing

@testable import Election

extension SmallCluster {
  /// Node a crashes, and the others reload an edited file.
  fileprivate static func edited(nodes: Int = 2, _ edit: (inout ClusterSettings) -> Void = removeVIP) throws -> Self {
    var plan = Plan()
    plan.nodes = nodes
    plan.groups = 2
    plan.addresses = 2
    var cluster = try SmallCluster(plan) { $0.safety = nodes > 2 ? .quorum : .available }
    cluster.crash(0)
    for host in 1..<nodes {
      var file = cluster.ownFile(of: host)
      edit(&file)
      cluster.tell(host, .reconfigure(file))
    }
    cluster.run(for: .seconds(1))
    return cluster
  }

  fileprivate func ownFile(of host: Int, on other: Int? = nil) -> ClusterSettings {
    var file = self[host].node.reconciliation.file
    file.here = other ?? host
    return file
  }

  fileprivate mutating func crash(_ host: Int) {
    self[host].isDown = true
    run(for: .seconds(5))
  }

  fileprivate mutating func boot(_ host: Int, with file: ClusterSettings? = nil) {
    self[host].isDown = false
    restart(host, wasKilled: false, file: file ?? ownFile(of: host))
    run(for: .seconds(3))
  }

  fileprivate var olderFiles: [[Int: String]] { hosts.map { $0.node.status(at: now).replacedFiles } }
  fileprivate func served(by host: Int) -> Set<VirtualAddress> { Set(self[host].node.held.flatMap { $0.addresses }) }
}

private func removeVIP(_ file: inout ClusterSettings) { file.groups[0].virtualAddresses.removeLast() }

@Suite struct OutdatedFileTests {
  @Test func `it gets no failback, but maintenance moves the group`() throws {
    var cluster = try SmallCluster.edited { $0.groups[0].preempt = false }
    cluster.boot(0)
    #expect(cluster.masters == [1])
    #expect(cluster.olderFiles[0][0] == "b")
    #expect(cluster.olderFiles[1] == [0: "b"])
    cluster.tell(1, .maintenance(on: true, until: nil))
    cluster.run(for: .seconds(1))
    #expect(cluster.masters == [0])
  }

  @Test(arguments: ["VIP", "group", "move"]) func `it takes over what the master served`(edit: String) throws {
    var cluster = try SmallCluster.edited { file in
      if edit == "group" {
        file.groups.removeLast()
      } else {
        let vip = file.groups[0].virtualAddresses.removeLast()
        if edit == "move" { file.groups[1].virtualAddresses.append(vip) }
      }
    }
    let wanted = cluster.served(by: 1)
    let former = cluster[0].effects.count
    cluster.boot(0)
    for case .addAddresses in cluster[0].effects[former...] { Issue.record("node a has added a VIP") }
    cluster.crash(1)
    #expect(cluster.served(by: 0) == wanted)
    cluster.boot(0)
    #expect(cluster.served(by: 0) == wanted)
  }

  @Test func `it votes in a renumbered group`() throws {
    let vip = VirtualAddress(address: IPAddress(v4: 0xc633_6401), prefixLength: 24, interface: "eth0")
    var cluster = try SmallCluster.edited(nodes: 3) { $0.groups[0].virtualAddresses = [vip] }
    cluster.boot(0)
    cluster.crash(1)
    #expect(cluster.masters == [2])
  }

  @Test(arguments: [0, 1]) func `a reload of the older file ends it`(host: Int) throws {
    var cluster = try SmallCluster.edited()
    cluster.boot(0)
    cluster.tell(host, .reconfigure(cluster.ownFile(of: 0, on: host)))
    cluster.run(for: .seconds(3))
    #expect(cluster.olderFiles == [[:], [:]])
    #expect(cluster.served(by: 0).count == 4)
  }

  @Test func `the master's memory survives a restart with yet another file`() throws {
    var cluster = try SmallCluster.edited()
    var file = cluster.ownFile(of: 1)
    file.groups[0].preempt = false
    cluster.boot(1, with: file)
    cluster.boot(0)
    #expect(cluster.olderFiles == [[0: "b"], [0: "b"]])
  }

  /// Both nodes have had the edited file, and node a starts with the old one again.
  private func rolledBack() throws -> SmallCluster {
    var cluster = try SmallCluster.edited()
    let old = cluster.ownFile(of: 0)
    cluster.boot(0, with: cluster.ownFile(of: 1, on: 0))
    cluster.crash(0)
    cluster.boot(0, with: old)
    return cluster
  }

  @Test(arguments: 0...2) func `a file that was put back is not outdated`(furtherRestarts: Int) throws {
    var cluster = try rolledBack()
    for _ in 0..<furtherRestarts {
      cluster.crash(0)
      cluster.boot(0)
    }
    #expect(cluster.olderFiles == [[:], [:]])
    cluster.crash(1)
    #expect(cluster.served(by: 0).count == 4)
  }

  @Test func `a changed file is outdated once the master has shared and replaced it`() throws {
    var cluster = try rolledBack()
    let edited = cluster.ownFile(of: 1)
    cluster.tell(1, .reconfigure(cluster.ownFile(of: 0, on: 1)))
    cluster.run(for: .seconds(1))
    cluster.crash(0)
    cluster.tell(1, .reconfigure(edited))
    cluster.boot(0)
    #expect(cluster.olderFiles == [[0: "b"], [0: "b"]])
  }

  @Test func `without a state file, a file that was put back is outdated`() throws {
    var cluster = try rolledBack()
    cluster.crash(0)
    cluster.forgetEffects()
    cluster.boot(0)
    #expect(cluster.olderFiles == [[0: "b"], [0: "b"]])
  }

  @Test(arguments: [false, true]) func `a standby's new file takes no VIP from the master`(isCut: Bool) throws {
    var cluster = try SmallCluster.edited { _ in }
    cluster.boot(0)
    var file = cluster.ownFile(of: 1)
    removeVIP(&file)
    cluster[1].isCut = isCut
    cluster.boot(1, with: file)
    cluster[1].isCut = false
    cluster.run(for: .seconds(3))
    #expect(cluster.olderFiles == [[:], [:]])
    #expect(cluster.served(by: 0).count == 4)
  }

  @Test func `the history is bounded, and omits the file in force`() {
    var history = FileHistory()
    for fingerprint: UInt64 in 1...100 { history.load(fingerprint, peers: []) }
    history.load(99, peers: [])
    #expect(history.replaced.count == FileHistory.mostReplaced)
    #expect(Array(history.replaced.suffix(2)) == [98, 100])
  }
}
