// A rule that requires all, any or at least N of several probes to pass. Rules can be nested.
//
// A probe that a rule names affects eligibility only through the rule. The rule is undecided while a probe without a
// verdict could still decide it.

/// The combination of probes that must pass for a node to be eligible for a group.
package indirect enum ProbeRule: Hashable, Codable, Sendable {
  /// The named probe must pass.
  case probe(String)
  /// At least the given number of the nested rules must hold.
  case atLeast(Int, of: [ProbeRule])

  package static func all(_ rules: [ProbeRule]) -> ProbeRule { .atLeast(rules.count, of: rules) }
  package static func any(_ rules: [ProbeRule]) -> ProbeRule { .atLeast(1, of: rules) }

  /// The names of the probes in the rule, in order.
  package var names: [String] {
    switch self {
    case .probe(let name): [name]
    case .atLeast(_, let rules): rules.flatMap(\.names)
    }
  }

  /// Evaluates the rule. `passes` tells whether the probe with a given name is passing.
  package func holds(_ passes: (String) -> Bool) -> Bool {
    switch self {
    case .probe(let name): passes(name)
    case .atLeast(let count, let rules): rules.count { $0.holds(passes) } >= count
    }
  }
}

extension ProbeRule: CustomStringConvertible {
  /// For example `http and (ping-a or ping-b)` or `2 of ping-a, ping-b, ping-c`.
  package var description: String { text(isInner: false) }

  private func text(isInner: Bool) -> String {
    guard case .atLeast(let count, let rules) = self else { return names[0] }
    if rules.count == 1, count == 1 { return rules[0].text(isInner: isInner) }
    let parts = rules.map { $0.text(isInner: true) }
    let text =
      switch count {
      case rules.count: parts.joined(separator: " and ")
      case 1: parts.joined(separator: " or ")
      default: "\(count) of " + parts.joined(separator: ", ")
      }
    return isInner ? "(\(text))" : text
  }
}

extension ProbeFault {
  /// Whether the fault is only that a probe has no verdict yet.
  package var isPending: Bool { outcome == nil }
}
