// One YAML file, the same on every node, becomes typed values. Either the whole file is right and there is a
// `NodeConfiguration`, or there is none and every mistake is listed: nothing in between can reach a running daemon.
//
// text ─ YAMLComposer ─► YAMLNode ─ readers ─► Draft ─ ConsistencyCheck, ConfigurationBuilder, Advice ─► NodeConfiguration

import BGP
import Base
import CLinux
import Etcd
import Health
import Settings

/// A cluster's configuration, as one of its nodes sees it.
package struct NodeConfiguration: Hashable, Sendable {
  /// What the election works with; `settings.here` is this node.
  package var settings: ClusterSettings
  /// The path of the key file; relative to the daemon's working directory only if the configuration's own path was.
  package var keyFile: String
  /// Whether the daemon asks for SCHED_FIFO and locked memory.
  package var realtime: Bool
  /// The Unix group that may read the control socket; nil for root alone.
  package var controlGroup: String?
  /// The path of the token for actions; nil where they are off, and on a witness, which has nothing to act on.
  package var actionTokenFile: String?
  /// How many probes may be under way at once on this host.
  package var probesAtOnce = ProbeLoad.defaultAtOnce
  /// The etcd cluster that is the arbiter; nil where there is none.
  package var etcd: EtcdSettings?
  /// The BGP speaker of each node, in the order of `settings.nodes`.
  package var speakers: [BGPSettings?] = []
  /// Where the file names each address, for later diagnostics.
  package var places: [IPAddress: SourcePosition] = [:]
  /// What is allowed but probably not meant, in the order of the file.
  package var warnings: [Diagnostic]

  package init(
    settings: ClusterSettings,
    keyFile: String,
    realtime: Bool = false,
    controlGroup: String? = nil,
    warnings: [Diagnostic] = []
  ) {
    self.settings = settings
    self.keyFile = keyFile
    self.realtime = realtime
    self.controlGroup = controlGroup
    self.warnings = warnings
  }

  /// The fingerprint, in the format of `baton status --json`.
  package var fingerprint: String { ClusterSettings.text(ofFingerprint: settings.fingerprint) }

  /// The timer tick of the running kernel.
  package static var kernelTick: Duration { .nanoseconds(kernel_tick_nanoseconds()) }
}

extension NodeConfiguration {
  /// Reads a configuration file. The key file is not touched: see `KeyFile.load`.
  ///
  /// - Parameters:
  ///   - hostName: This host's name. It, or its part before the first dot, says which node this is, unless the file or
  ///     `node` does.
  ///   - node: The node to see the cluster as, whatever the file and the host name say; for checking a file elsewhere.
  ///   - tick: The timer tick of the kernel that is to keep the lease.
  ///   - network: The network of the host that the file is for, to be compared with it.
  /// - Throws: Every mistake in the file, or why it could not be read.
  package static func load(
    path: String,
    hostName: String,
    node: String? = nil,
    tick: Duration = kernelTick,
    network: LocalNetwork? = nil
  ) throws(ConfigurationErrors) -> NodeConfiguration {
    return try parse(
      bytes: try ConfigurationText.load(path: path),
      fileName: path,
      hostName: hostName,
      node: node,
      tick: tick,
      network: network
    )
  }

  /// Reads a configuration from text; pure.
  ///
  /// - Parameter fileName: The name for messages; its directory is where a relative `key-file` is looked for.
  package static func parse(
    text: String,
    fileName: String,
    hostName: String,
    node: String? = nil,
    tick: Duration = Timing.kernelTick,
    network: LocalNetwork? = nil
  ) throws(ConfigurationErrors) -> NodeConfiguration {
    try parse(
      bytes: Array(text.utf8),
      fileName: fileName,
      hostName: hostName,
      node: node,
      tick: tick,
      network: network
    )
  }

  /// Reads a configuration from bytes; pure.
  package static func parse(
    bytes: [UInt8],
    fileName: String,
    hostName: String,
    node: String? = nil,
    tick: Duration = Timing.kernelTick,
    network: LocalNetwork? = nil
  ) throws(ConfigurationErrors) -> NodeConfiguration {
    let diagnostics = DiagnosticCollector(file: fileName)
    let draft: Draft? = readDraft(bytes, diagnostics)
    if diagnostics.hasErrors, let refusal = KeepalivedHabits.refusal(of: bytes, named: fileName) {
      throw ConfigurationErrors([refusal])
    }
    guard let draft else { throw diagnostics.publicWords.marking(diagnostics.errors) }
    let check = ConsistencyCheck(draft: draft, diagnostics: diagnostics, hostName: hostName, asNode: node, tick: tick)
    guard let here = check.check(),
      var configuration = ConfigurationBuilder(draft: draft, diagnostics: diagnostics, here: here).build()
    else {
      throw diagnostics.publicWords.marking(diagnostics.errors)
    }
    let settings: ClusterSettings = configuration.settings
    Advice(draft: draft, settings: settings, diagnostics: diagnostics, hostName: node == nil ? hostName : nil).give()
    if let network {
      HostAdvice(draft: draft, settings: settings, diagnostics: diagnostics, network: network).give()
    }
    configuration.warnings = diagnostics.sorted
    return configuration
  }

  private static func readDraft(_ bytes: [UInt8], _ diagnostics: DiagnosticCollector) -> Draft? {
    let keys: String = "it needs at least `cluster`, `key-file`, `nodes` and `groups`"
    guard let root = ConfigurationText.root(of: bytes, diagnostics) else {
      if !diagnostics.hasErrors { diagnostics.error(at: .wholeFile, "the file is empty", keys) }
      return nil
    }
    // A key or password file that is given by mistake reads as one text, which the error must not quote.
    if case .scalar = root.content {
      diagnostics.error(at: root.position, "the configuration: expected a mapping, found plain text", keys)
      return nil
    }
    return Reader<Draft>.configuration.read(root, Subject(name: "the configuration", diagnostics: diagnostics))
  }
}
