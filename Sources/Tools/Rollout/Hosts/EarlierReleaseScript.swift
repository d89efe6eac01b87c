// Stands in for `baton hand-back` and `baton safe-to-stop` on hosts of releases 0.1.0 to 0.3.0, which lack them.
//
// These scripts read `baton status --json` by its indentation and the order of its keys, which is safe only because
// those releases no longer change. New rules belong in `HandBack`, and not here.

import Base

enum EarlierReleaseScript {
  /// Releases before 0.3.0 do not report `safeToStop`, so a running daemon is never stopped there.
  static let safeToStop: String = #"""
    if status=$(baton status --json); then [[ $status =~ \"safeToStop\"\ *:\ *true ]]; else [ $? = 3 ]; fi
    """#

  /// Follows the rules of `HandBack`. These releases can neither show a manual handover nor end one without a move.
  static func handBack(_ run: HandBackRun, to node: String) -> String {
    let groups: String = run.groups.map { shellWord($0) }.joined(separator: " ")
    return #"""
      home=\#(shellWord(node)) standby=\#(shellWord(run.standby ?? "")) away=(\#(groups))
      declare -A holder attempts
      keys() { grep -E "^ {$1}\"($2)\"" <<<"$status" | tr -d ' "\n'; }
      settle() {
        status=$(baton status --json -- "$1" 2>/dev/null) || return
        master=$(keys 2 master)
        [[ $master != master:null, ]] || return
      \#(run.occasion == .drill ? afterDrill : afterApply)
      }
      for ((round = 0; round < \#(run.rounds) && ${#away[@]}; round++)); do
        [[ $round == 0 && $standby ]] || sleep 1
        for index in "${!away[@]}"; do
          if settle "${away[index]}"; then unset "away[index]"; fi
        done
      done
      """#
  }

  private static let isEligible: String = #"[[ $(keys 6 'eligible|node') == *"eligible:true,node:$home,"* ]]"#

  private static let afterDrill: String = #"""
      [[ $master != "master:$home," ]] || { baton is-master -- "$1"; return; }
      : "${holder[$1]:=${standby:+master:$standby,}}" "${holder[$1]:=$master}"
      [[ $master == "${holder[$1]}" ]] || { echo "$1 has moved on, and is left there"; return 0; }
      [[ $(keys 2 state) == state:backup, && $(keys 6 verdict) != *failing* ]] || return
      \#(isEligible) || return
      attempts[$1]+=x
      baton handover --to "$home" -- "$1" || [[ $(keys 6 name) == *name:before-* || ${attempts[$1]} == xxxxx ]]
    """#

  private static let afterApply: String = #"""
      [[ $master != "master:$home," ]] && \#(isEligible) || return
      baton handover --to "$home" -- "$1" || echo "the manual handover of $1 has ended"
    """#
}
