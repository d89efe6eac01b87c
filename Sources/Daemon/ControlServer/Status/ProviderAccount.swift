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
    holder = status.view?.holder
    seen = status.seenAt.map(snapshot.wallClock)
    moving = status.isMoving
    credentials = status.hasGoodCredentials.map { $0 ? .good : .refused } ?? .unknown
    checked = status.checkedAt.map(snapshot.wallClock)
    running = status.running?.rawValue
    failure = status.failure.map {
      Fault(action: $0.action.rawValue, kind: .init(rawValue: $0.kind.rawValue), cause: $0.cause)
    }
    moves = status.counts.moves
    repairs = status.counts.repairs
    failures = status.counts.failures
    throttled = status.counts.throttled
    lastMoveMilliseconds = status.lastMoveTook.map { $0.nanoseconds / 1_000_000 }
  }
}
