// A router's configuration as one value, and its text for BIRD and for FRR.

/// A router that waits for its neighbors, accepts all their routes, and spreads clients over equal ones. Its timers are the defaults.
package struct RouterPlan: Sendable {
  /// A host that may open a session. Each session carries both families.
  package struct Neighbor: Sendable {
    package var address: String
    package var autonomousSystem: UInt32
    /// For TCP MD5.
    package var password: String?
    package var isMultihop: Bool = false
    /// More of its settings, in the daemon's own words, such as `bfd on` for BIRD and `bfd` for FRR.
    package var options: [String] = []

    package init(_ address: String, autonomousSystem: UInt32 = 65_001) {
      (self.address, self.autonomousSystem) = (address, autonomousSystem)
    }
  }

  package var autonomousSystem: UInt32 = 65_000
  package var neighbors: [Neighbor]

  package init(neighbors: [Neighbor]) { self.neighbors = neighbors }

  /// The configuration file.
  package func text(for kind: RoutingDaemon.Kind) -> String {
    (kind == .bird ? birdLines : frrLines).joined(separator: "\n") + "\n"
  }

  /// BIRD's sessions are named `n0`, `n1` and so on.
  private var birdLines: [String] {
    let kernels: [String] = ["ipv4", "ipv6"].map {
      "protocol kernel { merge paths on; \($0) { export where source = RTS_BGP; }; }"
    }
    let sessions: [String] = neighbors.enumerated().map { number, neighbor in
      // After an error BIRD would turn the neighbor away for a minute.
      var settings: [String] = [
        "local as \(autonomousSystem)", "neighbor \(neighbor.address) as \(neighbor.autonomousSystem)",
        neighbor.isMultihop ? "multihop" : "direct", "passive on", "error wait time 1, 5",
      ]
      if let password = neighbor.password { settings.append("password \"\(password)\"") }
      settings += neighbor.options + ["ipv4", "ipv6"].map { "\($0) { import all; export none; }" }
      return "protocol bgp n\(number) { \(settings.joined(separator: "; ")); }"
    }
    return ["log stderr all;", "router id 192.0.2.1;", "protocol device {}"] + kernels + sessions
  }

  private var frrLines: [String] {
    var lines: [String] = [
      "router bgp \(autonomousSystem)", " bgp router-id 192.0.2.1", " bgp log-neighbor-changes",
      " no bgp ebgp-requires-policy",
    ]
    for neighbor in neighbors {
      var settings: [String] = ["remote-as \(neighbor.autonomousSystem)", "passive"] + neighbor.options
      if let password = neighbor.password { settings.append("password \(password)") }
      if neighbor.isMultihop { settings.append("ebgp-multihop") }
      lines += settings.map { " neighbor \(neighbor.address) \($0)" }
    }
    lines.append(" address-family ipv6 unicast")
    return lines + neighbors.map { "  neighbor \($0.address) activate" } + [" exit-address-family"]
  }
}
