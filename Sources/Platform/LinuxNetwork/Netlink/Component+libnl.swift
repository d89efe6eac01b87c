// What this target brings into a program.

import Base
import CNetlink

extension Component {
  /// The library that talks to the kernel, at the version that is linked.
  package static var libnl: Component { Component("libnl", "\(nl_ver_maj).\(nl_ver_min).\(nl_ver_mic)") }
}
