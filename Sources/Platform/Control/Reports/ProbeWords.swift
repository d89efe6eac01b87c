// The words in which reports describe a probe.

import Health

extension ProbeReport {
  /// The key that selects the kind in the configuration.
  package struct Kind: OpenWord {
    package static let http = Self(rawValue: "http")
    package static let tcp = Self(rawValue: "tcp")
    package static let grpc = Self(rawValue: "grpc")
    package static let redis = Self(rawValue: "redis")
    package static let postgres = Self(rawValue: "postgres")
    package static let mysql = Self(rawValue: "mysql")
    package static let dns = Self(rawValue: "dns")
    package static let udp = Self(rawValue: "udp")
    package static let exec = Self(rawValue: "exec")
    package static let process = Self(rawValue: "process")
    package static let interface = Self(rawValue: "interface")
    package static let gateway = Self(rawValue: "gateway")
    package static let file = Self(rawValue: "file")
    package static let disk = Self(rawValue: "disk")
    package static let listener = Self(rawValue: "listener")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }

    /// Whether every user may see the whole target. An unknown kind may have secrets there.
    package var hasPublicArguments: Bool { ProbeTraits.named(rawValue)?.hasPublicArguments ?? false }

    /// False for the kinds that watch the host.
    package var asksService: Bool { ProbeTraits.named(rawValue)?.asksService ?? true }
  }

  /// The result of an attempt. Any other value describes a failure, and is only displayed.
  package struct Outcome: OpenWord {
    package static let passed = Self(rawValue: "passed")
    package static let unknown = Self(rawValue: "unknown")
    package static let wrongRole = Self(rawValue: "wrong role")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }

    package var isFailure: Bool { self != .passed && self != .unknown }
  }

  /// A failing verdict's effect.
  package struct Consequence: OpenWord {
    package static let ineligible = Self(rawValue: "ineligible")
    package static let judge = Self(rawValue: "judge")
    package static let ignore = Self(rawValue: "ignore")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }

    private static let weightPrefix = "weight"

    /// The priority drops by this many points.
    package static func weight(_ points: some BinaryInteger) -> Self { Self(rawValue: "\(weightPrefix) -\(points)") }

    package var isWeight: Bool { rawValue.hasPrefix(Self.weightPrefix) }
  }

  /// The value of `when-full`.
  package struct WhenFull: OpenWord {
    package static let keep = Self(rawValue: "keep")
    package static let fail = Self(rawValue: "fail")

    package let rawValue: String

    package init(rawValue: String) { self.rawValue = rawValue }
  }
}
