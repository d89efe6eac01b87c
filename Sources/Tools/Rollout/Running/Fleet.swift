// The hosts of a run: connects to them, locks them, and asks each what it has.

import Base
import ConfigFile
import Control
import Settings
import System

/// The connections of one run. The hosts stay locked for as long as it lives.
final class Fleet {
  private let console: any Console
  private let options: RolloutOptions
  /// A renamed node has two names at one address.
  private var byAddress: [String: any RemoteHost] = [:]
  private var byNode: [String: any RemoteHost] = [:]
  /// Nodes that leave the cluster and cannot be reached.
  private(set) var lost: Set<String> = []
  /// The hosts share one timeout, since another run locks them all.
  private var lockedOutSince: Duration?

  /// This exceeds the time for which a host keeps the lock of a dead connection.
  private static let lockTimeout: Duration = .seconds(ShellSession.idleTimeout + 10)

  init(_ console: any Console, _ options: RolloutOptions) { (self.console, self.options) = (console, options) }

  func host(_ node: String) throws(RolloutError) -> any RemoteHost {
    guard let host = byNode[node] else { throw RolloutError(.unreachable, "there is no connection to \(node)") }
    return host
  }

  /// The first survey of a run. It refuses what a later one must accept, so that a rollback can go on.
  func open(_ target: ClusterFile) throws(RolloutError) -> ClusterState {
    let cluster: ClusterState = try survey(for: target)
    try checkNames(in: target)
    let peers: [UnsupportedRelease] = cluster.running.flatMap { $0.daemon?.unsupportedPeers ?? [] }
    if let error = RolloutError.combining(peers.uniqued().map { RolloutError($0) }) { throw error }
    return cluster
  }

  /// Reads the state of the file's nodes, of their daemons' peers, and of all nodes that this run has connected to before.
  func survey(for target: ClusterFile) throws(RolloutError) -> ClusterState {
    var obstacles: [RolloutError] = []
    // Runs that lock in the same order do not wait for each other forever.
    for node in target.settings.nodes.sorted(by: { $0.name < $1.name }) where !options.skipped.contains(node.name) {
      do throws(RolloutError) {
        try connect(node.name, at: node.addresses.first.map { "\($0)" } ?? node.name)
      } catch {
        obstacles.append(error)
      }
    }
    var states: [HostState] = []
    var seen: Set<String> = []
    while let node = Set(byNode.keys).subtracting(seen).min() {
      seen.insert(node)
      do throws(RolloutError) {
        let state: HostState = try HostSurvey(host: try host(node), node: node, target: target).state()
        states.append(state)
        for (name, peer) in (state.daemon?.peers ?? [:]).sorted(by: { $0.key < $1.key })
        where !target.names.contains(name) {
          try connect(leaving: name, peer)
        }
      } catch {
        obstacles.append(error)
      }
    }
    if let error = RolloutError.combining(obstacles.uniqued()) { throw error }
    return ClusterState(try withKeys(states, target))
  }

  /// Needs a survey, which finds the nodes that leave.
  private func checkNames(in target: ClusterFile) throws(RolloutError) {
    let known: Set<String> = target.names.union(byNode.keys).union(lost)
    if let unknown = options.named.union(options.skipped).subtracting(known).min() {
      let hint: String = choices(for: unknown, among: known.sorted(), "the nodes")
      throw RolloutError(.failed, "there is no node \(quoted(unknown))", hint: hint)
    }
    guard !byNode.isEmpty else { throw RolloutError(.failed, "--skip leaves no node") }
  }

  private func connect(leaving node: String, _ peer: DaemonState.Peer) throws(RolloutError) {
    do throws(RolloutError) {
      if options.skipped.contains(node) || lost.contains(node) {
        throw RolloutError(.unreachable, "\(node) leaves the cluster, but still runs", hint: "stop it there first")
      }
      try connect(node, at: peer.address)
    } catch {
      guard error.kind == .unreachable, !peer.isAlive else { throw error }
      lost.insert(node)
    }
  }

  private func connect(_ node: String, at address: String) throws(RolloutError) {
    guard byNode[node] == nil else { return }
    if byAddress[address] == nil {
      let host: any RemoteHost = try console.connect(to: node, at: address)
      try lock(host, node)
      byAddress[address] = host
    }
    byNode[node] = byAddress[address]
  }

  private func lock(_ host: any RemoteHost, _ node: String) throws(RolloutError) {
    var hasTold: Bool = false
    while let holder = try host.lock(for: options.owner) {
      let began: Duration = lockedOutSince ?? console.now
      lockedOutSince = began
      guard console.now - began < Self.lockTimeout else {
        throw RolloutError(
          .failed,
          "\(node) is locked by another run: \(holder)",
          hint: "try again when that has ended"
        )
      }
      if !hasTold, console.now - began > .seconds(1) {
        console.say("Waiting for another run on \(node): \(holder)")
        hasTold = true
      }
      console.sleep(.milliseconds(250))
    }
  }

  /// Reads the key files that any host's configuration names: the one in force may be known only from another host.
  private func withKeys(_ states: [HostState], _ target: ClusterFile) throws(RolloutError) -> [HostState] {
    let files: [ClusterFile] = [target] + states.flatMap { [$0.disk?.content, $0.record?.content].compactMap(\.self) }
    var result: [HostState] = states
    for (index, state) in states.enumerated() {
      for path in Set(files.map { state.place.keyPath($0.keyFile) }) {
        result[index].keyFiles[path] = try host(state.node).read(path).map(StoredKeys.init)
      }
    }
    return result
  }
}

/// Finds a node's files and daemon on its host.
private struct HostSurvey {
  let host: any RemoteHost
  let node: String
  let target: ClusterFile

  private var cluster: String { target.settings.cluster }

  func state() throws(RolloutError) -> HostState {
    if let version = try host.version(), let release = UnsupportedRelease(node: node, version: version) {
      throw RolloutError(release)
    }
    let (witness, foreignKeyPaths) = try witnessPlace()
    let (server, voter): (DaemonState?, DaemonState?) = (try host.daemon(at: .server), try host.daemon(at: witness))
    let isOwn = { (daemon: DaemonState?) -> Bool in daemon?.cluster == cluster && daemon?.node == node }
    let hasWitnessFile: Bool = try host.missing([witness.path]).isEmpty
    let isWitness: Bool = isOwn(voter) || !isOwn(server) && target.node(node)?.isWitness ?? hasWitnessFile
    let (place, daemon): (DaemonLocation, DaemonState?) = isWitness ? (witness, voter) : (.server, server)
    var state = HostState(node: node, hostName: try host.hostName(), place: place)
    if target.names.contains(node) { try checkIdentity(state.hostName, daemon) }
    // If the host of a leaving node now runs another node, its files and daemon must be left alone.
    guard daemon == nil || isOwn(daemon) || target.names.contains(node) else { return state }
    state.daemon = isOwn(daemon) ? daemon : nil
    state.disk = try host.read(place.path).map(StoredConfiguration.init)
    if state.daemon != nil { state.unapplied = try host.unappliedFiles(at: place) }
    state.record = try host.read(place.recordPath).map(StoredConfiguration.init)
    state.foreignKeyPaths = isWitness ? foreignKeyPaths : []
    // A host that has left may serve another cluster by now.
    if !target.names.contains(node), state.disk?.content?.settings.cluster != cluster { state.disk = nil }
    return state
  }

  private func checkIdentity(_ hostName: String, _ daemon: DaemonState?) throws(RolloutError) {
    if let daemon, daemon.cluster != cluster {
      throw RolloutError(
        .failed,
        "\(node) runs the cluster \(quoted(daemon.cluster)), and this file is for \(quoted(cluster))",
        hint:
          "to rename a cluster, stop batond and baton-witness on all hosts, which takes the VIPs down, and apply it then"
      )
    }
    let others: [String] = daemon.map { [$0.node] } ?? target.nodes(called: hostName)
    if !others.contains(node), let other = others.first(where: target.names.contains) {
      throw RolloutError(
        .failed,
        "the host that was reached as \(node) is \(other)",
        hint: "check the addresses under `nodes`, and ~/.ssh/config"
      )
    }
  }

  /// Returns the witness's present or future paths for this cluster, and the key files of its other clusters.
  private func witnessPlace() throws(RolloutError) -> (DaemonLocation, Set<String>) {
    let paths: [String] = try host.witnessFiles()
    var own: String?
    var foreignKeyPaths: Set<String> = []
    for path in paths {
      guard let tree = try host.read(path).flatMap({ ConfigurationTree(bytes: $0.bytes) }) else { continue }
      if tree["cluster"]?.word == cluster {
        own = own ?? path
      } else if let keyFile = tree["key-file"]?.word {
        let beside: String = DaemonLocation.witness(of: cluster, at: path).keyPath(keyFile)
        // A cluster without a key in its subdirectory uses the one above.
        let above: String = DaemonLocation.witness(of: cluster, at: UsualPaths.witness + "/").keyPath(keyFile)
        foreignKeyPaths.insert(try host.missing([beside]).isEmpty ? beside : above)
      }
    }
    let usual: String = UsualPaths.witness + (paths.isEmpty ? "" : "/\(cluster)") + "/baton.yaml"
    return (DaemonLocation.witness(of: cluster, at: own ?? usual), foreignKeyPaths)
  }
}
