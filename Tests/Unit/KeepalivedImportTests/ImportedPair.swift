// The import of two small files that differ in a few lines. `§` stands for a line break.

import Base
import ConfigFile
import KeepalivedImport
import Testing

struct ImportedPair {
  /// The lines of Baton's file, without indentation and comments.
  let lines: [String]
  /// Warnings and decisions.
  let remarks: [String]
  let report: ImportReport
  let decisions: [String]
  let configuration: NodeConfiguration

  /// - Parameters:
  ///   - both: Lines of both hosts' instances.
  ///   - own: Those of each host.
  ///   - outside: What stands above each host's instance; one text serves both.
  init(
    _ both: String = "",
    own: [String] = ["priority 150", "priority 100"],
    outside: [String] = [""],
    address: String = "192.0.2.10/24",
    scripts: [String: String] = [:],
    keepsVRRP: Bool = false,
    isFast: Bool = false
  ) throws {
    let files: [SourceFile] = (0..<2).map { host in
      let text: String = """
        \(outside[host % outside.count])
        vrrp_instance WEB {
          interface eth0
          virtual_router_id 9
          virtual_ipaddress { \(address) }
          \(both)
          \(own[host])
        }
        """
      return SourceFile(path: "lb\(host + 1)/keepalived.conf", text: String(text.map { $0 == "§" ? "\n" : $0 }))
    }
    let nodes: [GivenNode] = [1, 2].map { GivenNode(name: "lb\($0)", address: IPAddress(v4: 0xc000_0200 + $0)) }
    var options = ImportOptions(nodes: nodes)
    options.keepsVRRP = keepsVRRP
    options.isFast = isFast
    options.readScript = { scripts[$0] }
    let result = Import(files, options: options) { _, _ in [] }
    try #require(!result.hasMistakes, "\(ImportReport(result.findings).mistakes)")
    configuration = try NodeConfiguration.parse(text: result.text, fileName: "baton.yaml", hostName: "lb2")
    lines = result.text.split(separator: "\n").map { line in
      line.prefix { $0 != "#" }.split(separator: " ").joined(separator: " ")
    }
    report = ImportReport(result.findings)
    decisions = result.findings.filter { $0.kind == .decision }.map(\.text)
    remarks = result.findings.filter { $0.kind == .warning || $0.kind == .decision }.map(\.text)
  }

  /// Both hosts track one script.
  init(script: String, _ settings: String = "", scripts: [String: String] = [:]) throws {
    try self.init(
      "track_script { up }",
      outside: ["vrrp_script up {§script \"\(script)\"§\(settings)§}"],
      scripts: scripts
    )
  }

  func hook(_ name: String) -> [String] {
    configuration.settings.groups[0].hooks[.init(rawValue: name) ?? .conflict]?.arguments ?? []
  }

  func has(_ wanted: String...) -> Bool { wanted.allSatisfy(lines.contains) }
  func mentions(_ text: String) -> Bool { lines.contains { $0.contains(text) } }
  func says(_ text: String) -> Bool { remarks.contains { $0.contains(text) } }
}
