import Base

/// The receiving end of a stream: a copy of one peer's list.
struct ListReplica {
  private(set) var list: ConnectionList = [:]
  /// The last update that was applied.
  private(set) var sequence: UInt64 = 0
  private var count: Int = 0
  /// Updates that have overtaken an earlier one.
  private var early: [UInt64: [ListChange]] = [:]

  /// Takes an update; the VIPs that have new connections now.
  mutating func receive(_ changes: [ListChange], numbered number: UInt64) -> Set<IPAddress> {
    guard number > sequence, number - sequence <= UInt64(ListSender.window) else { return [] }
    early[number] = changes
    var grown: Set<IPAddress> = []
    while let next = early.removeValue(forKey: sequence + 1) {
      sequence += 1
      for change in next {
        apply(change)
        if change.isAddition { grown.insert(change.address) }
      }
    }
    return grown
  }

  private mutating func apply(_ change: ListChange) {
    var flows: Set<Flow> = list.removeValue(forKey: change.address) ?? []
    count -= flows.count
    if change.isAddition {
      flows.formUnion(change.flows.prefix(ConnectionList.limit - count - flows.count))
    } else {
      flows.subtract(change.flows)
    }
    count += flows.count
    if !flows.isEmpty { list[change.address] = flows }
  }
}
