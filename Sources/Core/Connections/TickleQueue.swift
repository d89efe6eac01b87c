// The order of tickles. Every client gets its first tickle before any gets a second, since the first is enough without
// a filter.

import Base

struct TickleQueue {
  /// Some tickles to be sent now.
  struct Slice {
    let address: IPAddress
    let flows: ArraySlice<Flow>
    let tickle: Tickle
    /// Whether these connections get their first one.
    let isFirst: Bool
  }

  private struct Batch {
    let address: IPAddress
    let flows: [Flow]
    /// Before each further round.
    var pauses: ArraySlice<Duration>
    /// Whether the rounds go on until the cloud has moved the address.
    var awaitsCloud: Bool = false
    var isFirst: Bool = true
    /// The position in `Tickle.all`, and in `flows`.
    var variant: Int = 0
    var position: Int = 0
  }

  private var new: ArraySlice<Batch> = []
  private var ready: ArraySlice<Batch> = []
  private var waiting: [(due: Instant, batch: Batch)] = []
  /// When the next round is due.
  private(set) var nextRound: Instant?

  /// Linux answers one tickle of a connection in 500 ms (`tcp_invalid_ratelimit`), so an earlier round would be wasted.
  static let pauses: [Duration] = [.milliseconds(600), .seconds(2)]
  /// A cloud takes its time to move an address.
  static let pausesForHook: [Duration] = pauses + [.seconds(5), .seconds(10), .seconds(20)]
  /// Traffic may follow some seconds after a cloud has reported the move.
  static let pausesForCloud: [Duration] = pauses + [.seconds(5)]

  /// A client's answer goes to the old holder until the routers have followed. Most have by then, and an earlier tickle
  /// would use up the one answer that Linux gives in 500 ms.
  static let delayForRouters: Duration = .milliseconds(100)

  /// Routers that do not prefer the new route follow only when the old holder's sessions have timed out.
  static func pausesForRouters(holdTime: Duration) -> [Duration] {
    var pauses: [Duration] = [.milliseconds(600), .milliseconds(600), .seconds(1), .seconds(2), .seconds(4)]
    var sum: Duration = pauses.reduce(.zero, +)
    // An upstream router may wait 30 s more before it passes the change on (RFC 4271, section 10).
    while sum < holdTime + .seconds(30) {
      pauses.append(max(.seconds(5), sum / 8))
      sum += pauses.last ?? sum
    }
    return pauses
  }

  /// Whether there is something to send now.
  var isBusy: Bool { !new.isEmpty || !ready.isEmpty }

  /// The VIPs that have rounds left.
  var addresses: Set<IPAddress> { Set((new + ready).map(\.address)).union(waiting.map(\.batch.address)) }

  /// - Parameters:
  ///   - isFirst: False for connections that this node has counted already, which wait for the others.
  ///   - due: When the first round begins; nil for now.
  mutating func add(
    _ flows: Set<Flow>,
    of address: IPAddress,
    pauses: [Duration],
    awaitsCloud: Bool = false,
    isFirst: Bool = true,
    from due: Instant? = nil
  ) {
    guard !flows.isEmpty else { return }
    let batch = Batch(
      address: address,
      flows: Array(flows),
      pauses: pauses[...],
      awaitsCloud: awaitsCloud,
      isFirst: isFirst
    )
    guard let due else { return isFirst ? new.append(batch) : ready.append(batch) }
    waiting.append((due, batch))
    nextRound = min(nextRound ?? due, due)
  }

  /// Begins the rounds anew that have waited for the cloud to move these addresses.
  mutating func restart(_ addresses: Set<IPAddress>) {
    let isWaiting: (Batch) -> Bool = { $0.awaitsCloud && addresses.contains($0.address) }
    for batch in (ready + waiting.map(\.batch)).filter(isWaiting) {
      ready.append(Batch(address: batch.address, flows: batch.flows, pauses: Self.pausesForCloud[...], isFirst: false))
    }
    ready.removeAll(where: isWaiting)
    waiting.removeAll { isWaiting($0.batch) }
    nextRound = waiting.lazy.map(\.due).min()
    for index in new.indices where isWaiting(new[index]) { new[index].awaitsCloud = false }
  }

  mutating func cancel(_ addresses: Set<IPAddress>) {
    new.removeAll { addresses.contains($0.address) }
    ready.removeAll { addresses.contains($0.address) }
    waiting.removeAll { addresses.contains($0.batch.address) }
    if waiting.isEmpty { nextRound = nil }
  }

  /// Begins the rounds that are due, and returns their VIPs.
  mutating func beginRounds(at now: Instant) -> Set<IPAddress> {
    guard let nextRound, nextRound <= now else { return [] }
    let due: [Batch] = waiting.filter { $0.due <= now }.map(\.batch)
    ready += due
    waiting.removeAll { $0.due <= now }
    self.nextRound = waiting.lazy.map(\.due).min()
    return Set(due.map(\.address))
  }

  /// The next tickles of the rounds that have begun, at most so many.
  mutating func next(atMost count: Int, at now: Instant) -> Slice? {
    guard var batch = new.popFirst() ?? ready.popFirst() else { return nil }
    // An empty slice still holds its storage.
    if !isBusy { (new, ready) = ([], []) }
    let flows: ArraySlice<Flow> = batch.flows[batch.position...].prefix(count)
    let slice = Slice(address: batch.address, flows: flows, tickle: Tickle.all[batch.variant], isFirst: batch.isFirst)
    batch.position += flows.count
    requeue(batch, at: now)
    return slice
  }

  private mutating func requeue(_ batch: consuming Batch, at now: Instant) {
    if batch.position == batch.flows.count {
      (batch.position, batch.variant, batch.isFirst) = (0, batch.variant + 1, false)
    }
    if batch.isFirst { return new.append(batch) }
    if batch.variant < Tickle.all.count { return ready.append(batch) }
    guard let pause = batch.pauses.popFirst() ?? (batch.awaitsCloud ? Self.pausesForCloud.last : nil) else { return }
    batch.variant = 0
    waiting.append((now + pause, batch))
    nextRound = min(nextRound ?? now + pause, now + pause)
  }
}
