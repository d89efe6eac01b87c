// The hooks and programs of a group that fail on a node, as its heartbeats report them.

import Settings

/// The worst result of the test of a group's programs on one node. The raw value is its bit in a `HookSet`.
package enum ProgramVerdict: UInt16, Hashable, Codable, Sendable {
  case sound = 0
  /// A program is confined to the agent's sandbox, or a program that no takeover needs cannot run.
  case impaired = 512
  /// `before-promote`, `master` or the provider cannot run.
  case cannotTakeOver = 1024
}

/// A bit mask of a group's failing hooks, with further bits for its provider, its programs and stale probes.
package struct HookSet: Hashable, Codable, Sendable {
  package let bits: UInt16

  package init(bits: UInt16 = 0) { self.bits = bits }

  package init(_ hooks: some Sequence<Hook>) { bits = hooks.reduce(0) { $0 | Self.bit(of: $1) } }

  /// The hooks in the set. Bits that this release does not know are ignored.
  package var hooks: [Hook] { Hook.allCases.filter { bits & Self.bit(of: $0) != 0 } }
  package var isEmpty: Bool { bits == 0 }
  /// Whether the group's provider is failing.
  package var hasProvider: Bool { bits & Self.provider != 0 }

  package func with(provider: Bool) -> HookSet { HookSet(bits: bits & ~Self.provider | (provider ? Self.provider : 0)) }

  /// The result of testing whether the group's programs can run, which is stored in two bits.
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
