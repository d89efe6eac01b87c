// Checks become probes. A group has the same ones on all hosts.

import Base

struct ProbeBuilder {
  let bundle: Bundle
  let hosts: [ImportedHost]
  /// How much longer the failure of a check with a weight must last.
  var weightDelay: Duration = .zero
  private(set) var result: [ClusterFile.Probe] = []
  private(set) var findings: [Finding] = []
  /// What checks that pass add to the priority of each host.
  private(set) var raised: [Int: Int] = [:]
  private(set) var notifyPriorities = NotifyPriorities()
  private(set) var effects: Set<ProbeText.Effect> = []
  /// The interfaces of tracked addresses, which Baton watches without a probe.
  private let watched: Set<String>
  private let virtualAddresses: [IPAddress]
  /// The checks that have become probes, in the order of those probes.
  private var known: [Known] = []
  private var positions: [GroupTrackers.Key: Int] = [:]
  private var probeNames = UniqueNames(stem: 58)

  /// Comparing each unknown name with every check would take quadratic time in a generated file.
  private static let mostSuggestions: Int = 100

  private struct Known {
    let key: GroupTrackers.Key
    let settings: [Setting]
    /// The hosts that track it. The probe is that of the first one.
    var hosts: [Int]
  }

  init(bundle: Bundle, hosts: [ImportedHost], addresses: [ClusterFile.Address], mainInterface: String) {
    (self.bundle, self.hosts) = (bundle, hosts)
    virtualAddresses = addresses.map(\.address)
    watched = Set(addresses.filter(\.isTracked).map { $0.interface ?? mainInterface })
  }

  var leastWeight: Int? {
    effects.compactMap { effect -> Int? in if case .weight(let weight) = effect { weight } else { nil } }.min()
  }

  /// - Parameter interfaces: What each host calls the group's interfaces.
  mutating func build(interfaces: inout [Int: [String: String]]) {
    for host in bundle.members {
      let entries: [GroupTrackers.Entry] = GroupTrackers(bundle: bundle, host: host, file: hosts[host].file).entries
      pairInterfaces(entries, &interfaces[host, default: [:]])
      for entry in entries { add(entry, on: host, names: interfaces[host] ?? [:]) }
    }
    for probe in known {
      for host in bundle.members where !probe.hosts.contains(host) { noteMissing(probe, on: host) }
    }
    if result.count > 16 {
      findings.append(
        Finding(
          .mistake,
          at: bundle.instances.first?.place,
          "a group has at most 16 probes, and this one \(result.count)"
        )
      )
    }
  }

  /// Where one host tracks `eth1` and another `ens4` in its place, that is one interface with two names.
  private func pairInterfaces(_ entries: [GroupTrackers.Entry], _ names: inout [String: String]) {
    let own: [String] = entries.filter { $0.tracker.kind == .interface }.map(\.tracker.name).filter {
      !names.values.contains($0)
    }
    let others: [String] = known.filter { $0.key.kind == .interface }.map(\.key.name).filter { names[$0] == nil }
    let (unknown, missing): ([String], [String]) = (
      own.filter { !others.contains($0) }, others.filter { !own.contains($0) }
    )
    if unknown.count == missing.count { for (name, ownName) in zip(missing, unknown) { names[name] = ownName } }
    for name in own where !names.values.contains(name) && names[name] == nil { names[name] = name }
  }

  private mutating func add(_ entry: GroupTrackers.Entry, on host: Int, names: [String: String]) {
    var tracker: Tracker = entry.tracker
    if tracker.kind == .interface {
      let name: String = names.filter { $0.value == entry.tracker.name }.keys.min() ?? tracker.name
      guard !watched.contains(name) else { return }
      tracker = Tracker(kind: .interface, name: name, isReversed: tracker.isReversed, place: tracker.place)
    } else if entry.check == nil {
      return noteUndefined(tracker, on: host)
    }
    let user: String = hosts[host].file?.programUser ?? "root"
    var probe = ProbeText(tracker: tracker, check: entry.check, user: user, target: target(of: tracker))
    probe.build(weight: entry.weight, ignored: entry.ignored, weightDelay: weightDelay)
    findings += probe.findings
    raised[host, default: 0] += probe.raises
    let key = GroupTrackers.Key(kind: tracker.kind, name: tracker.name)
    let place: Int? = positions[key]
    let name: String =
      if let place { result[place].name } else { probeNames.take(PlainName.make(of: tracker.name, else: "check")) }
    notifyPriorities.add(entry, on: host, as: name, canFail: !probe.stoppedKeepalived)
    if let index = place {
      known[index].hosts.append(host)
      return compare(probe, with: known[index], on: host)
    }
    positions[key] = known.count
    known.append(Known(key: key, settings: probe.settings, hosts: [host]))
    effects.insert(probe.effect)
    result.append(ClusterFile.Probe(name: name, remark: probe.remark, settings: probe.settings))
  }

  private func target(of tracker: Tracker) -> CheckTarget {
    guard tracker.kind == .script else { return .unremarkable }
    let members: [ImportedHost] = bundle.members.map { hosts[$0] } + hosts.filter { $0.file == nil }
    return CheckTarget(ofScript: tracker.name, hosts: members, virtualAddresses: virtualAddresses)
  }

  private mutating func noteUndefined(_ tracker: Tracker, on host: Int) {
    findings.append(
      Finding(
        .warning,
        at: tracker.place,
        "the check \(quoted(tracker.name)) is tracked and defined nowhere, so keepalived ignores it",
        advice: didYouMean(tracker.name, among: hosts[host].file?.checks.prefix(Self.mostSuggestions).map(\.name) ?? [])
          ?? "define it, or remove the line"
      )
    )
  }

  /// Compares what the checks become, so that no setting is overlooked.
  private mutating func compare(_ probe: ProbeText, with first: Known, on host: Int) {
    let others = Set<Setting>(probe.settings).symmetricDifference(first.settings)
    guard !others.isEmpty else { return }
    let keys: String = alternatives(Set(others.map(\.key)).sorted(), "and")
    findings.append(
      Finding(
        .warning,
        at: probe.tracker.place,
        "the check \(quoted(first.key.name)) is not the same on all hosts: on \(hosts[host].name) it differs in \(keys)",
        advice: "Baton's file has that of \(hosts[first.hosts[0]].name); check that it works on the others"
      )
    )
  }

  private mutating func noteMissing(_ probe: Known, on host: Int) {
    findings.append(
      Finding(
        .warning,
        at: bundle.instances(on: host).first?.place,
        "the check \(quoted(probe.key.name)) is not tracked on \(hosts[host].name), and \(hosts[probe.hosts[0]].name) tracks it",
        advice: "in Baton it counts on all hosts of the group; check that it passes on \(hosts[host].name), too"
      )
    )
  }
}

extension HostFile {
  /// The default user for checks and hooks.
  var programUser: String { scriptUser ?? (isStrictAboutPrograms ? "keepalived_script" : "root") }
}
