// Probes that watch the state of the host instead of contacting a service, like keepalived's trackers.
//
// They have the same schedule, `rise`, `fall` and consequence as other probes. The kernel reports a process exit, a
// lost carrier or a renamed file at once; polling at the interval covers whatever has no such notification.

import Base

package enum Watch: Codable, Hashable, Sendable {
  case process(ProcessWatch)
  case interface(InterfaceWatch)
  /// Neighbours or routers that must be reachable.
  case gateway(GatewayWatch)
  /// A file that must exist or not, or whose number is added to the priority.
  case file(FileWatch)
  /// A file system that must have free space or be writable.
  case disk(DiskWatch)
  case listener(ListenerWatch)

  static let kinds: [ProbeTraits] = [
    ProcessWatch.traits, InterfaceWatch.traits, GatewayWatch.traits, FileWatch.traits, DiskWatch.traits,
    ListenerWatch.traits,
  ]

  package var settings: any Watching {
    switch self {
    case .process(let watch): return watch
    case .interface(let watch): return watch
    case .gateway(let watch): return watch
    case .file(let watch): return watch
    case .disk(let watch): return watch
    case .listener(let watch): return watch
    }
  }
}

/// Processes that must run.
package struct ProcessWatch: Codable, Hashable, Sendable, CustomStringConvertible {
  /// How the watched processes are identified.
  package enum Source: Codable, Hashable, Sendable {
    /// A PID file. If `name` is set, the process must have that name, which guards against a stale file and a reused
    /// PID.
    case pidFile(String, name: String?)
    /// At least `minimum` processes must have this name.
    case name(String, minimum: Int)
  }

  package var source: Source
  /// How long a process may be missing before the probe fails, which gives a replacement time to start.
  package var debounce: Duration

  /// Whether the probe must read process names from /proc.
  package var needsName: Bool { if case .pidFile(_, name: nil) = source { false } else { true } }

  package init(_ source: Source, debounce: Duration = .zero) {
    self.source = source
    self.debounce = debounce
  }

  package var description: String {
    switch source {
    case .pidFile(let path, let name): (name.map { "\($0), " } ?? "") + "pid file \(path)"
    case .name(let name, let minimum): minimum == 1 ? name : "\(name), at least \(minimum)"
    }
  }
}

extension ProcessWatch: Watching {
  package static let traits = ProbeTraits(
    name: "process",
    tag: [9, 1],
    subject: .serviceIndirectly,
    hasPublicArguments: true
  )

  package var summary: String { description }
  package var noticesEnd: Bool { true }
  package var fingerprint: Fields { Fields(source, debounce) }

  package var needs: WatchNeeds {
    switch source {
    case .pidFile(let path, _): WatchNeeds(descriptors: 4, paths: [path], readsContent: true)
    case .name(_, let minimum): WatchNeeds(descriptors: minimum + 3, readsContent: true)
    }
  }
}

/// An interface that must have a carrier.
package struct InterfaceWatch: Codable, Hashable, Sendable {
  package var name: String
  /// How long a carrier change must last before it affects the verdict.
  package var debounce: Duration

  package init(name: String, debounce: Duration) {
    self.name = name
    self.debounce = debounce
  }
}

extension InterfaceWatch: Watching {
  package static let traits = ProbeTraits(name: "interface", tag: [9, 2], subject: .host, hasPublicArguments: true)

  package var summary: String { name }
  package var noticesEnd: Bool { true }
  package var fingerprint: Fields { Fields(name, debounce) }
  package var needs: WatchNeeds { WatchNeeds(descriptors: 2, interface: name) }
}

/// Neighbours or routers of which a minimum number must be reachable.
package struct GatewayWatch: Codable, Hashable, Sendable, CustomStringConvertible {
  /// The protocol that tests reachability.
  package enum Method: String, Codable, Hashable, Sendable, CaseIterable {
    /// ARP for IPv4, neighbour discovery for IPv6: hardly any host refuses to answer.
    case arp
    /// An echo request (ping), which routers pass on.
    case icmp
  }

  /// The gateways' addresses, without duplicates.
  package var targets: [IPAddress]
  /// How many targets must answer, from 1 to the number of targets.
  package var atLeast: Int
  /// The protocol to use. Nil selects ARP for a target on the link, and ICMP for a target behind a router.
  package var method: Method?
  /// The interface to send through, or nil to follow the routing table.
  package var interface: String?

  package init(targets: [IPAddress], atLeast: Int, method: Method?, interface: String?) {
    self.targets = targets
    self.atLeast = atLeast
    self.method = method
    self.interface = interface
  }

  package var description: String {
    targets.map(\.description).joined(separator: ", ") + (targets.count == 1 ? "" : ", at least \(atLeast)")
      + (interface.map { " through \($0)" } ?? "")
  }
}

extension GatewayWatch: Watching {
  package static let traits = ProbeTraits(name: "gateway", tag: [9, 3], subject: .host, hasPublicArguments: true)

  package var summary: String { description }
  package var noticesEnd: Bool { false }
  package var debounce: Duration { .zero }
  package var fingerprint: Fields { Fields(targets, atLeast, method?.rawValue, interface) }
  package var needs: WatchNeeds { WatchNeeds(descriptors: targets.count, interface: interface) }
}

/// A file whose existence decides the verdict, or whose content adjusts the priority.
package struct FileWatch: Codable, Hashable, Sendable, CustomStringConvertible {
  package enum Rule: Codable, Hashable, Sendable {
    /// The number in the file, −254 to 254, is added to the priority. A missing file adds nothing.
    case weight
    /// The probe passes while the file exists.
    case exists
    /// The probe passes while the file does not exist.
    case isAbsent
  }

  package var path: String
  package var rule: Rule

  package init(path: String, rule: Rule) {
    self.path = path
    self.rule = rule
  }

  package var description: String {
    switch rule {
    case .weight: "weight in \(path)"
    case .exists: "\(path) must exist"
    case .isAbsent: "\(path) must not exist"
    }
  }
}

extension FileWatch: Watching {
  package static let traits = ProbeTraits(name: "file", tag: [9, 4], subject: .host, hasPublicArguments: true)

  package var summary: String { description }
  package var noticesEnd: Bool { true }
  package var debounce: Duration { .zero }
  package var fingerprint: Fields { Fields(path, rule) }
  package var needs: WatchNeeds { WatchNeeds(descriptors: 2, paths: [path], readsContent: rule == .weight) }
}

/// A file system that must have free space or be writable.
package struct DiskWatch: Codable, Hashable, Sendable, CustomStringConvertible {
  /// The minimum free space available to unprivileged users.
  package enum Room: Codable, Hashable, Sendable {
    /// This share of the file system, 1 to 99 percent.
    case percent(Int)
    case bytes(UInt64)
  }

  /// A path on the file system.
  package var path: String
  /// How much must be free; nil when that does not matter.
  package var free: Room?
  /// Whether the probe fails if the file system is read-only.
  package var isWritable: Bool

  package init(path: String, free: Room?, isWritable: Bool) {
    self.path = path
    self.free = free
    self.isWritable = isWritable
  }

  package var description: String {
    path + (free.map { ", \($0) free" } ?? "") + (isWritable ? ", writable" : "")
  }
}

extension DiskWatch: Watching {
  package static let traits = ProbeTraits(name: "disk", tag: [9, 5], subject: .host, hasPublicArguments: true)

  package var summary: String { description }
  package var noticesEnd: Bool { false }
  package var debounce: Duration { .zero }
  package var fingerprint: Fields { Fields(path, free, isWritable) }
  package var needs: WatchNeeds { WatchNeeds(descriptors: 2, paths: [path]) }
}

extension DiskWatch.Room: CustomStringConvertible {
  /// For example `5 %` or `2 GiB`.
  package var description: String {
    switch self {
    case .percent(let percent): "\(percent) %"
    case .bytes(let bytes): Self.text(bytes)
    }
  }

  /// Formats a byte count in the largest binary unit that fits, rounded down.
  package static func text(_ bytes: UInt64) -> String {
    let units = ["bytes", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"]
    let magnitude = bytes < 1024 ? 0 : (63 - bytes.leadingZeroBitCount) / 10
    return "\(bytes >> UInt64(10 * magnitude)) \(units[magnitude])"
  }
}

/// A port that something must listen on.
package struct ListenerWatch: Codable, Hashable, Sendable, CustomStringConvertible {
  package enum Transport: String, Codable, Hashable, Sendable {
    case tcp
    case udp
  }

  /// The local address on which the port must be open, or nil for any address except loopback.
  package var address: IPAddress?
  /// The port, 1 to 65535.
  package var port: UInt16
  package var transport: Transport

  package init(address: IPAddress?, port: UInt16, transport: Transport) {
    self.address = address
    self.port = port
    self.transport = transport
  }

  /// For example `443/tcp` or `192.0.2.1:53/udp`.
  package var description: String {
    (address.map { "\(Endpoint(address: $0, port: port))" } ?? "\(port)") + "/\(transport.rawValue)"
  }
}

extension ListenerWatch: Watching {
  package static let traits = ProbeTraits(
    name: "listener",
    tag: [9, 6],
    subject: .serviceIndirectly,
    hasPublicArguments: true
  )

  package var summary: String { description }
  package var noticesEnd: Bool { false }
  package var debounce: Duration { .zero }
  package var fingerprint: Fields { Fields(address, Int(port), transport.rawValue) }
  package var needs: WatchNeeds { WatchNeeds(descriptors: 2) }
}
