// The one place where Swift tests and labs make namespaces.
//
// A test's namespace has no name, so the kernel removes it with the last descriptor, socket or thread that refers to
// it, even if the test is killed. A lab's namespaces have names, for `ip netns exec`, and its `Workspace` removes them.

import CLinux
import Glibc
import System

/// A new namespace. The calling thread never enters it: work inside runs on a thread of its own. Needs root.
package final class Namespace: Sendable {
  package enum Kind: String, Sendable {
    /// An empty network, whose loopback interface is down.
    case network = "net"
    /// A private copy of the mounts.
    case mount = "mnt"

    fileprivate var flag: Int32 { self == .network ? CLONE_NEWNET : CLONE_NEWNS }
  }

  private let kind: Kind
  private let descriptor: OwnedDescriptor

  package init(_ kind: Kind = .network) throws {
    self.kind = kind
    let number: Int32 = try Self.onNewThread {
      guard unshare(kind.flag) == 0 else { throw DrillError.system("make", "a \(kind) namespace, which needs root") }
      // Otherwise mounts would propagate to the machine.
      if kind == .mount { try Tool.run(["mount", "--make-rprivate", "/"]) }
      let path: String = "/proc/thread-self/ns/" + kind.rawValue
      let number: Int32 = open(path, O_RDONLY | O_CLOEXEC)
      guard number >= 0 else { throw DrillError.system("open", path) }
      return number
    }
    descriptor = OwnedDescriptor(owning: number)
  }

  /// The path by which `ip` and `nsenter` find the namespace, as long as this object lives.
  package var path: String { "/proc/\(getpid())/fd/\(descriptor.number)" }

  /// Runs the work inside. Sockets, threads and processes that it makes stay there.
  package func run<Value>(_ work: () throws -> Value) throws -> Value {
    try Self.onNewThread {
      // setns(2) refuses a mount namespace to a thread that shares its root and working directory with others.
      guard kind == .network || unshare(CLONE_FS) == 0, setns(descriptor.number, kind.flag) == 0 else {
        throw DrillError.system("enter", "a \(kind) namespace")
      }
      return try work()
    }
  }

  /// Runs a command inside, split at spaces, and returns what it printed. Throws if it fails.
  @discardableResult
  package func command(_ line: String) throws -> String {
    try run { try Tool.run(line.split(separator: " ").map(String.init)) }
  }

  /// Runs `ip` with each line.
  package func ip(_ lines: [String]) throws {
    for line in lines { try command("ip " + line) }
  }

  static func add(named name: String) throws(DrillError) { try Tool.run(["ip", "netns", "add", name]) }

  /// Removes the name of a network namespace, if it exists.
  static func delete(named name: String) {
    if access(path(of: name), F_OK) == 0 { _ = try? Tool.run(["ip", "netns", "del", name]) }
  }

  static func path(of name: String) -> String { "/run/netns/" + name }

  private static func onNewThread<Value>(_ work: () throws -> Value) throws -> Value {
    var outcome: Result<Value, any Error> = .failure(DrillError("run", "a thread", "it did no work"))
    try withoutActuallyEscaping({ outcome = Result { try work() } }) { (body: @escaping () -> Void) in
      // Safe, since this thread only waits until the other has ended.
      nonisolated(unsafe) let body: () -> Void = body
      try Worker { body() }.join()
    }
    return try outcome.get()
  }
}
