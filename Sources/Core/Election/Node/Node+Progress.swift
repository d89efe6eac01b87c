// How far the VIPs have got on any node, for those who measure outages.

import Base
import Heartbeats

extension Node {
  /// Whether clients still wait for a group's VIPs on the named node, which became master at `since`.
  package func isArriving(_ group: String, on name: String, since: Instant) -> Bool {
    guard let index = index(of: WireID(name: group)), let node = settingsIndex.members.names.firstIndex(of: name) else {
      return false
    }
    return node == settings.here ? groups[index].isArriving : groups[index].isArriving(on: node, since: since)
  }

  /// How long the named peer took to remove the VIPs of a group that it releases.
  package func removalTime(of group: String, on name: String) -> Duration {
    guard let index = index(of: WireID(name: group)), let node = settingsIndex.members.names.firstIndex(of: name) else {
      return .zero
    }
    return .microseconds(Int64(groups[index].peers[node].record?.removalMicroseconds ?? 0))
  }
}
