// The links that a node checks because its heartbeats can bypass them, and their verdicts.

import Base
import Heartbeats
import Settings

struct LinkWatches: Hashable, Codable, Sendable {
  var bypassed: Set<String> = []
  var all: [LinkWatch] = []
  /// Whether the host has yet to answer `Effect.askLinks`.
  var isAsking: Bool = false
  /// The links without a verdict, as the groups know them.
  var unproven: Set<String> = []

  var nextDeadline: Instant? { isAsking ? nil : all.lazy.compactMap(\.due).min() }

  func index(of interface: String) -> Int? { all.firstIndex { $0.interface == interface } }

  func interfaces(where isMeant: (LinkWatch) -> Bool) -> Set<String> { Set(all.filter(isMeant).map(\.interface)) }

  /// Starts and ends watches after a change of the settings or of `bypassed`.
  mutating func arrange(for settings: ClusterSettings, _ links: HostLinks, at now: Instant) {
    let former: [LinkWatch] = exchange(&all, with: [])
    var open: Set<String> = bypassed
    for group in settings.groups where !open.isEmpty && group.priorities[settings.here] != nil {
      for address in group.checkedAddresses {
        guard let name = open.remove(address.interface) else { continue }
        let subject = LinkNote.Subject(group: WireID(name: group.name), vip: address.address)
        var watch: LinkWatch =
          former.first { $0.interface == name } ?? LinkWatch(name, subject, due: links.hasCarrier(name) ? now : nil)
        watch.subject = subject
        all.append(watch)
      }
    }
  }
}
