// What on this host keeps it from passing frames on to an old master that drains.

import Base
import Glibc
import LinuxNetwork
import Settings
import System

/// The kernel's part in a drain.
enum ForwardingCheck {
  /// What is wrong, each with its way out.
  static func problems(of groups: [GroupSettings], cluster: String) -> [(message: String, suggestion: String)] {
    let draining: [GroupSettings] = groups.filter { $0.delivery.link?.drain != nil }
    guard !draining.isEmpty else { return [] }
    let quiet = Set<String>(InterfaceAddress.quiet().values)
    let links: [(String, String)] = draining.flatMap { group in
      group.virtualAddresses.map(\.interface).uniqued().filter(quiet.contains).map { interface in
        (
          "\(quoted(interface)) has no ARP or neighbour discovery, so frames cannot be passed on to an old master, and "
            + "moves of group \(quoted(group.name)) reset its connections",
          "use an Ethernet interface, or remove `drain`"
        )
      }
    }
    return [kernel(cluster)].compactMap(\.self) + links
  }

  private static func kernel(_ cluster: String) -> (String, String)? {
    do throws(DrainForwardingError) {
      try DrainForwarding(cluster: cluster).rehearse()
      return nil
    } catch {
      // Only root may ask.
      guard error.cause.code != EPERM || geteuid() == 0 else { return nil }
      return (
        "this kernel cannot pass frames on to an old master, so a move to this host resets connections instead of draining "
          + "them: \(error)",
        "run `modprobe -a \(DrainForwardingError.modules)`, or remove `drain`"
      )
    }
  }
}
