// Builds a cluster from the hosts. keepalived's actual behaviour counts, even where its file suggests otherwise.

import Base

/// Builds the cluster, and collects the findings for the report.
struct ClusterBuilder {
  let hosts: [ImportedHost]
  private(set) var cluster: ClusterFile
  var findings: [Finding] = []
  private(set) var takeovers: [Takeover] = []
  /// Each host's names for the interfaces of all groups. Unchanged names are included, because a renaming applies to
  /// all groups and could conflict with them.
  private var interfaceNames: [Int: [String: String]] = [:]

  init(hosts: [ImportedHost], _ options: ImportOptions) {
    self.hosts = hosts
    cluster = ClusterFile(name: options.name)
    let files = hosts.compactMap(\.file)
    cluster.nodes = hosts.map {
      ClusterFile.Node(name: $0.name, addresses: $0.addresses, bind: $0.bind, source: $0.file?.path)
    }
    cluster.startupDelay = longest(files.compactMap(\.startupDelay), as: "startup-delay", limit: .seconds(3600))
    cluster.carrierDelay = longest(files.compactMap(\.carrierDelay), as: "carrier-delay", limit: .seconds(60))
    cluster.isRealtime = files.contains(where: \.isRealtime)
    if options.keepsVRRP { refuseSyncGroups(files) }
    for bundle in Bundle.all(on: hosts, isApart: options.keepsVRRP) {
      var group = GroupBuilder(bundle: bundle, hosts: hosts)
      group.build(options)
      if options.keepsVRRP { group.keepVRRP() }
      findings += group.findings
      cluster.groups.append(group.result)
      rename(group.interfaces)
      takeovers += group.takeovers
    }
    let heartbeat: HeartbeatChoice? =
      options.keepsVRRP ? HeartbeatChoice(besideVRRP: takeovers) : HeartbeatChoice(replacing: takeovers)
    (cluster.interval, cluster.timeout) = (heartbeat?.interval, heartbeat?.timeout)
    nameGroups()
    addServices()
    noteUntracked()
    findings += HostDifferences.inCluster(hosts, keepsVRRP: options.keepsVRRP)
    for file in files { findings += KeepalivedControl.findings(in: file, readScript: options.readScript) }
  }

  private mutating func longest(_ delays: [Duration], as key: String, limit: Duration) -> Duration? {
    guard let delay = delays.max(), delay > limit else { return delays.max() }
    findings.append(Finding(.warning, at: nil, "`\(key)` is cut to Baton's limit of \(DurationText.format(limit))"))
    return limit
  }

  /// A group speaks as one virtual router. As several groups, the members would end up on different hosts.
  private mutating func refuseSyncGroups(_ files: [HostFile]) {
    for file in files {
      let names = Set<String>(file.instances.map(\.name))
      for group in file.syncGroups where Set(group.members).count(where: names.contains) > 1 {
        findings.append(
          Finding(
            .mistake,
            at: group.place,
            "the sync group \(quoted(group.name)) moves several virtual routers together, which Baton cannot do by VRRP",
            advice: Advertising.Obstacle.allAtOnce + "; its members, checks and scripts become one group then"
          )
        )
      }
    }
  }

  /// Records the hosts' own names for a group's interfaces, and reports conflicting ones.
  private mutating func rename(_ interfaces: [Int: [String: String]]) {
    for (host, names) in interfaces {
      for (name, own) in names.sorted(by: { $0.key < $1.key }) {
        if name != own { cluster.nodes[host].interfaces[name] = own }
        let known = interfaceNames[host, default: [:]].updateValue(own, forKey: name)
        guard let known, known != own else { continue }
        findings.append(
          Finding(
            .mistake,
            at: hosts[host].file?.instances.first?.place,
            "\(quoted(name)) would be both \(quoted(known)) and \(quoted(own)) on \(hosts[host].name)",
            advice: "give the interfaces the same names on all hosts"
          )
        )
      }
    }
  }

  /// Gives each group a unique name that consists of the characters that Baton allows.
  private mutating func nameGroups() {
    var names = UniqueNames()
    for index in cluster.groups.indices {
      cluster.groups[index].name = names.take(PlainName.make(of: cluster.groups[index].name, else: "group"))
    }
  }

  private mutating func addServices() {
    var services = ServiceBuilder(hosts: hosts, groups: cluster.groups)
    services.build()
    findings += services.findings
    cluster.groups = services.groups
    guard cluster.groups.contains(where: { !$0.services.isEmpty }) else { return }
    let names = hosts.compactMap(\.file).compactMap { file in
      file.syncInterface ?? file.instances.lazy.compactMap(\.syncInterface).first
    }
    cluster.connectionSync = names.first
    guard Set(names).count > 1 else { return }
    findings.append(
      Finding(
        .decision,
        at: hosts.first?.file?.instances.first?.place,
        word: "lvs_sync_daemon",
        "the balancers sync connections through \(alternatives(names.uniqued(), "and")), and `connection-sync` is one "
          + "name for all hosts",
        advice: "give the interfaces a common name (`ip link property add dev NAME altname sync0`), and write that"
      )
    )
  }

  /// Reports unused checks.
  private mutating func noteUntracked() {
    for file in hosts.compactMap(\.file) {
      let trackers = file.instances.flatMap(\.trackers) + file.syncGroups.flatMap(\.trackers)
      let byName: [String: [Tracker]] = Dictionary(grouping: trackers, by: \.name)
      for check in file.checks where !byName[check.name, default: []].contains(where: { $0.finds(check) }) {
        findings.append(
          Finding(
            .warning,
            at: check.place,
            word: "vrrp_script",
            "the check \(quoted(check.name)) is defined, and no instance tracks it, so keepalived never runs it",
            advice: "add it to `probes` if it was meant to count"
          )
        )
      }
    }
  }
}

extension Tracker {
  /// Whether this tracker refers to the check.
  func finds(_ check: Check) -> Bool {
    guard check.name == name else { return false }
    switch (kind, check.kind) {
    case (.script, .script), (.process, .process), (.file, .file): return true
    default: return false
    }
  }
}

/// Numbers the names that are taken already: `http`, `http-2`, `http-3`.
struct UniqueNames {
  private let stem: Int
  private var taken: Set<String> = []
  private var lastNumbers: [String: Int] = [:]

  /// - Parameter stem: How many characters of a name stand before a number.
  init(stem: Int = .max) { self.stem = stem }

  mutating func take(_ wanted: String) -> String {
    var name: String = wanted
    while !taken.insert(name).inserted {
      let start = String(wanted.prefix(stem))
      let number: Int = lastNumbers[start, default: 1] + 1
      lastNumbers[start] = number
      name = "\(start)-\(number)"
    }
    return name
  }
}

/// Names of groups and probes have letters, digits, `.`, `_` and `-`.
enum PlainName {
  static func make(of text: String, else other: String) -> String {
    let name = text.map { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) ? $0 : "-" }
    return name.isEmpty ? other : String(name.prefix(63))
  }
}
