// What the journal says of the sessions with routers. A router that keeps refusing is asked every few seconds, so only
// a new cause is news.

import BGP
import Base
import Control

/// A change in the session with a router, which is named by its `id`.
package enum BGPEvent: Hashable, Sendable {
  case established(peer: String, families: [IPAddress.Family])
  /// A session has ended or does not come about; without a failure, this node has closed it.
  case down(peer: String, BGPFailure?)
  /// The router has so many prefixes from this node now.
  case announced(peer: String, prefixes: Int)
  /// The speaker process has ended or cannot be started.
  case speakerFailed(String)

  /// What is to be told when one status of a session follows another.
  package static func changes(from old: BGPSessionStatus?, to new: BGPSessionStatus) -> [BGPEvent] {
    let old: BGPSessionStatus = old ?? BGPSessionStatus(peer: new.peer)
    let (wasUp, isUp): (Bool, Bool) = (old.state == .established, new.state == .established)
    let isSame: Bool = wasUp && isUp && old.establishments == new.establishments
    var events: [BGPEvent] = []
    if wasUp ? !isSame : !isUp && new.lastError != nil && new.lastError != old.lastError {
      events.append(.down(peer: new.peer, new.lastError))
    }
    guard isUp else { return events }
    if !isSame { events.append(.established(peer: new.peer, families: new.families)) }
    if new.announced != (isSame ? old.announced : 0) {
      events.append(.announced(peer: new.peer, prefixes: new.announced))
    }
    return events
  }

  var level: EventRecord.Level {
    switch self {
    case .established, .announced: .info
    case .down, .speakerFailed: .warning
    }
  }

  var message: String {
    switch self {
    case .established(let peer, let families):
      "BGP session with \(peer) is established, for "
        + (families.isEmpty ? "no address family" : families.map { "IPv\($0.rawValue)" }.joined(separator: " and "))
    case .down(let peer, let failure): "BGP session with \(peer) is down: \(failure?.description ?? Self.closedHere)"
    case .announced(let peer, 0): "withdrew all prefixes from BGP router \(peer)"
    case .announced(let peer, let count):
      "announcing \(counted(count, "prefix", plural: "prefixes")) to BGP router \(peer)"
    case .speakerFailed(let cause): "the BGP speaker is not running, so nothing is announced: \(cause)"
    }
  }

  var fields: [String: String] {
    switch self {
    case .established(let peer, _): ["router": peer, "session": "established"]
    case .down(let peer, let failure):
      [
        "router": peer, "session": "down", "error": (failure?.kind ?? .local).rawValue,
        "cause": failure?.description ?? Self.closedHere,
      ]
    case .announced(let peer, let count): ["router": peer, "prefixes": "\(count)"]
    case .speakerFailed(let cause): ["cause": cause]
    }
  }

  private static let closedHere: String = "this node closed it"
}
