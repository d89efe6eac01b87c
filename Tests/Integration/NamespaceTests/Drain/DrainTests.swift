// Each kind of planned move keeps the open connections on the old master, and gives the new ones to its successor.

import Control
import Glibc
import Testbed
import Testing

@Suite("Drains", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct DrainTests {
  @Test("A handover keeps open connections, and the drain ends with the last of them")
  func handover() throws {
    try DrainLab.settled { lab in
      var old: [IdleConnection] = try lab.connect(to: lab.alpha)
      let output: String = try lab.handOver(from: lab.alpha, to: lab.beta)
      #expect(output.contains("2 connections"), "\(output)")
      let new: [IdleConnection] = try lab.connect(to: lab.beta)
      try lab.expectAlive(old + new)
      old.removeAll()
      try lab.awaitEndOfDrain(on: lab.alpha)
      try lab.expectAlive(new)
    }
  }

  @Test("maintenance on --wait returns when the last connection has ended")
  func maintenance() throws {
    try DrainLab.settled { lab in
      var old: [IdleConnection] = try lab.connect(to: lab.alpha)
      let command: ChildProcess = try lab.startBaton(lab.alpha, "maintenance", "on", "--wait")
      try lab.awaitMaster(lab.beta)
      try lab.expectAlive(old + lab.connect(to: lab.beta))
      #expect(command.isRunning)
      old.removeAll()
      #expect(command.waitForEnd(atMost: .seconds(20)))
      #expect(!lab.hasAddresses(lab.alpha))
    }
  }

  @Test("A restart breaks nothing: the stop waits for the connections, and the failback drains too")
  func restart() throws {
    try DrainLab.settled({ $0.preempt = true }) { lab in
      var old: [IdleConnection] = try lab.connect(to: lab.alpha)
      let daemon: ChildProcess = try lab.pair.process(of: lab.alpha)
      daemon.signal(SIGTERM)
      try lab.awaitMaster(lab.beta)
      var new: [IdleConnection] = try lab.connect(to: lab.beta)
      try lab.expectAlive(old + new)
      old.removeAll()
      try #require(daemon.waitForEnd(atMost: .seconds(20)))
      try lab.awaitEndOfDrain(on: lab.alpha)

      try lab.pair.start(on: lab.alpha)
      try lab.awaitMaster(lab.alpha)
      try lab.expectAlive(new + lab.connect(to: lab.alpha))
      new.removeAll()
      try lab.awaitEndOfDrain(on: lab.beta)
    }
  }

  @Test("The end of maintenance takes the group back, and the connections of both hosts live on")
  func preemption() throws {
    try DrainLab.settled({ $0.preempt = true }) { lab in
      let first: [IdleConnection] = try lab.connect(to: lab.alpha)
      #expect(try lab.pair.baton(lab.alpha, "maintenance", "on").status == 0)
      try lab.awaitMaster(lab.beta)
      let second: [IdleConnection] = try lab.connect(to: lab.beta)
      #expect(try lab.pair.baton(lab.alpha, "maintenance", "off").status == 0)
      try lab.awaitMaster(lab.alpha)
      try lab.expectAlive(first + second + lab.connect(to: lab.alpha))
    }
  }

  @Test("A second move and a move back keep the connections of all three hosts", arguments: [nil, 51] as [Int?])
  func furtherMoves(virtualRouter: Int?) throws {
    try DrainLab.settled(size: 3, { $0.virtualRouter = virtualRouter }) { lab in
      let gamma: Host = lab.pair.lab.hosts[2]
      var open: [IdleConnection] = try lab.connect(to: lab.alpha)
      var master: Host = lab.alpha
      for successor in [lab.beta, gamma, lab.beta, lab.alpha] {
        try lab.handOver(from: master, to: successor)
        master = successor
        open += try lab.connect(to: successor)
        try lab.expectAlive(open)
      }
      open.removeAll()
      for host in [lab.beta, gamma] { try lab.awaitEndOfDrain(on: host) }
    }
  }

  @Test("A client on the old master keeps its connection, and one on the successor is reset")
  func localClients() throws {
    try DrainLab.settled { lab in
      let old: [IdleConnection] = try lab.connect(to: lab.alpha, from: lab.alpha.namespace)
      let lost: [IdleConnection] = try lab.connect(to: lab.alpha, from: lab.beta.namespace)
      try lab.handOver(from: lab.alpha, to: lab.beta)
      try lab.awaitReset(of: lost)
      try lab.expectAlive(old)
    }
  }

  @Test("A download by curl arrives whole")
  func download() throws {
    try DrainLab.settled { lab in
      try lab.pair.startServices()
      // Only the old master has the file. At the rate of /slow/ it takes some seconds.
      let content = String(repeating: "0123456789", count: 1_000)
      try Files.write(content, to: lab.alpha.directory + "/large")
      let file: String = lab.pair.lab.directory + "/download"
      let curl = try ChildProcess(
        ["curl", "--disable", "--noproxy", "*", "-sSN", "-o", file, "http://\(Lab.virtualAddress)/slow/large"],
        in: lab.client,
        logPath: file + ".log",
        workspace: lab.pair.lab.workspace
      )
      try lab.pair.wait(for: "the download to begin") { Files.bytes(of: file)?.isEmpty == false }
      try lab.handOver(from: lab.alpha, to: lab.beta)
      #expect(curl.isRunning)
      #expect(curl.waitForEnd(atMost: .seconds(20)))
      #expect(Files.text(of: file) == content && Files.text(of: curl.logPath) == "")
      try lab.awaitEndOfDrain(on: lab.alpha)
    }
  }
}
