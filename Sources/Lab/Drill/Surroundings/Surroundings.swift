// What real hosts have around them and a plain LAN lacks: firewalls, containers, strict switches, distance and load.

import Glibc
import Testbed

/// The conditions under which Baton and keepalived are compared.
package enum Surroundings: String, CaseIterable, Sendable {
  case plain
  case firewall
  case icmpLimited = "icmp-limited"
  case icmpDropped = "icmp-dropped"
  case closedOutput = "closed-output"
  case docker
  case antiSpoofing = "anti-spoofing"
  case gateway
  case twoCards = "two-cards"
  case roundTrip = "round-trip"
  case busy
  case mixed

  /// What they consist of, in a line.
  package var summary: String {
    switch self {
    case .plain: "one LAN without filters"
    case .firewall: "a default-drop firewall on each host that drops invalid packets and allows ICMP"
    case .icmpLimited: "that firewall, with five echo requests a second"
    case .icmpDropped: "that firewall, with all echo requests dropped"
    case .closedOutput: "that firewall, with an output chain that allows only replies and heartbeats"
    case .docker: "the LAN is on a bridge with br_netfilter, and the service is a container's published port"
    case .antiSpoofing: "the switch allows each host only its own addresses and the VIP as senders"
    case .gateway: "the hosts route between two networks, with a group for each side"
    case .twoCards: "each host has a second card in the same subnet"
    case .roundTrip: "the standby is at another site, a round trip of 40 ms away"
    case .busy: "four busy processes for each CPU compete with the agents"
    case .mixed: "docker, icmp-limited and anti-spoofing together"
    }
  }

  /// Why they cannot be built on this machine; nil if they can.
  package var obstacle: String? {
    if hasContainers, access("/proc/sys/net/bridge", F_OK) != 0 { return "the module br_netfilter is not loaded" }
    return self == .busy && Tool.find("stress-ng") == nil ? "stress-ng is not installed" : nil
  }

  var hasContainers: Bool { self == .docker || self == .mixed }

  var filtersSenders: Bool { self == .antiSpoofing || self == .mixed }

  /// The hosts' nftables ruleset, opened for the service and for the heartbeats of both products.
  var firewall: String? {
    switch self {
    case .firewall: Self.ruleset(echo: "accept")
    case .icmpLimited, .mixed: Self.ruleset(echo: "limit rate 5/second accept")
    case .icmpDropped: Self.ruleset(echo: "drop")
    case .closedOutput: Self.ruleset(echo: "accept", output: "drop")
    case .plain, .docker, .antiSpoofing, .gateway, .twoCards, .roundTrip, .busy: nil
    }
  }

  /// Echo requests are judged before the conntrack state, so that a limit also counts those of a running ping.
  private static func ruleset(echo: String, output: String = "accept") -> String {
    """
    table inet firewall {
      chain heartbeats {
        udp dport 7112 accept
        meta l4proto 112 accept
      }
      chain input {
        type filter hook input priority 0; policy drop
        iif lo accept
        icmp type echo-request \(echo)
        icmp type echo-request drop
        ct state established,related accept
        ct state invalid drop
        tcp dport \(Service.port) accept
        jump heartbeats
      }
      chain forward {
        type filter hook forward priority 0
        ct state invalid drop
      }
      chain output {
        type filter hook output priority 0; policy \(output)
        oif lo accept
        ct state established,related accept
        jump heartbeats
      }
    }

    """
  }
}
