// An `Undo` as a bash script. A transient unit waits for the run's lock, which is released when the connection ends. It
// then runs the script, unless the run has confirmed the step by deleting it.

import Base
import FoundationEssentials

enum UndoScript {
  /// Seconds in which an interrupted run can be repeated before its step is undone.
  private static let grace = 10

  /// Stores the script `$1`, and starts one unit for each connection. A unit runs only its own connection's script,
  /// because the script of a later run must get its full grace time.
  static let arm: [String] = [
    "set -e",
    #"systemctl --quiet is-active baton-undo-$$ || systemd-run --quiet --collect --unit baton-undo-$$ "#
      + #"--description "Undo of an unconfirmed step of baton apply" bash -c "exec 9>>$lock; flock 9; flock -u 9"#,
    #"[ -e $lock.undo ] || exit 0; sleep \#(grace); flock 9"#,
    #"grep -qsx '# shell $$' $lock.undo || exit 0; exec bash $lock.undo""#,
    #"printf '%s\n# shell %s\n' "$1" $$ >"$lock.new""#, #"mv -f "$lock.new" "$lock.undo""#,
  ]
  static let disarm: [String] = [#"rm -f "$lock.undo""#]

  /// Repeats the manual handovers by which the node had its groups.
  private static func handBack(_ groups: [String]) -> String {
    groups.map { HandBackRun(after: .apply, groups: [$0], rounds: 30).script }.joined(separator: "\n")
  }

  static func text(of undo: Undo) -> String {
    let encoded = { (bytes: [UInt8]?) -> String in Data(bytes ?? []).base64EncodedString() }
    return #"""
      set -e
      umask 077
      rm "$0"
      file=$(realpath \#(shellWord(undo.place.path))) record=\#(shellWord(undo.place.recordPath))
      unit=\#(undo.place.unit) order=\#(undo.order)
      written=\#(encoded(undo.written)) old=\#(encoded(undo.former?.inForce)) disk=\#(encoded(undo.former?.disk))
      put() {
        local new=${2%/*}/.baton-apply.new
        [ ! -e "$2" ] || cp -p "$2" "$new"
        printf %s "$1" | base64 -d >"$new"
        sync "$new"
        mv -fT "$new" "$2"
      }
      load() {
        if [ $order = restart ]; then systemctl try-restart $unit; else baton reload >/dev/null 2>&1; fi
      }
      [ "$(base64 -w 0 "$file")" = "$written" ] || exit 0
      may_stop() {
        baton reload --check >/dev/null 2>&1 || true
        baton safe-to-stop 2>/dev/null
      }
      # The daemon judges a stop by the file on disk, which the check above has it read.
      [ $order = stop ] || put "$old" "$file"
      if \#(undo.needsStandby) && ! may_stop; then
        [ $order = stop ] || put "$written" "$file"
        echo "the unconfirmed step of baton apply stays: stopping $unit could take VIPs down"
        exit
      fi
      if [ $order = stop ]; then
        systemctl --quiet disable --now $unit
      else
        load || { put "$written" "$file"; echo "cannot $order $unit with the former file; see its log"; exit 1; }
        sleep 0.1
        put "$old" "$record"
        [ "$disk" = "$old" ] || put "$disk" "$file"
      \#(handBack(undo.handedOver))
      fi
      echo "the unconfirmed step of baton apply is undone"
      """#
  }
}
