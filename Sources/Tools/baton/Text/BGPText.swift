// How the sessions with routers read.

import Base
import Control

/// The reporting node's sessions; without rows where it has no routers. An error that is over appears only if
/// `verbose`.
func sessionTable(_ report: StatusReport, verbose: Bool) -> Table {
  var table = Table("BGP ROUTER", ">AS", "SESSION", "FOR", ">ANNOUNCED", ">HOLD TIME", "FAMILIES")
  guard let bgp = report.bgp else { return table }
  if !verbose { table.hide("HOLD TIME") }
  for session in bgp.sessions {
    table.add(
      Cell(session.peer, .title),
      Cell("\(session.autonomousSystem)"),
      session.isUp ? Cell("established", .good) : Cell(verbose ? "down (\(session.state.rawValue))" : "down", .bad),
      session.since.map { Cell(max(report.time - $0, .zero).readable) } ?? .none,
      session.isUp ? Cell("\(session.announced)") : .none,
      session.holdTimeSeconds.map { Cell("\($0) s") } ?? .none,
      session.families.isEmpty ? .none : Cell(session.families.joined(separator: ", "))
    )
    if verbose, session.isUp, let error = session.lastError { table.note("↳ last error: \(error.message)") }
  }
  return table
}
