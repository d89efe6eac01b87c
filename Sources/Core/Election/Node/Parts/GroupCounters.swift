// Caches the facts about all groups that a node needs in every turn. The cache is updated whenever a group changes, so
// an event for one group costs the same however many other groups there are.

import Base

struct GroupCounters: Hashable, Codable, Sendable {
  struct Traits: OptionSet, Hashable, Codable {
    let rawValue: UInt8
    static let needsLease = Traits(rawValue: 1)
    static let isCleaning = Traits(rawValue: 2)
    static let isListening = Traits(rawValue: 4)
    static let isMoving = Traits(rawValue: 8)
    /// This node holds the group, or is still cleaning it up, draining it or handing it over, so a shutdown must wait.
    static let isOwed = Traits(rawValue: 16)
    /// The group is held under the quorum lease. With `needsGrants`, renewing that lease also requires the voters'
    /// answers.
    static let needsQuorumLease = Traits(rawValue: 32)
    static let needsGrants = Traits(rawValue: 64)
    /// The group's record of whether all voters know that it needs their votes is due for an update.
    static let isUnsettled = Traits(rawValue: 128)
  }

  private var traits: [Traits]
  /// How many groups have each trait, by its bit.
  private var counts = [Int](repeating: 0, count: UInt8.bitWidth)
  /// The time of each group's next timer.
  private(set) var deadlines: Deadlines
  private(set) var tally: Tally
  /// This node's position.
  private let here: Int

  init(_ groups: inout [Group], on here: Int) {
    self.here = here
    traits = Array(repeating: [], count: groups.count)
    deadlines = Deadlines(count: groups.count)
    tally = Tally(count: groups.count)
    for index in groups.indices { update(index, &groups[index]) }
  }

  func contains(_ trait: Traits) -> Bool { counts[trait.rawValue.trailingZeroBitCount] > 0 }

  /// Updates the counters from a group's current state. `group` is not modified, and is `inout` only to avoid a copy.
  mutating func update(_ index: Int, _ group: inout Group) {
    deadlines.set(index, to: group.alarms.next?.at)
    tally[index] = group.entry(on: here)
    let new = group.traits
    let changed = traits[index].symmetricDifference(new).rawValue
    guard changed != 0 else { return }
    traits[index] = new
    for bit in counts.indices where changed & 1 << bit != 0 { counts[bit] += new.rawValue & 1 << bit == 0 ? -1 : 1 }
  }
}

extension Group {
  fileprivate var traits: GroupCounters.Traits {
    var traits: GroupCounters.Traits = isUnderLease ? .needsLease : []
    if settings.safety == .quorum { traits.formUnion(traitsOfQuorum) }
    if isCleaning { traits.insert(.isCleaning) }
    if publicState == .initial { traits.insert(.isListening) }
    if isMoving { traits.insert(.isMoving) }
    if isMaster || isCleaning || delivery.keepsAddresses || handover?.phase == .release { traits.insert(.isOwed) }
    return traits
  }

  private var traitsOfQuorum: GroupCounters.Traits {
    var traits: GroupCounters.Traits = nextActivation == nil ? [] : .isUnsettled
    if needsLease { traits.formUnion(needsMajority ? [.needsQuorumLease, .needsGrants] : .needsQuorumLease) }
    return traits
  }

  /// Returns the group's entry for the vote tally. `here` is this node's index.
  func entry(on here: Int) -> Tally.Entry {
    guard settings.safety == .quorum else { return Tally.Entry() }
    let support: Support? = needsLease && needsMajority ? support(of: here) : nil
    return Tally.Entry(support: support, withheld: voting.withheld(from: peers))
  }
}
