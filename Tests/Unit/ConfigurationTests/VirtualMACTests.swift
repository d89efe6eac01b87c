// `virtual-mac` and `virtual-router` of a group.

import Base
import ConfigFile
import Settings
import Testing

/// The good file with more keys in its group.
private func file(_ lines: String...) -> String {
  goodFile(
    replacing: "    preempt: false\n",
    by: "    preempt: false\n" + lines.map { "    \($0)\n" }.joined()
  )
}

@Test func `a virtual router has a MAC address for each family`() throws {
  let settings = try parse(file("virtual-mac: true", "virtual-router: 51")).settings
  let group = try #require(settings.groups.first)
  #expect(
    group.resources.map(\.description) == ["mac 00:00:5e:00:01:33 on eth0", "mac 00:00:5e:00:02:33 on eth0"]
  )
  #expect(group.resources.allSatisfy { RoutingEntry($0.description) == $0 })
  #expect(try parse(file("virtual-mac: false")).settings.groups.first?.resources == [])
}

@Test(arguments: ["\"02:00:5e:10:00:0A\"", "02-00-5e-10-00-0a"])
private func `one of somebody's own is for both families`(text: String) throws {
  let group = try #require(try parse(file("virtual-mac: \(text)")).settings.groups.first)
  #expect(group.resources.map(\.description) == ["mac 02:00:5e:10:00:0a on eth0"])
}

@Test(arguments: [
  (
    ["virtual-mac: true"],
    "16:18: error: the virtual MAC address of group `web` needs a number; add `virtual-router`, 1 to 255, which no other "
      + "virtual router in this network has, or write a MAC address"
  ),
  (
    ["virtual-mac: true", "virtual-router: 256"],
    "17:21: error: `virtual-router`: expected a whole number from 1 to 255, found `256`"
  ),
  (
    ["virtual-router: 51"],
    "16:21: error: `virtual-router` in group `web` has no effect without `protocol: vrrp` or `virtual-mac: true`; add one of "
      + "them, or remove it"
  ),
  (
    ["virtual-mac: vrrp"],
    "16:18: error: `virtual-mac`: expected `true` or a MAC address, found `vrrp`; write `true`, or six bytes such as "
      + "\"02:00:5e:10:00:01\""
  ),
  (
    ["virtual-mac: \"01:00:5e:10:00:01\""],
    "16:18: error: `virtual-mac`: `01:00:5e:10:00:01` is not a unicast MAC address; the first byte must be even, "
      + "such as in "
      + "\"02:00:5e:10:00:01\""
  ),
  (
    ["virtual-mac: \"02:00:5e:10:00:01\"", "direct-return: true"],
    "16:18: error: `virtual-mac` and `direct-return` exclude each other: a balancer finds real servers by their own MAC "
      + "addresses; keep one of them"
  ),
  (
    ["virtual-mac: \"02:00:5e:10:00:01\"", "announce: { interfaces: eth1 }"],
    "16:18: error: addresses with a virtual MAC address are announced with it, and so on no other interface; remove "
      + "`interfaces` from `announce`"
  ),
])
private func `what cannot be is refused`(lines: [String], expected: String) {
  let text = goodFile(
    replacing: "    preempt: false\n",
    by: "    preempt: false\n" + lines.map { "    \($0)\n" }.joined()
  )
  #expect(complaints(about: text).first == "baton.yaml:" + expected)
}

@Test func `it needs the gate, and neighbours`() {
  let text = file("virtual-mac: true", "virtual-router: 51")
  let open = complaints(about: "gate: off\n" + text)
  #expect(open.contains { $0.contains("a virtual MAC address needs the gate") }, "\(open)")
  let lonely = complaints(about: text.replacing("2001:db8::10/64 on eth0", with: "2001:db8::10/64 on lo"))
  #expect(lonely.contains { $0.contains("\"lo\" has no neighbours") }, "\(lonely)")
}

@Test func `two groups cannot have the same one on an interface`() {
  let mail = { (interface: String) in
    """
      mail:
        virtual-addresses: [192.0.2.20/24 on \(interface)]
        priority: { alpha: 100, beta: 200 }
        virtual-mac: true
        virtual-router: 51

    """
  }
  let web = file("virtual-mac: true", "virtual-router: 51")
  #expect(complaints(about: web + mail("eth1")) == [])
  let found = complaints(about: web + mail("eth0"))
  #expect(
    found.count == 1
      && found[0].contains(
        "groups `web` and `mail` would both have 00:00:5e:00:01:33 on eth0, and may be on different hosts"
      ),
    "\(found)"
  )
}
