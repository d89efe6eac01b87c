// The keys of the configuration file, as Docs/Reference/Configuration.md and Probes.md list them. The code is queried with
// files: an unknown key makes it name all that it knows, a value out of range makes it name the range, and a default
// changes nothing when it is written down.

import Base
import Testing

@testable import ConfigFile

@Suite("Documents: configuration")
struct ConfigurationTableTests {
  private static let tables = DocumentTable.all.filter { $0.name.hasPrefix("configuration") }

  @Test func `each key of a section is documented, and no other`() throws {
    let sections = Dictionary(grouping: Self.tables) {
      $0.name.split(separator: " ").dropFirst().first.map(String.init) ?? ""
    }
    #expect(sections.count > 10)
    for (section, tables) in sections {
      let documented = try tables.flatMap { try $0.rows("Key").map { plain($0[0]) } }
      let answer = try #require(complaints(adding: "nobody-knows-this-key: 1", to: section).first, "\(section)")
      #expect(answer.message.hasPrefix("unknown key"), "\(section): \(answer)")
      // A probe has one kind, so the answer leaves out the keys of the others.
      let kinds = section.hasSuffix(".probes.NAME") ? ProbeKind.all.flatMap { [$0.key] + $0.options } : []
      // Nor does it offer keys that those of the example exclude.
      let excluded =
        [
          "nodes.NAME": ["addresses"], "groups.NAME.require": ["of"], "bgp": ["router-id"],
          "bgp.peers": ["source", "next-hop"], "groups.NAME.virtual-addresses": ["preferred"],
        ][section] ?? []
      expectSame(documented, codes(in: answer.suggestion ?? "") + kinds + excluded)
    }
  }

  @Test func `each kind of probe has the keys that are documented for it`() throws {
    for kind in ProbeKind.all {
      let tables = Self.tables.filter { table in
        let kinds = table.name.split(separator: " ").dropFirst(2).joined()
        return (kinds == "tls" ? "http,grpc,redis,postgres,mysql" : kinds).split(separator: ",").contains {
          $0 == kind.key
        }
      }
      expectSame(try tables.flatMap { try $0.rows("Key").map { plain($0[0]) } }, kind.options)
    }
  }

  @Test func `a default that is written down changes nothing`() throws {
    var count = 0
    for table in Self.tables {
      for row in try table.rows("Key", "Default") where row[1].wholeMatch(of: /`[^`]+`/) != nil {
        let (key, value) = (plain(row[0]), plain(row[1]))
        // A written interval turns the long default timeout off.
        let needed =
          table.name == "configuration heartbeat" && key == "interval" ? "timeout: 1s, " : Example.needed[key] ?? ""
        let written = try settings(adding: "\(needed)\(key): \(value)", to: place(table))
        #expect(written == (try settings(adding: needed, to: place(table))), "\(table.name): \(key)")
        count += 1
      }
    }
    #expect(count > 20)
  }

  @Test func `ranges are as documented`() throws {
    var count = 0
    for table in Self.tables {
      for row in try table.rows("Key", "Type", "Range") {
        guard let excess = ["duration": "9000h", "integer": "99999"][row[1]],
          let documented = range(in: plain(row[2]))
        else { continue }
        let needed = Example.needed[plain(row[0])] ?? ""
        let found = complaints(adding: "\(needed)\(plain(row[0])): \(excess)", to: place(table)).map(\.message)
        #expect(found.compactMap(range) == [documented], "\(table.name): \(row[0]), \(found)")
        count += 1
      }
    }
    #expect(count > 10)
  }

  /// Two numbers or durations, as in `1 to 16`; a minute is `1m` whether it was written as that or as `60s`.
  private func range(in text: String) -> [String]? {
    text.firstMatch(of: /(-?\d\w*) to (-?\d\w*)/).map { match in
      [match.1, match.2].map { bound in
        (try? DurationText.parse(String(bound))).map(DurationText.format) ?? String(bound)
      }
    }
  }

  /// The place of the example where the keys of a table belong.
  private func place(_ table: DocumentTable) -> String {
    let words = table.name.split(separator: " ").dropFirst()
    guard words.count == 2, let kind = words.last?.split(separator: ",").first else { return words.joined() }
    return kind == "tls" ? "http" : String(kind)
  }

  private func settings(adding entry: String, to place: String) throws -> NodeConfiguration {
    var configuration = try NodeConfiguration.parse(
      text: try #require(Example.file(adding: entry, to: place), "the example has no place for \(place)"),
      fileName: "baton.yaml",
      hostName: "alpha"
    )
    configuration.warnings = []
    return configuration
  }

  private func complaints(adding entry: String, to place: String) -> [Diagnostic] {
    do throws(ConfigurationErrors) {
      guard let text = Example.file(adding: entry, to: place) else { return [] }
      return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").warnings
    } catch {
      return error.diagnostics
    }
  }
}

/// A file with a place for more keys in each section, such as `<heartbeat>`.
private enum Example {
  static let text = """
    cluster: web
    key-file: /etc/baton/key
    heartbeat: { <heartbeat> }
    control: { <control> }
    arbiter: { etcd: { endpoints: "https://127.0.0.1:2379", <arbiter.etcd> }, <arbiter> }
    probes: { <probes> }
    bgp: { as: 65001, peers: [ { address: 192.0.2.1, as: 65000, <bgp.peers> } ], <bgp> }
    nodes:
      alpha: { address: 192.0.2.11, <nodes.NAME> }
      beta: { address: 192.0.2.12 }
    groups:
      web:
        virtual-addresses: [ { address: 192.0.2.10/24, interface: eth0, <groups.NAME.virtual-addresses> } ]
        priority: { alpha: 200, beta: 100 }
        routes: [ { destination: 10.1.0.0/16, via: 192.0.2.1, <groups.NAME.routes> } ]
        rules: [ { from: 192.0.2.10, table: 100, <groups.NAME.rules> } ]
        services:
          web:
            port: 80
            servers: [ { address: 10.0.0.11, <groups.NAME.services.NAME.servers> } ]
            <groups.NAME.services.NAME>
        require: { all: [ http ], <groups.NAME.require> }
        announce: { <groups.NAME.announce> }
        hooks:
          master: { command: [ /bin/true ], <groups.NAME.hooks.HOOK> }
          backup: [ /bin/true ]
          <groups.NAME.hooks>
        probes:
          any: { tcp: 127.0.0.1:22, <groups.NAME.probes.NAME> }
          http:
            http: "https://127.0.0.1/"
            expect-header: { server: { is: web, <groups.NAME.probes.NAME.expect-header.FIELD> } }
            <http>
          tcp: { tcp: 127.0.0.1:25, <tcp> }
          grpc: { grpc: 127.0.0.1:50051, <grpc> }
          redis: { redis: 127.0.0.1:6379, <redis> }
          postgres: { postgres: 127.0.0.1:5432, <postgres> }
          mysql: { mysql: 127.0.0.1:3306, <mysql> }
          dns: { dns: 127.0.0.1, query: example.org, <dns> }
          udp: { udp: 127.0.0.1:514, send: ping, <udp> }
          exec: { exec: [ /bin/true ], <exec> }
          process: { process: { name: web, <groups.NAME.probes.NAME.process> }, <process> }
          gateway: { gateway: 192.0.2.1, <gateway> }
          file: { file: { path: /run/drain, <groups.NAME.probes.NAME.file> } }
          disk: { disk: /, <disk> }
        <groups.NAME>
      routed:
        virtual-addresses: [ 203.0.113.10/32 on lo ]
        priority: { alpha: 200, beta: 100 }
        bgp: { <groups.NAME.bgp> }
      cloud:
        virtual-addresses: [ 192.0.2.30/24 on eth0 ]
        priority: { alpha: 200, beta: 100 }
        provider: { command: [ /bin/true ], <groups.NAME.provider> }
      old:
        virtual-addresses: [ 192.0.2.20/24 on eth0 ]
        priority: { alpha: 200, beta: 100 }
        protocol: vrrp
        virtual-router: 51
        vrrp: { <groups.NAME.vrrp> }
    <>

    """

  /// What a key needs beside it.
  static let needed = ["hold-down-max": "hold-down: 1s, "]

  /// The file with one more entry; nil when it has no such place.
  static func file(adding entry: String, to place: String) -> String? {
    let parts = text.split(separator: "<\(place)>", omittingEmptySubsequences: false)
    guard parts.count == 2 else { return nil }
    return parts.joined(separator: entry).replacing(/<[\w.-]*>/, with: "")
  }
}
