// Fails a step after which a group keeps moving or is down. A group that was so before the run is excused, so that the
// file which repairs it can be applied.

import Base
import Settings

/// Watches the groups after each step of a run.
struct MoveGuard {
  private let runner: StepRunner
  private var excused: Set<String> = []
  /// What the last watch has left open, for the end of the run.
  private(set) var caveats: [String] = []

  private static let shortestPause: Duration = .milliseconds(250)
  private static let longestPause: Duration = .seconds(1)

  /// Watches the groups once before the first step, if one has just moved or is waiting to.
  init(_ runner: StepRunner, steps: [Step]) throws(RolloutError) {
    self.runner = runner
    let groups: [(key: String, value: DaemonState.Group)] = runner.before.running.flatMap { $0.daemon?.groups ?? [:] }
    let restless = Set<String>(groups.filter(\.value.hasJustChanged).map(\.key))
    guard !restless.isEmpty, let step = steps.first(where: isWatched),
      let settings = (runner.before.inForce[step.node] ?? step.file)?.settings
    else { return }
    var watch = MoveWatch(settings, except: Set(settings.groups.map(\.name)).subtracting(restless))
    _ = try follow(&watch) { (_: MoveWatch, _: [String: DaemonState]) in false }
    excused = watch.flapping
  }

  mutating func attempt(_ step: Step, _ perform: () throws(RolloutError) -> Void) throws(RolloutError) {
    guard isWatched(step), let settings = step.file?.settings else { return try perform() }
    var watch = MoveWatch(settings, after: runner.before.inForce[step.node]?.settings, except: excused)
    // A restart moves groups by design, and a node that starts may bring a higher term.
    if step.action == .reload { watch.note(try reports(), at: .zero) }
    try perform()
    let outages = OutageCheck(step, before: runner.before)
    var down: [Outage] = []
    let time: Duration = try follow(&watch) { (watch: MoveWatch, daemons: [String: DaemonState]) throws(RolloutError) in
      guard watch.flapping.isEmpty else { return true }
      down = outages.outages(in: daemons)
      if !down.isEmpty, !runner.options.isForced {
        try runner.watch(after: step)
        down = []
      }
      return false
    }
    let span: String = Duration.seconds(time.components.seconds).readable
    caveats =
      down.filter(\.hasMaster).map { "\($0.text). --force accepts that." }
      + watch.slower(than: time).sorted { $0.key < $1.key }.map {
        "\($0.key) was watched for \(span), but its probes need up to \($0.value.readable) to fail; check `baton status` then."
      }
    guard let group = watch.flapping.min() else { return }
    throw RolloutError(
      .failed,
      "\(group) keeps moving since the \(step.action.rawValue) of \(step.node)",
      hint:
        "`baton events --since 5m` has the cause of each move; look for a probe or hook that fails only on the master"
    )
  }

  /// A new cluster has no file to go back to, and a witness or a new key moves nothing.
  private func isWatched(_ step: Step) -> Bool {
    !runner.isRollback && !runner.before.running.isEmpty && step.file != nil && !step.host.place.isWitness
      && step.action != .stop && step.action != .write
  }

  private func reports() throws(RolloutError) -> [String: DaemonState] { try runner.daemons(runner.before.hosts.keys) }

  /// Returns how long it has watched.
  private func follow(
    _ watch: inout MoveWatch,
    orUntil isDecided: (MoveWatch, [String: DaemonState]) throws(RolloutError) -> Bool
  ) throws(RolloutError) -> Duration {
    let began: Duration = runner.console.now
    while true {
      let time: Duration = runner.console.now - began
      let daemons: [String: DaemonState] = try reports()
      let reading: Duration = runner.console.now - began - time
      watch.note(daemons, at: time)
      if try isDecided(watch, daemons) || watch.isOver(at: time) { return time }
      // Terms count the moves between two reports, so daemons with a large status are asked less often.
      runner.sleep(min(max(reading * 4, Self.shortestPause), Self.longestPause))
    }
  }
}
