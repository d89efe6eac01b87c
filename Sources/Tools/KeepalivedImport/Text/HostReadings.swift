// Reads each file for the hosts that it serves, and names the text that counts for none of them.

import Base

/// The lines of every host.
struct HostReadings {
  /// The readers that reached the end of their file.
  private(set) var readers: [(path: String, reader: LineReader)] = []
  private(set) var findings: [Finding] = []

  init(_ files: [SourceFile], _ options: ImportOptions, _ findIncluded: @escaping FindIncluded) {
    for (index, file) in files.enumerated() {
      let search = IncludeSearch(main: file, hasCompany: files.count > 1, find: findIncluded)
      let first = LineReader(search, identity: nil, limits: options.limits)
      let isConditional: Bool = !first.hasStopped && !first.identities.isEmpty
      let names: [String?] = isConditional ? identities(first, file, index, files.count, options.nodes) : [nil]
      for name in names {
        let reader: LineReader = name == nil ? first : LineReader(search, identity: name, limits: options.limits)
        guard !reader.hasStopped else {
          findings += reader.findings.suffix(1)
          break
        }
        readers.append((file.path, reader))
      }
    }
    noteOtherHosts()
    noteUnusedVariables()
    noteSharedIncludes()
  }

  /// The hosts for which a file with conditional lines is to be read: all that they name, or the one that it is for.
  private mutating func identities(
    _ reader: LineReader,
    _ file: SourceFile,
    _ index: Int,
    _ count: Int,
    _ nodes: [GivenNode]
  ) -> [String?] {
    let named: [String] = reader.identities.map(\.name)
    let known = Set<String>(named.map { $0.lowercased() })
    let names: [String] = named + nodes.map(\.name).filter { !known.contains($0.lowercased()) }
    guard count > 1 else { return names }
    let candidates: Set<String> = HostNames.candidates(of: HostFile(path: file.path))
    let given: String? = nodes.dropFirst(index).first?.name.lowercased()
    let name: String? =
      names.first { candidates.contains($0.lowercased()) } ?? names.first { $0.lowercased() == given }
    if name == nil {
      let text: String = "lines with `@` are for certain hosts, and nothing says which host this file is from"
      let advice: String = "add `--node NAME=ADDRESS` for each file, in the order of the files"
      findings.append(Finding(.mistake, at: reader.identities.first?.place, text, advice: advice))
    }
    return [name]
  }

  private mutating func noteOtherHosts() {
    let read = Set<String>(readers.compactMap(\.reader.identity))
    for (name, place) in readers.flatMap(\.reader.identities) where !read.contains(name) {
      let text: String = "lines depend on the host \(quoted(name)), and no file is read for that host"
      let advice: String = "if it is a node of the cluster, import its file too"
      findings.append(Finding(.warning, at: place, text, advice: advice))
    }
  }

  private mutating func noteUnusedVariables() {
    let used = Set<String>(readers.flatMap(\.reader.variables.used))
    for (_, reader) in readers {
      for (name, place) in reader.variables.places.sorted(by: { $0.key < $1.key }) where !used.contains(name) {
        findings.append(Finding(.dropped, at: place, word: "$" + name, "no line uses the variable"))
      }
    }
  }

  /// Files of several hosts in one directory find the same copy of what each host has for itself.
  private mutating func noteSharedIncludes() {
    var owners: [String: String] = [:]
    for (path, reader) in readers {
      for (included, place) in reader.absoluteIncludes.sorted(by: { $0.key < $1.key }) {
        guard let owner = owners.updateValue(path, forKey: included), owner != path else { continue }
        let text: String = "`\(included)` was read for both \(quoted(owner)) and \(quoted(path))"
        let advice: String = "if it differs between the hosts, copy the files of each into a directory of its own"
        findings.append(Finding(.warning, at: place, word: "include", text, advice: advice))
      }
    }
  }
}
