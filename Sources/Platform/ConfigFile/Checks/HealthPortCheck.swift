// A health port promises that it answers on one master, and no longer than its lease. Some settings would break that.

import Base
import Settings

/// Refuses `health-port` where it cannot be honoured.
struct HealthPortCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  /// Each adds rules that every outgoing packet of the host passes.
  static let most: Int = 32

  func check() {
    var owners: [UInt16: String] = [:]
    for group in draft.groups {
      guard let port: Located<UInt16> = group.healthPort else { continue }
      var found: [(cause: String, wayOut: String)] = obstacles(in: group)
      if let other: String = owners.updateValue(group.name.value, forKey: port.value) {
        found.append(("group \(quoted(other)) has port \(port.value) too", "give each group a port of its own"))
      } else if owners.count == Self.most + 1 {
        found.append(("at most \(Self.most) groups may have one", "let balancers that move together share a group"))
      }
      for (cause, wayOut) in found {
        diagnostics.error(at: port.position, "`health-port` in group \(quoted(group.name.value)): \(cause)", wayOut)
      }
    }
  }

  private func obstacles(in group: DraftGroup) -> [(cause: String, wayOut: String)] {
    var found: [(cause: String, wayOut: String)] = []
    if !draft.gate {
      found.append(("without the gate, the kernel would accept connections for a hung agent", "remove `gate: off`"))
    }
    if group.drain != nil, case (.healthPort, let cause)? = group.traits.obstacle(to: .drain) {
      found.append((cause, "remove `drain`"))
    }
    return found
  }
}

extension Reader where Value == UInt16 {
  /// The agent has no capability to bind a privileged port.
  static var healthPort: Reader {
    Reader { node, subject in Reader<Int>.integer(in: 1024...65_535).read(node, subject).map { UInt16($0) } }
  }
}
