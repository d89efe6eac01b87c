// Validates a new configuration for a running agent. A reload applies all of it or nothing.

import Base
import ConfigFile
import Control
import Election
import Settings
import System
import Wire

/// A configuration and its keys, loaded and validated.
struct LoadedConfiguration: Sendable {
  var configuration: NodeConfiguration
  let keys: KeyRing
  /// The path of the configuration file.
  var path = ""
  /// The raw keys from the key file, kept to detect whether that file has changed.
  var secrets: [SharedKey] = []
  /// Nil where actions are off.
  var actionToken: ActionToken?
  var passwords = BGPPasswords()

  var cluster: String { configuration.settings.cluster }

  /// Reads the configuration and its key file, and looks at the other files that it names.
  ///
  /// - Parameters:
  ///   - isLenient: Whether wrong owners and modes are only warnings, for compatibility with release 0.1.0, which could
  ///     not check a witness's files under systemd.
  ///   - findKey: Maps the key path in the configuration to the file that is actually read.
  /// - Throws: All errors found in the files.
  static func load(
    path: String,
    hostName: String,
    isLenient: Bool = false,
    findKey: (String) -> String = { $0 }
  ) throws(ConfigurationErrors) -> LoadedConfiguration {
    var configuration = try NodeConfiguration.load(path: path, hostName: hostName)
    configuration.keyFile = findKey(configuration.keyFile)
    try ProbeFiles.check(configuration)
    configuration.warnings += ProbeFiles.passwordWarnings(configuration) + ProbeFiles.symlinkWarnings(configuration)
    // Check permissions first: the helper refuses to open an untrusted file, and cannot say why.
    let diagnostics = HostFiles.check(configuration, at: path).map { isLenient ? $0.asWarning : $0 }
    guard diagnostics.allSatisfy({ $0.severity == .warning }) else { throw ConfigurationErrors(diagnostics) }
    configuration.warnings += diagnostics
    let keys: [SharedKey]
    do throws(ConfigurationErrors) {
      keys = try KeyFile.load(path: configuration.keyFile)
    } catch {
      guard isLenient, let file = try? FileContent(path: configuration.keyFile, limit: KeyFile.maximumSize) else {
        throw error
      }
      keys = try KeyFile.parse(bytes: file.bytes, fileName: configuration.keyFile)
      configuration.warnings += error.diagnostics.map(\.asWarning)
    }
    guard let ring = KeyRing(keys) else {
      throw ConfigurationErrors([
        Diagnostic(
          file: configuration.keyFile,
          position: .wholeFile,
          severity: .error,
          message: "two keys have the same id",
          suggestion: "give each key an id of its own"
        )
      ])
    }
    if configuration.openFiles > FileLimit.current {
      configuration.warnings.append(
        Diagnostic(
          file: path,
          position: .wholeFile,
          severity: .warning,
          message: "up to \(configuration.openFiles) files may be open at once, and the limit is \(FileLimit.current)",
          suggestion: "raise LimitNOFILE= of the service; probes that cannot run have no result"
        )
      )
    }
    let token: ActionToken? = try ActionToken.load(for: configuration)
    return LoadedConfiguration(
      configuration: configuration,
      keys: ring,
      path: path,
      secrets: keys,
      actionToken: token,
      passwords: try BGPPasswords.load(for: configuration)
    )
  }

  /// Returns the path of a file that differs from the running configuration, or nil. Comments and layout are ignored.
  func changedFile(from running: LoadedConfiguration) -> String? {
    var own: NodeConfiguration = configuration
    own.warnings = running.configuration.warnings
    own.places = running.configuration.places
    if own != running.configuration { return path }
    if actionToken != running.actionToken { return configuration.actionTokenFile }
    if let file: String = passwords.changedFile(from: running.passwords) { return file }
    return secrets == running.secrets ? nil : configuration.keyFile
  }

  /// Names what differs from a running configuration, in at most a dozen phrases and a count.
  func changes(from running: LoadedConfiguration) -> [String] {
    var changes: [String] = []
    if secrets != running.secrets { changes.append("changed the keys") }
    if actionToken != running.actionToken { changes.append("changed the action token") }
    if passwords.changedFile(from: running.passwords) != nil { changes.append("changed a BGP password") }
    changes += configuration.changes(from: running.configuration)
    if changes.isEmpty, changedFile(from: running) != nil { return ["changed the order, or another node's settings"] }
    let limit = 12
    return changes.count > limit ? changes.prefix(limit) + ["and \(changes.count - limit) more"] : changes
  }

  /// Returns the changed settings that need a restart; empty if a reload can apply all changes.
  func changesThatNeedRestart(from running: NodeConfiguration) -> [String] {
    ConfigurationChange(from: running, to: configuration).needingRestart
  }

  /// Returns the added and removed nodes if a cluster with quorum changes more than one at once; otherwise empty. Until
  /// all hosts have reloaded, an old and a new majority might be disjoint, and each elect a master.
  func votersChangedAtOnce(from running: NodeConfiguration) -> [String] {
    let old = running.settings
    let new = configuration.settings
    guard old.hasQuorum, new.hasQuorum else { return [] }
    let changed = Set(old.nodes.map(\.name)).symmetricDifference(new.nodes.map(\.name)).sorted()
    return changed.count > 1 ? changed : []
  }

  /// If this reload changes the voters, returns the peers not known to have loaded the previous change; otherwise
  /// empty. Those peers may still count votes among an even older set of nodes.
  ///
  /// - Parameter heard: The other nodes, by their names.
  func votersBehind(_ running: NodeConfiguration, _ heard: [String: HeardNode]) -> [String] {
    let old = running.settings
    let new = configuration.settings
    let names = Set(old.nodes.map(\.name)).intersection(new.nodes.map(\.name)).subtracting([old.node.name])
    guard old.hasQuorum, new.hasQuorum, Set(old.nodes.map(\.name)) != Set(new.nodes.map(\.name)) else { return [] }
    let known = [old.fingerprint, new.fingerprint]
    return names.filter { !known.contains(heard[$0]?.fingerprint ?? 0) }.sorted()
  }

  /// Returns the live peers that this configuration no longer lists. Both sides would ignore each other and could
  /// serve.
  func aliveAndLeftOut(_ heard: [String: HeardNode]) -> [String] {
    let names = Set(configuration.settings.nodes.map(\.name))
    return heard.filter { $0.value.isAlive && !names.contains($0.key) }.keys.sorted()
  }

  /// Whether the live nodes form a majority under the running configuration, but would not under this one.
  func losesMajority(of running: NodeConfiguration, _ heard: [String: HeardNode]) -> Bool {
    let old = running.settings
    let new = configuration.settings
    guard old.hasQuorum, new.hasQuorum, old.arbiter == nil, new.arbiter == nil else { return false }
    let alive = { (settings: ClusterSettings) in
      settings.nodes.count { $0.name == settings.node.name || heard[$0.name]?.isAlive == true }
    }
    return alive(old) >= old.majority && alive(new) < new.majority
  }

  /// Describes a change of the arbiter that is unsafe to roll out host by host under quorum; nil if there is none.
  func changeOfArbiter(from running: NodeConfiguration) -> String? {
    ConfigurationChange(from: running, to: configuration).ofArbiter
  }

  /// Returns how many groups are renamed or take addresses from others, and the heartbeat interval that this needs, if
  /// the reload could cost the lease; otherwise nil. Both hosts follow each such address in one step while their files
  /// differ.
  func tooManyRegrouped(from running: NodeConfiguration) -> (count: Int, interval: Duration)? {
    let groups = configuration.settings.groups.count
    guard groups > Pacer.mostAtOnce else { return nil }
    let owners = running.settings.owners
    let count = configuration.settings.groups.count { group in
      group.virtualAddresses.contains { owners[$0.identity].map { $0.name != group.name } ?? false }
    }
    guard count > Self.mostRegrouped else { return nil }
    // This estimates the time on a slow host, including the heartbeats before and after the reload.
    let needed = Duration.microseconds(100) * count + .microseconds(20) * groups
    let interval = min(running.settings.timing.interval, configuration.settings.timing.interval)
    return needed > interval ? (count, needed) : nil
  }

  /// Up to this many renamed or regrouped groups add negligible time to a reload.
  private static let mostRegrouped = 100

  /// Returns why this configuration cannot replace the running one, or nil if it can. A risk is named before the need
  /// for a restart, because an operator who is told to restart will do so.
  func obstacle(inPlaceOf running: NodeConfiguration, _ heard: () -> [String: HeardNode]) -> UnappliedFile? {
    let heard: [String: HeardNode] = heard()
    let changes: [String] = changesThatNeedRestart(from: running)
    let risk: String? = partition(from: running, heard) ?? riskToMajority(of: running, heard)
    if let reason = risk ?? (changes.isEmpty ? riskOnHost(of: running) : nil) {
      return UnappliedFile(path: path, cause: .unsafe, reason: reason)
    }
    guard !changes.isEmpty else { return nil }
    let reason = "\(changes.joined(separator: ", ")) cannot change while batond runs; restart it"
    return UnappliedFile(path: path, cause: .needsRestart, reason: reason)
  }

  /// Returns a refusal if restarting with this configuration would cut this node off from its live peers.
  private func partition(from running: NodeConfiguration, _ heard: [String: HeardNode]) -> String? {
    let changes: [String] = ConfigurationChange(from: running, to: configuration).cuttingOffPeers
    let alive: [String] = heard.filter(\.value.isAlive).keys.sorted()
    guard !changes.isEmpty, !alive.isEmpty else { return nil }
    return
      "\(changes.joined(separator: ", ")) cannot change while batond runs, and a restart would cut this node off from "
      + "\(alive.joined(separator: " and ")), which risks split brain; correct a typo, or stop batond on all nodes first"
  }

  private func riskToMajority(of running: NodeConfiguration, _ heard: [String: HeardNode]) -> String? {
    let voters = votersChangedAtOnce(from: running)
    if !voters.isEmpty {
      return
        "this reload adds or removes several voters (\(voters.joined(separator: ", "))), which risks split brain; "
        + "unless a name is mistyped, add or remove one node at a time, and reload every host after each step"
    }
    if let change = changeOfArbiter(from: running) {
      return
        "\(change), which risks split brain until all hosts have reloaded; write `safety: available` in place "
        + "of `arbiter` and reload every host, then make the change and reload every host, and then write `arbiter` again"
    }
    let alive = aliveAndLeftOut(heard)
    if !alive.isEmpty {
      let names = alive.joined(separator: " and ")
      return
        "\(names) \(alive.count == 1 ? "is" : "are") still running but no longer listed, which risks split brain; "
        + "stop batond there first, or correct the name"
    }
    if losesMajority(of: running, heard) {
      return
        "too few of its nodes are up to form a majority, so the VIPs would go down; write `safety: "
        + "available` and reload every host, then make "
        + "the change, and write `quorum` again when all nodes run"
    }
    let behind = votersBehind(running, heard)
    if !behind.isEmpty {
      return
        "a node is added or removed, and \(behind.joined(separator: " and ")) may not have loaded the previous change, "
        + "which risks split brain; reload batond there first, or remove a host that is gone for good"
    }
    return nil
  }

  private func riskOnHost(of running: NodeConfiguration) -> String? {
    if let (count, interval) = tooManyRegrouped(from: running) {
      return
        "\(count) groups are renamed or exchange addresses in one reload, which may cost the master its lease; change "
        + "\(Self.mostRegrouped) at a time and reload every host after each step, or first set the interval to \(interval.readable) or more on every host"
    }
    do throws(InstanceLockError) { try InstanceLock.checkAddresses(of: configuration.settings) } catch {
      return "\(error)"
    }
    return nil
  }
}
