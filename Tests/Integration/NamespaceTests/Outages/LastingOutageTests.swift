// Faults that have kept clients waiting for long. Whether or not the VIP moves, no node may call that time healthy.

import Base
import Control
import Drill
import Glibc
import Synchronization
import Testbed
import Testing

/// A fault that lasts, and whether a new client is served in the end.
private struct LastingOutage: Sendable {
  typealias Steps = @Sendable (OutageLab) throws -> Void

  let name: String
  let isServed: Bool
  /// How long the client may wait before every node must have noticed.
  var notice: Duration = .seconds(8)
  var paths = 1
  var preparation: Steps = { try $0.settle() }
  let fault: Steps

  /// Returns what is wrong.
  func run(in lab: OutageLab) throws -> [String] {
    try preparation(lab)
    try lab.startVisitor()
    let start = Timestamp.now
    try fault(lab)
    var problems: Set<String> = []
    let earliest = MonotonicClock.now + notice
    let hasEnded = MonotonicClock.wait(atMost: notice + .seconds(20), every: .milliseconds(500)) {
      let wait = lab.waits.last ?? .zero
      for host in lab.pair.hosts where wait > notice && lab.headline(on: host) == "Healthy" {
        problems.insert("\(host.name) is Healthy while the client waits")
      }
      return isServed ? wait == .zero && MonotonicClock.now > earliest : wait > notice + .seconds(2)
    }
    if !hasEnded { problems.insert(isServed ? "the client is not served" : "the client is served") }
    let running = lab.pair.hosts.filter { lab.headline(on: $0) != nil }
    if running.isEmpty { problems.insert("no node runs") }
    for host in running {
      if lab.headline(on: host) == "Healthy" { problems.insert("\(host.name) is Healthy in the end") }
      let report = try lab.report(on: host, since: start)
      if report.contains("100 %") || !report.contains("% available") {
        problems.insert("\(host.name) reports '\(report)'")
      }
    }
    return problems.sorted()
  }
}

extension LastingOutage {
  private static let withRouter = OutageLab.probes(and: "router: { gateway: \(OutageLab.router) }")

  static let ofServices: [LastingOutage] = [
    LastingOutage(name: "the service accepts nobody, and answers on old connections", isServed: true) {
      try $0.set("stuck", on: [$0.alpha])
    },
    LastingOutage(name: "the service accepts nobody, beside one busy client", isServed: true) {
      try $0.connectRegulars(1)
      try $0.set("stuck", on: [$0.alpha])
    },
    LastingOutage(name: "the service is full of clients that stay", isServed: false) {
      try $0.connectRegulars(40)
      try $0.set("full", on: [$0.alpha])
    },
    LastingOutage(name: "the service hangs under load", isServed: true) {
      try $0.connectRegulars(40)
      $0.signalApplication(on: $0.alpha, SIGSTOP)
    },
    LastingOutage(
      name: "the service hangs while a Multipath TCP client sends",
      isServed: true,
      preparation: { try $0.settle(isMultipath: true) },
      fault: { lab in
        try lab.connectRegulars(1, isMultipath: true)
        lab.signalApplication(on: lab.alpha, SIGSTOP)
      }
    ),
    LastingOutage(
      name: "the service crashes while the health page fails on both hosts",
      isServed: true,
      preparation: { lab in
        lab.pair.plan.probes = OutageLab.probes(path: "/health")
        try lab.settle()
        try lab.set("sick", on: lab.pair.hosts)
        try lab.pair.require("a shared failure") { lab.pair.group(on: lab.alpha)?.probes[0].excuse?.cause == .shared }
      },
      fault: { $0.signalApplication(on: $0.alpha, SIGKILL) }
    ),
    LastingOutage(
      name: "a script finds the service dead on the third master in a row",
      isServed: true,
      preparation: { lab in
        lab.pair.plan.probes = "{ site: { exec: [\(try lab.script("test -e $HERE/listens"))], user: root } }"
        lab.pair.plan.preempt = false
        try lab.settle()
        for (master, standby) in [(lab.alpha, lab.beta), (lab.beta, lab.alpha)] {
          unlink(master.directory + "/listens")
          try lab.pair.require("a failover") { lab.pair.group(on: standby)?.state == .master }
          try lab.set("listens", on: [master])
          try lab.awaitHealth(with: standby)
        }
      },
      fault: { lab in
        lab.signalApplication(on: lab.alpha, SIGKILL)
        unlink(lab.alpha.directory + "/listens")
      }
    ),
  ]

  static let ofHosts: [LastingOutage] = [
    LastingOutage(
      name: "the router is away while the standby is stopped",
      isServed: true,
      preparation: { lab in
        lab.pair.plan.probes = withRouter
        try lab.settle()
        try lab.pair.stop(lab.beta)
      },
      fault: { try $0.removeRouter() }
    ),
    LastingOutage(
      name: "a master with a hook restarts while the router is away",
      isServed: true,
      preparation: { lab in
        (lab.pair.plan.probes, lab.pair.plan.hooks) = (withRouter, "{ master: [/usr/bin/true] }")
        try lab.settle()
        try lab.removeRouter()
        try lab.pair.require("an excuse") { lab.pair.group(on: lab.alpha)?.probes.last?.verdict == .failing }
      },
      fault: { lab in
        try lab.pair.stop(lab.alpha)
        try lab.pair.start(on: lab.alpha)
      }
    ),
    LastingOutage(
      name: "the master loses power while the standby's disk is full",
      isServed: true,
      preparation: { lab in
        try lab.startApplications()
        for (host, free) in [(lab.alpha, "1KiB"), (lab.beta, "1000TiB")] {
          lab.pair.plan.probes = OutageLab.probes(and: "logs: { disk: /, free: \(free), writable: false }")
          try lab.configure(host)
          try lab.pair.start(on: host)
        }
        try lab.pair.require("beta to stand by") {
          lab.pair.group(on: lab.beta)?.state == .fault && lab.pair.group(on: lab.beta)?.master == "alpha"
        }
      },
      fault: { try $0.powerOff($0.alpha) }
    ),
    LastingOutage(
      name: "a wrong VIP is rolled back on one host, and the other is stopped",
      isServed: true,
      preparation: { lab in
        try lab.settle()
        lab.pair.plan.virtualAddresses = ["10.77.0.101/24"]
        for host in [lab.beta, lab.alpha] {
          try lab.configure(host)
          _ = try lab.pair.client(of: host).reload()
        }
        try lab.awaitHealth(with: lab.alpha)
      },
      fault: { lab in
        lab.pair.plan.virtualAddresses = [Lab.virtualAddress + "/24"]
        try lab.configure(lab.alpha)
        try lab.pair.stop(lab.alpha)
        try lab.pair.start(on: lab.alpha)
        try lab.pair.require("alpha to hear beta") { lab.pair.peer(of: lab.alpha)?.state == .alive }
        try lab.pair.stop(lab.beta)
      }
    ),
  ]

  /// The service runs only where the `master` hook has started it, and no probe tests it.
  private static func startedByHook(_ script: String) -> Steps {
    { lab in
      (lab.pair.plan.probes, lab.pair.plan.hooks) = (nil, "{ master: [\(try lab.script(script))] }")
      try lab.set("stopped", on: lab.pair.hosts)
      try lab.startApplications()
    }
  }

  static let ofStarts: [LastingOutage] = [
    LastingOutage(
      name: "the hook that starts the service takes long",
      isServed: false,
      preparation: startedByHook("sleep 50; rm $HERE/stopped"),
      fault: { try $0.startDaemons() }
    ),
    LastingOutage(
      name: "the hook that starts the service fails",
      isServed: false,
      preparation: startedByHook("exit 1"),
      fault: { try $0.startDaemons() }
    ),
    LastingOutage(
      name: "the successor lacks the descriptors to run the hook that starts the service",
      isServed: false,
      preparation: { lab in
        try startedByHook("rm $HERE/stopped")(lab)
        try lab.startDaemons()
        try lab.awaitHealth(with: lab.alpha)
        for helper in try lab.pair.daemon(on: lab.beta).family where helper.name == "baton-helper" {
          try Tool.run(["prlimit", "--pid", "\(helper.pid)", "--nofile=3:"])
        }
      },
      fault: { try $0.powerOff($0.alpha) }
    ),
    LastingOutage(
      name: "the check script cannot run on any host",
      isServed: false,
      preparation: { lab in
        lab.pair.plan.probes =
          "{ site: { exec: [\(try lab.script("exit 0", interpreter: "/missing/sh"))], user: root } }"
        try lab.startApplications()
      },
      fault: { try $0.startDaemons() }
    ),
    LastingOutage(
      name: "the service waits for the VIP, and the probe for the service",
      isServed: false,
      preparation: { try $0.startApplications(at: Lab.virtualAddress) },
      fault: { try $0.startDaemons() }
    ),
  ]

  static let ofNetworks: [LastingOutage] = [
    LastingOutage(
      name: "an anti-spoofing filter drops the VIP on the master's port",
      isServed: false,
      notice: .seconds(13),
      fault: { try $0.pair.filter($0.alpha, Cluster<DaemonPlan>.spoofed) }
    ),
    LastingOutage(
      name: "the master's port stops forwarding, and its other card is in the same VLAN",
      isServed: true,
      paths: 2,
      preparation: { lab in
        for host in lab.pair.hosts {
          try lab.pair.lab.shell(in: lab.pair.lab.networkSwitch.namespace, "ip link set \(host.ports[1]) master br0")
          try lab.pair.lab.shell(on: host, "echo 2 > /proc/sys/net/ipv4/conf/all/rp_filter")
        }
        try lab.settle()
      },
      fault: { lab in
        let port = lab.alpha.ports[0]
        let rules = ["iifname", "oifname"].map { "nft add rule bridge faults crossing \($0) \(port) drop" }
        try lab.pair.lab.shell(in: lab.pair.lab.networkSwitch.namespace, rules.joined(separator: "\n"))
      }
    ),
  ]
}

@Suite("Lasting outages", .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct LastingOutageTests {
  /// Hands out the rows, and collects their problems.
  private final class Table: Sendable {
    let rows = LastingOutage.ofServices + LastingOutage.ofHosts + LastingOutage.ofStarts + LastingOutage.ofNetworks
    let next = Atomic(0)
    let problems = Mutex<[Int: [String]]>([:])

    func work(in workspace: Workspace) {
      while case let number = next.add(1, ordering: .relaxed).oldValue, number < rows.count {
        let found = Self.run(rows[number], number, workspace)
        problems.withLock { $0[number] = found }
      }
    }

    private static func run(_ row: LastingOutage, _ number: Int, _ workspace: Workspace) -> [String] {
      do {
        let lab = try OutageLab(workspace, number: number, paths: row.paths)
        defer { lab.pair.tearDown() }
        let found = try row.run(in: lab)
        return found.isEmpty ? [] : found + lab.pair.logTails()
      } catch {
        return ["\(error)"]
      }
    }
  }

  /// The labs mostly wait, but more of them would stall each other's daemons on two processors.
  private static let sideBySide = 4

  @Test("No node says Healthy, and no report says 100 %")
  func lastingOutages() throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    let table = Table()
    let workers = try (0..<Self.sideBySide).map { _ in try Worker { table.work(in: workspace) } }
    for worker in workers { try worker.join() }
    let problems = table.problems.withLock { $0 }
    for (number, row) in table.rows.enumerated() {
      let found = try #require(problems[number])
      let isSound = found.isEmpty
      #expect(isSound, "\(row.name):\n\(found.joined(separator: "\n"))")
    }
  }
}
