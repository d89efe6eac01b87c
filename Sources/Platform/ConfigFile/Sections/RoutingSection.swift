// `routes:` and `rules:` of a group: each entry in the words of `ip route` and `ip rule`, or as a mapping.

import Base

extension Reader where Value == [Located<VirtualRoute>] {
  /// - Parameter addresses: Those of the group.
  static func routes(of addresses: [VirtualAddress]) -> Reader {
    list(of: Reader<VirtualRoute>.route(of: addresses).located, "route", plural: "routes", count: 1...64)
  }
}

extension Reader where Value == [Located<VirtualRule>] {
  static var rules: Reader { list(of: Reader<VirtualRule>.rule.located, "rule", plural: "rules", count: 1...64) }
}

extension Reader where Value == VirtualRoute {
  fileprivate static func route(of addresses: [VirtualAddress]) -> Reader {
    let short = scalar("a route", VirtualRoute.init)
    return Reader { node, subject in
      var route: VirtualRoute?
      if case .scalar = node.content { route = short.read(node, subject) } else { route = mapping.read(node, subject) }
      guard var route else { return nil }
      if route.device == nil, route.gateway?.isLinkLocal ?? true {
        // Nothing else says where that is.
        let interfaces = Set(addresses.map(\.interface))
        guard let interface = interfaces.first, interfaces.count == 1 else {
          if !interfaces.isEmpty {
            let example = "\(route) dev \(interfaces.sorted()[0])"
            subject.diagnostics.error(
              at: node.position,
              "\(subject.name): \(quoted("\(route)")) names no interface, and the group has several",
              "write, for example, \(quoted(example))"
            )
          }
          return nil
        }
        route.device = interface
      }
      if let device = route.device {
        do throws(UnreadableText) {
          _ = try InterfaceName.check(device)
        } catch {
          subject.diagnostics.error(at: node.position, "\(subject.name): \(error.message)", error.suggestion)
          return nil
        }
      }
      return route
    }
  }

  private static var mapping: Reader {
    section("a route", example: "default via 192.0.2.1 table 100") { map in
      let everything = "default"
      let network = Reader<IPNetwork?>.scalar("a network", example: "10.1.0.0/16") { (text) throws(UnreadableText) in
        text == everything ? nil : try IPNetwork(text)
      }
      let destination = map.required("destination", network, example: "destination: 10.1.0.0/16")
      let gateway = map.optional("via", .router)
      let source = map.optional("source", .router)
      let device = map.optional("device", .interface)
      let table = map.optional("table", .routingTable)
      let metric = map.optional("metric", .integer(in: 0...Int(UInt32.max)))
      let sizes = VirtualRoute.mtuRange
      let mtu = map.optional("mtu", .integer(in: Int(sizes.lowerBound)...Int(sizes.upperBound)))
      let isOnLink = map.optional("onlink", .bool)
      // Invalid values have already been reported.
      let isLacking = ["via": gateway == nil, "source": source == nil, "device": device == nil, "table": table == nil]
      guard let destination, !isLacking.contains(where: { $0.value && map.has($0.key) }) else { return nil }
      return map.combined { () throws(UnreadableText) in
        try VirtualRoute(
          to: destination,
          via: gateway,
          device: device,
          source: source,
          table: table ?? RoutingTable.main,
          metric: metric.map { UInt32($0) },
          mtu: mtu.map { UInt32($0) },
          isOnLink: isOnLink ?? false
        )
      }
    }
  }
}

extension Reader where Value == VirtualRule {
  fileprivate static var rule: Reader {
    let short = scalar("a rule", VirtualRule.init)
    return Reader { node, subject in
      if case .scalar = node.content { return short.read(node, subject) }
      return mapping.read(node, subject)
    }
  }

  private static var mapping: Reader {
    section("a rule", example: "from 192.0.2.10 table 100") { map in
      let network = Reader<IPNetwork?>.scalar("a network", example: "192.0.2.10", VirtualRule.network)
      let from = map.optional("from", network)
      let to = map.optional("to", network)
      let interface = map.optional("iif", .interface)
      let mark = map.optional("fwmark", .integer(in: 1...Int(UInt32.max)))
      let table = map.required("table", .routingTable, example: "table: 100")
      let numbers = VirtualRule.priorityRange
      let priority = map.optional("priority", .integer(in: Int(numbers.lowerBound)...Int(numbers.upperBound)))
      guard let table, !map.has("from") || from != nil, !map.has("to") || to != nil else { return nil }
      return map.combined { () throws(UnreadableText) in
        try VirtualRule(
          from: from ?? nil,
          to: to ?? nil,
          interface: interface,
          mark: mark.map { UInt32($0) },
          table: table,
          priority: priority.map { UInt32($0) } ?? VirtualRule.usualPriority
        )
      }
    }
  }
}

extension Reader where Value == IPAddress {
  fileprivate static var router: Reader {
    scalar("an IP address", example: "192.0.2.1") { (text) throws(UnreadableText) in
      try AddressText.address(text, "a route")
    }
  }
}

extension Reader where Value == UInt32 {
  fileprivate static var routingTable: Reader { scalar("a routing table", example: "100", RoutingTable.number) }
}

extension MappingReader {
  /// Makes one value of several; reports why they do not go together.
  fileprivate func combined<Value>(_ make: () throws(UnreadableText) -> Value) -> Value? {
    do throws(UnreadableText) {
      return try make()
    } catch {
      subject.diagnostics.error(at: position, "\(subject.name): \(error.message)", error.suggestion)
      return nil
    }
  }
}
