// A trial as lines of bash, for a transient systemd service. systemd runs the action when that service starts, and the
// undoing when it ends for whatever reason, so no action can happen without its undoing, or after it.

import Base
import Rollout

struct TrialScript {
  let trial: Trial
  let node: NodeView

  static let unit = "baton-drill.service"
  /// The name has an underscore, because `baton-drill` would be the gate's table in a cluster named "drill".
  static let table = "inet baton_drill"

  /// A shell function that signals processes only if they still belong to batond.service, since PIDs are reused.
  private static let signal: String =
    #"signal() { for id in "${@:2}"; do grep -q '/batond\.service$' "/proc/$id/cgroup" || return; done; kill -s "$@"; }"#
  private static let resume = "systemctl kill --signal=CONT batond.service"
  private static let start = "systemctl start batond.service"

  private var agent: String { node.agent.map { "\($0)" } ?? "none" }
  private var both: String { "\(node.guardian.map { "\($0)" } ?? "none") \(agent)" }

  private func words(_ texts: [String]) -> String { texts.map { shellWord($0) }.joined(separator: " ") }

  var action: String {
    let lines: [String] =
      switch trial.action {
      case .handover(let standby): ["baton handover --to \(words([standby])) -- \(words(trial.groups))"]
      case .fault(.stop): ["systemctl stop --no-block batond.service"]
      case .fault(.unit(let name)): ["systemctl stop --no-block \(words([name]))"]
      case .fault(.kill): ["signal KILL \(agent)"]
      case .fault(.stall): ["signal STOP \(agent)"]
      // Both processes are stopped first, so that neither can report the other's death to the peers or renew the lease.
      case .fault(.loss):
        [
          "rules=\(words([rules]))", #"nft --check -f - <<<"$rules""#, "signal STOP \(both)", #"nft -f - <<<"$rules""#,
          "signal KILL \(both)", "systemctl stop batond.service",
        ]
      }
    return (["set -e", Self.signal] + lines).joined(separator: "; ")
  }

  /// Ends the fault, even if the action was interrupted. Running it twice does no harm.
  var repair: String {
    let lines: [String] =
      switch trial.action {
      case .handover: []
      case .fault(.stop), .fault(.kill): [Self.start]
      case .fault(.unit(let name)): ["systemctl start \(words([name]))"]
      case .fault(.stall): [Self.resume, Self.start]
      case .fault(.loss):
        [
          "if nft list table \(Self.table) &>/dev/null; then signal KILL \(both) 2>/dev/null",
          "systemctl stop batond.service", awaitExpiry, "nft delete table \(Self.table); fi",
          Self.resume + " 2>/dev/null", Self.start,
        ]
      }
    // If the drill has ended, the undoing takes the host's lock, so that no other run begins meanwhile.
    return ([#"exec 9>>"$LOCK""#, "flock -n 9", Self.signal] + lines).joined(separator: "; ")
  }

  /// Takes each group back once this node is fit for it.
  var handBack: String {
    let standby: String? = if case .handover(let standby) = trial.action { standby } else { nil }
    return HandBackRun(
      after: .drill,
      groups: trial.returning,
      rounds: Int(trial.returnTime.components.seconds),
      standby: standby,
      manual: trial.returning.filter { node.groups[$0]?.hasManualHandover == true }
    ).script
  }

  /// Waits until the kernel has removed the VIPs. If `ip` fails, it waits for their whole lifetime.
  private var awaitExpiry: String {
    let patterns: String = words(trial.addresses.flatMap { ["-e", " \($0)/"] })
    return "for ((try = 0; try < \((node.addressLifetimeSeconds + 2) * 10); try++)); do "
      + #"if held=$(ip -o address show dynamic); then grep -qF \#(patterns) <<<"$held" || break; fi; sleep 0.1; done"#
  }

  /// Drops the VIPs' traffic and nothing else. The elements expire even if nobody deletes the table.
  private var rules: String {
    let seconds: Int = Int((trial.deadline + trial.returnTime).components.seconds) + node.addressLifetimeSeconds
    var lines: [String] = [
      "add table \(Self.table)", "add chain \(Self.table) arriving { type filter hook prerouting priority -440; }",
      "add chain \(Self.table) leaving { type filter hook postrouting priority 440; }",
    ]
    for family in trial.addresses.map(\.family).uniqued() {
      let set = "vips_\(family.label)"
      let header: String = family == .v4 ? "ip" : "ip6"
      let elements: [String] = trial.addresses.filter { $0.family == family }.map(\.description)
      lines += [
        "add set \(Self.table) \(set) { type \(family.label)_addr; timeout \(seconds)s; }",
        "add element \(Self.table) \(set) { \(elements.joined(separator: ", ")) }",
        "add rule \(Self.table) arriving \(header) daddr @\(set) drop",
        "add rule \(Self.table) leaving \(header) saddr @\(set) drop",
      ]
    }
    return lines.joined(separator: "\n")
  }

  /// The options of systemd-run(1). The repair runs twice, in case the first run is killed.
  var options: [String] {
    let stopSeconds: Int = Int(trial.returnTime.components.seconds) + node.addressLifetimeSeconds
    let properties: [String] = [
      "ExecStartPre=/bin/bash -c ${ACTION}", "ExecStopPost=-/bin/bash -c ${REPAIR}",
      "ExecStopPost=-/bin/bash -c ${RETURN}",
      "TimeoutStartSec=\(trial.moveTime.components.seconds)", "RuntimeMaxSec=\(trial.holdTime.components.seconds)",
      "TimeoutStopSec=\(stopSeconds)", "OOMScoreAdjust=-900", "SyslogIdentifier=baton-drill",
    ]
    return [
      "--quiet", "--collect", "--unit=\(Self.unit)", "--description=Baton drill: \(trial.description)",
      "--setenv=ACTION=\(action)",
      "--setenv=REPAIR=\(repair)", "--setenv=RETURN=\(repair); \(handBack)",
    ] + properties.map { "--property=\($0)" }
  }
}
