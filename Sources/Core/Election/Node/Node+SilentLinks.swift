// Connects the link watches to the host, the peers and the groups. Docs/Design/Detection.md#silent-links

import Base
import Heartbeats
import Settings

extension Node {
  package func linkStatuses(at now: Instant) -> [LinkStatus] {
    watches.all.filter { $0.due != nil }.map { watch in
      let silent: [PeerSession] = sessions.filter { $0.isAlive && watch.isSilent(on: $0.id, at: now) }
      let names: [String] = silent.map { settingsIndex.members.names[$0.node] }
      return LinkStatus(interface: watch.interface, state: watch.state, silentPeers: names)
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
    for index in watches.all.indices where watches.all[index].due.map({ $0 <= turn.now }) == true {
      let scene: LinkWatch.Scene = scene(of: index, at: turn.now)
      questions.append(watches.all[index].ask(scene))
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
    let outcome: LinkWatch.Outcome = watches.all[watch].hear(note, from: peer, holdsItsVIP: holds, at: turn.now)
    if outcome.hasReturned { announce(on: vip.interface, &turn) }
    passVerdictsOn(&turn)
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

  private func scene(of watch: Int, at now: Instant) -> LinkWatch.Scene {
    LinkWatch.Scene(
      now: now,
      holdsVIP: index(of: watches.all[watch].subject.group).map { groups[$0].isMaster } == true,
      holdsNothing: !counters.contains(.needsLease),
      hasPeers: sessions.indices.contains(where: comparesLinks)
    )
  }
}
