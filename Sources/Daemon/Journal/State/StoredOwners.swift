// The state file spreads an `OwnerRecord` over several tables, since 0.4.0 reads and writes three of them.

import Base
import Election
import System

extension StateFile {
  /// The names of the groups that have a record.
  var ownedGroups: Set<String> {
    Set((masterTerms ?? [:]).keys).union((owners ?? [:]).keys).union((handovers ?? [:]).keys)
      .union((incumbencies ?? [:]).keys).union((suspendedHandovers ?? [:]).keys)
  }

  subscript(ownerOf group: String) -> OwnerRecord {
    get {
      var record = OwnerRecord()
      record.masterTerm = masterTerms?[group] ?? 0
      record.service = incumbencies?[group]
      record.handover = handovers?[group]
      record.suspended = suspendedHandovers?[group]?.suspended(at: BootClock.now)
      record.masterHook = masterHooks?[group]
      if record.service != nil || record.handover != nil { record.owner = .here }
      if let peer = owners?[group] { record.owner = .peer(WireID(rawValue: peer)) }
      return record
    }
    set {
      func store<Value>(_ value: Value?, in table: inout [String: Value]?) {
        if table == nil, value != nil { table = [:] }
        table?[group] = value
      }
      store(newValue.masterTerm == 0 ? nil : newValue.masterTerm, in: &masterTerms)
      store(newValue.service, in: &incumbencies)
      store(newValue.handover, in: &handovers)
      store(newValue.suspended.map { StoredSuspension($0, at: BootClock.now) }, in: &suspendedHandovers)
      store(newValue.masterHook, in: &masterHooks)
      store(newValue.owner?.peer?.rawValue, in: &owners)
    }
  }
}
