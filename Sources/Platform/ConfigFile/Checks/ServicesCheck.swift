import Balancing
import Base

/// Compares the services of all groups: a host has one for each port of an address, and for each mark.
struct ServicesCheck {
  let draft: Draft
  let diagnostics: DiagnosticCollector

  func check() {
    var owners: [ServiceTraffic: (group: String, service: String)] = [:]
    for group in draft.groups {
      for service in group.services {
        for traffic in service.specification.traffic {
          guard let other = owners.updateValue((group.name.value, service.specification.name), forKey: traffic) else {
            continue
          }
          let place = other.group == group.name.value ? "" : " of group \(quoted(other.group))"
          diagnostics.error(
            at: service.position,
            "service \(quoted(service.specification.name)) and \(quoted(other.service))\(place) are both for "
              + traffic.readable,
            "give all servers to one of them"
          )
        }
      }
    }
  }
}
