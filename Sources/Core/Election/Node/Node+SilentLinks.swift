// Connects the link watches to the host, the peers and the groups. Docs/Design/Detection.md#silent-links

import Base
import Heartbeats
import Settings

extension Node {
  package func linkStatuses(at now: Instant) -> [LinkStatus] {
    watches.all.filter { $0.due != nil }.map { (watch: LinkWatch) -> LinkStatus in
      var (silent, unchecked): ([String], [String]) = ([], [])
      for session in sessions where session.isAlive {
        guard let note = watch.reports.noteForStatus(of: session.id, at: now) else { continue }
        let name: String = settingsIndex.members.names[session.node]
        if note.state == .silent { silent.append(name) }
        if note.details?.isUnchecked == true { unchecked.append(name) }
      }
      return LinkStatus(interface: watch.interface, state: watch.state, silentPeers: silent, uncheckedPeers: unchecked)
    }
  }

  package var linkSilences: [LinkSilence] { watches.all.compactMap(\.silence) }

  mutating func setBypassedLinks(_ interfaces: Set<String>, _ turn: inout Turn) {
    watches.bypassed = interfaces
    watches.arrange(for: settings, links, at: turn.now)
    passVerdictsOn(&turn)
  }

  mutating func askLinks(_ turn: inout Turn) {
    guard let first = watches.nextDeadline, first <= turn.now else { return }
    var questions: [LinkQuestion] = []
    let due: Set<String> = watches.interfaces { [now = turn.now] in $0.due.map { $0 <= now } == true }
    let vips: [String: [LinkTargets.OpenVIP]] = openVIPs(on: due)
    for index in watches.all.indices where due.contains(watches.all[index].interface) {
      let scene: LinkWatch.Scene = scene(of: index, at: turn.now)
      let own: [LinkTargets.OpenVIP] = vips[watches.all[index].interface] ?? []
      questions.append(watches.all[index].ask(scene, from: own))
    }
    watches.isAsking = true
    turn.outbox.effects.append(.askLinks(questions))
  }

  mutating func linksAnswered(_ answers: [LinkAnswer], _ turn: inout Turn) {
    watches.isAsking = false
    var notes: [LinkNote] = []
    for answer in answers {
      guard let index = watches.index(of: answer.interface) else { continue }
      let scene: LinkWatch.Scene = scene(of: index, at: turn.now)
      let outcome: LinkWatch.Outcome = watches.all[index].take(answer, scene)
      if let note = outcome.note { notes.append(note) }
      if outcome.hasReturned { announce(on: answer.interface, &turn) }
    }
    for index in sessions.indices where comparesLinks(with: index) { send(notes: notes, to: index, &turn) }
    passVerdictsOn(&turn)
  }

  mutating func hear(_ note: LinkNote, from peer: WireID, _ turn: inout Turn) {
    guard let group = index(of: note.subject.group),
      let vip = settings.groups[group].virtualAddresses.first(where: { $0.address == note.subject.vip }),
      let watch = watches.index(of: vip.interface)
    else { return }
    let holds: Bool = groups[group].isHolding
    let scene: LinkWatch.Scene = scene(of: watch, at: turn.now)
    watches.all[watch].hear(note, from: peer, holdsItsVIP: holds, scene)
  }

  /// Passes each link's changed verdict on to its groups.
  mutating func passVerdictsOn(_ turn: inout Turn) {
    let silent: Set<String> = watches.interfaces { $0.isSilent }
    let unproven: Set<String> = watches.interfaces { $0.isUnproven }
    let changed: Set<String> = silent.symmetricDifference(exchange(&links.faults.silentLinks, with: silent))
      .union(exchange(&watches.unproven, with: unproven).subtracting(unproven))
    guard !changed.isEmpty, schedule.next != nil else { return }
    let concerned: [Int] = groups.indices.filter { !changed.isDisjoint(with: settings.groups[$0].watchedInterfaces) }
    update(concerned, &turn) { [faults = links.faults] in $0.setFaults(faults, &$1) }
  }

  private mutating func announce(on interface: String, _ turn: inout Turn) {
    update(groups(on: interface), &turn) { group, pass in group.announceAnew(pass.context) }
  }

  private func comparesLinks(with session: Int) -> Bool { sessions[session].isTwoWay && !sessions[session].isOnDemand }

  /// Returns the VIPs from which this node may ask, by interface. A question draws the asked host's traffic here, so a
  /// master that may be the one cut off does not use its VIPs.
  private func openVIPs(on interfaces: Set<String>) -> [String: [LinkTargets.OpenVIP]] {
    var vips: [String: [LinkTargets.OpenVIP]] = [:]
    for group in groups where group.isHolding && group.state.mastership?.isUnwitnessed == false {
      guard group.settings.supports(.announce) else { continue }
      for address in group.servable where interfaces.contains(address.interface) {
        guard LinkTargets.isUseful(address.address, beside: vips[address.interface] ?? []) else { continue }
        let mac: HardwareAddress? = group.settings.delivery.virtualMAC?.address(for: address.address.family)
        vips[address.interface, default: []].append(LinkTargets.OpenVIP(address: address, virtualMAC: mac))
      }
    }
    return vips
  }

  private func scene(of watch: Int, at now: Instant) -> LinkWatch.Scene {
    let group: Int? = index(of: watches.all[watch].subject.group)
    let masters: [PeerSession] = sessions.filter { session in
      group.map { groups[$0].peers[session.node].record?.state == .master } == true
    }
    return LinkWatch.Scene(
      now: now,
      holdsVIP: group.map { groups[$0].isMaster } == true,
      holdsNothing: !counters.contains(.needsLease),
      hasPeers: sessions.indices.contains(where: comparesLinks),
      masters: masters.map(\.id)
    )
  }
}
