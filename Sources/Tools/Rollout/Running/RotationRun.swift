// `baton rotate-key` from its start to its end.

import System

/// Replaces the key on all nodes of a cluster. None can be skipped: it would not hear the others when it returns, and
/// could serve beside them.
package struct RotationRun {
  private let file: ClusterFile
  private let console: any Console
  private let options: RolloutOptions
  private let fleet: Fleet

  /// - Parameter file: Names the nodes.
  package init(_ file: ClusterFile, options: RolloutOptions, console: any Console) {
    (self.file, self.options, self.console) = (file, options.allowing(file), console)
    fleet = Fleet(console, options)
  }

  package func run() throws(RolloutError) {
    let cluster: ClusterState = try fleet.open(file)
    var generator = KernelRandomness()
    let (rounds, id): ([Round], UInt8) = try RotationPlanner(cluster: cluster, file: file).plan(using: &generator)
    PlanText(cluster: cluster, rounds: rounds).steps.forEach(console.say)
    var runner = StepRunner(fleet: fleet, console: console, options: options, before: cluster, keyAccess: .rotatedKey)
    guard try Precautions(runner: runner, rounds: rounds).mayBegin("Replace the key?") else { return }
    var begun: [(step: Step, round: Int)] = []
    do throws(RolloutError) {
      try runner.run(rounds) { begun.append(($0, $1)) }
    } catch {
      guard error.kind == .failed else { throw error.with(hint: ApplyRun.runAgain) }
      // Undo only the last round: a host that cannot reload would not hear peers that are two rounds apart.
      let steps: [Step] = begun.filter { $0.round == begun.last?.round }.reversed().compactMap { (step, round) in
        undo(step, after: rounds[..<round].flatMap(\.steps))
      }
      console.say("Failed: \(error.message)")
      console.say("Putting the previous key file back:")
      runner.isRollback = true
      var failure: RolloutError = error
      for step in steps {
        console.say("  \(step.text)")
        do throws(RolloutError) {
          try runner.perform(step)
        } catch {
          failure.details.append(error.message)
        }
      }
      throw failure.with(hint: error.hint ?? "remove the cause, and run the same command again")
    }
    console.say("Key \(id) is in force on \(listed(cluster.hosts.keys)), and the old key is gone.")
  }

  /// The step that gives a host the file that it had before.
  private func undo(_ step: Step, after earlier: [Step]) -> Step? {
    guard let path = step.key?.path,
      let bytes = earlier.last(where: { $0.node == step.node })?.key?.bytes ?? step.host.keyFiles[path]?.file.bytes
    else { return nil }
    return Step(host: step.host, action: step.action, key: Step.Key(path: path, bytes: bytes))
  }
}
