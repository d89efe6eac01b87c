// Counts the moves and the lost connections of one cluster under traffic.

import Base
import Glibc
import Testbed

/// One situation of the families `full`, `fullFails` and `busy`, in a cluster that has settled.
struct TrafficRun: CountingRun {
  let cluster: Cluster<LoadSetup>
  /// How long a service stays full. It also shortens the other waits.
  let duration: Duration

  /// Clients are served this long before a fault, so that a probe has noticed a full service.
  private static let lead: Duration = .seconds(5)
  /// The clients of `leak` delay the move, so its wait cannot be shortened further.
  private static let shortestLeak: Duration = .seconds(20)
  private static let longestWait: Duration = .seconds(Load.leavingSeconds + 5)
  private static let longestCongestion: Duration = .seconds(15)

  private var situation: LoadSituation { cluster.plan.situation }
  private var service: ChildProcess { cluster.plan.services[cluster.alpha.number] }

  /// - Throws: When the situation did not arise.
  func run() throws(DrillError) -> Finding {
    if situation == .uplink { try cluster.shapeUplinks() }
    let load = try Load(.web(situation.request, clients: situation.clients), in: cluster)
    if situation.family == .full { return try stayFull(load) }
    return situation == .uplink ? try congest(load) : try fail(load)
  }

  private func stayFull(_ load: Load) throws(DrillError) -> Finding {
    _ = MonotonicClock.wait(atMost: Self.lead, every: .milliseconds(200)) {
      (try? load.webLog())?.seconds.contains(where: isLoaded) ?? false
    }
    MonotonicClock.sleep(for: duration)
    let moves: Int = cluster.moves.count
    let seconds: ArraySlice<Bool> = try load.webLog().seconds.map(isLoaded).drop { !$0 }
    let full: Int = seconds.count { $0 }
    // Each move empties the service for a while.
    let needed: Int = moves > 0 ? 1 : max(seconds.count * 9 / 10, 1)
    let evidence: String = "full in \(full) of \(seconds.count) s"
    try verify(full >= needed, else: "the service was " + evidence)
    return try tally(load, moves: moves, evidence, ["fullSeconds": Double(full)], budget: "no move or loss") {
      moves + $0.broken + $0.open == 0
    }
  }

  private func congest(_ load: Load) throws(DrillError) -> Finding {
    MonotonicClock.sleep(for: min(duration, Self.longestCongestion))
    let drops: Int = try cluster.queueDrops()
    let figures: [String: Double] = ["queueDrops": Double(drops)]
    return try tally(load, moves: cluster.moves.count, "queue dropped \(drops)", figures, budget: "no loss") {
      $0.broken + $0.open == 0
    }
  }

  private func fail(_ load: Load) throws(DrillError) -> Finding {
    // The fault comes at a random point of the probe's interval.
    MonotonicClock.sleep(for: Self.lead + .milliseconds(Int.random(in: 0..<1_000)))
    let seconds: [Bool] = try load.webLog().seconds.map(isLoaded)
    let isOnAlpha: Bool = cluster.moves.isEmpty
    try verify(isOnAlpha ? seconds.last == true : seconds.contains(true), else: "the service did not have its load")
    let fault: Instant = MonotonicClock.now
    try inject(load)
    let patience: Duration = min(max(duration, situation == .leak ? Self.shortestLeak : Self.lead), Self.longestWait)
    _ = MonotonicClock.wait(atMost: isOnAlpha ? patience : .zero, every: .milliseconds(50)) {
      // To a process check, a zombie still exists.
      service.reap()
      return cluster.watch?.includes(cluster.beta) ?? false
    }
    MonotonicClock.sleep(for: ARPWatch.timeout)
    let delay: Duration? = cluster.moves.first.map { $0 - fault }
    let budget: String = "moves after it"
    if let delay, delay < .zero {
      let figures: [String: Double] = ["movedBefore": -delay.milliseconds]
      return cluster.agent.finding(in: situation, "moved before the fault", figures: figures, budget: (budget, false))
    }
    if [.nginxNoAccept, .haproxyNoAccept, .leak].contains(situation) { try verifyBacklog(load) }
    let text: String = delay.map { "moved after \($0.readable)" } ?? "no move in \(patience.readable)"
    let figures: [String: Double] = delay.map { ["movedAfter": $0.milliseconds] } ?? ["waited": patience.milliseconds]
    guard situation == .powerOff else {
      return cluster.agent.finding(in: situation, text, figures: figures, budget: (budget, delay != nil))
    }
    let moves: Int = cluster.moves.count
    return try tally(load, moves: moves, text, figures, budget: "1 move, 0 hung") { moves == 1 && $0.open == 0 }
  }

  private func inject(_ load: Load) throws(DrillError) {
    switch situation {
    case .powerOff: try cluster.inject(.powerOff(cluster.alpha))
    case .nginxNoAccept, .haproxyNoAccept, .leak:
      // As after a leak of descriptors, accept(2) fails while the open connections are still served.
      try Tool.run(["prlimit", "--pid", "\(service.pid)", "--nofile=0:"])
      if situation != .leak { load.leave() }
    case .nginxKilled, .haproxyKilled: service.signal(SIGKILL)
    default: service.signal(SIGSTOP)
    }
  }

  /// Verifies that connections wait for the service although it has room.
  private func verifyBacklog(_ load: Load) throws(DrillError) {
    // In `leak` no client connects again, and a probe may not either.
    try cluster.lab.shell(on: cluster.alpha, "bash -c ': </dev/tcp/127.0.0.1/\(Service.port)'")
    MonotonicClock.sleep(for: .seconds(1))
    try verify(load.webLog().left > 0 || situation == .leak, else: "no client left")
    let waiting: Int = try cluster.number(after: "LISTEN", from: "ss -4Hltn sport = :\(Service.port)")
    try verify(waiting > 0, else: "the service still accepts connections")
  }

  /// Lets the clients finish, and counts their connections.
  private func tally(
    _ load: Load,
    moves: Int,
    _ remark: String,
    _ figures: [String: Double],
    budget: String,
    isKept: (Load.WebLog) -> Bool
  ) throws(DrillError) -> Finding {
    _ = load.finish()
    let log: Load.WebLog = try load.webLog()
    let counts: [String: Int] = ["moves": moves, "served": log.served, "broken": log.broken, "hung": log.open]
    return cluster.agent.finding(
      in: situation,
      "\(moves) \(moves == 1 ? "move" : "moves"), \(log.broken) of \(log.served) broke, \(log.open) hung; \(remark)",
      figures: figures.merging(counts.mapValues { Double($0) }) { first, _ in first },
      budget: (budget, isKept(log))
    )
  }

  /// Whether the service had the intended load. Listeners, probes and nginx's reserve take a part of the limit.
  private func isLoaded(in second: (served: Int, shutOut: Int)) -> Bool {
    if situation.family == .busy { return second.served == situation.clients }
    return second.served >= situation.limit * 7 / 8 && second.shutOut > 0
  }

  private func verify(_ hasArisen: Bool, else cause: String) throws(DrillError) {
    if !hasArisen { throw cluster.failure("bring about", situation.rawValue, cause) }
  }
}
