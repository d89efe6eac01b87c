// Converts priorities. keepalived may add a weight while a check passes, whereas Baton only subtracts one while a probe
// fails. Positive weights are therefore added to the base priority.

import Base

struct Ranking {
  let bundle: Bundle
  let hosts: [ImportedHost]
  /// The sum of the positive weights on each host.
  let raised: [Int: Int]
  /// The smallest weight that a failing check subtracts; nil without weights.
  let leastWeight: Int?
  private(set) var result: [ClusterFile.Priority] = []
  /// The hosts that have the priority of another one in keepalived.
  private(set) var tied: [String] = []
  private(set) var findings: [Finding] = []

  /// The provisional priority of an address owner, which no sum of weights can reach.
  private static let owner = Int.max

  init(bundle: Bundle, hosts: [ImportedHost], raised: [Int: Int], leastWeight: Int?) {
    (self.bundle, self.hosts, self.raised, self.leastWeight) = (bundle, hosts, raised, leastWeight)
  }

  mutating func build(keepsVRRP: Bool) {
    for (number, host) in hosts.enumerated() {
      if let instance = bundle.instances(on: number).first {
        let value = instance.isOwner ? Self.owner : instance.priority + (raised[number] ?? 0)
        result.append(ClusterFile.Priority(node: host.name, value: value))
        comparePriorities(on: number)
      }
    }
    // Baton's VRRP treats equal priorities as keepalived does.
    if !keepsVRRP { breakTies() }
    // A host whose file lacks the group is not a member. For a host without a file, we have to guess.
    for host in hosts where host.file == nil { guess(host) }
    fit()
    noteUselessWeights()
  }

  /// In a tie, the host with `state MASTER` claims the group first. In Baton the higher address would win.
  private mutating func breakTies() {
    let prefers: [Bool] = bundle.members.map { bundle.instances(on: $0).first?.startsAsMaster ?? false }
    let values: [Int] = result.map(\.value)
    tied = result.filter { own in values.count(where: { $0 == own.value }) > 1 }.map(\.node)
    // A weight of 1 would no longer be enough to move the group.
    guard leastWeight != 1 else { return }
    for value in Set(values) where value != Self.owner {
      let equals: [Int] = values.indices.filter { values[$0] == value }
      guard Set(equals.map { prefers[$0] }).count > 1 else { continue }
      for index in values.indices where values[index] != Self.owner {
        if values[index] > value || values[index] == value && prefers[index] { result[index].value += 1 }
      }
    }
  }

  private mutating func comparePriorities(on host: Int) {
    let instances = bundle.instances(on: host)
    guard Set(instances.map(\.priority)).count > 1 else { return }
    findings.append(
      Finding(
        .warning,
        at: instances.first?.place,
        "the instances of \(quoted(bundle.name)) have different priorities on \(hosts[host].name), and are one group now",
        advice: "the first one's counts; correct it if another one was meant"
      )
    )
  }

  /// A host that is `MASTER` in its own file is preferred, and the others come after it. The step is small enough for a
  /// failing check to matter.
  private mutating func guess(_ host: ImportedHost) {
    guard let instance = bundle.instances.first, let known = result.first?.value else { return }
    let step = min(10, max(1, (leastWeight ?? 20) / 2))
    let base = min(known, 254)
    let guesses = result.filter(\.isGuessed).count
    let isPreferred = !instance.startsAsMaster && guesses == 0
    let value = isPreferred ? base + step : base - step - guesses
    result.append(ClusterFile.Priority(node: host.name, value: value, isGuessed: true))
    findings.append(
      Finding(
        .warning,
        at: instance.place,
        word: "priority",
        "no file says the priority of \(host.name) in \(quoted(bundle.name)); it was put "
          + (isPreferred ? "above" : "below")
          + " that of the host with `state \(instance.startsAsMaster ? "MASTER" : "BACKUP")`",
        advice: "compare it with the file on \(host.name)"
      )
    )
  }

  /// Baton's priorities go from 1 to 254. Only their order and distance matter, and an owner is above all others.
  private mutating func fit() {
    let hasOwner = result.contains { $0.value == Self.owner }
    let others = result.indices.filter { result[$0].value != Self.owner }
    let excess = (others.map { result[$0].value }.max() ?? 0) - (hasOwner ? 253 : 254)
    for index in others { result[index].value -= max(0, excess) }
    // A guessed priority may be below 1.
    let lack = 1 - (others.map { result[$0].value }.min() ?? 1)
    for index in result.indices {
      result[index].value = others.contains(index) ? min(254, result[index].value + max(0, lack)) : 254
    }
  }

  /// Reports weights that are too small to put a host's priority below that of another host.
  private mutating func noteUselessWeights() {
    let values = result.map(\.value).sorted(by: >)
    guard let leastWeight, values.count > 1, values[0] - leastWeight >= values[1] else { return }
    guard values[0] - leastWeight > values[1] else {
      return findings.append(
        Finding(
          .warning,
          at: bundle.instances.first?.place,
          word: "weight",
          "a check of \(quoted(bundle.name)) with the weight \(leastWeight) only makes the priorities equal; "
            + "keepalived does not fail over then, and Baton prefers the host with the greater address",
          advice: "make the weight greater if the check shall move the group"
        )
      )
    }
    findings.append(
      Finding(
        .warning,
        at: bundle.instances.first?.place,
        word: "weight",
        "a check of \(quoted(bundle.name)) with the weight \(leastWeight) causes no failover by itself: "
          + "the priorities are "
          + "\(values[0]) and \(values[1])",
        advice: "remove its `weight`, and a host where it fails gives the group up"
      )
    )
  }
}
