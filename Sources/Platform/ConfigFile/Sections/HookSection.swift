// `hooks:`, the programs that hear of a group's changes or are asked before them.

import Base
import Settings

package enum HookDefaults {
  /// Long enough to start or stop a service.
  package static let timeout: Duration = .seconds(60)
  /// A move waits for a `before-` hook, so that gets less.
  package static let awaitedTimeout: Duration = .seconds(10)
  /// What hooks are for, such as services, routes and fencing, is root's to do.
  package static let user = "root"

  /// The command of a hook, with the default timeout if the file gives none.
  fileprivate static func command(_ hook: Hook, _ arguments: [String], user: String, timeout: Duration?) -> HookCommand
  {
    if let timeout { return HookCommand(arguments: arguments, user: user, timeout: timeout) }
    if hook.isAwaited { return HookCommand(arguments: arguments, user: user, timeout: awaitedTimeout) }
    return HookCommand(arguments: arguments, user: user, timeout: Self.timeout, formerTimeout: .seconds(10))
  }
}

extension Reader where Value == [Hook: HookCommand] {
  /// `hooks: { master: [ /etc/baton/hook, up ], timeout: 5s }`
  static var hooks: Reader {
    section("a group's hooks", example: "{ master: [ /etc/baton/hook ] }") { map in
      let timeout: Duration? = map.optional("timeout", .hookTimeout)
      let user = map.optional("user", .user) ?? HookDefaults.user
      var hooks: Value = [:]
      for hook in Hook.allCases {
        hooks[hook] = map.optional(hook.rawValue, .hook(hook, by: user, within: timeout))
      }
      return hooks
    }
  }
}

extension Reader where Value == GroupSettings.RunHooks {
  static var runHooks: Reader {
    scalar("`at-once` or `when-final`") { (text) throws(UnreadableText) in
      guard let value = GroupSettings.RunHooks(rawValue: text) else {
        throw UnreadableText(
          "expected `at-once` or `when-final`, found \(quoted(text))",
          "`at-once` runs the state hooks at every change, `when-final` runs none for a hiccup"
        )
      }
      return value
    }
  }
}

extension Reader where Value == HookCommand {
  /// A command line, or `{ command: [ … ], timeout: 5s, user: deploy }`.
  fileprivate static func hook(_ kind: Hook, by user: String, within timeout: Duration?) -> Reader {
    let mapping = section("a hook", example: "{ command: [ /etc/baton/hook ], timeout: 5s }") { map -> HookCommand? in
      let arguments = map.required("command", .commandLine, example: "command: [ /etc/baton/hook ]")
      let limit: Duration? = map.optional("timeout", .hookTimeout) ?? timeout
      let user = map.optional("user", .user) ?? user
      return arguments.map { HookDefaults.command(kind, $0, user: user, timeout: limit) }
    }
    let short = Reader<[String]>.commandLine
    return Reader { node, subject in
      if case .mapping = node.content { return mapping.read(node, subject) }
      return short.read(node, subject).map { HookDefaults.command(kind, $0, user: user, timeout: timeout) }
    }
  }
}

extension Reader where Value == Duration {
  fileprivate static var hookTimeout: Reader { duration(in: .milliseconds(10) ... .seconds(600)) }
}
