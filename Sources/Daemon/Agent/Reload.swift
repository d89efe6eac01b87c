// A new configuration for a running agent: all of it comes into force, or nothing does.

import Base
import ConfigFile
import Control
import Election
import Settings
import System
import Wire

/// A configuration and its keys, read and found to be good.
struct LoadedConfiguration: Sendable {
  var configuration: NodeConfiguration
  let keys: KeyRing
  /// The file that it was read from.
  var path: String = ""
  /// What `keys` was made of, to tell whether the key file has changed.
  var secrets: [SharedKey] = []
  /// Nil where actions are off.
  var actionToken: ActionToken?
  var passwords = BGPPasswords()

  var cluster: String { configuration.settings.cluster }

  /// Reads the configuration and its key file, and looks at the other files that it names.
  ///
  /// - Parameters:
  ///   - isLenient: Whether wrong owners and modes are only warned of. Release 0.1.0 never saw those of a witness's
  ///     files under systemd.
  ///   - findKey: Where the file is that the configuration means by the path of its key.
  /// - Throws: Every mistake in either.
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

  /// The file that means something else than a running one; nil if neither does. Comments and layout mean nothing.
  func changedFile(from running: LoadedConfiguration) -> String? {
    var own: NodeConfiguration = configuration
    (own.warnings, own.places) = (running.configuration.warnings, running.configuration.places)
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
    let limit: Int = 12
    return changes.count > limit ? changes.prefix(limit) + ["and \(changes.count - limit) more"] : changes
  }

  /// What differs from a running configuration and cannot be changed while running; empty when all can.
  func changesThatNeedRestart(from running: NodeConfiguration) -> [String] {
    ConfigurationChange(from: running, to: configuration).needingRestart
  }

  /// The nodes that come or go, if that is more than one and a majority decides; else none. Until all hosts have read
  /// the new file, a majority of the old nodes and one of the new nodes might be disjoint, and each elect a master.
  func votersChangedAtOnce(from running: NodeConfiguration) -> [String] {
    let (old, new) = (running.settings, configuration.settings)
    guard old.hasQuorum, new.hasQuorum else { return [] }
    let changed = Set(old.nodes.map(\.name)).symmetricDifference(new.nodes.map(\.name)).sorted()
    return changed.count > 1 ? changed : []
  }

  /// The nodes not known to have read the last change, if another one comes or goes and a majority decides; else none.
  /// They may still count votes among the nodes before that.
  ///
  /// - Parameter heard: The other nodes, by their names.
  func votersBehind(_ running: NodeConfiguration, _ heard: [String: HeardNode]) -> [String] {
    let (old, new) = (running.settings, configuration.settings)
    let names = Set(old.nodes.map(\.name)).intersection(new.nodes.map(\.name)).subtracting([old.node.name])
    guard old.hasQuorum, new.hasQuorum, Set(old.nodes.map(\.name)) != Set(new.nodes.map(\.name)) else { return [] }
    let known = [old.fingerprint, new.fingerprint]
    return names.filter { !known.contains(heard[$0]?.fingerprint ?? 0) }.sorted()
  }

  /// The nodes that it knows no more and that are alive. Neither side would hear the other, and each could serve.
  func aliveAndLeftOut(_ heard: [String: HeardNode]) -> [String] {
    let names = Set(configuration.settings.nodes.map(\.name))
    return heard.filter { $0.value.isAlive && !names.contains($0.key) }.keys.sorted()
  }

  /// Whether it would leave those that are heard without the majority that they are.
  func losesMajority(of running: NodeConfiguration, _ heard: [String: HeardNode]) -> Bool {
    let (old, new) = (running.settings, configuration.settings)
    guard old.hasQuorum, new.hasQuorum, old.arbiter == nil, new.arbiter == nil else { return false }
    let alive = { (settings: ClusterSettings) in
      settings.nodes.count { $0.name == settings.node.name || heard[$0.name]?.isAlive == true }
    }
    return alive(old) >= old.majority && alive(new) < new.majority
  }

  /// What it changes that an arbiter cannot follow host by host, while a majority is needed; nil when nothing.
  func changeOfArbiter(from running: NodeConfiguration) -> String? {
    ConfigurationChange(from: running, to: configuration).ofArbiter
  }

  /// How many groups get addresses from others, or other names, if with thousands that would take longer than a lease
  /// has to spare; else nil. Both hosts follow each such address in one step, while their files differ.
  func tooManyRegrouped(from running: NodeConfiguration) -> (count: Int, interval: Duration)? {
    let groups = configuration.settings.groups.count
    guard groups > Pacer.mostAtOnce else { return nil }
    let owners = running.settings.owners
    let count = configuration.settings.groups.count { group in
      group.virtualAddresses.contains { owners[$0.identity].map { $0.name != group.name } ?? false }
    }
    guard count > Self.mostRegrouped else { return nil }
    // What a slow host takes, with the heartbeats before and after.
    let needed = Duration.microseconds(100) * count + .microseconds(20) * groups
    let interval = min(running.settings.timing.interval, configuration.settings.timing.interval)
    return needed > interval ? (count, needed) : nil
  }

  /// So many add little to a reload.
  private static let mostRegrouped = 100

  /// Why it cannot take the place of a running configuration; nil when it can. A risk is named before the need for a
  /// restart, because an operator who is told to restart will do so.
  func obstacle(inPlaceOf running: NodeConfiguration, _ heard: () -> [String: HeardNode]) -> UnappliedFile? {
    let heard: [String: HeardNode] = heard()
    let changes: [String] = changesThatNeedRestart(from: running)
    let risk: String? = partition(from: running, heard) ?? riskToMajority(of: running, heard)
    if let reason = risk ?? (changes.isEmpty ? riskOnHost(of: running) : nil) {
      return UnappliedFile(path: path, cause: .unsafe, reason: reason)
    }
    guard !changes.isEmpty else { return nil }
    let reason: String = "\(changes.joined(separator: ", ")) cannot change while batond runs; restart it"
    return UnappliedFile(path: path, cause: .needsRestart, reason: reason)
  }

  /// That the nodes which are alive would not hear this one after a restart.
  private func partition(from running: NodeConfiguration, _ heard: [String: HeardNode]) -> String? {
    let changes: [String] = changesThatNeedRestart(from: running).filter(
      ["cluster", "node", "heartbeat port"].contains
    )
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
