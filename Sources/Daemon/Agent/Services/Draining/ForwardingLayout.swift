// Clients may also reach a VIP through bridge ports, a second NIC, or another network of the host.

import Base
import LinuxNetwork

/// How packets that arrive on the host's other interfaces reach the old master. It is fixed when forwarding begins.
struct ForwardingLayout: Sendable {
  /// The additional ingress interfaces, keyed by the VIP interface through which their packets are forwarded.
  private var inlets: [String: [ForwardingPlan.Inlet]] = [:]
  private var sideLinks: [ForwardingPlan.Link] = []
  /// The networks with VIPs on which the old master has not answered.
  private(set) var unanswered: [String] = []

  init() {}

  /// - Parameter shared: The interfaces with VIPs of any group. They are assumed to have clients, whatever their kind.
  init(_ plan: ForwardingPlan, _ links: EthernetLinks, shared: Set<String>, answers: TransitCheck.Answers) {
    guard let first = plan.links.first else { return }
    let known: [HardwareAddress] = plan.links.flatMap(\.hops)
    // Packets are forwarded on other networks only if a single node drains: only the newest draining node has answered
    // there, and a frame that skipped part of a chain of drains could loop.
    let hasOneHop: Bool = plan.links.allSatisfy { $0.hops.count == 1 }
    for interface in links.interfaces {
      let name: String = interface.names[0]
      let ports: [ForwardingPlan.Inlet] = interface.bridgePorts.map {
        ForwardingPlan.Inlet(interface: $0, hardwareAddress: interface.hardwareAddress, isBridgePort: true)
      }
      let heard: [HardwareAddress] = (answers[interface.index] ?? []).sorted {
        $0.bytes.lexicographicallyPrecedes($1.bytes)
      }
      let isShared: Bool = !shared.isDisjoint(with: interface.names)
      if let link = plan.links.first(where: { interface.names.contains($0.interface) }) {
        inlets[link.interface, default: []] += ports
      } else if plan.ports != nil {
        // The default drain has not tested this network. Its clients are reset, since they might hang if forwarded.
        continue
      } else if hasOneHop, let hop = heard.first(where: known.contains) ?? heard.first {
        // The old master gets the packets where it got them before, as its reverse path filter and firewall expect.
        var link = ForwardingPlan.Link(interface: name, addresses: [], hops: [hop])
        link.inlets = ports
        sideLinks.append(link)
      } else if !heard.isEmpty || isShared || !interface.isContainerLink {
        if isShared, heard.isEmpty, !answers.isEmpty { unanswered.append(name) }
        // A container is a client on this host, whose address means nothing to the old master.
        let own = ForwardingPlan.Inlet(interface: name, hardwareAddress: interface.hardwareAddress, isBridgePort: false)
        inlets[first.interface, default: []] += [own] + ports
      }
    }
  }

  func complete(_ plan: ForwardingPlan) -> ForwardingPlan {
    var whole: ForwardingPlan = plan
    for position in plan.links.indices { whole.links[position].inlets = inlets[plan.links[position].interface] ?? [] }
    whole.sideLinks = sideLinks
    return whole
  }
}
