// Datagrams that went between two hosts: one of each shape for the last release, and one of a master for each older one.

import Base
import ConfigFile
import Foundation
import Heartbeats
import Testing
import Wire

@Suite("Compatibility: heartbeats")
struct KeptHeartbeatTests {
  /// A datagram, and what stands in it according to the release's wire format.
  private struct Kept: Decodable {
    let datagram: String
    let header: [String: UInt64]
    /// Identity, state, priority, effective priority, term and reason of each.
    let groups: [[UInt64]]
  }

  @Test(arguments: Release.all) func `each is heard, and the last release's are written the same`(release: Release)
    throws
  {
    let keys = try KeyFile.parse(text: try release.text("key"), fileName: "key")
    let codec = HeartbeatCodec(keys: try #require(KeyRing(keys)))
    let settings = try release.configuration("running.yaml").settings
    for line in try release.lines("heartbeats.jsonl") {
      let kept = try JSONDecoder().decode(Kept.self, from: Data(line.utf8))
      let digits = kept.datagram.compactMap(\.hexDigitValue)
      let datagram = stride(from: 1, to: digits.count, by: 2).map { UInt8(digits[$0 - 1] * 16 + digits[$0]) }
      let heartbeat = try codec.decode(datagram)
      #expect(header(of: heartbeat) == kept.header)
      #expect(heartbeat.groups.map(fields) == kept.groups)
      // The software's version is a field like the others, so even the MAC is the same.
      if release.version == Release.all.last?.version { #expect(codec.encode(heartbeat) == datagram) }

      #expect("\(heartbeat.version)" == release.version)
      #expect(heartbeat.cluster == settings.clusterID && heartbeat.fingerprint == settings.fingerprint)
      #expect(Set([heartbeat.sender, heartbeat.receiver]) == Set(settings.nodes.map { WireID(name: $0.name) }))
      #expect(Set(heartbeat.groups.map(\.id)).isSubset(of: settings.groups.map { WireID(name: $0.name) }))
    }
  }

  private func header(of heartbeat: Heartbeat) -> [String: UInt64] {
    let fields: [String: any BinaryInteger] = [
      "flags": heartbeat.flags.rawValue, "path": heartbeat.path, "cluster": heartbeat.cluster,
      "sender": heartbeat.sender.rawValue, "receiver": heartbeat.receiver.rawValue, "bootID": heartbeat.bootID,
      "receiverBootID": heartbeat.receiverBootID, "sequence": heartbeat.sequence, "sentAt": heartbeat.sentAt,
      "echo": heartbeat.echo, "echoAge": heartbeat.echoAge, "interval": heartbeat.interval,
      "challenge": heartbeat.challenge, "response": heartbeat.response, "fingerprint": heartbeat.fingerprint,
      "major": heartbeat.version.major, "minor": heartbeat.version.minor, "patch": heartbeat.version.patch,
      "loss": heartbeat.loss,
    ]
    return fields.mapValues { UInt64($0) }
  }

  private func fields(of record: GroupRecord) -> [UInt64] {
    let fields: [any BinaryInteger] = [
      record.id.rawValue, record.state.rawValue, record.priority, record.effectivePriority, record.term, record.reason,
    ]
    return fields.map { UInt64($0) }
  }
}
