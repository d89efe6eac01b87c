import CLinux
import Glibc
import System
import Testing

/// Does something on a thread with a network namespace of its own. A socket that is made there stays in it.
func inNetworkOfItsOwn<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) throws -> Value {
  let results = Collector<Result<Value, any Error>>()
  SideThread.start {
    results.take(
      Result {
        guard unshare(CLONE_NEWNET) == 0 else { throw SystemError.last("make a network namespace") }
        return try body()
      }
    )
  }
  waitUntil("the thread has ended") { !results.all.isEmpty }
  return try #require(results.all.first).get()
}
