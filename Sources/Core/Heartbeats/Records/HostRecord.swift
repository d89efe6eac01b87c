// What a node says of its host, so that any node can show the whole cluster. The election uses none of it.

import Base
import Settings

/// What a node says of its keys, its file, its maintenance and its voters.
package struct HostRecord: Hashable, Codable, Sendable {
  /// Its first `mostKeys` keys, in the order of its key file.
  package var keys: [KeyTag]
  /// Whether it has refused its configuration file. Why is not said: heartbeats are not encrypted.
  package var hasRefusedFile: Bool
  /// When its maintenance ends by itself, by its clock.
  package var maintenanceEnd: Instant?
  /// The longest time by which its agent has been late; nil before release 0.3.0.
  package var worstLateness: Duration?
  /// The nodes with which it has no two-way contact; empty without a quorum.
  package var unreachedVoters: [WireID] = []
  /// Whether etcd is configured and does not renew its lease.
  package var lacksArbiter: Bool = false

  package static let mostKeys: Int = 16

  package init(keys: [KeyTag], hasRefusedFile: Bool = false, maintenanceEnd: Instant? = nil) {
    self.keys = Array(keys.prefix(Self.mostKeys))
    (self.hasRefusedFile, self.maintenanceEnd) = (hasRefusedFile, maintenanceEnd)
  }

  /// Whether the node has a key, or may have it among those that it does not list.
  package func mayHave(_ key: KeyTag) -> Bool {
    keys.contains(key) || keys.count == Self.mostKeys && !keys.contains { $0.id == key.id }
  }
}

/// Names a key without giving its secret away.
package struct KeyTag: Hashable, Codable, Sendable {
  package let id: UInt8
  /// Derived from the secret: two hosts that have each run `baton keygen` have different keys under one id.
  package let check: UInt32

  package init(id: UInt8, check: UInt32) { (self.id, self.check) = (id, check) }
}

/// The worst result of the test of a group's programs on one node. The raw value is its bit in a `HookSet`.
package enum ProgramVerdict: UInt16, Hashable, Codable, Sendable {
  case sound = 0
  /// A program is kept in the sandbox, or one that no takeover needs cannot run.
  case impaired = 512
  /// `before-promote`, `master` or the provider cannot run.
  case cannotTakeOver = 1024
}

/// Some hooks of a group, a bit each.
package struct HookSet: Hashable, Codable, Sendable {
  package let bits: UInt16

  package init(bits: UInt16 = 0) { self.bits = bits }

  package init(_ hooks: some Sequence<Hook>) { bits = hooks.reduce(0) { $0 | Self.bit(of: $1) } }

  /// The hooks that this version knows.
  package var hooks: [Hook] { Hook.allCases.filter { bits & Self.bit(of: $0) != 0 } }
  package var isEmpty: Bool { bits == 0 }
  /// The group's provider has a bit beside the hooks.
  package var hasProvider: Bool { bits & Self.provider != 0 }

  package func with(provider: Bool) -> HookSet { HookSet(bits: bits & ~Self.provider | (provider ? Self.provider : 0)) }

  /// The test of the group's programs has two more.
  package var programs: ProgramVerdict {
    bits & Self.cannotTakeOver != 0 ? .cannotTakeOver : bits & Self.impaired != 0 ? .impaired : .sound
  }

  package func with(programs: ProgramVerdict) -> HookSet {
    HookSet(bits: bits & ~(Self.impaired | Self.cannotTakeOver) | programs.rawValue)
  }

  /// Whether an `exec` probe is not being run, so that its verdict is out of date.
  package var hasStaleProbe: Bool { bits & Self.staleProbe != 0 }

  package func with(staleProbe: Bool) -> HookSet {
    HookSet(bits: bits & ~Self.staleProbe | (staleProbe ? Self.staleProbe : 0))
  }

  private static let provider: UInt16 = 256
  private static let staleProbe: UInt16 = 2048
  private static let impaired: UInt16 = ProgramVerdict.impaired.rawValue
  private static let cannotTakeOver: UInt16 = ProgramVerdict.cannotTakeOver.rawValue

  private static func bit(of hook: Hook) -> UInt16 {
    switch hook {
    case .master: 1
    case .backup: 2
    case .fault: 4
    case .conflict: 8
    case .serverUp: 16
    case .serverDown: 32
    case .beforeRelease: 64
    case .beforePromote: 128
    }
  }
}
