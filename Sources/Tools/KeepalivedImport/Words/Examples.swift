// Many files still end with the virtual servers of the distributions' example, whose addresses are not in use.

import Base

enum Examples {
  private static let servers: Set<[String]> = [
    ["192.168.200.100", "443"], ["10.10.10.2", "1358"], ["10.10.10.3", "1358"],
  ]

  /// The statements without the example's servers.
  static func removed(from statements: [Statement], _ findings: inout [Finding]) -> [Statement] {
    statements.filter { statement in
      guard statement.name == "virtual_server", servers.contains(statement.arguments) else { return true }
      findings.append(
        Finding(
          .warning,
          at: statement.place,
          word: "virtual_server",
          "the virtual servers of the distribution's example are left out; their addresses are placeholders"
        )
      )
      return false
    }
  }
}
