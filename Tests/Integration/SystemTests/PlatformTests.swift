// What is said about a kernel or a systemd that lacks something.

import Glibc
import Testing

@testable import System

@Suite("Requirements of the platform")
struct PlatformTests {
  private func advice(
    kernel: String = "6.1.0",
    pidfd: Int32? = nil,
    systemd: Int? = nil,
    isWitness: Bool = false
  ) -> String {
    let failure: Errno? = pidfd.map { Errno(code: $0) }
    return Platform(kernel: kernel, pidfdFailure: failure, systemd: systemd)
      .shortfalls(isWitness: isWitness).map(\.suggestion).joined(separator: "\n")
  }

  @Test func `a missing system call is put down to the kernel only if that is old`() {
    #expect(advice(kernel: "4.19.0-27-amd64", pidfd: ENOSYS) == "use Linux 5.3 or newer")
    #expect(advice(pidfd: ENOSYS).contains("seccomp"))
    #expect(advice(kernel: "4.18.0-553.el8").isEmpty, "a backport will do")
    #expect(advice(pidfd: ENOSYS, isWitness: true).isEmpty, "a witness runs no programs")
    #expect(Platform.current.pidfdFailure == nil)
  }

  @Test func `an old systemd is named with the way out`() {
    #expect(advice(systemd: 245).contains("247 or newer"))
    #expect(advice(systemd: 247).isEmpty)
    #expect(advice(systemd: 247, isWitness: true).isEmpty)
  }

  @Test func `versions are read as distributions write them`() {
    #expect(Platform.systemdVersion(among: ["systemd-logind", "libsystemd-shared-255.4-1.fc40.so"]) == 255)
    #expect(Platform.systemdVersion(among: ["system"]) == nil)
    let releases: [String] = ["4.19.0", "5.4.0-42-generic", "5.17.15", "5.18-rc1", "6.1.0-18-amd64", "10.0"]
    #expect(releases.filter { Platform.isKernel($0, atLeast: [5, 18]) } == Array(releases.suffix(3)))
  }
}
