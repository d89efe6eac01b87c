// `simulate sweep`: every fault in every situation, with every setting.

import ArgumentParser
import Base
import Simulation

struct Sweep: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Runs every combination of setting, situation, fault and victim, and judges each history.",
    discussion: """
      It fails if one fault breaks a property, or several break a promise, and no exception excuses that, or if an \
      exception excuses nothing. The first failure of each kind is printed as a scenario, which `simulate run` shows \
      in detail.
      """
  )

  @Flag(help: "Also run every pair of settings, and every pair of faults.") var pairs: Bool = false
  @Option(help: "Run only the combinations whose names contain this. Several must all be contained.")
  var only: [String] = []
  @Option(help: "Run a fixed sample of one combination in so many.") var sample: Int = 1
  @Option(help: "Use the exceptions of this file. With /dev/null, nothing is excused.") var exceptions: String?
  @Option(help: "Draw other timings, and let other situations have their turn.") var round: Int = 0
  @Flag(help: "Print a line for each failure, in place of scenarios.") var list: Bool = false
  @Option(help: "Print the first history that the exception of this name excuses, as a scenario.") var show: String?
  @OptionGroup var fingerprints: Fingerprints

  func validate() throws {
    guard sample > 0 else { throw ValidationError("--sample takes a number from 1 on") }
    guard (0...1_000_000).contains(round) else { throw ValidationError("--round takes a number from 0 to 1000000") }
  }

  func run() throws {
    let start: ContinuousClock.Instant = .now
    let excuses: Exceptions = try exceptions.map(Exceptions.init(file:)) ?? Exceptions(parsing: Exceptions.standardText)
    if let show, !excuses.entries.contains(where: { $0.name == show }) {
      throw ValidationError(
        "no exception is called \(show); there are: \(excuses.entries.map(\.name).joined(separator: ", "))"
      )
    }
    let all: [Combination] =
      Combination.singles(round: round)
      + (pairs ? Combination.pairsOfSettings(round: round) + Combination.pairsOfFaults(round: round) : [])
    let chosen: [Combination] = all.filter { combination in
      combination.isInSample(oneIn: sample) && only.allSatisfy { "\(combination)".contains($0) }
    }
    guard !chosen.isEmpty else { throw ValidationError("no combination matches; a name is like: \(all[0])") }
    let report: SweepReport = sweep(chosen, excuses)
    if let show { return try printExample(of: show, report) }
    printFailures(report)
    for (entry, excused) in zip(excuses.entries, report.excused) {
      print(
        String(repeating: " ", count: max(7 - "\(excused.count)".count, 0)) + "\(excused.count)  \(entry)"
          + (excused.count > 0 ? ", up to \(excused.extent)" : "")
      )
    }
    let unused: [Exceptions.Entry] = only.isEmpty && sample == 1 ? report.unused(withPairs: pairs) : []
    for entry in unused { print("the \(entry) excuses nothing: delete it") }
    let failed: Int = Set(report.failures.map { "\($0.combination)" }).count
    print("\(report.histories) histories in \(start.duration(to: .now).readable), \(failed) failed")
    if failed > 0 || !unused.isEmpty { throw ExitCode.failure }
  }

  private func sweep(_ combinations: [Combination], _ excuses: Exceptions) -> SweepReport {
    let outcomes: [Outcome] = combinations.mapInParallel { [round] in $0.run(round: round, exceptions: excuses) }
    var report = SweepReport(excuses)
    for (combination, outcome) in zip(combinations, outcomes) {
      report.add(outcome, of: combination)
      fingerprints.show(outcome.fingerprint, of: "\(combination)")
    }
    return report
  }

  private func printFailures(_ report: SweepReport) {
    guard !list else { return report.failures.forEach { print("\($0.combination): \($0.kind): \($0.text)") } }
    for (kind, failures) in Dictionary(grouping: report.failures, by: \.kind).sorted(by: { $0.key < $1.key }) {
      print(
        "# \(kind): \(failures[0].text)\n# The first of \(failures.count) such failures: \(failures[0].combination)"
      )
      print(failures[0].combination.scenario(round: round).text + Scenario.end)
    }
  }

  private func printExample(of name: String, _ report: SweepReport) throws {
    guard let (entry, excused) = zip(report.exceptions.entries, report.excused).first(where: { $0.0.name == name }),
      let combination = excused.first
    else { throw ValidationError("\(name) excuses none of these histories; try --pairs") }
    print("# \(entry.reason)\n# \(combination)\n\(combination.scenario(round: round).text)", terminator: "")
  }
}

extension Exceptions {
  fileprivate init(file: String) throws {
    let text: String = try Run.read(file)
    do { try self.init(parsing: text) } catch { throw ValidationError("\(file): \(error)") }
  }
}
