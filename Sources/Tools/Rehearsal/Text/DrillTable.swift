// The table of a drill's steps, with a legend for the columns that it shows.

import Base

struct DrillTable {
  let steps: [DrillReport.Step]

  static let width = 100

  private struct Column {
    let title: String
    var isTime = false
    var isGap = false
    var legend: String?
    /// The lines of its cell in a step's row.
    let cell: (DrillReport.Step) -> [String]
  }

  /// The columns after STEP that have a value in any step.
  private var columns: [Column] {
    var all: [Column] = DrillReport.Measurement.Kind.allCases.map { kind in
      Column(title: kind.rawValue.uppercased(), isTime: true, isGap: true) { $0.gap(of: kind) }
    }
    all += [
      Column(
        title: "FORECAST",
        isTime: true,
        legend: "the longest gap expected from the heartbeat timeout and the hooks that delay clients"
      ) { $0.forecastMilliseconds.map { [$0.readableMilliseconds] } ?? [] },
      Column(title: "MOVED TO") { $0.successors.flatMap { Self.cell($0, within: 16) } },
      Column(title: "CONNECTIONS", legend: "what happened to idle connections that were open before the step") {
        $0.connections.fates
      },
      Column(title: "RESULT") { [$0.failure == nil ? "ok" : "FAIL"] },
    ]
    return all.filter { column in steps.contains { !column.cell($0).isEmpty } }
  }

  var lines: [String] {
    let columns: [Column] = columns
    let widths: [Int] = columns.map { ([$0.title] + steps.flatMap($0.cell)).map(\.count).max() ?? 0 }
    let room: Int = Self.width - widths.reduce(0) { $0 + $1 + 2 }
    var table = TextTable(
      header: ["STEP"] + columns.map(\.title),
      rightAligned: Set(columns.indices.filter { columns[$0].isTime }.map { $0 + 1 })
    )
    var heights: [Int] = []
    for step in steps {
      let cells: [[String]] = [Self.cell(step.description, within: room)] + columns.map { $0.cell(step) }
      let height: Int = cells.map(\.count).max() ?? 0
      for line in 0..<height { table.add(cells.map { line < $0.count ? $0[line] : "" }) }
      heights.append(height)
    }
    var rest: ArraySlice<String> = table.lines.dropFirst()
    var lines: [String] = Array(table.lines.prefix(1))
    for (step, height) in zip(steps, heights) {
      lines += rest.prefix(height)
      rest = rest.dropFirst(height)
      for remark in step.remarks {
        lines += brokenLines(remark, within: Self.width - 4).enumerated().map {
          ($0.offset == 0 ? "  ↳ " : "    ") + $0.element
        }
      }
    }
    return lines + [""] + legend(for: columns)
  }

  /// The lines of a cell. A name that is longer than a line continues in the next, so that the columns stay in place.
  private static func cell(_ text: String, within width: Int) -> [String] {
    brokenLines(text, within: width).flatMap { (line: String) -> [String] in
      stride(from: 0, to: line.count, by: width).map { String(line.dropFirst($0).prefix(width)) }
    }
  }

  private func legend(for columns: [Column]) -> [String] {
    var lines: [String] = []
    let kinds: [String] = columns.filter(\.isGap).map(\.title)
    if !kinds.isEmpty {
      let isOpen: Bool = steps.contains { !$0.measurements.allSatisfy(\.recovered) }
      lines.append(
        "\(kinds.joined(separator: ", ")): the longest gap without an answer\(isOpen ? "; > means that it outlasted the step" : "")."
      )
    }
    return lines + columns.compactMap { column in column.legend.map { "\(column.title): \($0)." } }
  }
}

extension DrillReport.Step {
  fileprivate func gap(of kind: DrillReport.Measurement.Kind) -> [String] {
    let own: [DrillReport.Measurement] = measurements.filter { $0.kind == kind }
    guard let longest = own.map(\.outageMilliseconds).max() else { return [] }
    return [(own.allSatisfy(\.recovered) ? "" : ">") + longest.readableMilliseconds]
  }

  fileprivate var remarks: [String] {
    var lines: [String] = hooks.map { (hook: DrillReport.HookRun) in
      let end: String = hook.succeeded ? "took \(Int(hook.tookMilliseconds).readableMilliseconds)" : "failed"
      return "the `\(hook.name)` hook of \(hook.group) on \(hook.node) \(end)"
    }
    if twoHoldersMilliseconds > 0 {
      lines.append("split brain: two nodes were master for \(twoHoldersMilliseconds.readableMilliseconds)")
    }
    return lines
  }
}

extension DrillReport.Connections {
  fileprivate var fates: [String] {
    let counts: [(count: Int, word: String)] = [(kept, "kept"), (told, "reset"), (hung, "hung")]
    return counts.filter { $0.count > 0 }.map { "\($0.count) \($0.word)" }
  }
}
