// What keepalived tracks for a group on one host: what the file lists, and the interfaces that it watches by itself.

import Base

/// The trackers of one host, each once, with the weights that count.
struct GroupTrackers {
  /// Checks of different kinds may have one name.
  struct Key: Hashable {
    let kind: Tracker.Kind
    let name: String
  }

  struct Entry {
    let tracker: Tracker
    /// Nil for an interface, and where the file does not define it.
    let check: Check?
    var weight: Int
    /// The circumstance in which keepalived does not let the weight count; nil when it counts.
    var ignored: String?
    /// Whether the weight changes keepalived's priority, even if that moves nothing.
    var changesPriority: Bool = true

    var key: Key { Key(kind: tracker.kind, name: tracker.name) }
  }

  private(set) var entries: [Entry] = []
  private var positions: [Key: Int] = [:]
  private let file: HostFile?

  init(bundle: Bundle, host: Int, file: HostFile?) {
    self.file = file
    let group: SyncGroup? = bundle.syncGroups[host]
    let reason: String? = bundle.whyWeightsAreIgnored
    for instance in bundle.instances(on: host) {
      var seen: Set<Key> = []
      for tracker in instance.trackers where seen.insert(Key(kind: tracker.kind, name: tracker.name)).inserted {
        var entry: Entry = makeEntry(tracker, ignored: reason)
        if group?.usesWeights == false { Self.dropWeight(of: &entry) }
        if instance.isOwner, tracker.kind == .file, entry.weight == 1 { entry.weight = 0 }
        add(entry)
      }
      let primary: String? = instance.isTracked ? instance.interface ?? file?.defaultInterface : nil
      for name in [primary].compactMap(\.self) + instance.routedInterfaces {
        add(makeEntry(Tracker(kind: .interface, name: name, place: instance.place), ignored: nil))
      }
    }
    let hasOwner: Bool = bundle.instances(on: host).contains(where: \.isOwner)
    // The weights of the sync group's own trackers count, and beside an owner they become faults.
    for tracker in group?.trackers ?? [] {
      var entry: Entry = makeEntry(tracker, ignored: reason)
      if hasOwner { (entry.weight, entry.ignored) = (0, nil) }
      add(entry)
    }
  }

  private func makeEntry(_ tracker: Tracker, ignored: String?) -> Entry {
    let check: Check? = file?.checksByName[tracker.name]?.first { tracker.finds($0) }
    let weight: Int = tracker.weight ?? check?.weight ?? 0
    return Entry(tracker: tracker, check: check, weight: weight, ignored: weight == 0 ? nil : ignored)
  }

  /// In a member of a sync group, a weighted script is not tracked, and an interface or a plain file becomes a fault.
  private static func dropWeight(of entry: inout Entry) {
    switch entry.tracker.kind {
    case .script: if entry.weight != 0 { (entry.ignored, entry.changesPriority) = ("in a sync group", false) }
    case .interface: (entry.weight, entry.ignored) = (0, nil)
    case .file: if entry.weight == 1 { entry.weight = 0 }
    case .process: break
    }
  }

  /// A fault in one instance moves the group, whatever weight another one gives the same check.
  private mutating func add(_ entry: Entry) {
    guard let index = positions[entry.key] else {
      positions[entry.key] = entries.count
      return entries.append(entry)
    }
    if entry.weight == 0, entries[index].weight != 0 { entries[index] = entry }
  }

  /// The interfaces that an instance's routes and rules name: keepalived goes to FAULT when one of them is down.
  static func routedInterfaces(in instance: Statement) -> [String] {
    let blocks: [Statement] = instance.body.filter { ["virtual_routes", "virtual_rules"].contains($0.name) }
    return blocks.flatMap(\.body).filter { !$0.words.contains("no_track") }.flatMap { line -> [String] in
      let words: [String] = Array(line.words.prefix { $0 != "nexthop" })
      return zip(words, words.dropFirst()).filter { ["dev", "oif", "iif"].contains($0.0) }.map { $0.1 }
    }.filter { $0 != "lo" }
  }
}
