// Tests that a daemon keeps its code in memory, and runs where it may not.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  // The sanitizers replace mlock and mlockall with functions that lock nothing and succeed.
  @Suite("Locked memory", .disabled(if: BatonTests.isSanitized))
  struct LockedMemoryTests {
    private static let note = "memory is not locked"

    /// Whether each page of the executable's code is resident and locked, going by /proc/PID/smaps.
    private static func keepsCode(_ pid: pid_t) throws -> Bool {
      let lines = try #require(Files.text(of: "/proc/\(pid)/smaps")).split(separator: "\n")
      let code = lines.drop { !($0.contains(" r-xp ") && $0.hasSuffix("/batond")) }
      func field(_ name: String) throws -> [Substring] {
        let line = try #require(code.first { $0.hasPrefix(name) })
        return Array(line.split(separator: " ").dropFirst())
      }
      let (size, resident, flags) = try (field("Size:"), field("Rss:"), field("VmFlags:"))
      return resident == size && flags.contains("lo")
    }

    @Test("By default, agent and guardian keep all of their code")
    func locked() throws {
      try Cluster.inLab { pair in
        try pair.write(DaemonPlan(), on: pair.alpha)
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to be master") { pair.group(on: pair.alpha)?.state == .master }
        #expect(try Self.keepsCode(try pair.agent(of: pair.alpha)))
        #expect(try Self.keepsCode(try pair.daemon(on: pair.alpha).pid))
        #expect(try #require(pair.status(of: pair.alpha)).memoryProblem == nil)
      }
    }

    @Test("Where locking is refused, the daemon serves, and diagnose only notes it")
    func refused() throws {
      try Cluster.inLab { pair in
        for host in pair.hosts { try pair.write(DaemonPlan(), on: host) }
        let limited = ["prlimit", "--memlock=65536", "setpriv", "--bounding-set=-ipc_lock,-sys_resource"]
        try pair.start(on: pair.alpha, environment: limited)
        try pair.start(on: pair.beta)
        try pair.waitUntilSettled(master: pair.alpha)
        #expect(try Self.keepsCode(try pair.agent(of: pair.alpha)) == false)
        let (without, with) = try (pair.diagnose(on: pair.alpha), pair.diagnose(on: pair.beta))
        #expect(without.output.split(separator: "\n").contains { $0.contains("note") && $0.contains(Self.note) })
        #expect(!with.output.contains(Self.note) && without.status == with.status)
        #expect(try !pair.baton(pair.alpha, "status").output.contains(Self.note))
      }
    }
  }
}
