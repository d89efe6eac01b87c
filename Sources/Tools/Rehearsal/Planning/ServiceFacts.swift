/// A systemd service that a fault is to act on.
struct ServiceFacts: Sendable {
  /// With its aliases.
  var names: [String]
  var isActive: Bool
  /// The running units that systemd would stop with it, and not start again.
  var dependents: [String] = []
  var isStopping: Bool = false
  /// False for a unit that is transient, masked or refuses a manual start.
  var canStartAgain: Bool = true

  /// Prefixes of the services that ssh, the network or the undoing depend on.
  private static let vital: [String] = [
    "baton", "bird", "connman", "dbus", "dhclient", "dhcpcd", "dropbear", "firewalld", "frr", "ifup", "ip6tables",
    "ipsec",
    "iptables", "iwd", "netfilter", "network", "nftables", "openvpn", "openvswitch", "ovs", "ssh", "strongswan",
    "systemd-",
    "tailscale", "ufw", "user@", "wg-quick", "wicked", "wpa_supplicant", "zerotier",
  ]

  func obstacle(to fault: Fault) -> String? {
    if case .unit = fault, names.contains(where: { Self.vital.contains(where: $0.lowercased().hasPrefix) }) {
      return "\(fault.service) is never stopped, since ssh, the network or Baton may depend on it"
    }
    if names.contains(where: { $0.lowercased().contains("etcd") }) {
      return "\(fault.service) is never stopped, since etcd may be an arbiter or elect a database's primary"
    }
    guard isActive else { return "\(fault.service) is not running; `systemctl list-units` shows the names" }
    guard canStartAgain else {
      return
        "\(fault.service) could not be started again, as it is transient, masked or refuses that; leave out `\(fault.word)`"
    }
    // batond starts its own parts again.
    let others: [String] = dependents.filter { !$0.hasPrefix("baton-helper.") && !$0.hasPrefix("baton-scripts.") }
    guard !fault.healsItself, !others.isEmpty else { return nil }
    return "stopping \(fault.service) would also stop \(others.joined(separator: ", ")); leave out `\(fault.word)`"
  }
}
