// A new setting cannot go unnamed in a reload, or stay null in the status.

import Base
import Foundation
import Settings
import Testing

@testable import ConfigFile

@Suite("Documents: key tables")
struct KeyTableTests {
  private let project = URL(fileURLWithPath: #filePath + "/../../../..").standardized.path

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
    let ofGroup = properties(of: group, missingIn: SettingKey.ofGroup)
    let ofNode = properties(of: NodeSettings(name: "", addresses: []), missingIn: SettingKey.ofNode)
    let ofCluster = properties(of: cluster, missingIn: SettingKey.ofCluster)
    #expect(ofGroup == ["name", "formerPolicy"])
    #expect(ofNode == ["name"])
    #expect(ofCluster == ["nodes", "here", "groups"])
  }

  /// These fields are not in the initialiser, so the compiler does not notice a missing assignment.
  @Test func `the daemon assigns each field with a default in a group's status`() throws {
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
    let fields: [String] = declaration.matches(of: /var (\w+): [^{\n]* =/).map { String($0.1) }
    let unassigned: [String] = fields.filter { !daemon.contains(".\($0) =") }
    // Control derives this one from the finished report.
    #expect(unassigned == ["stopObstacle"])
  }

  private func properties<Whole>(of value: Any, missingIn keys: [SettingKey<Whole>]) -> [String] {
    let named: [String] = keys.flatMap { $0.path.debugDescription.components(separatedBy: ".") }
    return Mirror(reflecting: value).children.compactMap { $0.label }.filter { !named.contains($0) }
  }
}
