// Fails a step after which a group keeps moving. A group that did so before the run is excused, so that the file which
// repairs it can be applied.

import Settings

/// Watches the groups after each step of a run.
struct MoveGuard {
  private let runner: StepRunner
  private var excused: Set<String> = []

  private static let pause: Duration = .milliseconds(250)

  /// Watches the groups once before the first step, if one has just moved.
  init(_ runner: StepRunner, steps: [Step]) throws(RolloutError) {
    self.runner = runner
    let groups: [(key: String, value: DaemonState.Group)] = runner.before.running.flatMap { $0.daemon?.groups ?? [:] }
    let restless = Set<String>(groups.filter(\.value.hasJustChanged).map(\.key))
    guard !restless.isEmpty, let step = steps.first(where: isWatched),
      let settings = (runner.before.inForce[step.node] ?? step.file)?.settings
    else { return }
    var watch = MoveWatch(settings, except: Set(settings.groups.map(\.name)).subtracting(restless))
    try follow(&watch) { _ in false }
    excused = watch.flapping
  }

  func attempt(_ step: Step, _ perform: () throws(RolloutError) -> Void) throws(RolloutError) {
    guard isWatched(step), let settings = step.file?.settings else { return try perform() }
    var watch = MoveWatch(settings, after: runner.before.inForce[step.node]?.settings, except: excused)
    // A restart moves groups by design, and a node that starts may bring a higher term.
    if step.action == .reload { watch.note(try reports(), at: .zero) }
    try perform()
    try follow(&watch) { !$0.flapping.isEmpty }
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

  private func follow(_ watch: inout MoveWatch, orUntil isDecided: (MoveWatch) -> Bool) throws(RolloutError) {
    let began: Duration = runner.console.now
    while true {
      let time: Duration = runner.console.now - began
      watch.note(try reports(), at: time)
      if watch.isOver(at: time) || isDecided(watch) { return }
      runner.console.sleep(Self.pause)
    }
  }
}
