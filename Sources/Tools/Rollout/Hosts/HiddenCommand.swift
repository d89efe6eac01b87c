// Calls the hidden subcommands of `baton` from the units that undo a step on a host.
//
// The host's `baton` is asked when the unit runs and not when it is armed, because the package may be upgraded or
// downgraded in between.

import Base

package enum HiddenCommand {
  /// Lines of bash that give the groups back to `node`, on which they run.
  package static func handBack(_ run: HandBackRun, to node: String) -> String {
    let options: [String] =
      ["--after=\(run.occasion.rawValue)", "--rounds=\(run.rounds)"] + (run.standby.map { ["--from=\($0)"] } ?? [])
      + run.manual.map { "--manual=\($0)" }
    return call(
      ["hand-back"] + options + ["--"] + run.groups,
      ifMissing: EarlierReleaseScript.handBack(run, to: node),
      ifFailed: #"echo "baton hand-back has ended with status $ending; see \`baton status\`""#
    )
  }

  /// Lines of bash that succeed if stopping the daemon takes no VIP down.
  static let safeToStop: String = call(["safe-to-stop"], ifMissing: EarlierReleaseScript.safeToStop, ifFailed: "false")

  /// Status 64 means that `baton` lacks the subcommand or an option, and 126 and 127 that bash could not start it. Nothing
  /// has been done in these cases, so the script can take over. After a crash it could run a fencing hook a second time.
  private static func call(_ arguments: [String], ifMissing script: String, ifFailed failure: String) -> String {
    """
    ending=0
    baton \(arguments.map { shellWord($0) }.joined(separator: " ")) 2>/dev/null || ending=$?
    case $ending in
      0) ;;
      64 | 126 | 127)
    \(script)
        ;;
      *) \(failure) ;;
    esac
    """
  }
}
