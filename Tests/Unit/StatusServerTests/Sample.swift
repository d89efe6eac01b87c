// A pair of hosts as alpha sees it, in which a test can break something.

import Control

@testable import StatusServer

enum Sample {
  static let time = Timestamp(milliseconds: 1_767_323_045_678)

  static func node(_ name: String, isHere: Bool = false) -> NodeReport {
    let path = PathReport(
      index: 1,
      local: "10.0.0.1",
      remote: "10.0.0.2",
      state: .up,
      roundTripMicroseconds: 212,
      lossInPercent: 0,
      lossOutPercent: 0,
      sent: 1_200,
      received: 1_200,
      lastHeardMilliseconds: 43
    )
    return NodeReport(
      name: name,
      isHere: isHere,
      state: .alive,
      version: "0.5.0",
      configurationMatches: true,
      lastHeardMilliseconds: isHere ? nil : 43,
      maintenance: false,
      paths: isHere ? [] : [path]
    )
  }

  static func member(_ node: String, _ state: GroupReport.State, _ priority: Int) -> GroupNodeReport {
    GroupNodeReport(
      node: node,
      state: state,
      priority: priority,
      effectivePriority: priority,
      eligible: true,
      lacking: 0,
      term: 12,
      probes: [PeerProbeReport(name: "http", outcome: .passed)]
    )
  }

  /// A group that alpha holds and beta could take.
  static func group(_ name: String = "web", address: String = "10.0.0.100") -> GroupReport {
    GroupReport(
      name: name,
      state: .master,
      master: "alpha",
      term: 12,
      priority: 200,
      effectivePriority: 200,
      virtualAddresses: [
        VirtualAddressReport(address: address, prefixLength: 24, interface: "eth0", present: true)
      ],
      reason: "alpha ranks first among the live nodes",
      since: Timestamp(milliseconds: time.milliseconds - 182_000),
      preempt: true,
      safety: .available,
      nodes: [member("alpha", .master, 200), member("beta", .backup, 100)],
      probes: []
    )
  }

  static func status(_ groups: [GroupReport] = [group()]) -> StatusReport {
    StatusReport(
      time: time,
      cluster: "shop",
      node: "alpha",
      version: "0.5.0",
      uptimeMilliseconds: 11_520_000,
      configuration: "9f3c21aa00b1c2d3",
      intervalMilliseconds: 100,
      realtime: false,
      maintenance: MaintenanceReport(on: false),
      timeout: TimeoutReport(.milliseconds(175), shortest: .milliseconds(175)),
      lease: LeaseReport(
        remainingMilliseconds: 143.2,
        gate: .on,
        gateProblem: nil,
        addressLifetimeSeconds: 30,
        guardian: 4711,
        agent: 4712,
        timesLate: 0
      ),
      nodes: [node("alpha", isHere: true), node("beta")],
      groups: groups,
      rejectedDatagrams: [:]
    )
  }

  /// A service of alpha with a healthy, a failing and a drained server.
  static func services(_ state: ServiceReport.State = .serving) -> ServicesReport {
    let counted = TrafficReport(
      connections: 120_000,
      bytesIn: 1_000_000,
      bytesOut: 90_000_000,
      connectionsPerSecond: 12,
      bytesInPerSecond: 42_111,
      bytesOutPerSecond: 1_000_000
    )
    let server = { (host: Int, share: Int?, failure: String?, drain: ServerDrainState?) in
      ServerReport(
        name: "10.0.0.\(host):80",
        forwarding: "nat",
        weight: 1,
        share: share,
        verdict: failure == nil ? .passing : .failing,
        failure: failure,
        drain: drain,
        connections: share.map { _ in 31 },
        counted: share.map { _ in counted }
      )
    }
    let service = ServiceReport(
      name: "http",
      traffic: ["192.0.2.10:80/tcp"],
      scheduler: "wlc",
      state: state,
      weight: 1,
      quorum: 1,
      sorryServer: "10.0.0.9:80",
      problem: nil,
      counted: counted,
      servers: [
        server(11, 1, nil, nil), server(12, nil, "connection refused", nil),
        server(13, 0, nil, ServerDrainState(since: time, until: time + .seconds(600), done: false)),
      ]
    )
    return ServicesReport(
      node: "alpha",
      time: time,
      groups: [ServicesOfGroup(name: "web", master: "alpha", services: [service])],
      countersProblem: nil
    )
  }

  static func event(_ sequence: UInt64, _ message: String) -> EventRecord {
    EventRecord(
      sequence: sequence,
      time: time,
      level: .notice,
      group: "web",
      kind: .transition,
      message: message,
      fields: [:]
    )
  }

  /// What is known right after the agent has said this; nil for nothing.
  static func view(_ status: StatusReport? = status(), heard age: Duration = .zero) -> AgentView {
    var view = AgentView(path: "/run/baton/control.sock")
    view.status = status
    view.hasResponded = status != nil
    view.heard = .now - age
    view.services = services()
    view.events = [event(7, "web: init -> backup"), event(8, "web: backup -> master")]
    view.history = view.events
    return view
  }
}
