// A drill's requests as lines of bash.

import Control
import FoundationEssentials
import Rollout

struct SystemdHost: DrillHost {
  let shell: NodeShell

  func view() throws(RolloutError) -> NodeView? {
    let script: String = #"timeout 3 baton status --json --runtime-directory "$1" 2>/dev/null"#
    let output: [UInt8] = try shell.run([script], [shell.runtimeDirectory]).output
    return (try? JSONDecoder().decode(StatusReport.self, from: Data(output))).map { NodeView($0) }
  }

  func service(_ name: String) throws(RolloutError) -> ServiceFacts {
    let dependents: [String] = [
      #"for unit in $(systemctl show --value -p RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo "$1")"#,
      #"do systemctl --quiet is-active -- "$unit" && echo "$unit"; done"#,
    ]
    let state: [String] = try shell.lines([#"systemctl is-active "$1""#], [name])
    let traits: [String] = try shell.lines([#"systemctl show -p Transient,CanStart "$1""#], [name])
    return ServiceFacts(
      names: try [name] + shell.lines([#"systemctl show --value -p Names "$1" | tr ' ' '\n'"#], [name]),
      isActive: state == ["active"] || state == ["reloading"],
      dependents: try shell.lines(dependents, [name]),
      isStopping: state == ["deactivating"],
      canStartAgain: !traits.contains("Transient=yes") && !traits.contains("CanStart=no")
    )
  }

  func has(program: String) throws(RolloutError) -> Bool { try shell.run([#"type "$1""#], [program]).status == 0 }

  func listeningSockets() throws(RolloutError) -> [ListeningSocket]? {
    let (status, output) = try shell.run(["ss -Hltnp"])
    guard status == 0 else { return nil }
    return String(decoding: output, as: UTF8.self).split(separator: "\n").compactMap(ListeningSocket.init)
  }

  func mark(_ groups: [String], for span: Duration) throws(RolloutError) -> Bool {
    let arguments: [String] = groups.isEmpty ? ["--end"] : ["--for", "\(span.components.seconds)s", "--"] + groups
    let script: String = #"BATON_RUNTIME_DIRECTORY=$1 timeout 3 baton drill-mark "${@:2}""#
    return try shell.run([script], [shell.runtimeDirectory] + arguments).status == 0
  }

  func begin(_ trial: Trial, on node: NodeView) throws(RolloutError) {
    // The service's process waits for this run's lock, so it ends as soon as the drill or its connection does.
    let complaints: [String] = try shell.lines(
      [
        "began=$(date +%s.%6N)",
        #"said=$(systemd-run "$@" --setenv=LOCK="$lock" --setenv=PATH="$PATH" flock "$lock" true 2>&1) && exit"#,
        "journalctl --sync",
        #"journalctl --quiet --output cat --lines 4 --identifier baton-drill --since "@$began" | grep . || echo "systemd-run: $said""#,
      ],
      TrialScript(trial: trial, node: node).options
    )
    guard complaints.isEmpty else { throw RolloutError(.failed, "cannot \(trial.description)", details: complaints) }
  }

  func undo() throws(RolloutError) { _ = try shell.run(["systemctl stop --no-block \(TrialScript.unit)"]) }

  func remains() throws(RolloutError) -> [String] {
    try shell.lines(
      [
        #"case $(systemctl is-active "$1") in *activating | active) echo "$1 has not finished undoing a step" ;; esac"#,
        #"nft list table $2 &>/dev/null && echo "a drill's table is left; run \`nft delete table $2\`""#,
      ],
      [TrialScript.unit, TrialScript.table]
    )
  }
}
