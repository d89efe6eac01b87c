// A master that receives no frames serves nobody, whatever it believes. Docs/Design/Election.md#a-master-that-receives-nothing

import Base
import Heartbeats
import Settings

extension Group {
  /// Whether this master has reached nobody, while the other one was connected.
  func wasCutOff(from master: Int, _ context: Context) -> Bool {
    guard let record = peers[master].record, reception(towards: master, context)?.isUnreached == true else {
      return false
    }
    return record.reception?.hadTraffic ?? record.servesOn?.hadTraffic ?? false
  }

  /// Returns what this master tells a possible second master about the frames that it receives.
  func reception(towards node: Int, _ context: Context) -> Reception? {
    guard let mastership = state.mastership, case .native = election, settings.priorities[node] != nil,
      peers[node].record?.state ?? .master == .master, let hadTraffic = context.peers[node].hadTraffic
    else { return nil }
    return Reception(
      hadTraffic: hadTraffic,
      isUnreached: !hadTraffic && mastership.isUnwitnessed,
      isDeaf: context.peers.contains(where: \.receivesNothing),
      announcements: state.holding?.rounds ?? 0
    )
  }

  /// Disregards the masters that are heard but receive nothing, and notes when a takeover has been seen by others.
  mutating func reviewReception(_ pass: inout Pass) {
    for node in peers.indices { reviewDeafness(of: node, &pass) }
    guard state.mastership?.isUnwitnessed == true, !peers.knowsOtherMaster(of: settings, pass.context),
      peers.members(of: settings, pass.context).allSatisfy({ node in
        pass.context.peers[node].isAlive
          ? peers.report(of: node, pass.context) != nil : pass.context.peers[node].hadTraffic == true
      })
    else { return }
    state.updateMastership { $0.isUnwitnessed = false }
  }

  private mutating func reviewDeafness(of node: Int, _ pass: inout Pass) {
    guard let start = pass.context.peers[node].oneWaySince, let reception = peers[node].record?.reception else {
      peers[node].quietSince = nil
      return peers[node].deafUntil = nil
    }
    peers[node].quietSince = reception.isDeaf || peers[node].isDeaf ? peers[node].quietSince ?? pass.now : nil
    if reception.isDeaf {
      guard peers[node].isDeaf || waitForFrames(on: node, since: start, &pass) == .over else { return }
      if !peers[node].isDeaf { announceAnew(pass.context) }
      peers[node].deafUntil = Instant(nanoseconds: .max)
    } else if let former = peers[node].deafUntil {
      // The master receives frames again. It gets a second to hear this node's heartbeats too.
      let end: Instant = min(former, pass.now + .seconds(1))
      peers[node].deafUntil = pass.wait(for: .oneWayRival, until: end) == .over ? nil : end
    }
  }

  /// Returns `.over` once a master that reports no frames is believed to be deaf, and not just idle.
  private func waitForFrames(on master: Int, since start: Instant, _ pass: inout Pass) -> Wait {
    let detection: Duration = pass.context.timing.detectionTime()
    guard !needsMajority else { return .pending }
    if isMaster || peers.hasMaster(besides: master, pass.context) {
      return pass.wait(for: .oneWayRival, until: start + detection)
    }
    // The fault may be that this node cannot send, so it takes over only if a second master does no harm.
    guard settings.rideThrough > .zero, settings.hooks.isEmpty, settings.delivery.provider == nil else {
      return .pending
    }
    guard settings.supports(.announce) else { return peers[master].record?.unrouted ?? 0 > 0 ? .over : .pending }
    // The master may have missed this node for long, and received frames until it lost another peer just now.
    let end: Instant = (peers[master].quietSince ?? start) + max(detection * 2, .seconds(1))
    guard pass.wait(for: .oneWayRival, until: end) == .pending else { return .over }
    // A master that only misses the heartbeats receives these requests, which shows that it is not deaf.
    pass.emit(.askForOwners(group: id, settings.virtualAddresses))
    pass.wait(for: .oneWayRival, until: pass.now + detection)
    return .pending
  }
}
