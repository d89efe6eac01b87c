// keepalived's files become Baton's:
//
// text ─ LineReader ─► lines ─ StatementParser ─► tree ─► HostFile ─ HostList ─► hosts ─ ClusterBuilder ─► ClusterFile ─► text
//
// Nothing here touches the host. Files that others include are handed in, and what the files name is never run.

import Base

/// What has become of some files.
package struct Import {
  /// Baton's file. With mistakes, it lacks what could not be read.
  package let text: String
  private let cluster: ClusterFile
  /// The average outages after a power failure under keepalived, for each instance and each of its possible masters.
  package let keepalivedOutages: [Duration]
  /// The nodes' names, as Baton's file has them.
  package let nodes: [String]
  /// What there is to say, in the order of the files.
  package let findings: [Finding]

  /// The file without `heartbeat.timeout`, and with `run-hooks: when-final` in each group that has hooks.
  package var fastText: String {
    var fast: ClusterFile = cluster
    fast.timeout = nil
    for index in fast.groups.indices { fast.groups[index].hooksWait = !fast.groups[index].hooks.isEmpty }
    return fast.text
  }

  /// Whether something could not be read, or could mean two things.
  package var hasMistakes: Bool { findings.contains { $0.kind == .mistake } }
}

/// How files are read.
package struct ImportOptions: Sendable {
  /// Hosts as the user names them.
  package var nodes: [GivenNode]
  /// The name of the cluster.
  package var name: String
  /// The program that gives hooks the arguments of keepalived.
  package var shim: String
  /// Whether the groups go on speaking VRRP, so that the hosts can be exchanged one by one.
  package var keepsVRRP = false
  /// Whether a check with a weight moves the group without the delay that keepalived's backups add.
  package var isFast: Bool = false
  package var limits = ImportLimits()
  /// The text of a script, to see whether it mentions keepalived; nil where there is none.
  package var readScript: @Sendable (_ path: String) -> String? = { _ in nil }

  /// The hook that sends mail, which is installed beside `shim`.
  var mailHook: String { (shim.lastIndex(of: "/").map { String(shim[...$0]) } ?? "") + "mail-hook" }

  /// Where the package has it.
  package static let usualShim = "/usr/lib/baton/keepalived-notify"

  package init(nodes: [GivenNode] = [], name: String = "main", shim: String = usualShim) {
    (self.nodes, self.name, self.shim) = (nodes, name, shim)
  }
}

extension Import {
  /// - Parameters:
  ///   - files: The files of all hosts, or one that serves several by its conditions.
  ///   - findIncluded: Reads what they include.
  package init(_ files: [SourceFile], options: ImportOptions = ImportOptions(), findIncluded: @escaping FindIncluded) {
    let readings = HostReadings(files, options, findIncluded)
    var findings: [Finding] = readings.findings
    var hostFiles: [HostFile] = []
    for (path, reader) in readings.readers {
      let (statements, mistakes) = StatementParser.parse(reader.lines, depth: options.limits.depth)
      guard let statements else {
        findings += mistakes
        continue
      }
      var hostFile = HostFile(Examples.removed(from: statements, &findings), path: path, identity: reader.identity)
      hostFile.mail.program = options.mailHook
      findings += hostFile.instances.isEmpty ? reader.findings.map(Self.withoutInstances) : reader.findings
      findings += mistakes
      findings += hostFile.findings
      hostFiles.append(hostFile)
    }
    let list = HostList(files: hostFiles, given: options.nodes)
    // Hosts are missing where a file was refused, which has been said.
    if Set(hostFiles.map(\.path)) == Set(files.map(\.path)) { findings += list.findings }
    if !hostFiles.isEmpty, hostFiles.allSatisfy(\.instances.isEmpty) {
      findings.append(Finding(.mistake, at: nil, "there is no `vrrp_instance`, so nothing moves between hosts"))
    }
    let builder = ClusterBuilder(hosts: list.hosts, options)
    findings += builder.findings
    if options.keepsVRRP { findings = findings.map(\.besideVRRP) }
    text = builder.cluster.text
    cluster = builder.cluster
    keepalivedOutages = builder.takeovers.map(\.outage)
    nodes = list.hosts.map(\.name)
    // A file that is read for several hosts says everything several times. Nearly every line has a finding of the kind
    // `translated`, and the report merges those anyway.
    var known: Set<Finding> = []
    findings.removeAll { $0.kind != .translated && !known.insert($0).inserted }
    self.findings = findings
  }

  /// Where a host has no instance, an `include` that found nothing is the likely cause.
  private static func withoutInstances(_ finding: Finding) -> Finding {
    guard finding.word == "include" else { return finding }
    return Finding(.mistake, at: finding.place, finding.text, advice: finding.advice)
  }
}
