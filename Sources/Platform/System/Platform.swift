// What Baton needs of the kernel and of systemd (Docs/Reference/Requirements.md). A system call is tried rather than judged by
// the kernel's version: distributions backport, and container runtimes forbid.

import CLinux
import Glibc

/// What this host offers.
package struct Platform: Sendable {
  /// Something that is missing, and the way out.
  package struct Shortfall: Hashable, Sendable {
    package let message: String
    package let suggestion: String
  }

  /// As `uname -r` prints it.
  let kernel: String
  /// Why pidfd_open(2) fails; nil if it works.
  let pidfdFailure: Errno?
  /// Nil where systemd does not run, or its version cannot be told.
  let systemd: Int?

  /// Tries this host.
  package static var current: Platform {
    let process: Int32 = open_process(getpid())
    let failure: Errno? = process < 0 ? Errno.current : nil
    if process >= 0 { close(process) }
    return Platform(kernel: kernelRelease, pidfdFailure: failure, systemd: runningSystemd)
  }

  /// What is missing for a node that serves, or for a witness.
  package func shortfalls(isWitness: Bool) -> [Shortfall] {
    var found: [Shortfall] = []
    if !isWitness, let pidfdFailure {
      found.append(
        Shortfall(
          message:
            "hooks and the probes `exec` and `process` cannot work on Linux \(kernel): pidfd_open: \(pidfdFailure)",
          suggestion: Self.isKernel(kernel, atLeast: [5, 3])
            ? "allow the system call in the seccomp profile of the container or service" : "use Linux 5.3 or newer"
        )
      )
    }
    guard let systemd else { return found }
    if systemd < 247 {
      found.append(
        Shortfall(
          message: "systemd \(systemd) ignores settings that Baton's units rely on",
          suggestion: "use systemd 247 or newer, or run batond under another supervisor"
        )
      )
    }
    return found
  }

  // MARK: Versions

  /// `6.1.0-18-amd64`
  package static var kernelRelease: String {
    var names = utsname()
    uname(&names)
    return withUnsafeBytes(of: &names.release) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
  }

  /// Whether a release has at least these major and minor numbers.
  package static func isKernel(_ release: String, atLeast least: [Int]) -> Bool {
    let numbers: [Int] = release.split(whereSeparator: { !$0.isNumber }).prefix(2).compactMap { Int($0) }
    return !numbers.lexicographicallyPrecedes(least)
  }

  /// The name of systemd's private library has its version, which saves running `systemctl`.
  private static var runningSystemd: Int? {
    // See sd_booted(3).
    guard access("/run/systemd/system", F_OK) == 0 else { return nil }
    let multiarch: [String] = Directories.names(in: "/usr/lib").filter { $0.hasSuffix("-linux-gnu") }
    let places: [String] = ["/lib", "/usr/lib", "/usr/lib64"] + multiarch.map { "/usr/lib/\($0)" }
    return systemdVersion(among: places.flatMap { Directories.names(in: "\($0)/systemd") })
  }

  /// The version in a name such as `libsystemd-shared-252.so`.
  static func systemdVersion(among names: [String]) -> Int? {
    let prefix: String = "libsystemd-shared-"
    return names.filter { $0.hasPrefix(prefix) }
      .compactMap { (name: String) -> Int? in Int(name.dropFirst(prefix.count).prefix(while: \.isNumber)) }.max()
  }
}
