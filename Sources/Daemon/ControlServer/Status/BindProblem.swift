// The status names a service that cannot start without the VIPs.

import Base
import Election
import Health
import LinuxNetwork
import Settings

extension Snapshot {
  func bindProblem(of group: GroupStatus) -> String? {
    guard let binds, group.settings.priorities[settings.here] != nil else { return nil }
    // A service that has run here and has crashed most likely has another trouble.
    let neverPassed: [String] = group.health.probes.filter { $0.state == .failing && $0.judgement.passedAt == nil }
      .map(\.specification.name)
    var problem: BindCheck.Problem? = binds.boundService(in: group.settings, of: settings)
    if problem == nil, !neverPassed.isEmpty {
      let own = Set<IPAddress>(group.settings.virtualAddresses.filter { present.contains($0) }.map(\.address))
      problem = binds.missingService(in: group.settings, present: own) { neverPassed.contains($0.name) }
    }
    return problem.map { "\($0.message): \($0.suggestion)" }
  }
}
