// The command line of upgrades: from which release to which, and in which ways.

import ArgumentParser
import Drill
import Glibc
import Testbed

extension Upgrade.Manner: ExpressibleByArgument {}

/// `failover-drill upgrade OLD [NEW]`: another release for hosts that serve, and the old one again.
struct UpgradeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "upgrade",
    abstract: "Brings clusters to another release and back, and measures what clients see of it.",
    discussion: """
      standby-first, master-first: one host after the other gets the new program file and is restarted, two and three hosts. \
      guardian-killed, agent-killed: the master's program file is replaced while it runs, and then its two processes are \
      killed, one after the other. new-key: a configuration with a key that only the new release knows comes too soon, and \
      again after the upgrade.

      After each step the best host must hold the address again, all others must stand ready, and `baton status` must name \
      the release of each host. A restart may keep the client out for 2 ms longer than the baseline, which is the older \
      release restarted into itself just before. A killed process has the budget of the scenario kill-agent.

      Exit status: 0 everything within its budget, 1 something was not, 2 something was not judged or could not run, or the \
      command line was wrong.
      """
  )

  @Argument(help: "The directory of the older release's batond and baton.")
  var old: String

  @Argument(help: "That of the later release's; unless given, that of this program.")
  var new: String?

  @Option(name: .customLong("manner"), help: "In which way; may be repeated. All ways unless given.")
  var manners: [Upgrade.Manner] = []

  @Option(
    help: "A line of the configuration that only the later release understands; without one, new-key is left out."
  )
  var newKey = ""

  @OptionGroup var siteOptions: SiteOptions

  func run() throws {
    try siteOptions.run { site throws(DrillError) in
      let (old, new) = (try Release(directory: old), try Release(directory: new ?? site.programs))
      var passages: [UpgradeResult] = []
      var failures: [String] = []
      for (manner, size) in cases {
        site.narrate("\(manner.rawValue), \(size) hosts: from \(old.version) to \(new.version) and back")
        var upgrade = Upgrade(manner, from: old, to: new)
        upgrade.size = size
        upgrade.newLine = newKey
        upgrade.narrate = { site.narrate("  " + $0) }
        do throws(DrillError) {
          passages += try upgrade.run(workspace: site.workspace)
        } catch {
          failures.append("could not run \(manner.rawValue), \(size) hosts: \(error)")
        }
      }
      write((["", UpgradeResult.text(passages)] + failures).joined(separator: "\n"), to: STDOUT_FILENO)
      return UpgradeResult.status(of: passages, failures: failures.count)
    }
  }

  /// The upgrade procedures to try, each with a number of hosts.
  private var cases: [(manner: Upgrade.Manner, size: Int)] {
    let wanted = (manners.isEmpty ? Upgrade.Manner.allCases : manners).filter { $0 != .newKey || !newKey.isEmpty }
    return wanted.map { ($0, 2) } + wanted.filter(\.isForAll).map { ($0, 3) }
  }
}
