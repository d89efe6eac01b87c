// What routed groups, anycast and `handover-only` ask of the rest of a group.

import Balancing
import Base
import Health

/// Compares a group's `ModeKeys` with its addresses, nodes, probes and services.
struct ModeCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    for group in draft.groups {
      if group.mode.isRouted { checkAddresses(of: group) }
      if group.mode.isAnycast {
        checkRanks(in: group)
        group.services.forEach(checkSurvival)
      } else {
        checkHandoverOnly(in: group)
      }
    }
  }

  private func checkAddresses(of group: DraftGroup) {
    for virtual in group.virtualAddresses {
      let address: IPAddress = virtual.value.address
      if address.isLinkLocal {
        diagnostics.error(
          at: virtual.position,
          "\(quoted("\(address)")) is a link-local address, which no router forwards to",
          "move it to a group without \(group.mode.cause)"
        )
      } else if virtual.value.prefixLength != address.width {
        diagnostics.error(
          at: virtual.position,
          "with \(group.mode.cause), routers get a route to the VIP alone, not to its /\(virtual.value.prefixLength)",
          "write `\(address)/\(address.width) on lo`"
        )
      }
    }
  }

  private func checkHandoverOnly(in group: DraftGroup) {
    guard let first: Located<String> = group.mode.handoverOnly.first, let priorities = group.priorities else { return }
    let members: [String] = priorities.map(\.node.value)
    for node in group.mode.handoverOnly where !members.contains(node.value) {
      diagnostics.error(
        at: node.position,
        "`handover-only`: \(quoted(node.value)) has no `priority` in group \(quoted(group.name.value))",
        didYouMean(node.value, among: members) ?? "give it one, or remove it here"
      )
    }
    if Set(members).isSubset(of: group.mode.handoverOnly.map(\.value)) {
      diagnostics.error(
        at: first.position,
        "`handover-only` names every node of group \(quoted(group.name.value)), so none would ever take it by itself",
        "leave out the nodes of the main site"
      )
    }
  }

  // MARK: Anycast

  /// A node serves or does not; nothing ranks it.
  private func checkRanks(in group: DraftGroup) {
    let priorities: [DraftPriority] = group.priorities?.filter { $0.value != nil } ?? []
    if let other: DraftPriority = priorities.first(where: { $0.value != priorities.first?.value }) {
      diagnostics.warning(
        at: other.node.position,
        "with `mode: anycast`, `priority` only says which nodes serve, and each gets an equal share of the clients",
        "give all the same number, or remove `priority` if all nodes serve"
      )
    }
    for probe in group.probes {
      var position: SourcePosition? = probe.weightPosition
      if case .watch(.file(let file)) = probe.specification.kind, file.rule == .weight { position = probe.position }
      guard let position else { continue }
      diagnostics.error(
        at: position,
        "probe \(quoted(probe.specification.name)) lowers the priority, which decides nothing with `mode: anycast`",
        "remove its weight: the node then withdraws while the probe fails"
      )
    }
  }

  /// Routers send a connection to another balancer whenever one joins or leaves, and that one must find the same server.
  private func checkSurvival(of service: DraftService) {
    let specification: ServiceSpecification = service.specification
    let loss: String =
      "connections to service \(quoted(specification.name)) break when an anycast node joins or leaves"
    if specification.scheduler != .mh {
      diagnostics.warning(
        at: service.position,
        "\(loss): with \(quoted(specification.scheduler.rawValue)), another node may choose another server",
        "write `scheduler: mh`"
      )
    }
    if specification.servers.contains(where: { $0.server.forwarding == .nat }) {
      diagnostics.warning(
        at: service.position,
        "\(loss): with `nat`, the replies must pass the same node as the requests",
        "write `forwarding: dr` or `tunnel`"
      )
    }
  }
}
