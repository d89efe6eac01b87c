// A directory that changes its owner.

import Glibc
import Testbed
import Testing

@testable import System

@Suite("Directories")
struct DirectoryTests {
  @Test(.enabled(if: geteuid() == 0)) func `what another user has left goes along, and links are not followed`() throws
  {
    let workspace = try Workspace()
    defer { workspace.close() }
    let (directory, outside) = (workspace.directory + "/given", workspace.directory + "/outside")
    func owner(_ path: String) -> uid_t? {
      var status = stat()
      return lstat(path, &status) == 0 ? status.st_uid : nil
    }
    for place in [directory, directory + "/inner"] { mkdir(place, 0o755) }
    for file in [outside, directory + "/inner/.hidden"] { close(open(file, O_CREAT | O_WRONLY, 0o600)) }
    symlink(outside, directory + "/link")
    try Directories.give(directory, to: 65534, 65534)
    #expect(["", "/inner", "/inner/.hidden", "/link"].allSatisfy { owner(directory + $0) == 65534 })
    #expect(owner(outside) == 0)
    // What its owner has made of it since is its own business.
    #expect(chown(directory + "/inner/.hidden", 0, 0) == 0)
    try Directories.give(directory, to: 65534, 65534)
    #expect(owner(directory + "/inner/.hidden") == 0)
  }
}
