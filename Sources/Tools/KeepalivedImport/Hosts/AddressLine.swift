// The lines of `virtual_ipaddress`. Tests/System/Import compares the effect of each option with keepalived's.

import Base

/// Reads a line such as `192.0.2.10/24 dev eth0 label eth0:1`.
struct AddressLine {
  private let line: Statement
  private var rest: ArraySlice<String>
  private var findings: [Finding] = []

  /// The flags that Baton cannot set, each with the consequence.
  private static let lostFlags: [String: String] = [
    "home": "the VIP is no home address, which the kernel would prefer as a source",
    "-nodad": "Baton always skips duplicate address detection",
    "mngtmpaddr": "the kernel derives no temporary addresses from the VIP",
    "autojoin": "Baton adds an ordinary address; with this flag, the kernel accepts only a multicast address",
  ]

  private init(_ line: Statement) {
    self.line = line
    rest = line.arguments[...]
  }

  static func addresses(in line: Statement, _ reader: inout BlockReader) -> [Instance.Address] {
    var words = AddressLine(line)
    guard let first = words.readAddress(line.name) else {
      reader.add(.mistake, line, "expected an address such as `192.0.2.10/24`, found \(quoted(line.name))")
      return []
    }
    var result: [Instance.Address] = [first]
    while let word = words.rest.popFirst() {
      if let next = words.readAddress(word) {
        reader.add(.warning, line, "keepalived takes only the first address of a line; Baton's file has all of them")
        result.append(next)
      } else {
        words.readOption(word, of: &result[result.count - 1], &reader)
      }
    }
    reader.add(words.findings)
    return result
  }

  private mutating func readAddress(_ text: String) -> Instance.Address? {
    guard let vip = Instance.Address(text, line.place) else { return nil }
    if let suffix = text.split(separator: "/").dropFirst().first, (Int(suffix) ?? 0) == 0 {
      let old: Int = Int(suffix) ?? vip.address.width
      let new: Int = vip.subnet.prefixLength
      if old != new { note(.warning, text, "keepalived takes that for /\(old), and Baton's file has /\(new)") }
    }
    return vip
  }

  private mutating func readOption(_ word: String, of vip: inout Instance.Address, _ reader: inout BlockReader) {
    switch word {
    case "dev":
      if rest.isEmpty { reader.add(.mistake, line, "`dev` lacks its interface", "add it, or remove the word") }
      if let earlier = vip.interface { reader.leaveOut(["dev", earlier], of: line) }
      vip.interface = rest.popFirst()
    case "no_track": vip.isTracked = false
    case "noprefixroute":
      vip.hasPrefixRoute = false
      note(.translated, word, "`prefix-route: false`")
    case "label": readLabel(of: &vip)
    case "preferred_lft": readLifetime(of: &vip)
    case "brd", "broadcast":
      let value: String = rest.popFirst() ?? ""
      let hostBits: UInt128 = UInt128.max >> (128 - vip.address.width + vip.subnet.prefixLength)
      let last: UInt128 = vip.address.number | hostBits
      let isUsual: Bool = value == "+" || IPAddress(value)?.number == last
      note(isUsual ? .dropped : .warning, word, "Baton sets no broadcast address, so the subnet's last one serves")
    case "scope":
      let value: String = rest.popFirst() ?? ""
      if vip.address.family == .v6 || ["global", "universe", "0"].contains(value) {
        note(.dropped, word, "the VIP has that scope anyway, and in IPv6 the address decides it")
      } else {
        note(.warning, word, "the VIP gets global scope, so it can become the source towards other networks")
      }
    case "peer":
      reader.add(.decision, line, "Baton has no address with a `peer`", "write a `master` hook that adds it")
      _ = rest.popFirst()
    case "use_vmac":
      reader.add(
        .decision,
        line,
        "in Baton all addresses of a group have a virtual MAC address, or none",
        "write `virtual-mac: true` and a `virtual-router` into the group"
      )
    default:
      if let consequence = Self.lostFlags[word] { return note(.warning, word, consequence) }
      reader.add(.mistake, line, "keepalived does not know \(quoted(word)) beside an address", "remove it")
    }
  }

  private mutating func readLabel(of vip: inout Instance.Address) {
    let label: String = rest.popFirst() ?? ""
    guard vip.address.family == .v4 else { return note(.dropped, "label", "keepalived ignores it in IPv6") }
    let isPrintable: Bool = label.utf8.allSatisfy { (byte: UInt8) in byte > 0x20 && byte < 0x7f }
    guard isPrintable, !label.contains("/"), (1...15).contains(label.utf8.count) else {
      let advice: String = "write 1 to 15 ASCII characters, without spaces and slashes"
      return note(.warning, "label", "\(quoted(label)) is no valid label, and is left out", advice)
    }
    vip.label = label
    note(.translated, "label", "`label`")
  }

  private mutating func readLifetime(of vip: inout Instance.Address) {
    let word: String = "preferred_lft"
    let value: String = rest.popFirst() ?? ""
    guard vip.address.family == .v6 else { return note(.dropped, word, "keepalived ignores it in IPv4") }
    let stated: UInt32? = value == "forever" ? UInt32.max : UInt32(value)
    guard let seconds = stated else {
      return note(.warning, word, "\(quoted(value)) is no lifetime, and is left out", "write `forever` or `0`")
    }
    vip.isPreferred = seconds > 0
    note(.translated, word, "`preferred`")
    guard seconds > 0, seconds < UInt32.max else { return }
    note(.warning, word, "the VIP stays preferred, while keepalived's is deprecated after \(seconds) s")
  }

  private mutating func note(_ kind: Finding.Kind, _ word: String, _ text: String, _ advice: String? = nil) {
    findings.append(Finding(kind, at: line.place, word: word, text, advice: advice))
  }
}
