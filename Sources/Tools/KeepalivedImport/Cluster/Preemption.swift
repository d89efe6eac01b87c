// keepalived sets preemption for each host, but Baton has one setting for the whole group.

import Base

/// Decides `preempt` and `preempt-delay`.
struct Preemption {
  let bundle: Bundle
  let hosts: [ImportedHost]
  /// Whether checks change priorities, so that any host may become the better one.
  let isWeighted: Bool
  /// Whether a file can raise a priority. That moves the group only by preemption, unlike a failing check's weight.
  let readsNumbers: Bool
  private(set) var findings: [Finding] = []

  init(bundle: Bundle, hosts: [ImportedHost], probes: ProbeBuilder) {
    self.bundle = bundle
    self.hosts = hosts
    readsNumbers = probes.effects.contains(.number)
    isWeighted = readsNumbers || probes.leastWeight != nil
  }

  private struct Policy {
    let host: String
    let priority: Int
    let preempts: Bool
    let delay: Duration
  }

  /// - Parameter tied: The hosts that have the priority of another one in keepalived.
  mutating func decide(for group: inout ClusterFile.Group, tied: [String]) {
    let all: [Policy] = policies(group.priorities)
    guard let best = all.first else { return }
    // The host with the lowest priority never preempts, unless a check lowers the master's priority.
    let lowest: Int? = group.priorities.map(\.value).min()
    let relevant: [Policy] = all.filter { isWeighted || $0.priority != lowest || $0.priority == best.priority }
    // With VRRP a weight needs preemption to move anything, and a missed failover is worse than a failback.
    let chosen: Policy = isWeighted ? relevant.first(where: \.preempts) ?? best : best
    if !readsNumbers, isLevel(group.priorities, tied: tied) {
      group.preempts = false
      if chosen.preempts { group.reasonAgainstPreemption = "equal priorities, with which the master stays" }
      return
    }
    group.preempts = chosen.preempts
    if chosen.preempts, chosen.delay > .zero { group.preemptDelay = min(chosen.delay, .seconds(86_400)) }
    if chosen.preempts, !tied.isEmpty {
      note(
        "priority",
        "has equal priorities on \(tied.joined(separator: " and ")); in keepalived the one that is master stays, and in "
          + "Baton the one with `state MASTER`, else with the greater address, takes the group back",
        "to have no failback, write `preempt: false`"
      )
    }
    compare(relevant, with: chosen)
  }

  /// The hosts' preemption policies, highest priority first.
  private func policies(_ priorities: [ClusterFile.Priority]) -> [Policy] {
    zip(bundle.members, priorities).flatMap { (host: Int, priority: ClusterFile.Priority) -> [Policy] in
      bundle.instances(on: host).map { instance in
        Policy(
          host: priority.node,
          priority: priority.value,
          preempts: !instance.keepsOthersMaster,
          delay: instance.preemptDelay ?? .zero
        )
      }
    }.sorted { $0.priority > $1.priority }
  }

  /// Whether all hosts have one priority in keepalived.
  private func isLevel(_ priorities: [ClusterFile.Priority], tied: [String]) -> Bool {
    tied.count == priorities.count && Set(bundle.instances.map(\.priority)).count == 1
  }

  private mutating func compare(_ policies: [Policy], with chosen: Policy) {
    if let other = policies.first(where: { $0.preempts != chosen.preempts }) {
      let (with, without): (Policy, Policy) = chosen.preempts ? (other, chosen) : (chosen, other)
      note(
        "nopreempt",
        "differs in `nopreempt`: \(with.host) has it and \(without.host) does not; in Baton "
          + (chosen.preempts ? "every host preempts, \(with.host) too" : "no host preempts"),
        "to have no failback, write `preempt: false`, and remove each `weight` that shall move the group"
      )
    } else if chosen.preempts, let other = policies.first(where: { $0.delay != chosen.delay }) {
      note(
        "preempt_delay",
        "differs in `preempt_delay` between \(chosen.host) and \(other.host)",
        "in Baton all hosts wait as long as \(chosen.host) did"
      )
    }
  }

  private mutating func note(_ word: String, _ text: String, _ advice: String) {
    let place: FileLine? = bundle.instances.first?.place
    findings.append(Finding(.warning, at: place, word: word, "\(quoted(bundle.name)) \(text)", advice: advice))
  }
}
