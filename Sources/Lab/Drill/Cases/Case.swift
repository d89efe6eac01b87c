// A row of a drill's table: what happens to a cluster, where the VIP must end up, and what that may cost the client.

import Testbed

/// One thing that happens to a settled cluster whose master is alpha.
struct Case {
  /// The hosts exist only once the lab is built, so steps are given as a function of the cluster.
  typealias Steps = (Cluster<ClusterPlan>) -> [Step]

  enum Step {
    case inject(Fault)
    /// Lets packets pass again, and continues frozen processes.
    case heal
    case start(Host)
    /// Stops a daemon, and waits for its end.
    case stop(Host)
    case handOver(from: Host, to: Host)
    case wait(Duration)
    /// Waits until exactly these hosts answer for the VIP.
    case expect([Host])
    /// Does something that no other step can express.
    case run((Cluster<ClusterPlan>) throws(DrillError) -> Void)
  }

  /// Names the host that must answer for the VIP after the last step.
  enum End {
    case onAlpha, onBeta, onOneHost
    /// alpha, without any change of master in between.
    case unmoved
  }

  /// Something that only some contenders have.
  enum Feature {
    /// A third host that votes, as a witness or with etcd.
    case voter
    case etcd
    /// Several members of etcd, which can elect another leader.
    case etcdElection
    /// The first master's kernel stops answering when its daemon dies or hangs.
    case lease
  }

  /// Its name on the command line.
  let name: String
  let summary: String
  let ends: End
  /// The longest median outage that is accepted.
  let budget: Duration
  let needs: Feature?
  /// Whether the fault lasts for so long that one run is enough.
  let runsOnce: Bool
  /// The steps before the client starts, which are not timed.
  let preparation: Steps
  let steps: Steps

  init(
    _ name: String,
    _ summary: String,
    ends: End,
    within budget: Duration,
    needs: Feature? = nil,
    runsOnce: Bool = false,
    after preparation: @escaping Steps = { _ in [] },
    steps: @escaping Steps
  ) {
    (self.name, self.summary, self.ends, self.budget) = (name, summary, ends, budget)
    (self.needs, self.runsOnce, self.preparation, self.steps) = (needs, runsOnce, preparation, steps)
  }
}

extension [Case] {
  /// The cases with these names, or all if no name is given. Throws for a name that none has.
  func named(_ names: [String]) throws(DrillError) -> [Case] {
    guard !names.isEmpty else { return self }
    return try names.map { name throws(DrillError) in
      if let row = first(where: { $0.name == name }) { return row }
      throw DrillError("measure", name, "with these options there is only \(map(\.name).joined(separator: ", "))")
    }
  }
}
