// A use of the action token. The outcome is told by the events of the handover, maintenance or drain.

import Control

/// A request for an action with a token, valid or not.
package struct ActionEvent: Sendable {
  let isAdmitted: Bool
  let group: String?
  let message: String
  let fields: [String: String]

  /// - Parameters:
  ///   - user: The user that connected to the control socket.
  ///   - program: The name of its process, if that is visible.
  package init(_ command: Command, user: UInt32, program: String? = nil, isAdmitted: Bool) {
    let source: String = program == "baton-web" ? "from the status page" : "on the control socket, UID \(user)"
    self.isAdmitted = isAdmitted
    fields = ["command": command.name, "user": "\(user)", "result": isAdmitted ? "admitted" : "refused"]
    guard isAdmitted else {
      // Without the sender's words all refusals read alike, so a flood of them is summed up and displaces nothing.
      (group, message) = (nil, "\(command.name) refused: wrong action token (\(source))")
      return
    }
    let (name, request): (String?, String) = Self.describe(command)
    group = name.map { String($0.unicodeScalars.prefix(Self.textLimit)) }
    message = "requested with the action token: \(String(request.unicodeScalars.prefix(Self.textLimit))) (\(source))"
  }

  /// The names in a request have not been looked up yet, and may be of any length.
  private static let textLimit: Int = 256

  private static func describe(_ command: Command) -> (group: String?, text: String) {
    let span: (Int?) -> String = { $0.map { " for \($0) s" } ?? "" }
    switch command {
    case .handover(let group, let target, let isForced):
      return (group, "\(isForced ? "forced " : "")handover of \(group)" + (target.map { " to \($0)" } ?? ""))
    case .maintenance(let isOn, let seconds): return (nil, "maintenance \(isOn ? "on" : "off")\(span(seconds))")
    case .drain(let drain):
      let verb: String = drain.isOn ? "drain" : "end of the drain"
      return (drain.group, "\(verb) of \(drain.server) in \(drain.service)\(span(drain.seconds))")
    default: return (nil, command.name)
    }
  }
}
