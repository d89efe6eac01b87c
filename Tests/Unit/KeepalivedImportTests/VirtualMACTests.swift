// `use_vmac` in Baton's words.

import KeepalivedImport
import Testing

private func file(_ host: String, _ number: Int, _ lines: String) -> SourceFile {
  let text = """
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 51
      unicast_src_ip 192.0.2.\(number)
      unicast_peer { 192.0.2.\(3 - number) }
      virtual_ipaddress { 192.0.2.10/24 }
      \(lines)
    }
    """
  return SourceFile(path: "\(host)/keepalived.conf", text: text)
}

private func result(_ lines: [String]) -> (keys: [String], findings: [Finding]) {
  let files = lines.enumerated().map { file("lb\($0.offset + 1)", $0.offset + 1, $0.element) }
  let result = Import(files, options: ImportOptions(nodes: [])) { _, _ in [] }
  let keys = result.text.split(separator: "\n").filter { $0.contains("virtual-mac:") || $0.contains("virtual-router:") }
  return (keys.map { $0.trimmingPrefix { $0 == " " } }.map(String.init), result.findings)
}

@Test(arguments: [
  ("use_vmac", ["virtual-mac: true", "virtual-router: 51"]),
  ("use_vmac\n  vmac_xmit_base\n  use_vmac_addr", ["virtual-mac: true", "virtual-router: 51"]),
  ("use_vmac vrrp51 02:00:5e:10:00:01", ["virtual-mac: \"02:00:5e:10:00:01\""]),
  ("use_ipvlan", []),
])
private func `the MAC address stays what it is`(line: String, expected: [String]) {
  let (keys, findings) = result([line, line])
  #expect(keys == expected)
  #expect(!findings.contains { $0.kind == .decision || $0.kind == .mistake })
  #expect(findings.contains { $0.text.contains("no longer called `vrrp51`") } == line.contains("vrrp51"))
}

@Test func `hosts that do not agree are named`() {
  let (keys, findings) = result(["use_vmac", ""])
  #expect(keys.count == 2)
  #expect(findings.contains { $0.kind == .warning && $0.text.contains("has `use_vmac` in some places only") })
}
