// Turns a draft that has passed its checks into the configuration of one node.

import Base
import Settings

struct ConfigurationBuilder {
  let draft: Draft
  let diagnostics: DiagnosticCollector
  /// The index of this node.
  let here: Int

  /// Nil if the draft lacks a required key, which has been reported.
  func build() -> NodeConfiguration? {
    guard let cluster = draft.cluster, let keyFile = draft.keyFile else { return nil }
    var configuration = NodeConfiguration(
      settings: clusterSettings(named: cluster),
      keyFile: resolve(keyFile),
      realtime: draft.realtime,
      controlGroup: draft.control.group
    )
    configuration.probesAtOnce = draft.probesAtOnce
    configuration.etcd = draft.arbiter?.settings(for: configuration.settings)
    configuration.places = draft.places
    configuration.speakers = draft.nodes.map(SpeakerCheck(draft: draft, diagnostics: diagnostics).speaker)
    configuration.settings.bgp = configuration.speakers[here]
    if let file = draft.control.actionTokenFile, !configuration.settings.node.isWitness {
      configuration.actionTokenFile = resolve(file)
    }
    return configuration
  }

  private func clusterSettings(named cluster: String) -> ClusterSettings {
    let nodes: [NodeSettings] = draft.nodes.map(nodeSettings)
    let builder = GroupBuilder(draft: draft)
    var settings = ClusterSettings(
      cluster: cluster,
      interval: draft.heartbeat.interval?.value ?? ClusterSettings.defaultInterval,
      port: draft.heartbeat.port ?? ClusterSettings.defaultPort,
      nodes: nodes,
      here: here,
      groups: draft.groups.map { builder.settings(of: $0).renamingInterfaces(nodes[here].ownName) }
    )
    let isUntuned: Bool = draft.heartbeat.timeout == nil && draft.heartbeat.interval == nil
    settings.isPatient = isUntuned && settings.groups.contains { !$0.lastingEffects.isEmpty }
    settings.timeout = draft.heartbeat.timeout?.value ?? settings.defaultTimeout(atMost: draft.arbiter?.longestTimeout)
    settings.pingsVIP = draft.heartbeat.pingsVIP?.value ?? true
    settings.startupDelay = draft.startupDelay
    settings.carrierDelay = draft.carrierDelay
    settings.isGated = draft.gate
    settings.arbiter = draft.arbiter.map { arbiter in
      ArbiterSettings(prefix: arbiter.prefix(of: cluster), onLoss: draft.arbiterLoss?.value ?? .keep)
    }
    settings.serviceSync = draft.connectionSync.flatMap { settings.serviceSync(on: settings.node.ownName(of: $0)) }
    return settings
  }

  private func nodeSettings(_ node: DraftNode) -> NodeSettings {
    var settings = NodeSettings(name: node.name.value, addresses: node.addresses?.map(\.value) ?? [])
    settings.bind = node.bind.map(\.value)
    settings.interfaces = node.interfaceNames
    settings.isWitness = node.role?.value == .witness
    return settings
  }

  private func resolve(_ path: String) -> String { ConfigurationText.resolve(path, besides: diagnostics.file) }
}
