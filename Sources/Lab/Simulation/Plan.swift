// The cluster that a history is about. It becomes configuration text, which the real reader reads: what the nodes get is
// what an operator could have written.

import Base
import ConfigFile
import Election
import Health
import Settings
import Synchronization

/// A cluster to simulate: hosts a, b, c, … of falling priority, groups web, web1, web2, …
package struct Plan: Hashable, Sendable {
  /// How many hosts there are, 2 to 7.
  package var nodes = 2
  /// How many paths there are between any two hosts, 1 to 3; path n runs over interface `ethn` of both.
  package var paths = 1
  /// The heartbeat interval, as it is announced.
  package var interval: Duration = .milliseconds(100)
  /// How many heartbeats are sent in an interval, though none within 10 ms. More than one is a file with `heartbeat.timeout`.
  package var beats = 1
  /// Whether the file has a `heartbeat.timeout` even so, which keeps it from adapting.
  package var isTimeoutFixed = false
  /// Whether the file sets neither the interval nor a timeout. `interval` must then be what the nodes announce.
  package var isHeartbeatDefault: Bool = false
  /// The groups' `ride-through`; nil for the default.
  package var rideThrough: Duration?
  package var groups = 1
  /// How many addresses each group has.
  package var addresses = 1
  /// Whether every second address of a group is on `eth1`, and not on `eth0`.
  package var isSpread = false
  /// How long an interface may be without a carrier.
  package var carrierDelay: Duration = .zero
  /// Whether a better host takes a group back.
  package var preempt = true
  /// How long it must have been well before.
  package var preemptDelay: Duration = .zero
  /// Whether each group has two probes: `http`, whose failure forbids the group, and `load`, which costs 80 points.
  package var hasProbes = false
  /// Makes `http` the only probe, with default settings and the real schedule. It needs `hasProbes`, and asks port 80,
  /// which gives the group the default drain.
  package var defaultProbe: DefaultProbe?
  /// Whether `load` joins it, as a probe of something outside the host, such as its router.
  package var hasSecondProbe: Bool = false
  /// Makes that probe a host check.
  var hostCheck: HostCheck?
  /// Whether `http` costs 80 points instead of the group.
  package var hasWeight: Bool = false
  /// Whether it has `when-full: fail`.
  package var failsWhenFull: Bool = false
  package var debounce: Duration = .zero
  /// Whether `http` asks a database whether it is primary, and is the only probe. It needs `preempt` off and `drop`.
  package var followsPrimary: Bool = false
  /// What its databases know of promotions.
  package var evidence = Databases.Evidence.uptime
  /// Whether the hosts also probe each other's services, and how the verdicts combine.
  package var peers: PeerRule?
  package var whenAllFail: GroupSettings.WhenAllFail = .keep
  /// Whether the kernel keeps a lease gate.
  package var hasGate = true
  /// Whether a host that hears no master pings the VIPs.
  package var pingsVIP = false
  /// The groups' `drain`, and whether the file has it now.
  package var drain: Duration?
  package var isDrainOn: Bool = true
  /// Whether the addresses are on `lo`, and announced by BGP.
  package var isRouted: Bool = false
  /// How many routers each host has a session with.
  package var routers: Int = 1
  /// The hosts that neither send nor read the count of sessions, as with a file that lacks the group's `bgp`.
  package var uncounted: [Int] = []
  /// Whether every healthy host serves; it needs `isRouted`.
  package var isAnycast: Bool = false
  /// The hosts that get a group only by a manual handover.
  package var manual: [Int] = []
  /// The lists of the hosts whose files have been edited since, by host.
  var manualFiles: [Int: [Int]] = [:]
  /// Whether a master needs a majority of the hosts, and whether the last of them is a mere witness.
  package var hasQuorum = false
  package var hasWitness = false
  /// Whether only every second group needs a majority.
  package var isMixed = false
  /// What becomes of groups while the arbiter outside of the cluster is away; nil where there is none.
  package var arbiterLoss: ArbiterLoss?
  /// Whether each group has all hooks.
  package var hasHooks = false
  /// Whether each group has a `master` hook that may take long.
  package var hasMasterHook: Bool = false
  /// Whether each group has such a hook for every state, with `run-hooks: when-final`.
  package var hasFinalHooks: Bool = false
  /// Counts edits that change no setting.
  var comments: Int = 0
  /// Whether the groups have other names: new-web, new-web1, …
  package var hasNewNames = false
  /// Whether the last address of each group but the last is in the next one.
  package var hasMovedAddresses = false
  /// Priorities that differ from 200, 170, 140, …, by host; 0 for one that takes no part.
  package var priorities: [Int: Int] = [:]
  /// Hosts whose names are misspelt in the others' files, so that they are strangers there.
  package var strangers: Set<Int> = []
  /// How long a host that begins only listens while it has not heard everybody.
  package var startupDelay: Duration = .zero

  /// An `http` probe holds a connection, and so bypasses `fall` when the service dies. A `tcp` probe only counts.
  package enum DefaultProbe: String, Hashable, Sendable, CaseIterable { case http, tcp }

  /// While a `disk` is `erring`, it only lacks space.
  enum HostCheck: String, Hashable, Sendable, CaseIterable {
    case gateway, disk

    var keys: String { self == .disk ? "disk: /var/log, free: 10%" : "gateway: 10.1.0.254" }
  }

  package init() {}

  /// The hosts' names.
  package static let names = ["a", "b", "c", "d", "e", "f", "g"]

  /// How long a hook may take.
  package static let hookTimeout = Duration.milliseconds(400)
  /// How long after a hook the manual lets a service fail without consequence.
  static let hookGrace: Duration = .seconds(3)

  /// A group's name.
  package static func groupName(_ index: Int) -> String { index == 0 ? "web" : "web\(index)" }

  package var groupNames: [String] { (0..<groups).map(name(of:)) }

  private func name(of group: Int) -> String { (hasNewNames ? Self.newName : "") + Self.groupName(group) }

  private static let newName = "new-"

  /// The position of a group, by any name that it has had.
  func position(of group: String) -> Int? {
    let name = group.hasPrefix(Self.newName) ? group.dropFirst(Self.newName.count) : group[...]
    return (0..<groups).first { Self.groupName($0) == name }
  }

  /// The identity that a group had first.
  static func id(of group: WireID) -> WireID { firstIDs[group] ?? group }

  private static let firstIDs = Dictionary(
    uniqueKeysWithValues: (0..<100).map { (WireID(name: newName + groupName($0)), WireID(name: groupName($0))) }
  )

  /// Whether a group needs a majority.
  package func hasQuorum(_ group: Int) -> Bool { hasQuorum && (!isMixed || group.isMultiple(of: 2)) }

  /// The addresses of a group.
  private func addresses(of group: Int) -> [String] {
    let own = { (group: Int) in
      (0..<addresses).map {
        "10.2.\(group).\($0 + 10)" + (isRouted ? "/32 on lo" : "/24 on eth\(isSpread ? $0 % 2 : 0)")
      }
    }
    guard hasMovedAddresses, addresses > 1 else { return own(group) }
    let kept = group < groups - 1 ? own(group).dropLast() : own(group)[...]
    return (group > 0 ? own(group - 1).suffix(1) : []) + kept
  }

  func priority(of host: Int) -> Int {
    priorities[host] ?? (hasWitness && host == nodes - 1 ? 0 : 200 - 30 * host)
  }

  /// Orders the hosts: the priority decides, and the higher address breaks a tie.
  func rank(of host: Int) -> (priority: Int, index: Int) { (priority(of: host), host) }

  /// The host of the highest rank.
  var best: Int { (0..<nodes).max { rank(of: $0) < rank(of: $1) } ?? 0 }

  /// The hosts that can become master.
  var members: [Int] { (0..<nodes).filter { priority(of: $0) > 0 } }

  /// The name of a host in another one's file.
  private func name(of node: Int, for host: Int) -> String {
    strangers.contains(node) && node != host ? Self.names[node] + "x" : Self.names[node]
  }

  func manualHosts(for host: Int) -> [Int] { manualFiles[host] ?? manual }

  /// The time between two heartbeats.
  private var pace: Duration { min(max(interval / beats, .milliseconds(10)), interval) }

  /// Whether the nodes have a fixed timeout, which cannot be shorter than 10 ms.
  var hasTimeout: Bool {
    if isHeartbeatDefault { return interval > ClusterSettings.defaultInterval }
    return (pace < interval || isTimeoutFixed) && interval * 7 / 4 >= .milliseconds(10) && interval <= .seconds(10)
  }

  /// Whether the nodes send several heartbeats in the interval that they announce.
  var hasLongTimeout: Bool { hasTimeout && (isHeartbeatDefault || beats > 1) }

  /// Takes the interval out of the file, if that gives the nodes a longer timeout.
  mutating func adoptDefaultTimeout() {
    var plain: Plan = self
    plain.isHeartbeatDefault = true
    guard let settings = try? plain.settings().first, settings.timeout != nil else { return }
    (isHeartbeatDefault, interval) = (true, settings.timing.interval)
  }

  private var heartbeatLine: String {
    let times: String = hasTimeout ? "\(pace.spelled), timeout: \((interval * 7 / 4).spelled)" : interval.spelled
    let keys: [String] = (isHeartbeatDefault ? [] : ["interval: \(times)"]) + (pingsVIP ? [] : ["ping-vip: false"])
    return keys.isEmpty ? "" : "heartbeat: { \(keys.joined(separator: ", ")) }"
  }

  /// The configuration file of a host.
  func text(for host: Int) -> String {
    var lines = ["cluster: simulated", "key-file: key", heartbeatLine]
    if startupDelay > .zero { lines.append("startup-delay: \(startupDelay.spelled)") }
    if carrierDelay > .zero { lines.append("carrier-delay: \(carrierDelay.spelled)") }
    lines.append("safety: \(hasQuorum && !isMixed ? "quorum" : "available")")
    if let arbiterLoss, hasQuorum {
      lines += ["arbiter: { etcd: { endpoints: [10.9.0.1] } }", "on-arbiter-loss: \(arbiterLoss.rawValue)"]
    }
    let sessions: [String] = (0..<routers).map { "{ address: 10.1.0.\(254 - $0), as: 65000 }" }
    if isRouted { lines.append("bgp: { as: 65001, peers: [\(sessions.joined(separator: ", "))] }") }
    lines += ["gate: \(hasGate ? "on" : "off")", "nodes:"]
    for node in 0..<nodes {
      let addresses = (0..<paths).map { "10.1.\($0).\(node + 1)" }.joined(separator: ", ")
      lines.append("  \(name(of: node, for: host)): { addresses: [\(addresses)] }")
    }
    lines.append("groups:")
    for group in 0..<groups {
      let addresses = addresses(of: group).joined(separator: ", ")
      let priorities = members.map { "\(name(of: $0, for: host)): \(priority(of: $0))" }.joined(separator: ", ")
      lines += [
        "  \(name(of: group)):",
        "    virtual-addresses: [\(addresses)]",
        "    priority: { \(priorities) }",
      ]
      lines +=
        isAnycast ? ["    mode: anycast"] : ["    preempt: \(preempt)", "    preempt-delay: \(preemptDelay.spelled)"]
      if isMixed, hasQuorum(group) { lines.append("    safety: quorum") }
      if isRouted { lines.append("    bgp: true") }
      let manual: [Int] = manualHosts(for: host)
      if !manual.isEmpty {
        lines.append("    handover-only: [\(manual.map { name(of: $0, for: host) }.joined(separator: ", "))]")
      }
      if let rideThrough { lines.append("    ride-through: \(rideThrough.spelled)") }
      if let drain, isDrainOn { lines.append("    drain: \(drain.spelled)") }
      if whenAllFail != (isAnycast ? .drop : .keep) { lines.append("    when-all-fail: \(whenAllFail.rawValue)") }
      if hasFinalHooks { lines.append("    run-hooks: when-final") }
      lines += hookLines + probeLines
    }
    return lines.joined(separator: "\n") + "\n"
  }

  private var hookLines: [String] {
    let hooks: [String] = Hook.allCases.compactMap { hook in
      if hasMasterHook, hook == .master || (hasHooks || hasFinalHooks) && [.backup, .fault].contains(hook) {
        return "\(hook.rawValue): { command: /bin/hook, timeout: 30s }"
      }
      return hasHooks ? "\(hook.rawValue): /bin/hook" : nil
    }
    return hooks.isEmpty
      ? [] : ["    hooks: { \(hooks.joined(separator: ", ")), timeout: \(Self.hookTimeout.spelled) }"]
  }

  private var probeLines: [String] {
    guard hasProbes else { return [] }
    let options: String =
      (hasWeight ? ", weight: -80" : "") + (debounce > .zero ? ", debounce: \(debounce.spelled)" : "")
      + (failsWhenFull ? ", when-full: fail" : "")
    let second: String = hasSecondProbe ? ", load: { \(hostCheck?.keys ?? "tcp: 10.1.0.254:81") }" : ""
    if followsPrimary {
      return [
        "    probes: { http: { redis: 127.0.0.1:6379, role: primary, interval: \(probeInterval.spelled)\(options) }\(second) }"
      ]
    }
    if let defaultProbe {
      let target: String = defaultProbe == .http ? "http://127.0.0.1/" : "127.0.0.1:80"
      return ["    probes: { http: { \(defaultProbe.rawValue): \"\(target)\"\(options) }\(second) }"]
    }
    let rhythm: String =
      "interval: \(probeInterval.spelled), rise: 2, fall: 2" + (peers.map { ", peers: \($0.rawValue)" } ?? "")
    return [
      "    probes:",
      "      http: { tcp: 127.0.0.1:8080, \(rhythm) }",
      "      load: { tcp: 127.0.0.1:81, \(rhythm)\(isAnycast ? "" : ", weight: -80") }",
    ]
  }

  /// Edits the file.
  mutating func change(_ change: Command.Change) {
    switch change {
    case .comment: comments += 1
    case .priority(let node, let priority): priorities[node] = priority
    case .interval(let interval): (self.interval, isHeartbeatDefault) = (interval, false)
    case .preempt(let isOn): preempt = isOn
    case .addresses(let count): addresses = min(max(count, 1), 3)
    case .groups(let count): groups = min(max(count, 1), 4)
    case .quorum(let isOn): hasQuorum = isOn
    case .routers(let count): routers = max(count, 1)
    case .anycast(let isOn): isAnycast = isOn
    case .drain(let isOn): isDrainOn = isOn
    case .names(let areNew): hasNewNames = areNew
    case .manual(let host, let listed): manualFiles[host] = listed
    case .moved(let areMoved): hasMovedAddresses = areMoved
    case .node(let node, let isKnown): if isKnown { strangers.remove(node) } else { strangers.insert(node) }
    }
  }

  /// Whether any file of this history may have a drain. It is cheap enough to ask at every step.
  var mayDrain: Bool { drain != nil || defaultProbe != nil }

  /// The time of the default drain, if the file gives it to a group.
  var defaultDrain: Duration? {
    guard defaultProbe != nil, let groups = (try? settings())?.first?.groups else { return nil }
    return groups.contains(where: \.delivery.drainsByDefault) ? DefaultDrain.time : nil
  }

  /// How often probes come to a result.
  var probeInterval: Duration { defaultProbe == nil ? max(.milliseconds(200), interval / 2) : .seconds(1) }

  /// How much longer a hook's grace lasts for what peers report: `rise` attempts with their jitter, and a heartbeat.
  var reportLag: Duration { peers == nil ? .zero : probeInterval.scaled(by: 1.1) * 2 + interval }

  /// What each host makes of the configuration. Most plans come again and again, so what was read is kept.
  func settings() throws(ConfigurationErrors) -> [ClusterSettings] {
    if let known = Self.read.withLock({ $0[self] }) { return known }
    var all: [ClusterSettings] = []
    for host in 0..<nodes { all.append(try configuration(of: host).settings) }
    Self.read.withLock { read in
      if read.count >= Self.readLimit { read.removeAll() }
      read[self] = all
    }
    return all
  }

  private static let read = Mutex<[Plan: [ClusterSettings]]>([:])
  private static let readLimit = 4096

  /// The cluster as one of its hosts reads it.
  package func configuration(of host: Int) throws(ConfigurationErrors) -> NodeConfiguration {
    try NodeConfiguration.parse(text: text(for: host), fileName: "simulated.yaml", hostName: Self.names[host])
  }
}

extension Duration {
  /// The duration as both the configuration and scenarios spell it: a whole number of the largest unit that fits.
  package var spelled: String {
    let value = nanoseconds
    for (unit, size) in [("s", 1_000_000_000), ("ms", 1_000_000), ("us", 1_000)] as [(String, Int64)]
    where value % size == 0 {
      return "\(value / size)\(unit)"
    }
    return "\(value)ns"
  }

  /// Reads what `spelled` writes; nil when it is something else.
  package init?(spelled text: some StringProtocol) {
    for (unit, size) in [("ms", 1_000_000), ("us", 1_000), ("ns", 1), ("s", 1_000_000_000)] as [(String, Int64)]
    where text.hasSuffix(unit) {
      guard let value = Double(text.dropLast(unit.count)) else { return nil }
      self = .nanoseconds(Int64(value * Double(size)))
      return
    }
    return nil
  }
}
