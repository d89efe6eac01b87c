// What this target brings into a program.

import Base
import CSodium

extension Component {
  /// The library of cryptography, at the version that is linked.
  package static var libsodium: Component { Component("libsodium", String(cString: sodium_version_string())) }
}
