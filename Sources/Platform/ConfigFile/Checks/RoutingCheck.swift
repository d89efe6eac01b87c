// Routes that cannot stand beside each other, or that need an address that may be elsewhere.

import Base

/// Compares the routes of all groups.
struct RoutingCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    var places: [VirtualRoute.Key: (group: String, route: VirtualRoute)] = [:]
    var owners: [IPAddress: [String]] = [:]
    for group in draft.groups {
      for virtual in group.virtualAddresses { owners[virtual.value.address, default: []].append(group.name.value) }
    }
    for group in draft.groups {
      for route in group.routes {
        checkSource(of: route, in: group, owners: owners)
        let place = route.value.place
        guard let other = places[place] else {
          places[place] = (group.name.value, route.value)
          continue
        }
        if other.group == group.name.value {
          diagnostics.error(
            at: route.position,
            other.route == route.value
              ? "the route \(quoted("\(route.value)")) is listed twice"
              : "\(quoted("\(route.value)")) takes the place of \(quoted("\(other.route)")): a host has one route for each "
                + "destination, table and metric",
            other.route == route.value ? "keep one of them" : "give it another `metric`"
          )
        } else if other.route != route.value {
          diagnostics.warning(
            at: route.position,
            "\(quoted("\(route.value)")) and \(quoted("\(other.route)")) of group \(quoted(other.group)) cannot be on one "
              + "host at the same time",
            "give one of them another `metric` or `table`"
          )
        }
      }
    }
  }

  /// A route exists only where its source address does.
  private func checkSource(of route: Located<VirtualRoute>, in group: DraftGroup, owners: [IPAddress: [String]]) {
    guard let source = route.value.source, let groups = owners[source], !groups.contains(group.name.value),
      let owner = groups.first
    else { return }
    diagnostics.error(
      at: route.position,
      "the source \(quoted("\(source)")) of the route belongs to group \(quoted(owner)), which may be on another "
        + "host",
      "move the route there, or the address here"
    )
  }
}
