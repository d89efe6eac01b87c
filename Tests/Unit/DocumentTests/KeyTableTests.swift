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

  @Test func `each new key of the manual has a release`() throws {
    let released: [String] = try releases().flatMap { $0.keys }
    let declared: [String] = KeyRelease.all.map { $0.path }.filter { !released.contains($0) }
    for table in DocumentTable.all where table.name.hasPrefix("configuration") {
      let words = Array(table.name.components(separatedBy: " ").dropFirst())
      // The keys of a new probe kind, or within a new section, have its release.
      let place = words.joined(separator: ".") + "."
      if declared.contains(where: { place.hasPrefix("\($0).") }) { continue }
      let section: String = words.isEmpty ? "" : "\(words[0])."
      for row in try table.rows("Key") {
        let path = section + plain(row[0])
        if !released.contains(path) { #expect(declared.contains(path), "add a row for \(path) to its key table") }
      }
    }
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
