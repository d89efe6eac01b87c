// Scripts run in baton-scripts.service, so a drop-in for baton-helper.service that was meant for them has no effect on them.

import System

enum DropInCheck {
  /// The settings in drop-ins of the helper that no drop-in of the scripts' unit has, by file.
  static func strandedSettings() -> [(file: String, keys: [String])] {
    let repeated = Set<String>(settings(of: "baton-scripts").flatMap(\.keys))
    return settings(of: "baton-helper").compactMap { (file, keys) -> (file: String, keys: [String])? in
      let stranded: [String] = keys.filter { key in !repeated.contains(key) && !ofHelper.contains { key.hasPrefix($0) }
      }
      return stranded.isEmpty ? nil : (file, stranded)
    }
  }

  /// Prefixes of settings that scripts never inherited.
  private static let ofHelper: [String] = ["ExecSt", "Restart", "Environment", "Standard", "Syslog", "Log"]

  private static func settings(of unit: String) -> [(file: String, keys: [String])] {
    let roots: [String] = ["/etc", "/run", "/usr/local/lib", "/usr/lib"]
    let folders: [String] = roots.flatMap { ["\($0)/systemd/system", "\($0)/systemd/system.control"] }
    let files: [String] = folders.map { "\($0)/\(unit).service.d" }.flatMap { (folder: String) -> [String] in
      Directories.names(in: folder).filter { $0.hasSuffix(".conf") }.sorted().map { "\(folder)/\($0)" }
    }
    return files.map { (file: $0, keys: keys(in: $0)) }
  }

  private static func keys(in file: String) -> [String] {
    let text = String(decoding: (try? FileContent(path: file, limit: 1 << 20))?.bytes ?? [], as: UTF8.self)
    var isService: Bool = false
    var keys: Set<String> = []
    for line in text.split(whereSeparator: \.isNewline).map({ $0.drop(while: \.isWhitespace) }) {
      if line.hasPrefix("[") { isService = line.hasPrefix("[Service]") }
      let key: Substring = line.prefix(while: \.isLetter)
      if isService, !key.isEmpty, line.contains("=") { keys.insert("\(key)=") }
    }
    return keys.sorted()
  }
}
