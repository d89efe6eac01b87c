// Asks the link whether an address is in use before it becomes a VIP (RFC 5227; RFC 4862, section 5.4).

import Base
import ConfigFile
import LinuxNetwork
import Settings
import System

struct DuplicateAddressCheck {
  let host: HostCheck

  private static let attempts: Int = 3
  private static let pause: Duration = .milliseconds(150)

  /// - Parameter addresses: The VIPs for which no node of the cluster would answer.
  func diagnostics(for addresses: Set<String>) throws(SystemError) -> [Diagnostic] {
    // A cloud answers on behalf of its hosts, and a VRRP router outside the cluster may rightly be master.
    let groups: [GroupSettings] = host.groups.filter { $0.delivery.link != nil && $0.vrrp == nil }
    let asked: [VirtualAddress] = groups.flatMap(\.virtualAddresses).filter { addresses.contains("\($0.address)") }
    guard !asked.isEmpty else { return [] }
    let owners: [IPAddress: HardwareAddress] = try Self.owners(of: asked)
    return asked.map(\.address).compactMap { (address: IPAddress) -> Diagnostic? in
      guard let owner = owners[address] else { return nil }
      return host.warning(
        at: address,
        "\(quoted("\(address)")) is in use: the host with the MAC address \(owner) answers for it",
        "correct the address, or remove it from that host"
      ).causing(.takenAddress(address: "\(address)"))
    }
  }

  private static func owners(of addresses: [VirtualAddress]) throws(SystemError) -> [IPAddress: HardwareAddress] {
    let listener = try ConflictListener()
    try listener.listen(for: addresses.map(\.address))
    let announcer = try Announcer()
    var targets = AnnouncementTargets(announcer: announcer)
    var owners: [IPAddress: HardwareAddress] = [:]
    for _ in 0..<attempts {
      announcer.ask(about: addresses.filter { owners[$0.address] == nil }, on: [], &targets)
      let began: Instant = BootClock.now
      while BootClock.now - began < pause {
        for binding in listener.wait(atMost: 25) { owners[binding.address] = binding.hardwareAddress }
      }
    }
    return owners
  }
}
