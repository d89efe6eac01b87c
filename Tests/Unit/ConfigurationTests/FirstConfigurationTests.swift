// The file that `baton init` writes is one that Baton takes without a word.

import ConfigText
import Base
import ConfigFile
import Testing

@Suite struct FirstConfigurationTests {
  private func first(_ nodes: [String], _ addresses: [String], probe: String?) throws -> FirstConfiguration {
    let virtual = try addresses.map { text in
      let wanted = try WantedAddress(text)
      return VirtualAddress(
        address: wanted.address,
        prefixLength: try #require(wanted.prefixLength),
        interface: try #require(wanted.interface)
      )
    }
    return FirstConfiguration(
      name: "web",
      nodes: try nodes.map { try FirstConfiguration.Node($0) },
      virtualAddresses: virtual,
      probes: try probe.map { [try FirstConfiguration.Probe($0)] } ?? []
    )
  }

  @Test(arguments: [
    ["alpha=192.0.2.11", "beta=192.0.2.12"],
    ["alpha=192.0.2.11", "beta=192.0.2.12", "gamma=192.0.2.13"],
    ["alpha=2001:db8::11", "beta=2001:db8::12"],
    (1...16).map { "host-\($0)=192.0.2.\(100 + $0)" },
  ])
  func `it has no mistakes and nothing to warn of`(nodes: [String]) throws {
    for probe in [nil, "80", "127.0.0.1:5432", "[::1]:80", "http://127.0.0.1/health"] {
      let first = try first(nodes, ["192.0.2.10/24 on eth0", "2001:db8::10/64 on eth0"], probe: probe)
      let name = try #require(first.nodes.first?.name)
      let configuration = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: name)
      #expect(configuration.warnings.map(\.description) == [], "\(first.text)")
      #expect(configuration.keyFile == "/x/key")
      #expect(configuration.settings.groups.map(\.probes.count) == [probe == nil ? 0 : 1])
      #expect(configuration.settings.nodes.map(\.name) == first.nodes.map(\.name))
      #expect(configuration.settings.groups.first?.virtualAddresses == first.virtualAddresses)
    }
  }

  @Test func `with a witness a majority decides, and there is nothing to warn of either`() throws {
    var first = try first(["a=192.0.2.1", "b=192.0.2.2"], ["192.0.2.10/24 on eth0"], probe: nil)
    first.witness = try FirstConfiguration.Node("w=192.0.2.3")
    let configuration = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: "w")
    #expect(configuration.warnings.map(\.description) == [])
    #expect(configuration.settings.hasQuorum && configuration.settings.nodes.map(\.name) == ["a", "b", "w"])
    let lines = ConfigurationReport(configuration).lines
    #expect(lines.contains("Safety      quorum: a master needs the votes of 2 of the 3 nodes; w only votes"))
    #expect(lines.contains("            any one may fail or be partitioned; one more failure takes the VIPs down"))
  }

  @Test(arguments: [2, 3]) func `a web server gets a drain as a comment, which works once it is uncommented`(count: Int)
    throws
  {
    let nodes: [String] = (1...count).map { "n\($0)=192.0.2.\($0)" }
    var web: FirstConfiguration = try first(nodes, ["192.0.2.10/24 on eth0"], probe: "80")
    let uncommented: String = web.text.replacing("#drain", with: "drain").replacing("#safety", with: "safety")
    let drains: [Duration?] = try [web.text, uncommented].map {
      try NodeConfiguration.parse(text: $0, fileName: "/x/baton.yaml", hostName: "n1").settings.groups[0].delivery
        .drainOrOverlap
    }
    #expect(drains == [nil, .seconds(30)])
    web.witness = try FirstConfiguration.Node("w=192.0.2.9")
    #expect(!web.text.contains("drain"))
    #expect(try !first(nodes, ["192.0.2.10/24 on eth0"], probe: "5432").text.contains("drain"))
  }

  @Test func `the first host is preferred, the last one least`() throws {
    #expect(try first(["a=192.0.2.1", "b=192.0.2.2", "c=192.0.2.3"], [], probe: nil).priorities == [200, 150, 100])
  }

  @Test(arguments: [
    ("alpha", "expected a name and an address, found `alpha`; write `alpha=192.0.2.11`"),
    ("a b=192.0.2.1", "`a b` cannot be the name of a node; a name is 1 to 63 letters, digits, `.`, `_` or `-`"),
    (
      "alpha=beta",
      "expected an IP address, found the name `beta`; write its address: heartbeats must not depend on DNS"
    ),
  ])
  func `a host that cannot be read is told with the way out`(text: String, complaint: String) {
    #expect(throws: UnreadableText.self) { try FirstConfiguration.Node(text) }
    do throws(UnreadableText) { _ = try FirstConfiguration.Node(text) } catch {
      #expect(error.description == complaint)
    }
  }

  @Test func `a virtual address need not be complete`() throws {
    let bare = try WantedAddress("192.0.2.10")
    #expect(bare.prefixLength == nil && bare.interface == nil)
    let whole = try WantedAddress("192.0.2.10/24 on eth0")
    #expect(whole.prefixLength == 24 && whole.interface == "eth0")
    #expect(throws: UnreadableText.self) { try WantedAddress("192.0.2.0/24") }
  }
}

@Suite struct AwaitedNameTests {
  private func awaited(_ text: String, hostName: String) -> [String]? {
    do throws(ConfigurationErrors) {
      _ = try NodeConfiguration.parse(text: text, fileName: "f", hostName: hostName)
      return nil
    } catch {
      return error.awaitedNames
    }
  }

  @Test func `only a host name that is not there may still come`() {
    #expect(awaited(goodFile, hostName: "alpha.example.org") == nil)
    #expect(awaited(goodFile, hostName: "localhost") == ["alpha", "beta"])
    #expect(awaited(goodFile(replacing: "alpha: 200", by: "alpha: 300"), hostName: "localhost") == [])
    #expect(awaited("node: gamma\n" + goodFile, hostName: "localhost") == [])
  }
}
