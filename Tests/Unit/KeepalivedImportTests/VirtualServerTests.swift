// Virtual servers of keepalived as Baton's services: what belongs together, and what has no like.

import Base
import ConfigFile
import KeepalivedImport
import Testing

/// The files of two hosts with the same virtual servers, or with one's own for the second.
private func files(_ servers: String, _ others: String? = nil) -> [SourceFile] {
  [1, 2].map { number in
    let text = """
      vrrp_instance VI_1 {
        interface eth0
        unicast_src_ip 192.0.2.\(number)
        unicast_peer { 192.0.2.\(3 - number) }
        virtual_ipaddress {
          192.0.2.10/24
          192.0.2.11/24
          192.0.2.12/24
        }
      }
      \(number == 2 ? others ?? servers : servers)
      """
    return SourceFile(path: "lb\(number)/keepalived.conf", text: text)
  }
}

private func read(_ files: [SourceFile]) throws -> (text: String, findings: [Finding]) {
  let result = Import(files, options: ImportOptions(nodes: [])) { _, _ in [] }
  // Whatever comes out is a configuration.
  if !result.hasMistakes { _ = try NodeConfiguration.parse(text: result.text, fileName: "baton.yaml", hostName: "lb1") }
  return (result.text, result.findings)
}

/// A virtual server with one server, and these lines in it.
private func server(_ subject: String = "192.0.2.10 80", _ lines: String = "", check: String = "TCP_CHECK { }")
  -> String
{
  """
  virtual_server \(subject) {
    protocol TCP
    \(lines)
    real_server 10.0.0.1 80 {
      \(check)
    }
  }
  """
}

@Test(arguments: [
  ("192.0.2.10", "192.0.2.10"), ("192.0.2.10-11", "[192.0.2.10, 192.0.2.11]"),
  ("192.0.2.11-192.0.2.200", "[192.0.2.11, 192.0.2.12]"), ("192.0.2.8/30", "[192.0.2.10, 192.0.2.11]"),
])
private func `a service has those of the addresses that the group moves`(range: String, expected: String) throws {
  let group = "virtual_server_group G {\n \(range) 80\n}\n"
  let (text, findings) = try read(files(group + server("group G")))
  #expect(text.contains("        port: 80\n        address: \(expected)\n"))
  #expect(!findings.contains { $0.kind < .dropped && $0.word == "virtual_server" })
}

@Test(arguments: [
  // keepalived serves from quorum + hysteresis on, and until it has less than quorum - hysteresis.
  ("quorum 5\nhysteresis 2", "min-weight: 3\n        hysteresis: 4"), ("quorum 4", "min-weight: 4"),
  // It lowers what could never be reached.
  ("quorum 50", "min-weight: 9"), ("quorum 9\nhysteresis 3", "min-weight: 9"),
])
private func `a quorum is reached and lost at the same weights`(lines: String, expected: String) throws {
  let (text, _) = try read(files(server("192.0.2.10 80", "weight 9\n" + lines)))
  #expect(text.contains("        \(expected)\n        servers:"))
}

@Test(arguments: [
  ("TCP_CHECK { }\nHTTP_GET {\nurl {\npath /a\n}\n}", "http: /a", 0),
  ("PING_CHECK { }\nTCP_CHECK { }", "tcp: server", 0),
  ("TCP_CHECK {\nconnect_port 81\n}\nHTTP_GET {\nurl {\npath /a\n}\n}", "http: /a", 1),
  ("HTTP_GET {\nurl {\npath /a\n}\nurl {\npath /b\n}\n}", "http: /a", 1),
  ("TCP_CHECK {\nconnect_ip 10.0.0.9\n}", "tcp: \"10.0.0.9:80\"", 0),
  ("MISC_CHECK {\nmisc_path \"/bin/check 10.0.0.1 80\"\n}", "exec: [/bin/check, server, port]", 0),
  // These words stand for something else there.
  ("MISC_CHECK {\nmisc_path \"/bin/check port\"\n}", "exec: [/bin/sh, \"-c\", /bin/check port]", 0),
])
private func `of several checks, the one that says most is the probe`(check: String, probe: String, decisions: Int)
  throws
{
  let (text, findings) = try read(files(server(check: check)))
  #expect(text.contains(probe))
  // Each host's file has them.
  #expect(findings.filter { $0.kind == .decision }.count == 2 * decisions)
}

@Test func `hosts that differ are named, and so is what is there twice`() throws {
  let texts = { (files: [SourceFile]) in try read(files).findings.map(\.text) }
  #expect(
    try texts(files(server(), server("192.0.2.10 80", "lb_algo rr"))).contains(
      "192.0.2.10 80 is not the same on all hosts"
    )
  )
  #expect(try texts(files(server(), "")).contains("lb2 lacks what has become the service `http` on lb1"))
  #expect(try texts(files(server() + "\n" + server())).contains("192.0.2.10 80 is there twice"))
}

@Test func `what the kernel or Baton could not do is left out and named`() throws {
  let others = """
    real_server 2001:db8::1 80 { }
    real_server 192.0.2.12 80 { }
    real_server 127.0.0.1 8080 { }
    """
  let (text, findings) = try read(files(server("192.0.2.10 80", others)))
  #expect(text.contains("        servers: [10.0.0.1]\n"))
  #expect(findings.filter { $0.kind == .decision && $0.word == "real_server" }.count == 6)
}
