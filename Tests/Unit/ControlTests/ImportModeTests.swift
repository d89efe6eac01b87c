// Who can read the file that `baton import` writes.

import Glibc
import System
import Testing

@testable import baton

@Suite struct ImportModeTests {
  @Test(arguments: [nil, "", "a.conf", "b.conf", "included"] as [String?])
  func `the file is private if a source or its directory is`(closed: String?) throws {
    let directory = try SocketDirectory()
    let path = { (name: String) in directory.path + "/" + name }
    defer { for name in ["a.conf", "b.conf", "included", "baton.yaml", "key"] { unlink(path(name)) } }
    let instance = { (priority: Int) in
      """
      include included
      vrrp_instance web {
        interface eth0
        virtual_router_id 51
        priority \(priority)
        virtual_ipaddress {
          192.0.2.10/24
        }
      }

      """
    }
    for (name, text) in [("a.conf", instance(200)), ("b.conf", instance(100)), ("included", "# nothing\n")] {
      try WholeFile.create(path(name), with: text.utf8, permissions: 0o600)
      chmod(path(name), name == closed ? 0o640 : 0o644)
    }
    chmod(directory.path, closed == "" ? 0o700 : 0o755)
    var command = try Baton.parseAsRoot([
      "import", "keepalived", path("a.conf"), path("b.conf"), "--node", "a=192.0.2.11", "--node", "b=192.0.2.12",
      "--output", path("baton.yaml"),
    ])
    try command.run()
    // The umask decides what a public file gets.
    try WholeFile.create(path("public"), with: "".utf8, permissions: 0o644)
    defer { unlink(path("public")) }
    let usual: mode_t = try FileContent(path: path("public"), limit: 1).permissions
    let expected: mode_t = closed == nil ? usual : 0o600
    #expect(try FileContent(path: path("baton.yaml"), limit: 1 << 20).permissions == expected)
  }
}
