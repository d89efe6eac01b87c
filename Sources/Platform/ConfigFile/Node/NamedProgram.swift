// The hooks, checks and providers of a configuration, as one list.

import Base
import Health
import Settings
import System

/// A program that the configuration names.
package struct NamedProgram: Hashable, Sendable {
  /// Such as "hook `master`".
  package let name: String
  package let group: String
  package let arguments: [String]
  package let user: String
  /// Whether a takeover depends on it. A check does not count, since it fails by itself if it cannot run.
  package var isEssential: Bool = false
  /// The words of which one is appended to each run; none for a program that runs as it is written.
  var actions: [String] = []

  package var role: String { "\(name) of group \(quoted(group))" }

  /// Every command line that may be run.
  package var commandLines: [[String]] { actions.isEmpty ? [arguments] : actions.map { arguments + [$0] } }

  /// Has it tested where it would run.
  package func test() -> ProgramFault? { ProgramFault.find(commandLines[0], as: user) }
}

extension GroupSettings {
  package var programs: [NamedProgram] {
    var all: [NamedProgram] = []
    func add(_ title: String, _ arguments: [String], _ user: String, isEssential: Bool, actions: [String] = []) {
      all.append(
        NamedProgram(
          name: title,
          group: name,
          arguments: arguments,
          user: user,
          isEssential: isEssential,
          actions: actions
        )
      )
    }
    for hook in Hook.allCases {
      guard let command = hooks[hook] else { continue }
      let isEssential: Bool = hook == .master || hook == .beforePromote
      add("hook \(quoted(hook.rawValue))", command.arguments, command.user, isEssential: isEssential)
    }
    for probe in allProbes {
      if case .exec(let exec) = probe.kind {
        add("probe \(quoted(probe.name))", exec.arguments, exec.user, isEssential: false)
      }
    }
    if let provider: ProviderSettings = delivery.provider {
      let actions: [String] = ProviderAction.allCases.map(\.rawValue)
      add("the provider", provider.arguments, provider.user, isEssential: true, actions: actions)
    }
    return all
  }
}

extension NodeConfiguration {
  /// Every hook, check and provider.
  package var programs: [NamedProgram] { settings.ownGroups.flatMap(\.programs) }
}
