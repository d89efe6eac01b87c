// Renders virtual services as a table, with a line for each service and for each of its servers.

import Base
import Control

func servicesText(_ report: ServicesReport, on canvas: Canvas) -> String {
  guard report.groups.contains(where: { !$0.services.isEmpty }) else {
    return "no virtual services are configured on \(report.node)\n"
  }
  var table = Table("SERVICE", "SERVER", "STATE", ">WEIGHT", ">CONNS", ">NEW/S", ">IN/S", "NOTE")
  for group in report.groups {
    for service in group.services {
      table.add(
        Cell("\(group.name)/\(service.name)", .title),
        Cell(service.traffic.joined(separator: " ")),
        stateCell(service.state),
        Cell("\(service.weight)"),
        Cell("\(service.connections)"),
        rateCell(service.counted?.connectionsPerSecond),
        bytesCell(service.counted?.bytesInPerSecond),
        noteCell(group.note(on: service, by: report.node))
      )
      for server in service.servers { add(server, to: &table, at: report.time) }
    }
  }
  var lines = table.lines(on: canvas)
  if let problem = report.countersProblem { lines.append(canvas.paint(problem, .warning)) }
  return lines.joined(separator: "\n") + "\n"
}

private func add(_ server: ServerReport, to table: inout Table, at now: Timestamp) {
  table.add(
    .empty,
    Cell(server.name),
    server.drain == nil ? verdictCell(server.verdict) : Cell(server.state, .warning),
    server.share.map { Cell("\($0)") } ?? .none,
    server.connections.map { Cell("\($0)") } ?? .none,
    rateCell(server.counted?.connectionsPerSecond),
    bytesCell(server.counted?.bytesInPerSecond),
    Cell(server.note(at: now), server.failure == nil ? .faint : .bad)
  )
}

private func stateCell(_ state: ServiceReport.State) -> Cell { Cell(state.words, state == .serving ? .good : .bad) }

private func noteCell(_ note: (text: String, severity: Finding.Severity?)) -> Cell {
  Cell(note.text, note.severity?.style ?? .faint)
}

private func rateCell(_ rate: UInt64?) -> Cell { rate.map { Cell("\($0)") } ?? .none }

/// Bytes in the unit that leaves the fewest digits.
private func bytesCell(_ bytes: UInt64?) -> Cell {
  guard let bytes else { return .none }
  let units = ["B", "kB", "MB", "GB", "TB"]
  var (value, unit) = (bytes, 0)
  while value >= 10_000, unit < units.count - 1 { (value, unit) = (value / 1000, unit + 1) }
  return Cell("\(value) \(units[unit])")
}

func serverDrainText(_ report: ServerDrainReport, at now: Timestamp) -> String {
  let place = "\(report.server.name) of \(report.group)/\(report.service.name)"
  let unconfirmed: String =
    report.unconfirmed.map {
      "not confirmed by \($0.joined(separator: ", ")): a node catches up when it is back, but 0.5.0 needs the command itself\n"
    } ?? ""
  let warnings: String = unconfirmed + (report.stateProblem.map { unsavedWarning($0) + "\n" } ?? "")
  guard let drain = report.server.drain else { return "\(place) gets new connections again\n" + warnings }
  let end = drain.until.map { " until \($0), \(($0 - now).readable) from now" } ?? " until `baton drain --end`"
  var text = "\(place) gets no new connections\(end)\n\(warnings)\(leftText(report.server))\n"
  switch report.service.state {
  case .serving: break
  case .sorry:
    text += "below the minimum weight: new connections go to the sorry server \(report.service.sorryServer ?? "")\n"
  case .desperate: text += "no other server is healthy\n"
  }
  return text
}

/// How many connections are left.
func leftText(_ server: ServerReport) -> String {
  switch server.connections {
  case nil: "it has no connections through this node"
  case 0?: "all its connections have closed"
  case let count?: "\(counted(count, "connection")) \(count == 1 ? "is" : "are") open"
  }
}
