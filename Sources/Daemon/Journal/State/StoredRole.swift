// A database's role history in the state file. The keys are a stored format, independent of the election's types.

import Election
import Health

/// One entry of `roles`.
struct StoredRole: Codable, Equatable {
  private var role: String?
  private var instance: UInt64?
  private var timeline: UInt32?
  private var system: UInt64?
  private var replicationID: UInt64?
  private var promotedFrom: UInt64?
  private var tenure: UInt32?
  private var forced: Bool?
  private var known: [String: UInt32]?
  private var supersedes: [String: UInt32]?
  private var supersededBy: String?
  private var served: Bool?
  private var byRestart: Bool?
  private var unproven: Bool?
  private var listeners: [String: UInt64]?

  init(_ memory: RoleMemory) {
    (role, instance) = (memory.last?.role.rawValue, memory.last?.instance)
    switch memory.last?.history {
    case .timeline(let number, let identifier): (timeline, system) = (number, identifier)
    case .replicationID(let id, let origin): (replicationID, promotedFrom) = (id, origin)
    case nil: break
    }
    (tenure, forced, supersededBy) = (memory.tenure, memory.isForced, memory.supersededBy)
    (known, supersedes) = (memory.known, memory.superseded)
    (served, byRestart, unproven) = (memory.hasServed, memory.isRoleByRestart, memory.isUnproven)
    listeners = memory.listeners.isEmpty ? nil : memory.listeners
  }

  var memory: RoleMemory {
    let history: RoleEvidence.History? =
      timeline.map { .timeline($0, system: system ?? 0) }
      ?? replicationID.map { .replicationID($0, promotedFrom: promotedFrom) }
    var memory = RoleMemory()
    memory.last = role.flatMap(RoleEvidence.Role.init).map {
      RoleEvidence(role: $0, instance: instance, history: history)
    }
    (memory.tenure, memory.isForced, memory.supersededBy) = (tenure, forced ?? false, supersededBy)
    (memory.known, memory.superseded) = (known ?? [:], supersedes ?? [:])
    (memory.hasServed, memory.isRoleByRestart) = (served ?? false, byRestart ?? false)
    memory.isUnproven = unproven ?? false
    memory.listeners = listeners ?? [:]
    return memory
  }
}
