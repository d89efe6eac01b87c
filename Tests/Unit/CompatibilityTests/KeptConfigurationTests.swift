// A configuration of an earlier release means what it meant. The release's own fingerprint vouches for all that must be
// equal on all nodes, defaults included. What it leaves out is compared with the files in Inputs.

import Base
import Election
import Foundation
import Testing

@testable import ConfigFile

extension Release {
  func configuration(_ name: String, node: String = "alpha") throws -> NodeConfiguration {
    try NodeConfiguration.parse(text: try text("configurations/\(name)"), fileName: name, hostName: node)
  }
}

@Suite("Compatibility: configuration")
struct KeptConfigurationTests {
  @Test(arguments: Release.all) func `each file has the fingerprint that it had`(release: Release) throws {
    let rows = try release.lines("fingerprints.txt").map { $0.split(separator: " ").map(String.init) }
    let files = try release.files(in: "configurations")
    #expect(rows.map { $0[0] } == files)
    for row in rows {
      let fingerprint = try release.configuration(row[0], node: row[1]).fingerprint
      #expect(fingerprint == row[2], "\(row[0])")
    }
  }

  @Test(arguments: Release.all) func `what no fingerprint covers is read as well`(release: Release) throws {
    let file = try release.configuration("every-key.yaml", node: "elsewhere")
    let settings = file.settings
    #expect(file.keyFile == "/etc/baton/key" && file.realtime && file.controlGroup == "adm" && file.probesAtOnce == 17)
    #expect(settings.node.name == "alpha" && settings.node.bind.map { "\($0)" } == ["192.0.2.11", "2001:db8::11"])
    #expect(settings.nodes.map(\.interfaces) == [[:], ["eth0": "ens192"]])
    #expect(settings.startupDelay == .seconds(3) && settings.carrierDelay == .seconds(2))
    #expect(settings.serviceSync?.interface == "eth1")
    #expect(settings.groups.map(\.availabilityTarget) == [99.5, nil])
    #expect(settings.groups.map(\.safety) == [.quorum, .available])

    let etcd = try #require(file.etcd)
    #expect(etcd.endpoints.map { "\($0)" } == ["192.0.2.21:2379", "192.0.2.22:2380"] && etcd.span == .seconds(5))
    let tls = try #require(etcd.tls)
    #expect(tls.serverName == "etcd.example.org" && tls.verifies && tls.expiryWarning == .seconds(48 * 3600))
    #expect(tls.authorities == "/etc/baton/tls.crt")
    #expect(tls.identity?.certificate == "/etc/baton/tls.crt" && tls.identity?.key == "/etc/baton/tls.key")

    let (first, routers) = (try release.configuration("init.yaml"), try release.configuration("vrrp.yaml"))
    #expect(first.settings.nodes.map(\.isWitness) == [false, false, true])
    #expect(first.settings.groups.map(\.safety) == [.quorum])
    #expect(first.settings.isGated && !routers.settings.isGated)
  }

  @Test(arguments: Release.since("0.2.0")) func `each node's own keys of 0.2.0 are read`(release: Release) throws {
    let own = try #require(try release.configuration("bgp.yaml").settings.bgp)
    #expect(own.autonomousSystem == 4_200_000_001 && own.routerID?.description == "192.0.2.111")
    let peer = try #require(own.peers.first)
    #expect("\(peer.address)" == "192.0.2.1" && peer.port == 1179 && peer.autonomousSystem == 65002)
    #expect(peer.holdTime == .seconds(12) && peer.passwordFile == "/etc/baton/other-password" && peer.isMultihop)
    #expect(peer.interface == "eth0" && peer.source?.description == "192.0.2.11")
    #expect(peer.nextHops.map { "\($0)" } == ["192.0.2.11", "2001:db8::11"])

    let shared = try #require(try release.configuration("bgp.yaml", node: "beta").settings.bgp?.peers.first)
    #expect("\(shared.address)" == "198.51.100.1" && shared.autonomousSystem == 65000)
    #expect(shared.holdTime == .seconds(6) && shared.passwordFile == "/etc/baton/password")

    #expect(try release.configuration("cloud.yaml").actionTokenFile == "/etc/baton/action-token")
    #expect(try release.configuration("running.yaml").settings.pingsVIP)
    #expect(try !release.configuration("every-key.yaml").settings.pingsVIP)
  }

  @Test(arguments: Release.since("0.3.0")) func `each node's own keys of 0.3.0 are read`(release: Release) throws {
    #expect(try release.configuration("hiccups.yaml").settings.timeout == .seconds(2))
    #expect(try release.configuration("bgp.yaml").settings.bgp?.outbid == .asPath)
  }

  /// An unknown key is a mistake, so a key in a file that is read is one that the code has.
  @Test func `each key is in a file that is read`() throws {
    var used: Set<[String]> = []
    for release in Release.all {
      for row in try release.lines("fingerprints.txt").map({ $0.split(separator: " ").map(String.init) }) {
        _ = try release.configuration(row[0], node: row[1])
        let bytes = Array(try release.text("configurations/\(row[0])").utf8)
        let root = ConfigurationText.root(of: bytes, DiagnosticCollector(file: row[0]))
        used.formUnion(keys(in: try #require(root)))
      }
    }
    // The manual lists the keys of a node's own `bgp` under the cluster's, although some are allowed only in a node.
    used.formUnion(used.filter { $0.first == "nodes" && $0.dropFirst(2).first == "bgp" }.map { Array($0.dropFirst(2)) })
    try ReleasedNames.expect("configuration-keys") { key in
      // Words in capitals stand for any name.
      let wanted = key.split(separator: ".").map(String.init)
      return used.contains { $0.elementsEqual(wanted) { $0 == $1 || $1.allSatisfy(\.isUppercase) } }
    }
  }

  @Test(arguments: Release.all) func `the key file has its keys, in their order`(release: Release) throws {
    let keys = try KeyFile.parse(text: try release.text("key"), fileName: "key")
    let written = try release.lines("key").filter { !$0.hasPrefix("#") }
    #expect(keys.map(KeyFile.line) == written)
  }

  @Test(arguments: Release.all) func `the options of baton-web are read`(release: Release) throws {
    try inScratchDirectory { directory in
      // Git does not keep the mode that a token's file needs.
      let token = "a-word-of-more-than-twenty-letters"
      try token.write(toFile: "\(directory)/password", atomically: false, encoding: .utf8)
      try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: "\(directory)/password")
      try release.text("web.yaml").write(toFile: "\(directory)/web.yaml", atomically: false, encoding: .utf8)
      let options = try WebConfiguration.load(path: "\(directory)/web.yaml")
      #expect("\(options.listen)" == "127.0.0.1:7200" && options.token == token)
      #expect(options.hostNames == (release.isAtLeast("0.2.0") ? ["baton.example.org"] : []))
      #expect(options.tls?.certificate == "/etc/baton/tls.crt" && options.tls?.key == "/etc/baton/tls.key")
    }
  }

  /// Each key with those above it.
  private func keys(in node: YAMLNode) -> [[String]] {
    switch node.content {
    case .mapping(let entries):
      entries.flatMap { entry in ([[]] + keys(in: entry.value)).map { [entry.key.value] + $0 } }
    case .sequence(let elements): elements.flatMap { keys(in: $0) }
    case .scalar, .empty, .unusable: []
    }
  }
}
