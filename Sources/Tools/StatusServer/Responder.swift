// From a request to its answer.

import Control
import FoundationEssentials
import HTTPTypes
import HummingbirdCore
import struct HummingbirdCore.Request
import struct HummingbirdCore.Response

/// Answers requests from what is known of the agent.
struct Responder: Sendable {
  let look: @Sendable (AgentView.Need) async -> AgentView
  let live: LivePage
  let metrics: MetricsSource
  let actions = ActionForwarder()
  /// The token that clients must send; nil to require none.
  let token: TokenCheck?
  /// Nil to answer under any name.
  var hosts: HostHeaderCheck?

  func respond(to request: Request) async -> Response {
    var response: Response
    do throws(Refusal) {
      response = try await answer(request)
    } catch {
      response = error.response
    }
    response.headers[.cacheControl] = "no-store"
    response.headers[.xContentTypeOptions] = "nosniff"
    return request.method == .head ? response.createHeadResponse() : response
  }

  private func answer(_ request: Request) async throws(Refusal) -> Response {
    try hosts?.check(request.head.authority)
    guard let route = HTTPRoute(path: request.uri.path) else {
      throw Refusal(.notFound, Failure(.notFound, "no such path", hint: "/openapi.json lists the paths"))
    }
    let methods: [HTTPRequest.Method] = if case .action = route { [.post] } else { [.get, .head] }
    guard methods.contains(request.method) else {
      let allowed: String = methods.map(\.rawValue).joined(separator: ", ")
      let failure = Failure(.badRequest, "\(request.method) is not allowed for this path", hint: "it takes \(allowed)")
      throw Refusal(.methodNotAllowed, failure, [.allow: allowed])
    }
    // Health checks of baton-web itself need no token.
    if route != .health { try token?.check(request.headers) }
    let view: AgentView = await look(route.need)
    switch route {
    case .page:
      return Response(
        .ok,
        "text/html; charset=utf-8",
        Document.html(live.page(of: view)).text.utf8,
        also: [.contentSecurityPolicy: Document.policy]
      )
    case .live: return try live.stream(from: view, isWanted: request.method == .get)
    case .health: return Response(.ok, "text/plain", "ok\n".utf8)
    case .readiness:
      try requireResponse(view)
      return Response(.ok, "text/plain", "ok\n".utf8)
    case .description: return Response(.ok, "application/json", PackageResources.openapi_json)
    case .status: return try Response(json: try current(view.status, view))
    case .events:
      try requireResponse(view)
      return try Response(json: try EventQuery(request.uri).select(from: view.events))
    case .services: return try Response(json: try current(view.services, view))
    case .metrics:
      // Do not wait for an agent that is known to be silent.
      let silence = view.problem().map { Metrics.text(silentBecause: $0.description) }
      let text = if let silence { silence } else { await metrics.text() }
      return Response(.ok, Metrics.mediaType, text.utf8)
    case .action(let action):
      try requireResponse(view)
      return try await actions.answer(action, request.head, at: view.path, hidesOutput: token == nil)
    case .role(let name, let state):
      return try Response(json: try group(name, in: state, try current(view.status, view)))
    }
  }

  private func requireResponse(_ view: AgentView) throws(Refusal) {
    if let problem = view.problem() { throw Refusal(problem) }
  }

  private func current<Report>(_ report: Report?, _ view: AgentView) throws(Refusal) -> Report {
    try requireResponse(view)
    guard let report else { throw Refusal(ControlError.unexpected("no report")) }
    return report
  }

  /// The group, when it is in this state here.
  private func group(
    _ name: String,
    in state: GroupReport.State,
    _ status: StatusReport
  ) throws(Refusal) -> GroupReport {
    guard let group = status.groups.first(where: { $0.name == name }) else {
      throw Refusal(.notFound, .unknownGroup(name, known: status.groups.map(\.name)))
    }
    guard group.state == state else {
      let message = "\(status.node) is \(group.state.rawValue) in \(name); \(group.servedText)"
      throw Refusal(.serviceUnavailable, Failure(.otherRole, message))
    }
    return group
  }
}

/// Which events are asked for, as `baton events` has it.
struct EventQuery {
  /// At most this many, the last ones.
  var limit = ControlProtocol.defaultEventLimit
  /// Only those after the one with this number.
  var since: UInt64?

  init(_ uri: URI) throws(Refusal) {
    for (name, value) in uri.queryParameters {
      switch name {
      case "limit":
        guard let number = Int(value), (0...AgentWatch.eventLimit).contains(number) else {
          throw Self.refusal("limit is \"\(value)\", expected 0 to \(AgentWatch.eventLimit)")
        }
        limit = number
      case "since":
        guard let number = UInt64(value) else {
          throw Self.refusal("since is \"\(value)\", expected the sequence number of an event")
        }
        since = number
      default: throw Self.refusal("there is no parameter \"\(name)\"")
      }
    }
  }

  func select(from events: [EventRecord]) -> [EventRecord] {
    Array(events.filter { $0.sequence > since ?? 0 }.suffix(limit))
  }

  private static func refusal(_ message: String) -> Refusal {
    Refusal(.badRequest, Failure(.badRequest, message, hint: "the parameters are: limit, since"))
  }
}
