// What this target brings into a program.

import Base
import CYAML

extension Component {
  /// The library that reads YAML, at the version that is linked.
  package static var libyaml: Component { Component("libyaml", String(cString: yaml_get_version_string())) }
}
