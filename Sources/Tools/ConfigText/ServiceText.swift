// The `baton check` report on virtual services: real servers, their probes, and the required host settings.

import Balancing
import Base
import Health

extension ServiceSpecification {
  /// - Parameter wait: The longest that a probe waits for its turn.
  func lines(wait: Duration) -> [String] {
    let persistence = persistence.map { ", persistence \($0.readable)" } ?? ""
    var lines = [
      "\(name): \(Self.list(traffic.map(\.readable))) by \(scheduler.rawValue)\(persistence)",
      "to \(Self.list(servers.map { $0.server.readable }))",
    ]
    lines += probeLines(wait)
    if let slowStart {
      lines.append("slow start: a recovered server ramps up to its weight over \(slowStart.readable)")
    }
    if let sorryServer {
      let enough = quorum == 1 ? "if all servers fail" : "below a total weight of \(quorum)"
      lines.append("\(enough), the sorry server \(sorryServer.name) gets all new connections")
    } else if servers.contains(where: { $0.probe != nil }) {
      lines.append("if all servers fail, all stay in rotation")
    }
    return lines + needs
  }

  private func probeLines(_ wait: Duration) -> [String] {
    let asked = servers.compactMap(\.probe)
    let unasked = servers.count - asked.count
    var lines: [String] = []
    if let probe = asked.first {
      let bound = DetectionBound(probe, wait: wait)
      lines = [
        "probe \(probe.kind.readable)\(asked.count > 1 ? " and so on" : ""), every \(probe.interval.readable)",
        "a failed server \(onFailure == .remove ? "is removed" : "gets no new connections") within \(bound.error.readable) on "
          + "errors, within \(bound.hang.readable) on timeouts",
      ]
    }
    if unasked > 0 {
      let who = unasked == servers.count ? "no probe" : "no probe for \(counted(unasked, "server"))"
      lines.append("\(who): a failed server stays in rotation")
    }
    return lines
  }

  /// What the kernels must be told for each way to the servers.
  private var needs: [String] {
    let addresses = traffic.compactMap { if case .port(_, let address, _) = $0 { "\(address)" } else { nil } }
    let own = addresses.isEmpty ? "the VIP" : addresses.joined(separator: " and ")
    let isV4 = traffic.first?.family != .v6
    let used = Set(servers.filter { !$0.server.address.isLoopback }.map(\.server.forwarding))
    return RealServer.Forwarding.allCases.filter(used.contains).map { method in
      switch method {
      case .nat:
        "nat needs this host as the servers' gateway, with net.\(isV4 ? "ipv4.ip_forward" : "ipv6.conf.all.forwarding")=1"
      case .dr where isV4:
        "dr needs \(own) on lo of each server, with net.ipv4.conf.all.arp_ignore=1 and arp_announce=2"
      case .dr: "dr needs \(own) on lo of each server"
      case .tunnel:
        "tunnel needs \(own) on the tunnel interface (\(isV4 ? "tunl0, with rp_filter=0" : "ip6tnl0")) of each server"
      }
    }
  }

  private static func list(_ texts: [String]) -> String { abridged(texts, to: 8) }
}

extension RealServer {
  fileprivate var readable: String { weight == 1 ? name : "\(name) with weight \(weight)" }
}
