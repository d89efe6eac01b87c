// A tickle ends a connection only if the VIP stays in place until the client has answered, and no node sees that
// answer. So a node remembers the connections that have lost their socket until masters have had time for all rounds.

import Base

/// The connections that this node has aborted, or that a peer listed before it restarted.
struct BrokenFlows {
  private struct Batch {
    let address: IPAddress
    var flows: Set<Flow>
    /// The peer that has restarted; nil for this node's own connections.
    let origin: WireID?
    var age: Duration = .zero
    /// The part of its age in which a master could tickle.
    var served: Duration = .zero
  }

  /// The oldest comes first.
  private var batches: [Batch] = []
  private var count: Int = 0
  /// The VIPs whose master could tickle at the last review, and which have not moved since.
  private var steady: Set<IPAddress> = []

  /// Time is counted in reviews, so that a pause of this host uses none of it.
  static let reviewInterval: Duration = .seconds(1)
  /// The bound for a VIP that finds no steady master.
  static let lifetime: Duration = .seconds(3600)

  var isEmpty: Bool { batches.isEmpty }
  var addresses: Set<IPAddress> { Set(batches.lazy.map(\.address)) }
  var all: ConnectionList { Self.merge(batches) }
  var aborted: ConnectionList { Self.merge(batches.filter { $0.origin == nil }) }

  /// Beyond the limit, the oldest connections are forgotten, since they have had the most tickles.
  mutating func add(_ flows: Set<Flow>, of address: IPAddress, from origin: WireID?) {
    guard !flows.isEmpty else { return }
    batches.append(Batch(address: address, flows: flows, origin: origin))
    steady.remove(address)
    count += flows.count
    while count > ConnectionList.limit { count -= batches.removeFirst().flows.count }
  }

  /// Keeps the current interval from counting for the VIPs that have moved.
  mutating func noteMoves(where hasMoved: (IPAddress) -> Bool) { steady = steady.filter { !hasMoved($0) } }

  /// Lets one interval pass, and returns whether any connection was forgotten.
  ///
  /// - Parameters:
  ///   - served: The VIPs whose master can tickle now.
  ///   - replicas: A restarted peer that lists a connection again has found its socket, and is responsible for it.
  mutating func review(served: Set<IPAddress>, _ replicas: [WireID: ConnectionList], _ plan: ResetPlan) -> Bool {
    var kept: [Batch] = []
    for var batch in batches {
      guard let target = plan.targets[batch.address] else { continue }
      if let origin = batch.origin, let found = replicas[origin]?[batch.address] { batch.flows.subtract(found) }
      batch.age += Self.reviewInterval
      if steady.contains(batch.address), served.contains(batch.address) { batch.served += Self.reviewInterval }
      if !batch.flows.isEmpty, batch.served < target.retention, batch.age < Self.lifetime { kept.append(batch) }
    }
    let before: Int = count
    batches = kept
    count = kept.reduce(0) { $0 + $1.flows.count }
    steady = served
    return count < before
  }

  private static func merge(_ batches: [Batch]) -> ConnectionList {
    var list: ConnectionList = [:]
    for batch in batches {
      if list[batch.address] == nil {
        list[batch.address] = batch.flows
      } else {
        list[batch.address]?.formUnion(batch.flows)
      }
    }
    return list
  }
}
