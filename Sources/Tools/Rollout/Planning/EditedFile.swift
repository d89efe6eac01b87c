// Finds the files that a plan would overwrite although somebody has edited them on their host.

import Control

/// A configuration or key file of which a copy is kept.
struct EditedFile {
  let node: String
  let path: String
  let file: HostFile

  /// Named by the time of the edit, so that it replaces no earlier copy. A witness does not take it for a configuration.
  var copyPath: String { "\(path).edited-\(file.changed.milliseconds)" }
  var note: String { printable("\(node): \(path) was edited there, and is kept as \(copyPath)") }

  static func all(replacedBy rounds: [Round], in cluster: ClusterState) -> [EditedFile] {
    let steps: [String: [Step]] = Dictionary(grouping: rounds.flatMap(\.steps), by: \.node)
    return steps.sorted { $0.key < $1.key }.flatMap { (_, own: [Step]) -> [EditedFile] in
      [configuration(own, cluster), key(own, cluster)].compactMap(\.self)
    }
  }

  private static func configuration(_ steps: [Step], _ cluster: ClusterState) -> EditedFile? {
    guard let host = steps.first?.host, let new = steps.compactMap(\.file).last, let disk = host.disk,
      disk.content?.isIntermediate != true
    else { return nil }
    // Before the first run there is no record, and only a file that all nodes run counts as unedited.
    let inForce = Set<[UInt8]>(cluster.inForce.values.map(\.shared))
    let known: [[UInt8]?] = [new.shared, host.record?.content?.shared ?? (inForce.count == 1 ? inForce.first : nil)]
    guard !known.contains(disk.content?.shared ?? disk.file.bytes) else { return nil }
    return EditedFile(node: host.node, path: host.place.path, file: disk.file)
  }

  /// Old keys should not linger, so a key file is kept only for a line that no other host has.
  private static func key(_ steps: [Step], _ cluster: ClusterState) -> EditedFile? {
    guard let host = steps.first?.host, let new = steps.compactMap(\.key).first, let old = host.keyFiles[new.path]?.file
    else { return nil }
    let lines = { (bytes: [UInt8]) -> [ArraySlice<UInt8>] in bytes.split(separator: UInt8(ascii: "\n")) }
    let others: [StoredKeys] = cluster.hosts.values.filter { $0.node != host.node }.flatMap(\.keyFiles.values)
    let known = Set<ArraySlice<UInt8>>((others.map(\.file.bytes) + [new.bytes]).flatMap(lines))
    let isRotating: Bool = lines(old.bytes).contains { $0.starts(with: RotationPlanner.mark.utf8) }
    return isRotating || known.isSuperset(of: lines(old.bytes))
      ? nil : EditedFile(node: host.node, path: new.path, file: old)
  }
}
