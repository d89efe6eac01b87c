// Names a probe among those of all groups.

/// A probe, by name.
package struct ProbeName: Hashable, Sendable {
  package let group: String
  package let probe: String

  package init(group: String, probe: String) { (self.group, self.probe) = (group, probe) }
}
