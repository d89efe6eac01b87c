// What reports amount to where a cloud carries the VIPs.

extension GroupReport {
  /// The addresses to show beside the master: its VIPs, or what the cloud moves for a group that has none.
  package var addressTexts: [String] {
    guard virtualAddresses.isEmpty else { return listedAddresses.map { "\($0.address)/\($0.prefixLength)" } }
    return provider?.addresses ?? healthPort.map { ["health port \($0.port)"] } ?? []
  }

  /// The provider's state on the reporting node; nil if unknown, or if a finding already reports it.
  package func providerNote(on node: String) -> String? {
    guard let provider, provider.failure == nil else { return nil }
    switch provider.view {
    case .here: return "the cloud points at \(node)"
    case .elsewhere, .nowhere: return nil
    case .unknown where provider.moving: return "the cloud is being moved to \(node)"
    case .unknown: return provider.credentials == .good ? "the cloud accepts the credentials of \(node)" : nil
    }
  }

  /// What is wrong with the cloud's view, and with the provider on any node.
  package func providerFindings(on node: String) -> [Finding] {
    guard let provider else { return [] }
    let others: [Finding] = nodes.filter { $0.providerFails == true && $0.node != node }.map {
      Finding(severity: .warning, text: "the provider fails on \($0.node); `baton status` there says how")
    }
    let failure: String? = provider.failure.map {
      "provider \($0.action) \($0.kind == "throttled" ? "is throttled" : "fails") on \(node): \($0.cause)"
    }
    let misplacement: String? =
      switch provider.view {
      case .elsewhere: "the cloud points at \(provider.holder ?? "another host"), not at master \(node)"
      case .nowhere: "the cloud points at no host, not at master \(node)"
      case .unknown where provider.moving && failure != nil: "the cloud is not known to point at master \(node)"
      case .here, .unknown: nil
      }
    let own: [Finding?] = [
      misplacement.map { Finding(severity: .bad, text: $0) }, failure.map { Finding(severity: .warning, text: $0) },
    ]
    return own.compactMap(\.self) + others
  }
}
