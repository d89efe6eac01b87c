// Where an agent's events go: to the transcript, to its real ledger of outages, and to the judge.

import Base
import Election
import Outages

extension World {
  func journal(_ event: Event, _ host: Int) {
    judge.operators.note(event, on: host, plan)
    note(text(of: event), of: host)
    judge.history?.record(event, of: host, self)
    if case .group(_, .addressFault) = event { measureSilences(of: host) }
    measureOutages(after: event, host)
    if case .defect(let text) = event { violate("Defect", "\(Plan.names[host]): \(text)") }
    if case .group(let name, .primary(.promoted)) = event, let group = plan.position(of: name),
      !databases.wasEverPromoted(GroupOnHost(host: host, group: group))
    {
      violate("Promotion", "\(Plan.names[host]) takes a restart of its database for a promotion")
    }
    guard case .group(let group, .transition(let from, let to, let term, _)) = event else { return }
    transcript.noteTransition(of: group, from: from, to: to, term: term, on: host)
    guard to == .master else { return }
    promotions += 1
    if let index = plan.position(of: group) { judge.deaths.noteMaster(GroupOnHost(host: host, group: index), now: now) }
  }

  private func measureOutages(after event: Event, _ host: Int) {
    guard let agent = hosts[host].agent else { return }
    let time: Instant = hosts[host].clock.time(at: now)
    agent.outages.note(event, at: time, isUnreached: agent.node.isUnreached, isArriving: agent.node.isArriving) {
      name in
      agent.node.index(of: WireID(name: name)).map { agent.node.groups[$0].health }
    }
    collectOutages(of: host)
  }

  func measureSilences(of host: Int) {
    guard let agent = hosts[host].agent else { return }
    agent.outages.note(
      links: agent.node.linkSilences,
      at: hosts[host].clock.time(at: now),
      byGroup: { LinkSilence.byGroup($0, in: agent.node.settings) },
      health: { name in agent.node.index(of: WireID(name: name)).map { agent.node.groups[$0].health } }
    )
    collectOutages(of: host)
  }

  func collectOutages(of host: Int) {
    guard let agent = hosts[host].agent else { return }
    let time: Instant = hosts[host].clock.time(at: now)
    for outage in exchange(&agent.outages.found, with: []) where !outage.isUncertain {
      judge.history?.record(outage, began: now - (time - outage.from).nanoseconds, of: host, self)
    }
  }
}
