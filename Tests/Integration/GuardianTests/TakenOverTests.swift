// The prober parses untrusted input, so compromising it must gain an attacker nothing.

import Glibc
import Testbed
import Testing

@Test(
  "A prober that was taken over can do nothing but speak",
  .enabled(if: geteuid() == 0, "needs root to have rights to lose")
)
func proberTakenOver() throws {
  let path = "/tmp/baton-key-\(getpid())"
  try Files.write("secret", to: path, mode: 0o600)
  defer { unlink(path) }
  let said = try Tool.run([GuardedPair.programs + "/guarded-program", "taken-over", path])
  let attempts = said.split(separator: "\n")
  #expect(attempts.count == 7 && attempts.allSatisfy { $0.hasSuffix(": refused") }, "\(said)")
}
