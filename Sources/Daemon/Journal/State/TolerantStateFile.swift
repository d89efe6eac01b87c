// Decodes each field separately, since a disk, an editor or another release may have damaged any of them. A lost term
// costs less than an agent that fails to start or forgets its maintenance.

import Control
import Election

/// Decodes the usable fields of a state file, and lists the damaged ones.
struct TolerantStateFile: Decodable {
  private(set) var file = StateFile()
  /// The fields that cannot be used.
  private(set) var damaged: [String] = []

  private enum Field: String, CodingKey {
    case terms, isInMaintenance, maintenanceUntil, maintenanceMilliseconds, longestIntervalMicroseconds, addresses,
      routing, drains, agent, voters, roles, handoverOnly, lastServed, masterTerms, handovers, incumbencies,
      sharedFailures, owners, masterHooks, configurations, suspendedHandovers
  }

  init(from decoder: any Decoder) throws {
    let fields = try decoder.container(keyedBy: Field.self)
    for (name, term) in take([String: Tolerant<UInt64>].self, .terms, from: fields) ?? [:] {
      // A larger term must be corrupt: no cluster has that many elections, and the peers would reject it.
      if let term = term.value, term <= Terms.longestJump {
        file.terms[name] = term
      } else {
        damaged.append("term of \(name)")
      }
    }
    file.isInMaintenance = take(Bool.self, .isInMaintenance, from: fields) ?? false
    file.maintenanceUntil = take(Timestamp.self, .maintenanceUntil, from: fields)
    file.maintenanceMilliseconds = take(Int64.self, .maintenanceMilliseconds, from: fields)
    file.longestIntervalMicroseconds = take(Int64.self, .longestIntervalMicroseconds, from: fields)
    let addresses = take([Tolerant<StateFile.Address>].self, .addresses, from: fields) ?? []
    file.addresses = addresses.compactMap(\.value)
    if file.addresses.count < addresses.count { damaged.append(Field.addresses.rawValue) }
    file.agent = take(StateFile.Agent.self, .agent, from: fields)
    file.routing = take([String].self, .routing, from: fields) ?? []
    file.configurations = take(FileHistory.self, .configurations, from: fields)
    file.voters = take([String].self, .voters, from: fields)
    let drains = take([Tolerant<DrainedServer>].self, .drains, from: fields) ?? []
    file.drains = drains.compactMap(\.value)
    if file.drains.count < drains.count { damaged.append(Field.drains.rawValue) }
    let roles = take([String: Tolerant<StoredRole>].self, .roles, from: fields)
    file.roles = roles?.compactMapValues(\.value)
    if file.roles?.count != roles?.count { damaged.append(Field.roles.rawValue) }
    let lists = take([String: Tolerant<StoredHandoverOnlyList>].self, .handoverOnly, from: fields)
    file.handoverOnly = lists?.compactMapValues(\.value).filter { $0.value.record != nil }
    if file.handoverOnly?.count != lists?.count { damaged.append(Field.handoverOnly.rawValue) }
    file.lastServed = take([String: LastServed.Entry].self, .lastServed, from: fields)
    file.masterTerms = take([String: UInt64].self, .masterTerms, from: fields)
    file.incumbencies = take([String: OwnerRecord.Service].self, .incumbencies, from: fields)
    file.owners = take([String: UInt32].self, .owners, from: fields)
    file.masterHooks = take([String: UInt64].self, .masterHooks, from: fields)
    file.handovers = take([String: OwnerRecord.ManualHandover].self, .handovers, from: fields)
    file.suspendedHandovers = take([String: StoredSuspension].self, .suspendedHandovers, from: fields)
    file.sharedFailures = take([String: [String]].self, .sharedFailures, from: fields)
    damaged.sort()
  }

  /// The value of a field; nil when it is absent, or damaged, which is noted.
  private mutating func take<Value: Decodable>(
    _: Value.Type,
    _ field: Field,
    from fields: KeyedDecodingContainer<Field>
  ) -> Value? {
    guard fields.contains(field), (try? fields.decodeNil(forKey: field)) != true else { return nil }
    let value = try? fields.decode(Value.self, forKey: field)
    if value == nil { damaged.append(field.rawValue) }
    return value
  }
}

/// An element of a collection that decodes as nil if it is damaged, so that the other elements survive.
private struct Tolerant<Value: Decodable>: Decodable {
  let value: Value?

  init(from decoder: any Decoder) throws { value = try? Value(from: decoder) }
}
