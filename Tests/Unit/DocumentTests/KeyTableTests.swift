// A new setting cannot be left out of its key table, get a wrong release, or stay null in the status.

import Base
import Foundation
import Settings
import Testing

@testable import ConfigFile

@Suite("Documents: key tables")
struct KeyTableTests {
  private let project = URL(fileURLWithPath: #filePath + "/../../../..").standardized.path

  /// The keys of each recorded release, oldest first.
  private func releases() throws -> [(version: String, keys: [String])] {
    let folder = project + "/Tests/Unit/CompatibilityTests/Releases"
    let versions = try FileManager.default.contentsOfDirectory(atPath: folder)
    return try versions.sorted { $0.compare($1, options: .numeric) == .orderedAscending }.map { version in
      let text = try String(contentsOfFile: "\(folder)/\(version)/names/configuration-keys.txt", encoding: .utf8)
      return (version: version, keys: text.components(separatedBy: "\n"))
    }
  }

  @Test func `each key names the first release that had it`() throws {
    let recorded = try releases()
    for key in KeyRelease.all where key.condition == nil {
      let first: String = recorded.first { $0.keys.contains(key.path) }?.version ?? Version.current.description
      #expect(key.release.description == first, "\(key.path)")
    }
  }

  @Test func `each key of the manual has its release, or inherits the right one`() throws {
    let recorded = try releases()
    let declared: [String] = KeyRelease.all.filter { $0.condition == nil }.map { $0.path }
    let introduction: (String) -> Int = { path in recorded.firstIndex { $0.keys.contains(path) } ?? recorded.count }
    var documented: [String] = []
    for table in DocumentTable.all where table.name.hasPrefix("configuration") {
      let words = Array(table.name.components(separatedBy: " ").dropFirst())
      let section: String = words.isEmpty ? "" : "\(words[0])."
      // A nested key inherits from the innermost section or probe kind, whose release the test above checks.
      let place: String = words.joined(separator: ".") + "."
      let enclosing: [String] = declared.filter { place.hasPrefix("\($0).") }
      let needsRow: Bool = ["", "nodes.NAME.", "groups.NAME."].contains(section)
      let inherited: Int? = needsRow ? nil : enclosing.map(introduction).max()
      for row in try table.rows("Key") {
        let path: String = section + plain(row[0])
        documented.append(path)
        if declared.contains(path) { continue }
        let isInherited: Bool = inherited.map { introduction(path) <= $0 } ?? false
        #expect(isInherited, "add a row for \(path) to its key table")
      }
    }
    let undocumented: [String] = declared.filter { !documented.contains($0) }
    #expect(undocumented == [])
  }

  @Test func `each setting has a key`() {
    let group = GroupSettings(
      name: "",
      virtualAddresses: [],
      priorities: [],
      preempt: true,
      preemptDelay: .zero,
      probes: []
    )
    let cluster = ClusterSettings(cluster: "", interval: .zero, port: 0, nodes: [], here: 0, groups: [])
    let ofGroup = properties(of: group, missingIn: GroupKeys.table)
    let ofNode = properties(of: NodeSettings(name: "", addresses: []), missingIn: NodeKeys.table)
    let ofCluster = properties(of: cluster, missingIn: ClusterKeys.table)
    #expect(ofGroup == ["name", "formerPolicy"])
    #expect(ofNode == ["name"])
    #expect(ofCluster == ["nodes", "here", "groups"])
  }

  /// These fields are not in the initialiser, so the compiler does not notice a missing assignment.
  @Test func `the daemon assigns each optional field of a group's status`() throws {
    let report = try String(
      contentsOfFile: project + "/Sources/Platform/Control/Reports/GroupReport.swift",
      encoding: .utf8
    )
    let folder = project + "/Sources/Daemon/ControlServer"
    var daemon = ""
    for file in try FileManager.default.subpathsOfDirectory(atPath: folder) where file.hasSuffix(".swift") {
      daemon += try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
    }
    let declaration: String = report.components(separatedBy: "\n}\n")[0]
    let fields: [String] = declaration.matches(of: /var (\w+): .* = nil/).map { String($0.1) }
    let unassigned: [String] = fields.filter { !daemon.contains(".\($0) =") }
    // Control derives this one from the finished report.
    #expect(unassigned == ["stopObstacle"])
  }

  private func properties<Source, Whole>(of value: Any, missingIn table: KeyTable<Source, Whole>) -> [String] {
    let paths: [AnyKeyPath] = table.rows.flatMap { $0.fields }.map { $0.path }
    let named: [String] = paths.flatMap { $0.debugDescription.components(separatedBy: ".") }
    return Mirror(reflecting: value).children.compactMap { $0.label }.filter { !named.contains($0) }
  }
}
