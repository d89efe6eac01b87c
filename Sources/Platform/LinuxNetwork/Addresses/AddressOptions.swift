// The configurable attributes of a VIP in the kernel's address table.

import Base

/// A VIP's label, and whether it is a preferred source.
package struct AddressOptions: Hashable, Sendable {
  /// The IPv4 label; nil for the interface's name.
  package var label: String?
  /// Whether an IPv6 address is preferred instead of deprecated.
  package var isPreferred: Bool

  package init(label: String? = nil, isPreferred: Bool = false) {
    self.label = label
    self.isPreferred = isPreferred
  }
}

extension InstalledAddress {
  /// The options with which it can be added again unchanged.
  var options: AddressOptions { AddressOptions(label: label, isPreferred: !flags.contains(.deprecated)) }
}
