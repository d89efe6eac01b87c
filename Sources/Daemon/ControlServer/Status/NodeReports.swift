// The nodes of the cluster and the paths to them, as reports show them.

import Base
import Control
import Heartbeats
import Journal
import Settings

extension Snapshot {
  /// Builds the report on the node with this index in the configuration.
  func report(node index: Int) -> NodeReport {
    let name = settings.nodes[index].name
    guard let session = node.session(with: index) else {
      var own = NodeReport(
        name: name,
        isHere: true,
        state: .alive,
        version: "\(Version.current)",
        configurationMatches: true,
        lastHeardMilliseconds: nil,
        maintenance: node.maintenance.isOn,
        paths: []
      )
      own.fileReplacedOn = node.replacedFiles[index]
      own.removedAddresses = node.removedAddresses.isEmpty ? nil : node.removedAddresses.map(\.addressOrPort)
      return own
    }
    let hasSameSafety: Bool = !node.groups.contains { $0.differsInSafety(from: index) }
    var peer = NodeReport(
      name: name,
      isHere: false,
      state: Self.state(of: session),
      version: session.report.map { "\($0.version)" },
      configurationMatches: session.report.map { $0.fingerprint == node.fingerprint && hasSameSafety },
      lastHeardMilliseconds: session.lastHeard.map(milliseconds(since:)),
      maintenance: session.report?.flags.contains(.maintenance) ?? false,
      detectionMilliseconds: session.report.map { _ in Double(session.detectionTime.nanoseconds / 100_000) / 10 },
      clockDriftPartsPerMillion: session.clockDrift.map { ($0 * 1_000_000).rounded() },
      paths: session.paths.indices.map { report(path: $0, of: session) }
    )
    peer.fileReplacedOn = node.replacedFiles[index]
    peer.unansweredEchoes = session.isAlive ? unansweredEchoes[name] : nil
    peer.refusedKeyID = refusedKeys[index].map { Int($0) }
    return peer
  }

  private static func state(of session: PeerSession) -> NodeReport.State {
    switch session.liveness {
    case .unheard: .unknown
    case .alive: .alive
    case .suspect: .suspect
    case .dead(_, _, .shutdownNotice): .leaving
    case .dead: .dead
    }
  }

  private func report(path index: Int, of session: PeerSession) -> PathReport {
    let path = session.paths[index]
    let local = settings.node.boundAddresses[index]
    let refusal = sending[PeerPath(peer: session.node, path: index)]
    return PathReport(
      index: index + 1,
      local: "\(local)",
      remote: "\(settings.nodes[session.node].addresses[index])",
      state: state(of: path, in: session),
      roundTripMicroseconds: path.roundTrip.map { $0.nanoseconds / 1000 },
      lossInPercent: path.lastHeard == nil ? nil : Self.percent(path.lossInward),
      lossOutPercent: path.lastHeard == nil ? nil : Self.percent(path.lossOutward),
      sent: path.lastSent,
      received: path.received,
      lastHeardMilliseconds: path.lastHeard.map(milliseconds(since:)),
      problem: ownAddresses[local]?.description(of: local) ?? refusal?.description ?? Self.problem(of: path.size)
    )
  }

  private static func problem(of size: PathSize) -> String? {
    guard size.carriesLarge == false else { return nil }
    return "packets of more than 576 bytes are lost on this path, so heartbeats are split into smaller packets; "
      + "look for a wrong MTU or a firewall that drops ICMP"
  }

  private func state(of path: PathStatistics, in session: PeerSession) -> PathReport.State {
    guard let lastHeard = path.lastHeard else { return .unknown }
    let silence = node.time - lastHeard
    if silence < session.suspectAfter { return .up }
    return silence < session.detectionTime ? .suspect : .down
  }

  private static func percent(_ share: Double) -> Double { (share * 1000).rounded() / 10 }
}
