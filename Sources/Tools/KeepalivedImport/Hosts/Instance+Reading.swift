// `vrrp_instance`, and the addresses in it.

import Base

extension Instance {
  init(_ block: Statement, _ outer: inout BlockReader) {
    self.init(name: block.value ?? "", place: block.place)
    var reader = BlockReader(.instance)
    reader.read(block.body) { reader, statement in
      packets.read(statement, in: .instance)
      switch statement.name {
      case "state": startsAsMaster = statement.value?.uppercased() == "MASTER"
      case "interface": interface = statement.value
      case "virtual_router_id": routerNumber = reader.number(statement, in: 1...255)
      case "priority": priority = reader.number(statement, in: 1...255) ?? priority
      case "advert_int": advertInterval = reader.seconds(statement) ?? advertInterval
      case "nopreempt": saysNoPreempt = true
      case "preempt": saysNoPreempt = false
      case "preempt_delay": preemptDelay = reader.seconds(statement)
      case "unicast_src_ip", "mcast_src_ip":
        ownAddress = ownAddress ?? reader.address(statement.value ?? "", statement)
      case "unicast_peer": readPeers(statement, &reader)
      case "dont_track_primary": isTracked = false
      case "lvs_sync_daemon_interface": syncInterface = statement.value
      case "virtual_ipaddress", "virtual_ipaddress_excluded":
        readAddresses(statement, &reader)
      case "virtual_routes": routes += statement.body.compactMap { RoutingLine.route($0, &reader) }
      case "virtual_rules": readRules(statement, &reader)
      case "use_vmac": readVirtualMAC(statement, &reader)
      case "garp_master_repeat": announcement.count = reader.number(statement, in: 0...1_000_000)
      case "garp_master_refresh": announcement.refresh = reader.seconds(statement)
      case "authentication", "auth_hmac": readAuthentication(statement, &reader)
      default:
        trackers += Tracker.all(in: statement, &reader)
        notifications.read(statement)
      }
    }
    outer.add(reader.findings)
    // For `priority 0` keepalived takes 100, not the 255 of `state MASTER`.
    statesPriority = block.body.contains { $0.name == "priority" }
    routedInterfaces = GroupTrackers.routedInterfaces(in: block)
  }

  private mutating func readAddresses(_ block: Statement, _ reader: inout BlockReader) {
    for line in block.body {
      for (position, found) in AddressLine.addresses(in: line, &reader).enumerated() {
        var address: Address = found
        address.isAdvertised = position == 0 && block.name == "virtual_ipaddress"
        addresses.append(address)
      }
    }
  }

  private mutating func readRules(_ block: Statement, _ reader: inout BlockReader) {
    for line in block.body {
      guard let rule = RoutingLine.rule(line, &reader) else { continue }
      if !line.words.contains(where: { ["priority", "preference", "order"].contains($0) }) {
        unnumberedRules.append(rules.count)
      }
      rules.append(rule)
    }
  }

  private mutating func readPeers(_ block: Statement, _ reader: inout BlockReader) {
    for line in block.body {
      var options: ArraySlice<String> = line.words.dropFirst()
      while let word = options.first, word == "min_ttl" || word == "max_ttl" {
        reader.add([Finding(.dropped, at: line.place, word: word, KnownWords.packets.text)])
        options = options.dropFirst(2)
      }
      reader.leaveOut(options, of: line)
      if let address = reader.address(line.name, line), !peers.contains(address) { peers.append(address) }
    }
  }

  /// A name for the interface may follow, and a MAC address.
  private mutating func readVirtualMAC(_ statement: Statement, _ reader: inout BlockReader) {
    var virtualMAC = VirtualMAC()
    for word in statement.arguments {
      if let address = HardwareAddress(word) {
        virtualMAC.hardwareAddress = address
      } else {
        reader.add(
          .warning,
          statement,
          "the interface is no longer called \(quoted(word)), but `vmac0` or the next free number",
          "see whether your firewall or a service names it"
        )
      }
    }
    self.virtualMAC = virtualMAC
  }

  private mutating func readAuthentication(_ block: Statement, _ outer: inout BlockReader) {
    var reader = BlockReader(.authentication)
    reader.read(block.body) { _, statement in packets.read(statement, in: .authentication) }
    outer.add(reader.findings)
  }
}

extension Instance.Address {
  /// `192.0.2.10`, `192.0.2.10/24` or `192.0.2.10/255.255.255.0`
  init?(_ text: String, _ place: FileLine) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard let address = IPAddress(parts[0]) else { return nil }
    var prefixLength: Int?
    if parts.count == 2 {
      let mask = IPAddress(parts[1]).map { Int($0.number.nonzeroBitCount) }
      guard let length = Int(parts[1]) ?? mask, (0...address.width).contains(length) else { return nil }
      prefixLength = length == 0 ? nil : length
    }
    self.init(address: address, prefixLength: prefixLength, place: place)
  }
}
