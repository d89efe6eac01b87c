// An address that two groups have their providers move would go back and forth for ever.

import Base

/// Compares the addresses that providers name with all others.
struct ProviderCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    guard draft.groups.contains(where: { $0.provider?.addresses.isEmpty == false }) else { return }
    let nodes: [(IPAddress, String)] = draft.nodes.flatMap { node in
      (node.addresses ?? []).map { ($0.value, node.name.value) }
    }
    var owners: [IPAddress: String] = [:]
    for group in draft.groups {
      for virtual in group.virtualAddresses { owners[virtual.value.address] = group.name.value }
    }
    for group in draft.groups {
      var listed: Set<IPAddress> = []
      for address in group.provider?.addresses ?? [] {
        let text: String = quoted(address.value.description)
        if let (_, node) = nodes.first(where: { $0.0 == address.value }) {
          diagnostics.error(
            at: address.position,
            "\(text) is the own address of node \(quoted(node))",
            "an address that the provider moves must belong to no node"
          )
        } else if let other = owners[address.value], other != group.name.value {
          diagnostics.error(at: address.position, "\(text) is also in group \(quoted(other))", "keep it in one place")
        } else if !listed.insert(address.value).inserted {
          diagnostics.error(at: address.position, "\(text) is listed twice", "keep it in one place")
        }
        owners[address.value] = owners[address.value] ?? group.name.value
      }
    }
  }
}
