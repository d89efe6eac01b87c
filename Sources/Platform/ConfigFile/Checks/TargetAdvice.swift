// Warns of probes whose target cannot tell a healthy node from an unhealthy one, since all nodes share the file.

import Base
import Health
import Settings

/// Compares the targets of a group's probes with its VIPs and with the addresses of its nodes.
struct TargetAdvice {
  let group: DraftGroup
  let nodes: [DraftNode]
  let diagnostics: DiagnosticCollector

  func give() {
    for probe in group.probes where probe.specification.consequence != .ignore {
      guard let (problem, remedy) = flaw(of: probe.specification.kind) else { continue }
      diagnostics.warning(at: probe.position, "probe \(quoted(probe.specification.name)) \(problem)", remedy)
    }
  }

  private func flaw(of kind: ProbeSpecification.Kind) -> (problem: String, remedy: String)? {
    switch kind {
    case .watch(.listener(let watch)):
      // A service can listen on a VIP that its host does not hold.
      guard let address: IPAddress = watch.address, let node: String = owner(of: address) else { return nil }
      return (
        "looks for `\(address)` on every node, but only \(quoted(node)) has that address",
        "write `\(watch.port)\(watch.transport == .udp ? "/udp" : "")` without the address"
      )
    case .watch(.gateway(let watch)):
      let problems: [String] = watch.targets.compactMap(problem)
      guard watch.targets.count - problems.count < watch.atLeast else { return nil }
      return problems.first.map { ($0, "name a router instead") }
    default:
      guard let address: IPAddress = kind.endpoint?.address else { return nil }
      let loopback: String = address.family == .v4 ? "127.0.0.1" : "::1"
      return problem(asking: address).map { ($0, "write `\(loopback)` in its place, and let the service listen there") }
    }
  }

  private func problem(asking address: IPAddress) -> String? {
    if let node: String = owner(of: address) {
      return "asks `\(address)`, so every node is judged by the health of \(quoted(node))"
    }
    let isVIP: Bool =
      group.virtualAddresses.contains { $0.value.address == address }
      || group.provider?.settings.addresses.contains(address) == true
    // With direct return every host has the VIP on `lo`.
    guard isVIP, !group.traits.contains(.directReturn) else { return nil }
    return "asks the group's own VIP `\(address)`, so it fails on every node whenever the VIP needs a new holder"
  }

  /// The one of several members that has an address. A witness may well host a service that all of them depend on.
  private func owner(of address: IPAddress) -> String? {
    guard !address.isLoopback, let members: [DraftPriority] = group.priorities, members.count > 1 else { return nil }
    let owners: [String] = nodes.filter { (($0.addresses ?? []) + $0.bind).contains { $0.value == address } }
      .map(\.name.value)
    return owners.count == 1 ? members.map(\.node.value).first { $0 == owners.first } : nil
  }
}
