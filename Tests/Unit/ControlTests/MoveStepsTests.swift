// The outage that `baton import` announces follows from the file that it wrote.

import ConfigFile
import Testing

@testable import baton

@Test(arguments: [
  ("heartbeat: { timeout: 3410ms }", "", "about 4 s"),
  ("heartbeat: { interval: 5s, timeout: 15410ms }", "", "about 16 s"),
  ("startup-delay: 30s", "", "about 30 s"),
  ("", ", protocol: vrrp, virtual-router: 9, vrrp: { version: 3, interval: 5s }", "up to 5 s"),
  ("", ", protocol: vrrp, virtual-router: 9, vrrp: { version: 2, interval: 5s }", "up to 1 s"),
])
private func `the steps of a migration name its outage`(cluster: String, group: String, outage: String) throws {
  let text = """
    cluster: main
    key-file: key
    \(cluster)
    nodes: { a: { address: 192.0.2.1 }, b: { address: 192.0.2.2 } }
    groups:
      web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { a: 150, b: 100 }\(group) }
    """
  let settings = try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "a").settings
  let steps = MoveSteps(FirstFiles("baton.yaml"), settings: settings)
  #expect(steps.lines.contains { $0.contains(outage) })
}
