// The version of the software, as heartbeats carry it and people read it.

/// A software version, as in `1.2.3`.
package struct Version: Hashable, Comparable, Sendable, CustomStringConvertible, Codable {
  package var major: UInt8
  package var minor: UInt8
  package var patch: UInt8

  package init(_ major: UInt8, _ minor: UInt8, _ patch: UInt8) {
    self.major = major
    self.minor = minor
    self.patch = patch
  }

  package static func < (a: Version, b: Version) -> Bool {
    (a.major, a.minor, a.patch) < (b.major, b.minor, b.patch)
  }

  package var description: String { "\(major).\(minor).\(patch)" }

  package static let current = Version(0, 6, 0)

  /// The oldest release that can share a cluster with this one.
  package static let oldestSupported = Version(0, 5, 0)

  package var isSupported: Bool { self >= .oldestSupported }
}
