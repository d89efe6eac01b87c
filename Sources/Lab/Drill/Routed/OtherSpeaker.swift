// What people use in Baton's place: both hosts have the VIPs and announce them all the time, the first with the lower MED.

import Testbed

/// A BGP speaker that Baton is compared with.
enum OtherSpeaker: Sendable {
  /// With its health check, which asks the web server once a second.
  case exabgp
  case frr

  var isInstalled: Bool { self == .exabgp ? Tool.find("exabgp") != nil : RoutingDaemon.Kind.frr.isInstalled }

  /// Starts it on a host. It ends with the lab.
  func start(on host: Host, in lab: RoutedLab, holdTime: Duration) throws(DrillError) {
    try lab.shell(on: host, RoutedLab.virtualAddresses.map { "ip address add \($0) dev lo" }.joined(separator: "\n"))
    let (gateway, hold, med): (String, Int64, Int) = (
      lab.gateways(of: host)[0], holdTime.components.seconds, 100 + host.number
    )
    guard self == .exabgp else {
      let text: String = Self.frrConfiguration(of: host, gateway: gateway, hold: hold, med: med)
      _ = try RoutingDaemon(.frr, configuration: text, on: host, workspace: lab.workspace)
      return
    }
    let path: String = host.directory + "/exabgp.conf"
    try Files.write(Self.exabgpConfiguration(of: host, gateway: gateway, hold: hold, med: med), to: path)
    let settings: [String] = ["exabgp_daemon_user=root", "exabgp_daemon_drop=false", "exabgp_api_cli=false"]
    _ = try ChildProcess(
      ["env"] + settings + [Tool.find("exabgp") ?? "exabgp", path],
      in: host.namespace,
      logPath: host.directory + "/agent.log",
      workspace: lab.workspace
    )
  }

  private static func exabgpConfiguration(of host: Host, gateway: String, hold: Int64, med: Int) -> String {
    let checks: [String] = RoutedLab.virtualAddresses.enumerated().map { index, address in
      """
      process check\(index) {
        run /usr/bin/python3 -m exabgp healthcheck --no-syslog --no-ip-setup --interval 1 --rise 1 --fall 1 \
      --cmd "curl --noproxy 127.0.0.1 -sf http://127.0.0.1/health" --withdraw-on-down --up-metric \(med) \
      --ip \(address) --next-hop \(host.addresses[index]);
        encoder text;
      }
      """
    }
    return """
      \(checks.joined(separator: "\n"))
      neighbor \(gateway) {
        router-id \(host.addresses[0]);
        local-address \(host.addresses[0]);
        local-as 65001;
        peer-as 65000;
        hold-time \(hold);
        family {
          ipv4 unicast;
          ipv6 unicast;
        }
        api {
          processes [ check0 check1 ];
        }
      }

      """
  }

  private static func frrConfiguration(of host: Host, gateway: String, hold: Int64, med: Int) -> String {
    """
    route-map own permit 10
     set metric \(med)
    router bgp 65001
     bgp router-id \(host.addresses[0])
     no bgp ebgp-requires-policy
     no bgp network import-check
     neighbor \(gateway) remote-as 65000
     neighbor \(gateway) timers \(hold / 3) \(hold)
     neighbor \(gateway) timers connect 1
     address-family ipv4 unicast
      network \(RoutedLab.virtualAddresses[0])/32
      neighbor \(gateway) route-map own out
     exit-address-family
     address-family ipv6 unicast
      network \(RoutedLab.virtualAddresses[1])/128
      neighbor \(gateway) activate
      neighbor \(gateway) route-map own out
     exit-address-family

    """
  }
}
