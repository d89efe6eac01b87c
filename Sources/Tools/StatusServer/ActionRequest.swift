// Converts a POST into a command for the control socket. Only batond verifies the token.

import Control
import HTTPTypes
import HummingbirdCore

/// What can be done from the page.
enum Action: String, CaseIterable, Sendable {
  case handover, maintenance, drain

  /// What the query may hold: the keys of the command on the control socket.
  var parameters: [String] {
    switch self {
    case .handover: ["group", "to"]
    case .maintenance: ["on", "forSeconds"]
    case .drain: ["group", "service", "server", "on", "forSeconds"]
    }
  }
}

/// An action as a client asked for it.
struct ActionRequest: Sendable {
  /// Browsers add this header to no request by themselves, as they do `Authorization`. A page of another origin may set
  /// it only after a preflight request, which is never granted.
  static let tokenHeader: String = "baton-action-token"

  let command: Command
  let token: String

  init(_ action: Action, _ head: HTTPRequest) throws(Refusal) {
    try Self.checkOrigin(head)
    guard let token: String = Self.header(Self.tokenHeader, of: head), !token.isEmpty else {
      let hint: String = "send `Baton-Action-Token: TOKEN`"
      throw Refusal(.forbidden, Failure(.notPermitted, "the action token is required", hint: hint))
    }
    self.token = token
    command = try ActionQuery(action, URI(head.path ?? "")).command()
  }

  /// Refuses what a browser sends for a page of another origin. Other clients send neither header.
  private static func checkOrigin(_ head: HTTPRequest) throws(Refusal) {
    // The browser's own verdict also holds behind a proxy that rewrites Host.
    if let site: String = header("sec-fetch-site", of: head) {
      if site == "same-origin" { return }
    } else {
      guard let origin: String = header("origin", of: head) else { return }
      if let host: String = head.authority?.lowercased(), ["http://\(host)", "https://\(host)"].contains(origin) {
        return
      }
    }
    let hint: String = "use the page that this baton-web serves"
    throw Refusal(.forbidden, Failure(.notPermitted, "actions from another origin are refused", hint: hint))
  }

  private static func header(_ name: String, of head: HTTPRequest) -> String? {
    HTTPField.Name(name).flatMap { head.headerFields[$0] }
  }
}

struct ActionQuery {
  private let action: Action
  private var values: [String: String] = [:]

  init(_ action: Action, _ uri: URI) throws(Refusal) {
    self.action = action
    for (key, value) in uri.queryParameters {
      let name = String(key)
      guard action.parameters.contains(name) else { throw refusal("there is no parameter \"\(name)\"") }
      guard values.updateValue(String(value), forKey: name) == nil else { throw refusal("\(name) is given twice") }
      guard (1...255).contains(value.utf8.count) else { throw refusal("\(name) must have 1 to 255 bytes") }
    }
  }

  func command() throws(Refusal) -> Command {
    switch action {
    case .handover: return .handover(group: try required("group"), to: values["to"])
    case .maintenance: return .maintenance(on: try isOn(), forSeconds: try seconds())
    case .drain:
      let (service, server): (String, String) = (try required("service"), try required("server"))
      return .drain(
        ServerDrainRequest(
          service: service,
          group: values["group"],
          server: server,
          isOn: try isOn(),
          seconds: try seconds()
        )
      )
    }
  }

  private func required(_ name: String) throws(Refusal) -> String {
    guard let value: String = values[name] else { throw refusal("the parameter \(name) is missing") }
    return value
  }

  private func isOn() throws(Refusal) -> Bool {
    let text: String = try required("on")
    guard let value = Bool(text) else { throw refusal("on is \"\(text)\", expected true or false") }
    return value
  }

  private func seconds() throws(Refusal) -> Int? {
    guard let text: String = values["forSeconds"] else { return nil }
    guard try isOn() else { throw refusal("forSeconds needs on=true") }
    guard let seconds = Int(text), (1...ControlProtocol.maximumMaintenance).contains(seconds) else {
      throw refusal("forSeconds is \"\(text)\", expected 1 to \(ControlProtocol.maximumMaintenance)")
    }
    return seconds
  }

  private func refusal(_ message: String) -> Refusal {
    let hint: String = "the parameters are: \(action.parameters.joined(separator: ", "))"
    return Refusal(.badRequest, Failure(.badRequest, message, hint: hint))
  }
}
