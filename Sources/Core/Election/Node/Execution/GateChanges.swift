// Each change of the gate is one nf_tables transaction, which costs about as much as a heartbeat regardless of the
// number of addresses. So the effects of one turn that open, close or hold the addresses of many groups are merged.

import Base

extension [Effect] {
  /// Merges consecutive gate changes of the same kind into the first of them. So no address is closed later than
  /// without merging, or opened before the lease under which that was decided. Merged changes share the end of that
  /// lease.
  mutating func joinGateChanges() {
    join(where: \.isGateChange)
    join { if case .holdClients = $0 { true } else { false } }
  }

  private mutating func join(where isOfKind: (Effect) -> Bool) {
    guard count(where: isOfKind) > 1 else { return }
    var joined: [Effect] = []
    joined.reserveCapacity(count)
    var last: Int?
    for effect in self {
      if let last, joined[last].join(effect) { continue }
      if isOfKind(effect) { last = joined.count }
      joined.append(effect)
    }
    self = joined
  }
}

extension Effect {
  /// Whether the effect changes the gate. Beginning or renewing a lease counts, so that no changes are merged across
  /// it.
  fileprivate var isGateChange: Bool {
    switch self {
    case .openGate, .drainGate, .closeGate, .beginLease, .renewLease, .retimeGate: true
    default: false
    }
  }

  /// Merges `other` into this effect if both are of the same kind. Returns whether they were merged.
  fileprivate mutating func join(_ other: Effect) -> Bool {
    // Overwriting `self` with a placeholder leaves the array uniquely referenced, so appending does not copy it.
    if case .openGate(let more, _) = other, case .openGate(var addresses, let until) = self {
      self = .left
      addresses += more
      self = .openGate(addresses, until: until)
      return true
    }
    if case .drainGate(let more, _) = other, case .drainGate(var addresses, let until) = self {
      self = .left
      addresses += more
      self = .drainGate(addresses, until: until)
      return true
    }
    if case .closeGate(let more) = other, case .closeGate(var addresses) = self {
      self = .left
      addresses += more
      self = .closeGate(addresses)
      return true
    }
    if case .holdClients(let more, let time) = other, case .holdClients(var addresses, time) = self {
      self = .left
      addresses += more
      self = .holdClients(addresses, for: time)
      return true
    }
    return false
  }
}
