// openapi.json is the reference for the objects of baton-web, of the control socket and of `--json`.

import Control
import Foundation
import Testing

@Suite("Documents: OpenAPI")
struct OpenAPITests {
  private typealias Schema = [String: Any]
  private let paths: [String]
  private let schemas: [String: Schema]

  init() throws {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("../../../Sources/Tools/StatusServer/openapi.json")
    let document = try JSONSerialization.jsonObject(with: Data(contentsOf: file)) as? Schema
    paths = Array((document?["paths"] as? Schema ?? [:]).keys)
    schemas = (document?["components"] as? Schema)?["schemas"] as? [String: Schema] ?? [:]
  }

  @Test func `the manual lists the same paths`() throws {
    expectSame(try DocumentTable.named("web-paths").rows("Path").map { plain($0[0]) }, paths)
  }

  @Test func `each key is described, with its type`() throws {
    expectSame(keys(of: ["$ref": "Status"]), try Interview.keys(of: StatusReport.self))
    expectSame(keys(of: ["$ref": "Event"]), try Interview.keys(of: EventRecord.self))
    expectSame(keys(of: ["$ref": "Services"]), try Interview.keys(of: ServicesReport.self))
    expectSame(keys(of: ["$ref": "Failure"]), try Interview.keys(of: Failure.self))
    expectSame(keys(of: ["$ref": "Handover"]), try Interview.keys(of: HandoverReport.self))
    expectSame(keys(of: ["$ref": "MaintenanceOutcome"]), try Interview.keys(of: MaintenanceOutcome.self))
    expectSame(keys(of: ["$ref": "Reload"]), try Interview.keys(of: ReloadReport.self))
    expectSame(keys(of: ["$ref": "Why"]), try Interview.keys(of: WhyReport.self))
    expectSame(keys(of: ["$ref": "Availability"]), try Interview.keys(of: AvailabilityReport.self))
    expectSame(keys(of: ["$ref": "Stats"]), try Interview.keys(of: StatsReport.self))
    expectSame(keys(of: ["$ref": "Probes"]), try Interview.keys(of: ProbesReport.self))
    expectSame(keys(of: ["$ref": "Trial"]), try Interview.keys(of: ProbeTrialReport.self))
    expectSame(keys(of: ["$ref": "Recording"]), try Interview.keys(of: RecordingReport.self))
    expectSame(keys(of: ["$ref": "ServerDrain"]), try Interview.keys(of: ServerDrainReport.self))
  }

  /// The rows that `Interview` would give for a schema.
  private func keys(of schema: Schema, at place: String = "", isNullable: Bool = false) -> [[String]] {
    if let name = (schema["$ref"] as? String)?.split(separator: "/").last {
      return keys(of: schemas[String(name)] ?? [:], at: place, isNullable: isNullable)
    }
    if let choice = (schema["oneOf"] as? [Schema])?.first(where: { $0["type"] as? String != "null" }) {
      return keys(of: choice, at: place, isNullable: true)
    }
    let types = schema["type"] as? [String] ?? [schema["type"] as? String ?? ""]
    let kind = schema["format"] == nil ? ["string": "text", "array": "list"][types[0]] ?? types[0] : "time"
    let mark = isNullable || types.contains("null") ? "?" : ""
    let properties = schema["properties"] as? [String: Schema] ?? [:]
    var rows = place.hasSuffix("[]") || mark.isEmpty && !properties.isEmpty ? [] : [[place, kind + mark]]
    if let items = schema["items"] as? Schema { rows += keys(of: items, at: place + "[]") }
    for (key, property) in properties {
      let isExplained = ["description", "enum", "$ref"].contains { property[$0] != nil }
      #expect(isExplained, "\(place).\(key)")
      rows += keys(of: property, at: place.isEmpty ? key : "\(place).\(key)")
    }
    return rows
  }
}
