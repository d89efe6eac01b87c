// Groups that follow a database: what their probes imply, which settings contradict that, and probes that harm the server.

import Base
import Health
import Settings

/// Checks the groups and probes that have to do with databases.
struct DatabaseCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  private static let mysqlPort: UInt16 = 3306

  func check() {
    for group in draft.groups {
      checkPrimary(group)
      for probe in group.probes {
        checkHandshake(probe.specification, at: probe.position, wayOut: "write `mysql` in place of `tcp`")
      }
      for service in group.services {
        let probes: [ProbeSpecification] = service.specification.servers.compactMap(\.probe)
        guard let probe = probes.first(where: Self.abortsHandshake) else { continue }
        checkHandshake(probe, at: service.position, wayOut: "write `probe: { mysql: server }` with a login")
      }
    }
  }

  private func checkPrimary(_ group: DraftGroup) {
    let probes: [ProbeSpecification] = group.probes.map(\.specification)
    guard !group.mode.isAnycast, probes.need(under: group.rule, { $0.role == .primary }) else { return }
    let follows = "group \(quoted(group.name.value)) follows a database's primary"
    if let position = group.whenAllFailPosition, group.whenAllFail == .keep {
      diagnostics.warning(
        at: position,
        "\(follows), and `when-all-fail: keep` leaves its VIPs on a demoted one",
        "remove it, so that they go down while no node is primary"
      )
    }
    let ranking: [(key: String, position: SourcePosition?)] =
      (group.preempt
        ? [(GroupKey.preempt, group.preemptPosition), (GroupKey.preemptDelay, group.preemptDelay?.position)] : [])
      + group.probes.map { ("weight", $0.weightPosition) }
    for case (let key, let position?) in ranking {
      let message = "`\(key)` has no effect: \(follows), so priorities never move it"
      let wayOut: String = key == "weight" ? "write `on-failure: ignore` in its place" : "remove it"
      if probes.askRolesOnlyOfRedis {
        diagnostics.warning(at: position, message, wayOut)
      } else {
        diagnostics.error(at: position, message, wayOut)
      }
    }
  }

  private static func abortsHandshake(_ probe: ProbeSpecification) -> Bool {
    guard case .tcp(let tcp) = probe.kind else { return false }
    return tcp.target.endpoint?.port == mysqlPort && tcp.exchange?.send.isEmpty != false
  }

  private func checkHandshake(_ probe: ProbeSpecification, at position: SourcePosition, wayOut: String) {
    guard Self.abortsHandshake(probe) else { return }
    // The server does not count the connection errors of loopback clients.
    let isRemote = probe.peers != nil || probe.kind.endpoint?.address.isLoopback == false
    diagnostics.warning(
      at: position,
      "a `tcp` probe of port \(Self.mysqlPort) leaves without a login, and MySQL and MariaDB "
        + (isRemote
          ? "block a host after `max_connect_errors` such connections" : "count each as an aborted connection"),
      wayOut
    )
  }
}
