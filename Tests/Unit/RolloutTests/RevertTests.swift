// `apply` beside an outdated node.

import System
import Testing

@testable import Rollout

@Test(arguments: [false, true]) func `only the outdated file draws a warning`(isOutdated: Bool) throws {
  let old = configuration()
  let new = configuration(group: "preempt: false")
  let cluster = try FakeCluster(running: old)
  cluster["beta"].put(Array(new.utf8), at: UsualPaths.configuration)
  _ = try cluster["beta"].order(.reload, at: .server)
  cluster["beta"].alterReport = { $0.replacedFiles = ["alpha": "beta"] }
  try cluster.apply(isOutdated ? old : new)
  #expect(cluster.said.contains { $0.contains("reverts the newer one on beta") } == isOutdated)
}
