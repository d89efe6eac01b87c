// All hosts share one file, but their interface names may differ. Each node maps the names that the groups use to those
// of its host.

import Base
import Health
import VRRP

extension NodeSettings {
  /// What the host calls an interface of the file.
  package func ownName(of interface: String) -> String { interfaces[interface] ?? interface }
}

extension GroupSettings {
  /// Returns the group with its interfaces renamed.
  package func renamingInterfaces(_ name: (String) -> String) -> GroupSettings {
    var group = self
    group.virtualAddresses = virtualAddresses.map { $0.renamingInterface(name) }
    group.untracked = Set(untracked.map { $0.renamingInterface(name) })
    group.withoutPrefixRoute = Set(withoutPrefixRoute.map { $0.renamingInterface(name) })
    group.labels = Dictionary(labels.map { ($0.key.renamingInterface(name), $0.value) }) { first, _ in first }
    group.preferred = Set(preferred.map { $0.renamingInterface(name) })
    group.routes = routes.map { $0.renamingInterface(name) }
    group.rules = rules.map { $0.renamingInterface(name) }
    group.delivery = delivery.renamingInterfaces(name)
    group.vrrp?.interface = vrrp?.interface.map(name)
    group.probes = probes.map { $0.renamingInterface(name) }
    for (index, service) in services.enumerated() {
      for (position, server) in service.servers.enumerated() {
        group.services[index].servers[position].probe = server.probe?.renamingInterface(name)
      }
    }
    return group
  }
}

extension ProbeSpecification {
  fileprivate func renamingInterface(_ name: (String) -> String) -> ProbeSpecification {
    guard case .watch(let watch) = kind else { return self }
    var probe = self
    probe.kind = .watch(watch.renamingInterface(name))
    return probe
  }
}

extension VirtualAddress {
  fileprivate func renamingInterface(_ name: (String) -> String) -> VirtualAddress {
    VirtualAddress(address: address, prefixLength: prefixLength, interface: name(interface))
  }
}

extension Watch {
  fileprivate func renamingInterface(_ name: (String) -> String) -> Watch {
    switch self {
    case .interface(var watch):
      watch.name = name(watch.name)
      return .interface(watch)
    case .gateway(var watch):
      watch.interface = watch.interface.map(name)
      return .gateway(watch)
    case .process, .file, .disk, .listener: return self
    }
  }
}
