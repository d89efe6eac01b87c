// What `handover` and `maintenance on` say of the connections that the old master still has, and `--wait`.

import Base
import Control
import Glibc

/// Follows a node that has given groups away, until it serves none of their clients and its successors do.
struct DrainWait {
  /// How far the node has come.
  enum Progress: Equatable {
    case done
    /// What it is still busy with, a sentence each. A drain without connections is waited for in silence.
    case pending([String])
    /// Why no successor serves, or none would without this node. An election or a retry may still mend that.
    case unserved(String)
    /// Why waiting is of no use.
    case stuck(String, hint: String)
  }

  /// The former master.
  let node: String
  /// The group that was handed over; nil for maintenance, which concerns all.
  let group: String?

  private static let pollMicroseconds: UInt32 = 100_000
  private static let mostNotes = 8
  private static let longestUnserved: Duration = .seconds(5)

  func progress(in status: StatusReport) -> Progress {
    if group == nil, !status.maintenance.on {
      return .stuck("\(node) is no longer in maintenance", hint: "run `baton maintenance on --wait` again")
    }
    var notes: [String] = []
    var isDraining = false
    for report in status.groups where group == nil || report.name == group {
      guard let own = report.member(node) else { continue }
      if let drain = own.draining {
        isDraining = true
        if let note = drain.note(node: node, group: report.name) { notes.append(note) }
      } else if own.state == nil {
        return .stuck("\(node) is unreachable, so its connections are unknown", hint: "run `baton status` there")
      } else if own.state == .master {
        if let obstacle = obstacle(toLeaving: report) { return obstacle }
        notes.append("\(node) is handing \(report.name) over")
      } else if let master = report.master.flatMap(report.member), master.awaitsCloud == true,
        master.providerFails != true
      {
        notes.append("waiting for the cloud to send \(report.name) to \(master.node)")
      }
    }
    let more: Int = notes.count - Self.mostNotes
    if more > 0 { notes = notes.prefix(Self.mostNotes) + ["and \(counted(more, "more group"))"] }
    guard notes.isEmpty, !isDraining else { return .pending(notes) }
    let problem: String? =
      group == nil ? obstacleToReboot(in: status) : status.groups.first { $0.name == group }.flatMap(outage)
    return problem.map { .unserved($0) } ?? .done
  }

  private func obstacleToReboot(in status: StatusReport) -> String? {
    status.groups.compactMap(outage).first ?? SpareVote(node: node, status: status).obstacle
      ?? status.unsupportedPeers.first?.problem
  }

  /// Why a group that the node has left may not be served.
  private func outage(of report: GroupReport) -> String? {
    guard report.member(node)?.priority ?? 0 > 0 else { return nil }
    guard let name = report.master else { return "no node serves \(report.name)" }
    if let problem = report.forwardingProblem(after: node) { return "\(report.name): \(problem)" }
    guard !report.isAnycast, let master = report.member(name) else { return nil }
    let start = "\(name) is master of \(report.name), but"
    if master.providerFails == true { return "\(start) its provider fails" }
    if master.awaitsCloud == true { return "\(start) the cloud has not followed" }
    if master.lacksPrograms == true { return "\(start) cannot run a program that the takeover needs" }
    if master.unrouted ?? 0 > 0 { return "\(start) lacks a BGP session" }
    return master.hasFailed(hook: .master) ? "\(start) its master hook has failed" : nil
  }

  /// Why a node that calls itself master will stay so. A third node may hear of the successor before it hears of the
  /// release.
  private func obstacle(toLeaving report: GroupReport) -> Progress? {
    guard report.electedMaster == node else { return nil }
    let hint = "a reboot now would interrupt its clients; see `baton why \(report.name)`"
    if group != nil { return .stuck("\(node) is master of \(report.name) again", hint: hint) }
    guard report.successors.isEmpty else { return nil }
    let lacks: [String] = report.nodes.filter { $0.node != node }.compactMap(report.obstacle).map { "; " + $0 }
    let problem: String = "no other node can take \(report.name) from \(node)" + lacks.joined()
    guard report.stopObstacle == nil, report.nodes.contains(where: { $0.standsByUnhealthy == true }) else {
      return .stuck(problem, hint: hint)
    }
    return .stuck(problem, hint: "maintenance moves no group to a node whose probe fails, but stopping batond does")
  }

  /// A sentence for each group whose connections the node has just reset.
  func losses(in status: StatusReport) -> [String] {
    status.groups.filter { group == nil || $0.name == group }.compactMap { (report: GroupReport) -> String? in
      report.member(node)?.drainLoss?.note(node: node, group: report.name)
    }
  }

  /// The last line of a wait that has succeeded.
  func conclusion(in status: StatusReport) -> String {
    let others: Int = status.groupsServed(by: node)
    guard others == 0 else { return conclusion(serving: others) }
    return "\(node) serves no clients" + (obstacleToReboot(in: status).map { "; " + $0 } ?? ", and can be rebooted")
  }

  /// Only a node that serves nothing needs the whole status, which says whether it can be rebooted.
  private func conclusion(from client: ControlClient) throws(ControlError) -> String {
    let others: Int = group == nil ? 0 : try client.groupsServed(by: node)
    return others > 0 ? conclusion(serving: others) : conclusion(in: try client.status())
  }

  private func conclusion(serving others: Int) -> String {
    "\(node) has no connections of \(group ?? "these groups") left, but still serves \(counted(others, "group")); "
      + "before a reboot, run `baton maintenance on --wait` there"
  }

  /// Prints the drain once. The move has succeeded, so a daemon that does not answer now is no failure.
  func show(_ daemon: DaemonOptions) {
    guard let first = try? daemon.client.status(group: group) else { return }
    var status: StatusReport = first
    // The first count takes a moment.
    for _ in 0..<10 where status.groups.contains(where: isUncounted) {
      usleep(Self.pollMicroseconds / 2)
      status = (try? daemon.client.status(group: group)) ?? status
    }
    for loss in losses(in: status) { Terminal.say(loss + "\n") }
    status.groups.removeAll { $0.draining(on: node) == nil }
    if case .pending(let notes) = progress(in: status), !notes.isEmpty {
      Terminal.say(notes.joined(separator: "\n") + "\n")
    }
  }

  private func isUncounted(_ report: GroupReport) -> Bool {
    report.draining(on: node).map { $0.connections == nil } ?? false
  }

  /// Has the standbys ask for the VIPs now, and throws if one cannot be reached.
  func requireAnswers(_ daemon: DaemonOptions) throws {
    let status: StatusReport? = try daemon.ask { (client) throws(ControlError) in try client.checkVIPs(of: group) }
    for report in status?.groups ?? [] where report.member(node)?.priority ?? 0 > 0 {
      guard let problem = report.unreachableVIP?.text ?? report.forwardingProblem(after: node) else { continue }
      let hint: String = "clients may get no answer; repair that, or move \(report.name) to a node where the VIP works"
      Terminal.complain("\(report.name): \(problem)", hint: hint)
      throw Exit.failed
    }
  }

  /// Returns when the node is done, and throws if it will not be. Reports changes once a second at most.
  func wait(_ daemon: DaemonOptions, isQuiet: Bool) throws {
    var shown: (counts: [Int?], time: Timestamp)?
    var told: Set<String> = []
    var unservedSince: Timestamp?
    let start: ContinuousClock.Instant = .now
    while true {
      let waited: Duration = start.duration(to: .now)
      let status: StatusReport = try daemon.ask { (client) throws(ControlError) in try client.status(group: group) }
      for loss in losses(in: status) where !isQuiet && told.insert(loss).inserted { Terminal.say(loss + "\n") }
      switch progress(in: status) {
      case .done:
        guard group != nil || SpareVote(node: node, status: status).isCurrent(within: waited) else { break }
        try requireAnswers(daemon)
        guard !isQuiet else { return }
        return Terminal.say(try daemon.ask(conclusion(from:)) + "\n")
      case .unserved(let cause):
        let since: Timestamp = unservedSince ?? status.time
        unservedSince = since
        guard status.time - since >= Self.longestUnserved else { break }
        Terminal.complain(cause, hint: "keep \(node) running, since it may be needed again; see `baton status`")
        throw Exit.failed
      case .stuck(let cause, let hint):
        Terminal.complain(cause, hint: hint)
        throw Exit.failed
      case .pending(let notes):
        unservedSince = nil
        let counts: [Int?] = status.groups.map { $0.draining(on: node)?.connections }
        let isNews: Bool = shown.map { $0.counts != counts && status.time - $0.time >= .seconds(1) } ?? true
        if isNews, !isQuiet, !notes.isEmpty, !status.groups.contains(where: isUncounted) {
          Terminal.say(notes.joined(separator: "\n") + "\n")
          shown = (counts, status.time)
        }
      }
      usleep(Self.pollMicroseconds)
    }
  }
}
