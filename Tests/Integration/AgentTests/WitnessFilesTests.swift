// Which files make a host a witness, as people copy them there and as a service manager hands them over.

import ConfigFile
import Foundation
import Testing

@testable import Agent

@Suite("Files of a witness")
final class WitnessFilesTests {
  private let directory = NSTemporaryDirectory() + "witness-\(UUID().uuidString)"

  deinit { try? FileManager.default.removeItem(atPath: directory) }

  private func write(_ files: [String: String]) throws {
    for (name, text) in files {
      let path = "\(directory)/\(name)"
      let parent = (path as NSString).deletingLastPathComponent
      try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
      try text.write(toFile: path, atomically: false, encoding: .utf8)
      try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
    }
  }

  private func cluster(_ name: String, key: String = "key") -> String {
    """
    cluster: \(name)
    key-file: \(key)
    nodes:
      alpha: { address: 192.0.2.1 }
      beta: { address: 192.0.2.2 }
      gamma: { address: 192.0.2.3, role: witness }
    groups:
      web:
        virtual-addresses: [192.0.2.10/24 on eth0]
        priority: { alpha: 200, beta: 100 }
        # A witness need not have what only those need that serve.
        probes: { own: { exec: [/nowhere/check] } }
    """
  }

  private let key = "1 " + String(repeating: "0123456789abcdef", count: 4) + "\n"

  private func clusters(_ path: String = "", as host: String = "gamma") throws -> [String] {
    try WitnessFiles(path: directory + path).load(hostName: host).clusters.map(\.configuration.settings.cluster)
  }

  @Test func `one file, a directory, and a directory for each cluster`() throws {
    try write([
      "baton.yaml": cluster("shop"), "key": key, "wiki/baton.yaml": cluster("wiki"), "wiki/key": key,
      "notes.txt": "hello",
    ])
    #expect(try clusters("/baton.yaml") == ["shop"])
    #expect(try clusters() == ["shop", "wiki"])
  }

  @Test func `credentials, whose names have lines for slashes`() throws {
    try write([
      "witness_shop_baton.yaml": cluster("shop", key: "/etc/baton/key"), "witness_shop_key": key,
      "witness_baton.yaml": cluster("wiki"), "witness_key": key,
    ])
    #expect(try clusters() == ["wiki", "shop"])
  }

  @Test func `a key that others may read is only a warning where it used to be a credential`() throws {
    try write(["baton.yaml": cluster("shop", key: "/nowhere/key"), "key": key])
    try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: directory + "/key")
    #expect(throws: ConfigurationErrors.self) { try clusters() }
    let found: ConfigurationSet = try WitnessFiles(path: directory, isLenient: true).load(hostName: "gamma")
    #expect(found.clusters.flatMap(\.configuration.warnings).contains { $0.file == directory + "/key" })
  }

  @Test func `a mistake in one cluster's file costs no other cluster its vote`() throws {
    try write(["shop/baton.yaml": cluster("shop") + "\nnonsense: 1", "shop/key": key])
    #expect(throws: ConfigurationErrors.self) { try clusters() }
    try write(["wiki/baton.yaml": cluster("wiki"), "wiki/key": key, "docs/baton.yaml": cluster("docs")])
    let found = try WitnessFiles(path: directory).load(hostName: "gamma")
    #expect(found.clusters.map(\.configuration.settings.cluster) == ["wiki"])
    #expect(found.complaints.map(\.file).contains { $0.hasSuffix("shop/baton.yaml") })
    #expect(found.complaints.contains { "\($0)".contains("docs/") }, "its key is missing")
  }

  @Test func `of two files with the same cluster the first one counts`() throws {
    try write(["a.yaml": cluster("shop"), "copy.yaml": cluster("shop"), "key": key])
    let found = try WitnessFiles(path: directory).load(hostName: "gamma")
    #expect(found.clusters.count == 1 && found.complaints.map(\.file) == [directory + "/copy.yaml"])
  }

  @Test func `a file with nearly the right name is not passed over in silence`() throws {
    try write(["shop.yml": cluster("shop"), "key": key])
    let error = #expect(throws: ConfigurationErrors.self) { try clusters() }
    #expect(
      error?.description.hasSuffix("shop.yml: error: not read, because its name does not end in `.yaml`; rename it")
        == true
    )
    try write(["wiki.yaml": cluster("wiki"), "docs.yaml.txt": cluster("docs")])
    let found: ConfigurationSet = try WitnessFiles(path: directory).load(hostName: "gamma")
    let warned: [String] = found.clusters.flatMap(\.configuration.warnings).map(\.file)
    #expect(warned.suffix(2) == [directory + "/docs.yaml.txt", directory + "/shop.yml"])
    #expect(found.clusters.count == 1 && found.complaints.isEmpty)
  }

  @Test func `a host that serves is no witness, and is told so`() throws {
    try write(["baton.yaml": cluster("shop"), "key": key])
    for path in ["", "/baton.yaml"] {
      let error = #expect(throws: ConfigurationErrors.self) { try clusters(path, as: "alpha") }
      #expect(error?.description.contains("witness") == true && error?.description.contains(directory) == true)
    }
  }
}
