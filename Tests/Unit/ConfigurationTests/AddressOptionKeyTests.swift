// `label` and `preferred` of a VIP.

import Base
import ConfigFile
import Settings
import Testing

private func read(v4: String = "", v6: String = "", on host: String = "alpha") throws -> NodeConfiguration {
  let text = """
    cluster: web
    key-file: key
    nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12, interfaces: { eth0: ens3 } } }
    groups:
      web:
        interface: eth0
        virtual-addresses: [{ address: 192.0.2.10/24\(v4) }, { address: "2001:db8::2/64"\(v6) }]
        priority: { alpha: 200, beta: 100 }
    """
  return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: host)
}

@Suite struct AddressOptionKeyTests {
  @Test func `the options follow a VIP to the interface of each host`() throws {
    let files = try ["alpha", "beta"].map { try read(v4: ", label: 'eth0:dns'", v6: ", preferred: true", on: $0) }
    for group in files.map({ $0.settings.groups[0] }) {
      #expect(group.labels == [group.virtualAddresses[0]: "eth0:dns"])
      #expect(group.preferred == [group.virtualAddresses[1]])
    }
    #expect(files[0].settings.fingerprint == files[1].settings.fingerprint)
  }

  @Test func `a reload names the change, and the default is none`() throws {
    let plain = try read()
    #expect(try read(v6: ", preferred: false").settings.fingerprint == plain.settings.fingerprint)
    for changed in [try read(v4: ", label: dns"), try read(v6: ", preferred: true")] {
      #expect(changed.changes(from: plain) == ["changed virtual-addresses of group web"])
    }
  }

  @Test(
    arguments: [
      (", preferred: true", "", "only IPv6 VIPs"), ("", ", label: dns", "no labels for IPv6"),
      (", label: 'eth0:sixteen-chr'", "", "1 to 15"), (", label: 'a b'", "", "1 to 15"),
    ] as [(String, String, String)]
  )
  func `what the kernel cannot do is refused`(v4: String, v6: String, cause: String) {
    let error = #expect(throws: (any Error).self) { _ = try read(v4: v4, v6: v6) }
    #expect(String(describing: error).contains(cause))
  }
}
