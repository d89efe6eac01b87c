import Glibc
import Testing

@testable import Rehearsal

struct HandBackTests {
  /// Runs the script against a `baton` that refuses every handover.
  @Test(arguments: [
    ("", 5), ("hook=before-promote", 1), ("owner=gamma", 0), ("owner=alpha", 0), ("eligible=false", 0),
    ("verdict=failing", 0),
  ])
  func limitsItsAttempts(change: String, attempts: Int32) throws {
    let trial = Trial(
      action: .handover(to: "beta"),
      master: "alpha",
      groups: ["web"],
      returning: ["web"],
      returnTime: .seconds(7)
    )
    let script = #"""
      hook=master owner=beta eligible=true verdict=passing count=0 \#(change)
      sleep() { :; }
      baton() {
        case $1 in
          handover) count=$((count + 1)); return 1 ;;
          status)
            printf '  "%s" : "%s",\n' master $owner state backup
            printf '      "%s" : "%s",\n' name $hook eligible $eligible node alpha verdict $verdict ;;
        esac
      }
      \#(TrialScript(trial: trial, node: NodeView()).handBack)
      exit $((100 + count))
      """#
    let shell = try #require(popen("bash >/dev/null", "w"))
    fputs(script, shell)
    let status = pclose(shell) >> 8
    #expect(status == 100 + attempts)
  }
}
