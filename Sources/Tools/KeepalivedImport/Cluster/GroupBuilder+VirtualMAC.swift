// The virtual MAC address of a group: that of its virtual router, or one that the file names.

import Base

extension GroupBuilder {
  mutating func addVirtualMAC() {
    let instances = bundle.routers.flatMap { $0.members.sorted { $0.key < $1.key }.map(\.value) }
    guard let instance = instances.first(where: { $0.virtualMAC != nil }), let virtualMAC = instance.virtualMAC else {
      return
    }
    if instances.contains(where: { $0.virtualMAC == nil }) {
      note(
        .warning,
        "has `use_vmac` in some places only",
        "in Baton all addresses of a group have a virtual MAC address, on all hosts; check that this is intended"
      )
    }
    if let address = virtualMAC.hardwareAddress {
      result.virtualMAC = [Setting("virtual-mac", .text("\(address)"))]
      return
    }
    result.virtualMAC = [Setting("virtual-mac", .text("true"))]
    guard let number = instance.routerNumber else {
      return note(
        .mistake,
        "has `use_vmac` and no `virtual_router_id`",
        "add the number; the MAC address is made from it"
      )
    }
    result.virtualMAC.append(Setting("virtual-router", .number(number)))
    if instances.contains(where: { $0.virtualMAC != nil && $0.routerNumber != number }) {
      note(
        .warning,
        "has several numbers, and its MAC addresses are made from \(number) alone",
        "check that no other virtual router has that number in one of the networks"
      )
    }
  }
}
