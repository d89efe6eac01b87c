// The cloud's view of a group, as reports show it.

import Base
import Cloud
import Control
import Settings
import System

extension ProviderReport {
  /// Nil for a group without a provider.
  init?(of group: GroupSettings, in snapshot: Snapshot) {
    guard let settings: ProviderSettings = group.resolvedProvider else { return nil }
    self.init(
      program: ProgramPath.shown(settings.arguments.first ?? ""),
      addresses: settings.addresses.map(\.description)
    )
    guard let status: ProviderStatus = snapshot.providers[WireID(name: group.name)] else { return }
    view =
      switch status.view {
      case .here?: .here
      case .elsewhere?: .elsewhere
      case .nowhere?: .nowhere
      case nil: .unknown
      }
    (holder, seen, moving) = (status.view?.holder, status.seenAt.map(snapshot.wallClock), status.isMoving)
    credentials = status.hasGoodCredentials.map { $0 ? .good : .refused } ?? .unknown
    (checked, running) = (status.checkedAt.map(snapshot.wallClock), status.running?.rawValue)
    failure = status.failure.map { Fault(action: $0.action.rawValue, kind: $0.kind.rawValue, cause: $0.cause) }
    (moves, repairs) = (status.counts.moves, status.counts.repairs)
    (failures, throttled) = (status.counts.failures, status.counts.throttled)
    lastMoveMilliseconds = status.lastMoveTook.map { $0.nanoseconds / 1_000_000 }
  }
}
