// What the helper of a witness opens, and that it does nothing else.

import Glibc
import System
import Testing

@testable import Helper

@Suite("The helper of a witness")
struct WitnessAllowlistTests {
  @Test func `opens the files of its directory, unless the witness could change that`() throws {
    let directory: String = "/tmp/witness-allowlist-\(UInt64.random(in: 0 ... .max))"
    let key: String = directory + "/key"
    try Directories.make(directory, mode: 0o700)
    defer { for path in [key, directory] { remove(path) } }
    try WholeFile.create(key, with: [], permissions: 0o600)
    let allowlist = WitnessAllowlist(path: directory, user: 65_533)
    try allowlist.check(.open(key))
    try allowlist.check(.open(directory))
    let refused: [HelperRequest] = [
      .open(directory + "/../passwd"), .open(directory + "-other/key"), .prober, .connect(key),
      .open(directory + "/../\u{301}passwd"), .run(arguments: [key], user: "root", variables: []),
    ]
    for request in refused {
      let error: Errno? = #expect(throws: Errno.self) { try allowlist.check(request) }
      #expect(error?.code == EPERM, "\(request)")
    }
    chmod(directory, 0o777)
    #expect(throws: Errno.self) { try allowlist.check(.open(key)) }
  }
}
