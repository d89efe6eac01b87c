// What was truly said and heard, to compare with the events that agents report: what each host has put onto the wire about
// each group, what of it has reached whom and was believed, who was sent an obituary of, and what people did.

import Base
import Election
import Heartbeats
import Settings

/// The record of what was said.
final class WireLog {
  /// A group on a host, and another host that is spoken to or heard.
  struct PeerKey: Hashable {
    let host: Int
    let group: WireID
    let other: Int
  }

  struct GroupKey: Hashable {
    let host: Int
    let group: WireID
  }

  /// A release, as its last repetition said it.
  struct Release {
    let term: UInt64
    let cause: HandoverCause
  }

  /// When each host first said that it is master, and in which incarnation; and when each said that it is leaving.
  private(set) var saidMaster: [GroupKey: (incarnation: Int, at: Int64)] = [:]
  private(set) var sentShutdownNotice: [Int: Int64] = [:]
  /// What each host has released to another one, and whose offers it has said that it is ready for.
  private(set) var releases: [PeerKey: Release] = [:]
  private(set) var saidReady: Set<PeerKey> = []
  /// What each agent believes that it has heard of another host last in its present incarnation, and the masters that
  /// it has heard.
  private(set) var believed: [PeerKey: GroupRecord] = [:]
  private(set) var heardMaster: Set<PeerKey> = []
  /// Where a backup has heard of any master since it was none, nor had failed to hand the group over.
  private(set) var knowsMaster: Set<GroupKey> = []
  /// By whom, in which incarnation and under which configuration, each agent has heard of a group.
  private(set) var informants: [PeerKey: (incarnation: UInt64, fingerprint: UInt64)] = [:]
  /// The successors to which each host has released a group.
  private(set) var gaveTo: Set<PeerKey> = []
  /// When each host's guardian last said that its agent is gone.
  private(set) var obituaries: [Int: Int64] = [:]
  /// The peers that each agent has declared dead by their silence, and the figures that it reported.
  private(set) var verdicts: [[Int: (silence: Duration, challenges: Int)]]
  /// Each change of the interval that a host announces.
  private(set) var intervals: [[(time: Int64, interval: Duration)]]
  /// When each host last got the command to stop, and when its services and links last changed.
  private(set) var stoppedAt: [Int64]
  private(set) var serviceChangedAt: [Int64]
  private(set) var linkChangedAt: [Int64]

  init(hosts: Int) {
    verdicts = Array(repeating: [:], count: hosts)
    intervals = Array(repeating: [], count: hosts)
    stoppedAt = Array(repeating: .min / 2, count: hosts)
    (serviceChangedAt, linkChangedAt) = (stoppedAt, stoppedAt)
  }

  func willApply(_ command: Command, _ world: World) {
    switch command {
    case .probe(let host, _, _, _, _), .load(let host, _): serviceChangedAt[host] = world.now
    case .link(let host, _, _): linkChangedAt[host] = world.now
    case .calm:
      serviceChangedAt = serviceChangedAt.map { _ in world.now }
      linkChangedAt = serviceChangedAt
    default: break
    }
  }

  /// Records that a process has read the signal to stop. An unread one is lost if its guardian is killed.
  func readStop(on host: Int, _ world: World) {
    stoppedAt[host] = world.now
    world.hosts[host].agent?.isToldToStop = true
  }

  // MARK: Said

  /// A host puts something onto the wire.
  func said(_ heartbeat: Heartbeat, _ host: Int, _ world: World) {
    let interval: Duration = .microseconds(Int64(heartbeat.interval))
    if interval != intervals[host].last?.interval { intervals[host].append((world.now, interval)) }
    if heartbeat.flags.contains(.leaving) { sentShutdownNotice[host] = world.now }
    for record in heartbeat.groups {
      if record.state == .master {
        let place = GroupKey(host: host, group: Plan.id(of: record.id))
        if saidMaster[place] == nil { saidMaster[place] = (world.hosts[host].incarnations, world.now) }
      }
      guard record.handover == .release || record.handover == .ready,
        let peer = Plan.names.firstIndex(where: { WireID(name: $0) == record.handoverPeer })
      else { continue }
      let peerKey = PeerKey(host: host, group: Plan.id(of: record.id), other: peer)
      if record.handover == .ready {
        saidReady.insert(peerKey)
      } else {
        releases[peerKey] = Release(term: record.term, cause: record.cause)
      }
    }
  }

  /// By how much stalls had lengthened any host's timeout in a period. The manual allows no more than 3 s in all.
  func patience(in period: ClosedRange<Int64>, _ world: World) -> Duration {
    let announced: [Duration] = intervals.flatMap { changes -> [Duration] in
      let first: Int = changes.lastIndex { $0.time <= period.lowerBound } ?? 0
      return changes[first...].prefix { $0.time <= period.upperBound }.map(\.interval)
    }
    let longest: Duration = min(Timing(interval: announced.max() ?? .zero).lease, .seconds(3))
    return world.plan.hasTimeout ? .zero : max(longest - world.timing.lease, .zero)
  }

  func obituary(_ host: Int, _ world: World) { obituaries[host] = world.now }

  // MARK: Heard

  /// An agent begins, and has heard nothing.
  func begins(_ host: Int) {
    believed = believed.filter { $0.key.host != host }
    informants = informants.filter { $0.key.host != host }
    heardMaster = heardMaster.filter { $0.host != host }
    knowsMaster = knowsMaster.filter { $0.host != host }
    verdicts[host] = [:]
  }

  /// An agent has handled a heartbeat. What counts is what it has accepted.
  func heard(_ heartbeat: Heartbeat, _ node: Node, _ host: Int, _ world: World) {
    guard let other = Plan.names.firstIndex(where: { WireID(name: $0) == heartbeat.sender }) else { return }
    for record in heartbeat.groups {
      let index = node.index(of: record.id) ?? node.groups.firstIndex { Plan.id(of: $0.id) == Plan.id(of: record.id) }
      guard let index, node.groups[index].peers.contains(where: { $0.record == record }) else { continue }
      let peerKey = PeerKey(host: host, group: Plan.id(of: record.id), other: other)
      believed[peerKey] = record
      informants[peerKey] = (heartbeat.bootID, heartbeat.fingerprint)
      guard record.state == .master else { continue }
      heardMaster.insert(peerKey)
      if node.groups[index].publicState == .backup {
        knowsMaster.insert(GroupKey(host: host, group: Plan.id(of: record.id)))
      }
    }
  }

  // MARK: Noted

  func noted(_ event: Event, _ host: Int, _ world: World) {
    switch event {
    case .peerDead(let name, let silence, let challenges):
      guard let other = Plan.names.firstIndex(of: name) else { return }
      verdicts[host][other] = (silence, challenges)
      // What the dead have said does not count any more.
      believed = believed.filter { $0.key.host != host || $0.key.other != other }
      knowsMaster = knowsMaster.filter { place in
        place.host != host
          || believed.contains { $0.key.host == host && $0.key.group == place.group && $0.value.state == .master }
      }
    case .peerAlive(let name):
      guard let other = Plan.names.firstIndex(of: name) else { return }
      verdicts[host][other] = nil
    case .group(let group, .handoverFailed):
      knowsMaster.remove(GroupKey(host: host, group: Plan.id(of: WireID(name: group))))
    case .group(let group, .transition(_, to: .master, _, _)):
      knowsMaster.remove(GroupKey(host: host, group: Plan.id(of: WireID(name: group))))
    case .group(let group, .transition(_, _, _, .handedOverTo(let node, _, _))):
      guard let other = Plan.names.firstIndex(of: node) else { return }
      gaveTo.insert(PeerKey(host: host, group: Plan.id(of: WireID(name: group)), other: other))
    case .reconfigured: knowsMaster = knowsMaster.filter { $0.host != host }
    default: break
    }
  }
}
