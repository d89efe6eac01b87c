// Files are rewritten without a change of their meaning, and compared line by line.

import ConfigFile
import Testing

@testable import Rollout

@Suite struct TextTests {
  @Test func `an intermediate file means what its tree does, and carries its goal`() throws {
    let hook: String = #"hooks: { master: [/bin/echo, "a \"b\" \\ #c: \t é", "null", "", "*x"] }"#
    let file = try ClusterFile(Array(configuration(top: "x-a: &a { b: c }", group: hook).utf8))
    let rewritten: ClusterFile = try file.intermediate(file.tree)
    #expect(rewritten.tree == file.tree && rewritten.settings == file.settings)
    #expect(ClusterFile.goal(of: rewritten.bytes) == file.bytes && ClusterFile.goal(of: file.bytes) == file.bytes)
  }

  @Test func `a node line is set where it has no line of its own`() throws {
    let text: String = """
      {"cluster": "shop", "node": "alpha", "key-file": "key",
       "nodes": {"alpha": {"address": "192.0.2.11"}, "beta": {"address": "192.0.2.12"}},
       "groups": {"web": {"virtual-addresses": ["192.0.2.10/24 on eth0"], "priority": {"alpha": 2, "beta": 1}}}}
      """
    let file = try ClusterFile(Array(text.utf8))
    let bytes: [UInt8] = file.bytes(for: HostState(node: "beta", hostName: "localhost", place: .server))
    let read = try NodeConfiguration.parse(bytes: bytes, fileName: "", hostName: "localhost")
    #expect(read.settings.node.name == "beta" && read.fingerprint == file.fingerprint)
  }

  @Test func `a difference has context, and no control characters`() {
    let old: [UInt8] = Array("a\nb\nc\nd\ne\nf\ng\nh\n".utf8)
    let lines: [String] = Difference(from: old, to: Array("b\nc\nd\ne\nf\ng\nh\n\u{1b}i\n".utf8)).lines
    #expect(lines == ["@@ line 1", "-a", " b", " c", "@@ line 6", " g", " h", #"+\u{1b}i"#])
    #expect(Difference(from: old, to: old).lines == [] && Difference(from: [], to: []).lines == [])
  }
}
