// Who shares an answer of the agent, and who needs a new one.

import Dispatch
import Testing

@testable import StatusServer

@Test(arguments: [(1, "first"), (2, "second")])
private func `a running fetch serves only callers of its revision`(revision: Int, expected: String) async {
  let shared = SharedFetch<String>(lifetime: .seconds(3600))
  let (starts, started) = AsyncStream.makeStream(of: Void.self)
  let answered = DispatchSemaphore(value: 0)
  async let first = shared.value(at: 1) {
    started.finish()
    answered.wait()
    return "first"
  }
  for await _ in starts {}
  async let second = shared.value(at: revision) { "second" }
  // The result must be the same if the second caller comes too late to find the fetch running.
  try? await Task.sleep(for: .milliseconds(50))
  answered.signal()
  #expect(await [first, second] == ["first", expected])
}
