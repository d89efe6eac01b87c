// The set-up that all commands share: enough privilege to make namespaces, a workspace that is always cleaned up, the
// programs beside this one, and timestamps for progress messages.

import ArgumentParser
import Base
import Drill
import Glibc
import Testbed

/// The workspace and the programs of one invocation.
struct Site: Sendable {
  let workspace: Workspace
  /// The directory of the programs to drill.
  var programs: String
  var isBaseline: Bool = false
  private let began = MonotonicClock.now

  /// The product to compare with, if it is installed. A baseline does not repeat its rows.
  var keepalived: Keepalived? { isBaseline ? nil : try? Keepalived() }

  /// Prints a progress message, with the time since the start.
  func narrate(_ line: String, to channel: Int32 = STDOUT_FILENO) {
    let tenths = Int((MonotonicClock.now - began).milliseconds / 100)
    write("[\(tenths / 10).\(tenths % 10) s] \(line)", to: channel)
  }
}

/// Options that say where to drill.
struct SiteOptions: ParsableArguments {
  @Flag(help: "Run in a user namespace even as root.")
  var userNamespace = false

  /// Does some drilling, and ends the program with its exit status unless that is 0.
  func run(_ body: (Site) throws(DrillError) -> Int32) throws {
    let status: Int32
    do throws(DrillError) {
      if !Privilege.isSufficient || userNamespace && getenv("FAILOVER_DRILL_NESTED") == nil {
        try Privilege.restartInUserNamespace(Array(CommandLine.arguments.dropFirst()))
      }
      let programs = try Privilege.programDirectory()
      let workspace = try Workspace()
      defer { workspace.close() }
      try Interruption.clearsUp(workspace)
      // Building a lab here reports an unsuitable machine once, instead of for every scenario.
      try Lab(workspace: workspace).tearDown()
      status = try body(Site(workspace: workspace, programs: programs))
    } catch {
      write("failover-drill: \(error)", to: STDERR_FILENO)
      throw ExitCode(2)
    }
    if status != 0 { throw ExitCode(status) }
  }
}

/// A time on the command line, such as `100ms` or `1s`.
struct Span: ExpressibleByArgument {
  let duration: Duration

  init(duration: Duration) {
    self.duration = duration
  }

  init?(argument: String) {
    let units: [(String, Duration)] = [
      ("ms", .milliseconds(1)), ("s", .seconds(1)), ("m", .seconds(60)), ("h", .seconds(3_600)),
    ]
    guard let (suffix, unit) = units.first(where: { argument.hasSuffix($0.0) }),
      let count = Int(argument.dropLast(suffix.count)), count > 0, count <= 86_400_000,
      unit * count <= .seconds(86_400_000)
    else { return nil }
    duration = unit * count
  }

  var defaultValueDescription: String { duration.readable.filter { $0 != " " } }
}

/// Writes a line unbuffered, so that progress is visible.
func write(_ line: String, to descriptor: Int32) {
  let bytes = Array((line + "\n").utf8)
  var rest = bytes[...]
  while !rest.isEmpty {
    let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
    if count <= 0 { return }
    rest = rest.dropFirst(count)
  }
}
