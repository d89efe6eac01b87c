// Every obstacle reaches the operator with a way out and a risk, whichever command is asked.

import Base
import Control
import Election
import Foundation
import Health
import Testing

@testable import ControlServer
@testable import baton

@Suite struct ObstacleAdviceTests {
  private static let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")

  private func text(of path: String) throws -> String {
    try String(contentsOfFile: "\(Self.root)/\(path)", encoding: .utf8)
  }

  /// Compares samples with the cases in the source, since an enum with payloads cannot list its own.
  private func expectAllCases<Value>(_ samples: [Value], in file: String) throws {
    let lines = try text(of: "Sources/Core/Election/Shared/Values/\(file)").split(separator: "\n")
    let body = lines.drop { !$0.hasPrefix("package enum \(Value.self):") }.prefix { $0 != "}" }
    let declared = body.filter { $0.hasPrefix("  case ") }
    let sampled = Set(samples.map { Mirror(reflecting: $0).children.first?.label ?? "\($0)" })
    #expect(sampled.count == declared.count, "\(Value.self) has \(declared)")
  }

  private func everyObstacle() throws -> [Obstacle] {
    let vip = VirtualAddress(address: try #require(IPAddress("192.0.2.10")), prefixLength: 24, interface: "eth0")
    let causes: [Ineligibility] = [
      .notParticipating, .leaving, .ownAddressLost, .unreachable(interface: "eth0"), .vrrpUnavailable("EPERM"),
      .linkDown(interface: "eth0"), .linkDown(interface: "eth0", isMissing: true), .linkFading(interface: "eth0"),
      .addressFault(vip, .ownAddress), .probePending(name: "http"), .probeFailing(name: "http", outcome: .refused),
      .superseded(by: "alpha"), .addressFailure("ENOMEM"), .heldElsewhere(node: "alpha"), .maintenance, .holdDown,
      .promotionRefused("exit 1"), .awaitsOperator,
    ]
    let time = Instant(nanoseconds: 1)
    let waits: [TakeoverObstacle] = [.lastMaster(until: time), .drainer, .turn(at: time), .missingReport, .rivalClaim]
    var all: [Obstacle] = [
      .masterHeard(by: "gamma"), .noMajority(reachable: 1, nodes: 3, needed: 2), .noArbiter, .abstaining, .listening,
      .promotionHook, .election, .removed(on: "alpha"),
    ]
    all += causes.map { Obstacle.ineligible($0) }
    all += waits.map { Obstacle.takeover($0) }
    try expectAllCases(causes, in: "Ineligibility.swift")
    try expectAllCases(waits, in: "Obstacle.swift")
    try expectAllCases(all, in: "Obstacle.swift")
    return all
  }

  @Test func `every command names every obstacle, its way out and its risk`() throws {
    var group = GroupReport(
      name: "web",
      state: .backup,
      master: nil,
      term: 1,
      priority: 200,
      effectivePriority: 200,
      virtualAddresses: [],
      reason: "",
      since: Timestamp(milliseconds: 0),
      preempt: true,
      safety: .available,
      nodes: [],
      probes: []
    )
    var status = StatusReport(
      time: Timestamp(milliseconds: 0),
      cluster: "shop",
      node: "alpha",
      version: "0.5.0",
      uptimeMilliseconds: 0,
      configuration: "",
      intervalMilliseconds: 100,
      realtime: false,
      maintenance: MaintenanceReport(on: false),
      timeout: TimeoutReport(.milliseconds(175), shortest: .milliseconds(175)),
      lease: LeaseReport(
        remainingMilliseconds: nil,
        gate: .on,
        gateProblem: nil,
        addressLifetimeSeconds: 30,
        guardian: 1,
        agent: 2,
        timesLate: 0
      ),
      nodes: [],
      groups: [],
      rejectedDatagrams: [:]
    )
    let reports = try everyObstacle().map(ObstacleAdvice(group: group.name, node: "beta").report)
    #expect(Set(reports.map(\.cause)).count == reports.count)
    for report in reports {
      group.obstacles = [report]
      status.groups = [group]
      var diagnosis = Diagnosis()
      diagnosis.take(status)
      let why = WhyReport(group: group, time: status.time, headline: status.headline(of: group), transitions: [])
      #expect(whyText(why, on: Canvas()).hasPrefix(report.cause))
      for output in [
        statusText(status, on: Canvas()), groupText(group, in: status, on: Canvas()), whyText(why, on: Canvas()),
        diagnosisText(diagnosis, on: Canvas()), baton.Handover.obstacles(of: group.name, in: status).joined(),
      ] {
        #expect(output.contains(report.cause))
        #expect(output.contains("Way out: \(report.wayOut)"))
        #expect(output.contains("Risk: \(report.risk)"))
      }
      // Every command that the advice names must be valid as printed.
      for command in report.wayOut.split(separator: "`") where command.hasPrefix("baton ") {
        let arguments = command.split(separator: " ").dropFirst().map(String.init)
        #expect(throws: Never.self, "\(command)") { _ = try Baton.parseAsRoot(arguments) }
      }
    }
  }
}
