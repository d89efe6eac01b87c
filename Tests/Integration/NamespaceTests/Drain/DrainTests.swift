// Each kind of planned move keeps the open connections on the old master, and gives the new ones to its successor.

import Control
import Drill
import Glibc
import Testbed
import Testing

@Suite("Drains", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DrainTests {
  @Test("A handover keeps open connections, and the drain ends with the last of them")
  func handover() throws {
    try Cluster.draining { pair in
      var old: [Connection] = try pair.connect(to: pair.alpha)
      let output: String = try pair.handOver(from: pair.alpha, to: pair.beta)
      #expect(output.contains("2 connections"), "\(output)")
      let new: [Connection] = try pair.connect(to: pair.beta)
      try pair.expectAlive(old + new)
      old.removeAll()
      try pair.awaitEndOfDrain(on: pair.alpha)
      try pair.expectAlive(new)
    }
  }

  @Test("maintenance on --wait returns when the last connection has ended")
  func maintenance() throws {
    try Cluster.draining { pair in
      var old: [Connection] = try pair.connect(to: pair.alpha)
      let command: ChildProcess = try pair.startBaton(pair.alpha, "maintenance", "on", "--wait")
      try pair.awaitMaster(pair.beta)
      try pair.expectAlive(old + pair.connect(to: pair.beta))
      #expect(command.isRunning)
      old.removeAll()
      #expect(command.waitForEnd(atMost: .seconds(20)))
      #expect(!pair.hasAddresses(pair.alpha))
    }
  }

  @Test("A restart breaks nothing: the stop waits for the connections, and the failback drains too")
  func restart() throws {
    try Cluster.draining({ $0.preempt = true }) { pair in
      var old: [Connection] = try pair.connect(to: pair.alpha)
      let daemon: ChildProcess = try pair.daemon(on: pair.alpha)
      daemon.signal(SIGTERM)
      try pair.awaitMaster(pair.beta)
      var new: [Connection] = try pair.connect(to: pair.beta)
      try pair.expectAlive(old + new)
      old.removeAll()
      try #require(daemon.waitForEnd(atMost: .seconds(20)))
      try pair.awaitEndOfDrain(on: pair.alpha)

      try pair.start(on: pair.alpha)
      try pair.awaitMaster(pair.alpha)
      try pair.expectAlive(new + pair.connect(to: pair.alpha))
      new.removeAll()
      try pair.awaitEndOfDrain(on: pair.beta)
    }
  }

  @Test("The end of maintenance takes the group back, and the connections of both hosts live on")
  func preemption() throws {
    try Cluster.draining({ $0.preempt = true }) { pair in
      let first: [Connection] = try pair.connect(to: pair.alpha)
      #expect(try pair.baton(pair.alpha, "maintenance", "on").status == 0)
      try pair.awaitMaster(pair.beta)
      let second: [Connection] = try pair.connect(to: pair.beta)
      #expect(try pair.baton(pair.alpha, "maintenance", "off").status == 0)
      try pair.awaitMaster(pair.alpha)
      try pair.expectAlive(first + second + pair.connect(to: pair.alpha))
    }
  }

  @Test("A second move and a move back keep the connections of all three hosts", arguments: [nil, 51] as [Int?])
  func furtherMoves(virtualRouter: Int?) throws {
    try Cluster.draining(size: 3, { $0.virtualRouter = virtualRouter }) { pair in
      let gamma: Host = pair.hosts[2]
      var open: [Connection] = try pair.connect(to: pair.alpha)
      var master: Host = pair.alpha
      for successor in [pair.beta, gamma, pair.beta, pair.alpha] {
        try pair.handOver(from: master, to: successor)
        master = successor
        open += try pair.connect(to: successor)
        try pair.expectAlive(open)
      }
      open.removeAll()
      for host in [pair.beta, gamma] { try pair.awaitEndOfDrain(on: host) }
    }
  }

  @Test("A client on the old master keeps its connection, and one on the successor is reset")
  func localClients() throws {
    try Cluster.draining { pair in
      let old: [Connection] = try pair.connect(to: pair.alpha, from: pair.alpha.namespace)
      let lost: [Connection] = try pair.connect(to: pair.alpha, from: pair.beta.namespace)
      try pair.handOver(from: pair.alpha, to: pair.beta)
      try pair.awaitReset(of: lost)
      try pair.expectAlive(old)
    }
  }

  @Test("A download by curl arrives whole")
  func download() throws {
    try Cluster.draining { pair in
      try pair.startServices()
      // Only the old master has the file. At the rate of /slow/ it takes some seconds.
      let content = String(repeating: "0123456789", count: 1_000)
      try Files.write(content, to: pair.alpha.directory + "/large")
      let file: String = pair.lab.directory + "/download"
      let curl = try ChildProcess(
        ["curl", "--disable", "--noproxy", "*", "-sSN", "-o", file, "http://\(Lab.virtualAddress)/slow/large"],
        in: pair.lab.clientNamespace,
        logPath: file + ".log",
        workspace: pair.lab.workspace
      )
      try pair.wait(for: "the download to begin") { Files.bytes(of: file)?.isEmpty == false }
      try pair.handOver(from: pair.alpha, to: pair.beta)
      #expect(curl.isRunning)
      #expect(curl.waitForEnd(atMost: .seconds(20)))
      #expect(Files.text(of: file) == content && Files.text(of: curl.logPath) == "")
      try pair.awaitEndOfDrain(on: pair.alpha)
    }
  }
}
