// An `Undo` in bash. A transient unit waits for the run's lock, which ends with the connection, and then runs the script
// if it is still there.

import FoundationEssentials

enum UndoScript {
  /// Seconds in which an interrupted run can be repeated before its step is undone.
  private static let grace: Int = 10

  /// Stores the script `$1`, and starts one unit for each connection. A unit runs only its own connection's script:
  /// that of a later run has a grace time of its own.
  static let arm: [String] = [
    "set -e",
    #"systemctl --quiet is-active baton-undo-$$ || systemd-run --quiet --collect --unit baton-undo-$$ "#
      + #"--description "Undo of an unconfirmed step of baton apply" bash -c "exec 9>>$lock; flock 9; flock -u 9"#,
    #"[ -e $lock.undo ] || exit 0; sleep \#(grace); flock 9"#,
    #"grep -qsx '# shell $$' $lock.undo || exit 0; exec bash $lock.undo""#,
    #"printf '%s\n# shell %s\n' "$1" $$ >"$lock.new""#, #"mv -f "$lock.new" "$lock.undo""#,
  ]
  static let disarm: [String] = [#"rm -f "$lock.undo""#]

  /// Repeats manual handovers, each with a single attempt once the node is eligible. A node that still is master without
  /// one is about to be preempted, so that is awaited.
  static func handBack(_ groups: [String], to node: String) -> String {
    #"""
    node=\#(ShellSession.quote(node))
    keys() { grep -E "^ {$1}\"($2)\"" <<<"$status" | tr -d ' "\n'; }
    for group in \#(groups.map(ShellSession.quote).joined(separator: " ")); do
      for ((try = 0; try < 30; try++)); do
        sleep 1
        status=$(baton status --json -- "$group" 2>/dev/null) || continue
        case $(keys 2 master) in
          "master:$node,") [[ -z $(keys 4 failbackTo) ]] || break; continue ;;
          master:null,) continue ;;
        esac
        [[ $(keys 6 'eligible|node') == *"eligible:true,node:$node,"* ]] || continue
        baton handover --to "$node" -- "$group" || echo "the manual handover of $group has ended"
        break
      done
    done
    """#
  }

  static func text(of undo: Undo) -> String {
    let encoded = { (bytes: [UInt8]?) -> String in Data(bytes ?? []).base64EncodedString() }
    return #"""
      set -e
      umask 077
      rm "$0"
      file=$(realpath \#(ShellSession.quote(undo.place.path))) record=\#(ShellSession.quote(undo.place.recordPath))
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
        case $order:$(baton --help) in
          restart:*) systemctl try-restart $unit ;;
          *$'\n  reload '*) baton reload >/dev/null 2>&1 ;;
          *) systemctl reload $unit && sleep 2 ;;
        esac
      }
      [ "$(base64 -w 0 "$file")" = "$written" ] || exit 0
      may_stop() {
        baton reload --check >/dev/null 2>&1 || true
        status=$(baton status --json) || [ $? != 3 ] || return 0
        [[ $status =~ \"safeToStop\"\ *:\ *true ]]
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
      \#(handBack(undo.handedOver, to: undo.node))
      fi
      echo "the unconfirmed step of baton apply is undone"
      """#
  }
}
