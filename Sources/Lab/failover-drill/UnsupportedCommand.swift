// The command line of the split brain beside a release that is no longer supported.

import ArgumentParser
import Drill
import Glibc
import Testbed

/// `failover-drill unsupported OLD [NEW]`
struct UnsupportedCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "unsupported",
    abstract: "Partitions a pair in which one host runs an unsupported release. The split brain must end.",
    discussion: """
      Either host has the old release in turn, with and without preemption, and also after a handover to the lower-ranked \
      current node. That node's status must name its old peer, and must not be "Healthy".

      Exit status: 0 every case passed, 1 one did not, 2 the drill could not run.
      """
  )

  @Argument(help: "The directory of the unsupported release's batond and baton.")
  var old: String

  @Argument(help: "That of the current release's; unless given, that of this program.")
  var new: String?

  @OptionGroup var siteOptions: SiteOptions

  func run() throws {
    try siteOptions.run { site throws(DrillError) in
      let pair = UnsupportedPeer(
        old: try Release(directory: old),
        current: try Release(directory: new ?? site.programs)
      )
      let findings: [Finding] = try pair.run(workspace: site.workspace) { site.narrate($0) }
      write("\n" + Finding.text(findings, of: "split brain"), to: STDOUT_FILENO)
      return findings.allSatisfy { $0.passed == true } ? 0 : 1
    }
  }
}
