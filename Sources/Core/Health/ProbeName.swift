/// Identifies a probe by its group and its name.
package struct ProbeName: Hashable, Sendable {
  package let group: String
  package let probe: String

  package init(group: String, probe: String) { (self.group, self.probe) = (group, probe) }
}
