// Each change of the gate is one transaction of the kernel's, whatever the number of addresses, and costs as much as a
// heartbeat. So what one turn opens for many groups is opened at once, and likewise what it closes and holds.

import Base

extension [Effect] {
  /// Joins the changes of the gate that follow each other, each at the place of the first: nothing is closed later than
  /// before, and nothing is opened before the lease under which it was decided. They share the end of that lease.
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
  /// Beginning or renewing a lease counts too: changes are not joined across it.
  fileprivate var isGateChange: Bool {
    switch self {
    case .openGate, .drainGate, .closeGate, .beginLease, .renewLease, .retimeGate: true
    default: false
    }
  }

  /// Does another change with this one, if both are of the same kind. Whether it did.
  fileprivate mutating func join(_ other: Effect) -> Bool {
    // Given up while more are added, the addresses have one owner and are not copied.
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
