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
          handover) [ $2 = --resume-failback ] || count=$((count + 1)); return 1 ;;
          status)
            printf '  "%s" : "%s",\n' master $owner state backup
            printf '      "%s" : "%s",\n' name $hook eligible $eligible node alpha verdict $verdict ;;
        esac
      }
      \#(TrialScript(trial: trial, node: NodeView()).handBack)
      exit $((100 + count))
      """#
    #expect(try run(script) == 100 + attempts)
  }

  /// A group that has come back by itself may have done so by the operator's handover.
  @Test(arguments: [(false, "beta", 1), (true, "beta", 0), (false, "alpha", 0)] as [(Bool, String, Int32)])
  func endsOnlyTheManualHandoverThatItHasMade(wasThere: Bool, owner: String, ends: Int32) throws {
    let trial = Trial(
      action: .fault(.stop),
      master: "alpha",
      groups: ["web"],
      returning: ["web"],
      returnTime: .seconds(7)
    )
    let node = NodeView(groups: ["web": .init(hasManualHandover: wasThere)])
    let script = #"""
      count=0
      sleep() { :; }
      baton() {
        case $1$2 in
          handover--resume-failback) count=$((count + 1)) ;;
          status*)
            printf '  "%s" : "%s",\n' master \#(owner) state backup
            printf '      "%s" : "%s",\n' eligible true node alpha ;;
        esac
      }
      \#(TrialScript(trial: trial, node: node).handBack)
      exit $((100 + count))
      """#
    #expect(try run(script) == 100 + ends)
  }

  private func run(_ script: String) throws -> Int32 {
    let shell = try #require(popen("bash >/dev/null", "w"))
    fputs(script, shell)
    return pclose(shell) >> 8
  }
}
