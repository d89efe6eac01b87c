// Only clients or a hook can make a service fail because it has the VIP. Without either, two failures in a row are just
// two failures. Clients show as established TCP connections, so UDP and forwarded traffic are no evidence.
// Docs/Design/Election.md#a-failure-that-follows-the-vip

import Base
import Settings

/// Finds out whether clients or a hook may have caused a failure of this master's service.
struct FailureEvidence: Hashable, Codable, Sendable {
  private enum Search: Hashable, Codable {
    case idle
    case asked(operation: UInt64, until: Instant)
    case paused(until: Instant)
  }

  private var search = Search.idle
  /// Nil until the first answer of a search. The last answer outlives the search, so that a wait that is over stays so.
  private var hasClients: Bool?
  private(set) var isFound: Bool = false

  /// How long the kernel's answer may take, and how long it is taken as fresh.
  private static let period: Duration = .seconds(1)

  /// Whether the first answer of a search is awaited.
  var isPending: Bool { search != .idle && hasClients == nil }

  /// Looks for clients for as long as a move depends on them.
  ///
  /// - Parameters:
  ///   - masterSince: Nil unless this node is master and a probe fails on it.
  ///   - isWanted: Whether evidence would delay a move.
  mutating func review(
    masterSince: Instant?,
    isWanted: Bool,
    of group: WireID,
    _ settings: GroupSettings,
    _ pass: inout Pass
  ) {
    let hasHookRun: Bool = masterSince.map(pass.context.hooks.hasRun) ?? false
    if masterSince == nil { hasClients = nil }
    if masterSince != nil, isWanted, !hasHookRun {
      look(at: settings.virtualAddresses, of: group, &pass)
    } else {
      search = .idle
    }
    guard isFound != (hasHookRun || hasClients == true) else { return }
    isFound.toggle()
    pass.tellPeers()
  }

  /// Stores the kernel's answer. Without one, an overload cannot be ruled out, and so it counts as evidence.
  mutating func hear(hasClients: Bool?, operation: UInt64, at now: Instant) {
    guard case .asked(let awaited, _) = search, awaited == operation else { return }
    self.hasClients = hasClients ?? true
    search = .paused(until: now + Self.period)
  }

  private mutating func look(at addresses: [VirtualAddress], of group: WireID, _ pass: inout Pass) {
    switch search {
    case .idle: hasClients = nil
    case .paused(let end): if pass.wait(for: .recheck, until: end) == .pending { return }
    case .asked(_, let end):
      if pass.wait(for: .recheck, until: end) == .over { hasClients = hasClients ?? true }
      return
    }
    let operation: UInt64 = pass.nextOperation()
    search = .asked(operation: operation, until: pass.now + Self.period)
    pass.wait(for: .recheck, until: pass.now + Self.period)
    pass.emit(.findClients(group: group, operation: operation, addresses))
  }
}
