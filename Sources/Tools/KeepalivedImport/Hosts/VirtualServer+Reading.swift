// `virtual_server`, and the servers in it.

import Base

extension VirtualServer {
  init(_ block: Statement, _ outer: inout BlockReader) {
    self.init(place: block.place, subject: block.arguments.joined(separator: " "))
    if block.value == "group" {
      group = block.arguments.dropFirst().first ?? ""
    } else {
      traffic = [BalancedTraffic(block.arguments, block, &outer)].compactMap(\.self)
    }
    outer.read(block, as: .service) { reader, statement in
      switch statement.name {
      case "lb_algo", "lvs_sched": scheduler = Self.scheduler(statement, &reader)
      case "lb_kind", "lvs_method": forwarding = Self.forwarding(statement, &reader) ?? forwarding
      case "protocol": transport = ServiceTraffic.Transport(rawValue: (statement.value ?? "").lowercased())
      case "persistence_timeout":
        persistence = statement.value == nil ? Self.usualPersistence : reader.whole(statement, in: 1...2_678_400)
      case "persistence_granularity": readGranularity(statement, &reader)
      case "quorum": quorum = reader.number(statement, in: 1...Int(Int32.max)) ?? 1
      case "hysteresis": hysteresis = reader.number(statement, in: 0...Int(Int32.max)) ?? 0
      case "sorry_server": sorryServer = Member(statement, &reader)
      case "sorry_server_lvs_method":
        if sorryServer == nil {
          reader.add(.warning, statement, "it is left out, since no `sorry_server` precedes it")
        }
        sorryServer?.forwarding = Self.forwarding(statement, &reader)
      case "virtualhost": virtualHost = statement.value
      case "inhibit_on_failure": keepsConnections = BlockReader.isOn(statement)
      case "weight": weight = reader.number(statement, in: 0...65_535) ?? weight
      case "smtp_alert" where BlockReader.isOn(statement):
        reader.add(.warning, statement, "no mail is sent when a service has too little weight, only about its servers")
      case "real_server": if let member = Member(statement, &reader) { members.append(member) }
      default: rhythm.read(statement, &reader)
      }
    }
  }

  private static let usualPersistence = Duration.seconds(360)

  /// A mask for IPv4, a prefix length for IPv6. It turns on persistence by itself.
  private mutating func readGranularity(_ statement: Statement, _ reader: inout BlockReader) {
    let text = statement.value ?? ""
    let mask = IPAddress(text).map { Int($0.number.nonzeroBitCount) }
    guard let bits = Int(text) ?? mask, (1...128).contains(bits) else {
      return reader.add(.mistake, statement, "expected a mask such as `255.255.255.0`, found \(quoted(text))")
    }
    persistencePrefix = bits
    persistence = persistence ?? Self.usualPersistence
  }

  // MARK: Words

  /// The schedulers that Baton does not have: what it takes in their place, and what is not the same.
  private static let others: [String: (VirtualService.Scheduler, String)] = [
    "sed": (.wlc, "counts the next connection, too, so that strong servers get the first ones"),
    "nq": (.wlc, "prefers a server without any connection to a stronger one"),
    "twos": (.wlc, "compares two servers that it has picked at random"),
    "lblc": (.wlc, "keeps what is for one address on one server, for the sake of its cache"),
    "lblcr": (.wlc, "keeps what is for one address on a few servers, for the sake of their caches"),
    "dh": (.sh, "goes by the address that clients ask for, and `sh` by that of the client"),
  ]

  private static func scheduler(_ statement: Statement, _ reader: inout BlockReader) -> VirtualService.Scheduler? {
    let text = statement.value ?? ""
    if let known = VirtualService.Scheduler(rawValue: text) { return known }
    if let (scheduler, difference) = others[text] {
      reader.add(.warning, statement, "`\(text)` is `\(scheduler.rawValue)` now; `\(text)` \(difference)")
      return scheduler
    }
    if ["fo", "ovf"].contains(text) {
      reader.add(
        .decision,
        statement,
        "`\(text)` fills the server with the highest weight before any other, and `wlc` uses all of them at once",
        "if the others shall only stand by, keep one of `servers`, and write the next one as `sorry-server`"
      )
    } else {
      reader.add(.warning, statement, "keepalived does not know scheduler \(quoted(text)), and takes `wlc`")
    }
    return nil
  }

  fileprivate static func forwarding(_ statement: Statement, _ reader: inout BlockReader) -> RealServer.Forwarding? {
    let methods: [String: RealServer.Forwarding] = ["NAT": .nat, "DR": .dr, "TUN": .tunnel]
    guard let method = methods[statement.value ?? ""] else {
      reader.add(.mistake, statement, "expected `NAT`, `DR` or `TUN`, found \(quoted(statement.value ?? ""))")
      return nil
    }
    if statement.arguments.contains(where: { ["gue", "gre"].contains($0) }) {
      reader.add(
        .decision,
        statement,
        "Baton's tunnels are IPIP",
        "set up `ipip` on the servers, or use `forwarding: dr`"
      )
    } else {
      reader.leaveOut(statement.words.dropFirst(2).filter { $0 != "type" && $0 != "ipip" }, of: statement)
    }
    return method
  }
}

extension VirtualServer.Member {
  /// `real_server 10.0.0.11 80 { … }`; nil without an address, which is reported.
  init?(_ block: Statement, _ outer: inout BlockReader) {
    guard let address = outer.address(block.value ?? "", block) else { return nil }
    self.init(place: block.place, address: address)
    port = outer.port(block.arguments.dropFirst().first, block)
    outer.read(block, as: .server) { reader, statement in
      switch statement.name {
      case "weight": weight = reader.number(statement, in: 0...65_535)
      case "lvs_method": forwarding = VirtualServer.forwarding(statement, &reader)
      case "uthreshold": mostConnections = reader.number(statement, in: 0...Int(UInt32.max))
      case "lthreshold": resumeBelow = reader.number(statement, in: 0...Int(UInt32.max))
      case "inhibit_on_failure": keepsConnections = BlockReader.isOn(statement)
      case "virtualhost": virtualHost = statement.value
      case "smtp_alert": sendsMail = BlockReader.isOn(statement)
      case "notify_up": programs["server-up"] = NotifyScript(statement)
      case "notify_down": programs["server-down"] = NotifyScript(statement)
      default:
        if let check = ServerCheck(statement, &reader) { checks.append(check) }
        rhythm.read(statement, &reader)
      }
    }
  }
}

extension BalancedTraffic {
  /// `192.0.2.10 80`, `192.0.2.10-19 80`, `192.0.2.8/29` or `fwmark 7`; nil for anything else, which is reported.
  init?(_ words: [String], _ statement: Statement, _ reader: inout BlockReader) {
    place = statement.place
    if words.first == "fwmark" {
      guard let mark = words.dropFirst().first.flatMap({ Int($0) }), (1...Int(UInt32.max)).contains(mark) else {
        reader.add(.mistake, statement, "expected a number after `fwmark`")
        return nil
      }
      kind = .mark(mark)
      return
    }
    guard let text = words.first, let range = Self.range(text) else {
      reader.add(.mistake, statement, "expected an address and a port, found \(quoted(words.joined(separator: " ")))")
      return nil
    }
    kind = .addresses(range)
    port = reader.port(words.dropFirst().first, statement)
  }

  private static func range(_ text: String) -> ClosedRange<IPAddress>? {
    if let address = IPAddress(text) { return address...address }
    let parts = text.split(separator: "-", maxSplits: 1).map(String.init)
    if parts.count == 2, let first = IPAddress(parts[0]) {
      // Only the end of the last address may stand there.
      let beginning = parts[0].lastIndex { $0 == "." || $0 == ":" }.map { parts[0][...$0] } ?? ""
      guard let last = IPAddress(parts[1]) ?? IPAddress(beginning + parts[1]), first <= last else { return nil }
      return first...last
    }
    guard let network = try? IPNetwork(text) else { return nil }
    let others = (UInt128.max >> (128 - network.address.width)) >> network.prefixLength
    let number = network.address.number | others
    let last = network.family == .v4 ? IPAddress(v4: UInt32(truncatingIfNeeded: number)) : IPAddress(v6: number)
    return network.address...last
  }
}

extension BlockReader {
  /// A number of seconds without a fraction.
  fileprivate mutating func whole(_ statement: Statement, in range: ClosedRange<Int>) -> Duration? {
    number(statement, in: range).map { .seconds($0) }
  }

  /// Nil where there is none, and for 0, which means the same.
  mutating func port(_ text: String?, _ statement: Statement) -> Int? {
    guard let text else { return nil }
    guard let port = UInt16(text) else {
      add(.mistake, statement, "expected a port, found \(quoted(text))")
      return nil
    }
    return port == 0 ? nil : Int(port)
  }
}
