// The explanation for a node that leaves a VIP to a host that it does not know.

extension GroupReport {
  /// The text for status and log while a host with this MAC address answers for a VIP.
  package static func waiting(forHolder mac: String, of group: String) -> String {
    "the host with MAC address \(mac) answers pings of the VIP, and this node has heard no peer since its start, "
      + "so it waits; if this host was replaced, stop Baton here or install the current configuration; otherwise "
      + "remove the VIP from that host, or run `baton handover \(group) --force` at the risk of a split brain"
  }
}
