// `interface: NAME`: an interface that must have a carrier.

import Health

extension ProbeKind {
  static var interface: ProbeKind {
    ProbeKind(key: "interface", example: "interface: eth1") { map in
      map.optional("interface", Reader<String>.interface).map {
        .watch(.interface(InterfaceWatch(name: $0, debounce: .zero)))
      }
    }
  }
}
