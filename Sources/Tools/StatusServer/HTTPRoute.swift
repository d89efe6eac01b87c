// The HTTP routes of baton-web. All except the actions are read-only.

import Control

/// The resource that a request's path names.
enum HTTPRoute: Hashable, Sendable {
  /// The status page, and the stream of its updates.
  case page, live
  /// Whether this program runs, and whether the agent answers it.
  case health, readiness
  case status, events, services
  /// The agent's numbers for Prometheus.
  case metrics
  /// The OpenAPI document of these routes.
  case description
  /// Whether the group of this name is in this state here.
  case role(group: String, GroupReport.State)
  /// Something to be done, with the action token.
  case action(Action)

  var need: AgentView.Need {
    switch self {
    case .page, .live: .page
    case .status: .status(group: nil)
    case .role(let group, _): .status(group: group)
    case .services: .services
    case .health, .readiness, .events, .metrics, .description, .action: .nothing
    }
  }

  /// Nil when the path names nothing.
  init?(path: String) {
    switch path {
    case "/": self = .page
    case "/live": self = .live
    case "/healthz": self = .health
    case "/readyz": self = .readiness
    case "/metrics": self = .metrics
    case "/openapi.json": self = .description
    case "/api/v1/status": self = .status
    case "/api/v1/events": self = .events
    case "/api/v1/services": self = .services
    case "/api/v1/actions/handover": self = .action(.handover)
    case "/api/v1/actions/maintenance": self = .action(.maintenance)
    case "/api/v1/actions/drain": self = .action(.drain)
    default:
      let parts = path.split(separator: "/", omittingEmptySubsequences: false)
      guard parts.count == 4, parts[0].isEmpty, parts[1] == "groups" else { return nil }
      switch parts[3] {
      case "master": self = .role(group: String(parts[2]), .master)
      case "backup": self = .role(group: String(parts[2]), .backup)
      default: return nil
      }
    }
  }
}
