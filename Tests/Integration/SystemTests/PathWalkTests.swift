// A file can be replaced by any user who may write it, or a directory or link on its path.

import Glibc
import Testbed
import Testing

@testable import System

@Suite("Ways to files")
struct PathWalkTests {
  private typealias Entry = PathWalk.Entry
  private typealias Weakness = PathWalk.Weakness

  private static let directory = S_IFDIR | 0o755
  private static let file = S_IFREG | 0o644

  private func causes(_ places: Entry...) -> [Weakness.Cause] {
    PathWalk(places).weaknesses(trusting: [0, 7]).map(\.cause)
  }

  @Test func `what trusted users alone can write is safe`() {
    #expect(causes(Entry(path: "/", owner: 0, group: 0, mode: Self.directory)) == [])
    #expect(causes(Entry(path: "/a", owner: 7, group: 9, mode: Self.file)) == [])
    #expect(causes(Entry(path: "/a", owner: 0, group: 0, mode: S_IFLNK | 0o777)) == [])
  }

  @Test func `a foreign owner, a group and everybody are found, wherever they stand`() {
    #expect(causes(Entry(path: "/a", owner: 8, group: 0, mode: Self.file)) == [.owner(8)])
    #expect(causes(Entry(path: "/a", owner: 8, group: 0, mode: S_IFLNK | 0o777)) == [.owner(8)])
    #expect(causes(Entry(path: "/a", owner: 0, group: 9, mode: S_IFREG | 0o664)) == [.group(9)])
    let open = Entry(path: "/a", owner: 0, group: 0, mode: S_IFDIR | 0o777)
    #expect(causes(open, Entry(path: "/a/b", owner: 0, group: 0, mode: S_IFREG | 0o666)) == [.everybody, .everybody])
  }

  @Test func `a foreign owner does not hide an open mode`() {
    #expect(causes(Entry(path: "/a", owner: 8, group: 9, mode: S_IFREG | 0o777)) == [.owner(8), .everybody])
    #expect(causes(Entry(path: "/a", owner: 8, group: 9, mode: S_IFDIR | 0o775)) == [.owner(8), .group(9)])
  }

  @Test func `a directory such as /tmp is safe, and what others made in it is not`() {
    let tmp = Entry(path: "/tmp", owner: 0, group: 0, mode: S_IFDIR | 0o1777)
    #expect(causes(tmp, Entry(path: "/tmp/a", owner: 0, group: 0, mode: Self.file)) == [])
    #expect(causes(tmp, Entry(path: "/tmp/a", owner: 8, group: 0, mode: Self.file)) == [.owner(8)])
  }

  @Test func `a weakness names its place and mode`() {
    let place = Entry(path: "/srv", owner: 0, group: 9, mode: S_IFDIR | 0o775)
    let weakness = PathWalk([place]).weaknesses(trusting: [0]).first
    #expect(weakness?.description == "group 9 may write to /srv (mode 0775)")
  }

  @Test func `it goes where the kernel goes, through links and dots`() throws {
    var template = Array("/tmp/baton-walk-XXXXXX".utf8CString)
    let root = String(cString: try #require(mkdtemp(&template)))
    defer { Files.removeTree(root) }
    try Files.makeDirectory("\(root)/real")
    try Files.makeDirectory("\(root)/real/inner")
    try Files.write("", to: "\(root)/real/file")
    #expect(symlink("real/inner", "\(root)/link") == 0 && symlink("\(root)/loop", "\(root)/loop") == 0)

    let walk = try PathWalk(to: "\(root)/./link/../file")
    #expect(walk.places.suffix(4).map(\.path) == ["link", "real", "real/inner", "real/file"].map { "\(root)/\($0)" })
    #expect(walk.places.first?.path == "/" && walk.places.last?.isRegularFile == true)
    #expect(throws: SystemError("follow \(root)/loop", code: ELOOP)) { try PathWalk(to: "\(root)/loop") }
    #expect(throws: SystemError("stat \(root)/none", code: ENOENT)) { try PathWalk(to: "\(root)/none/file") }
  }

  @Test func `a user is stopped where the permissions stop him`() {
    let closed = Entry(path: "/closed", owner: 0, group: 9, mode: S_IFDIR | 0o710)
    let program = Entry(path: "/closed/run", owner: 7, group: 0, mode: S_IFREG | 0o655)
    let walk = PathWalk([closed, program])
    #expect(walk.obstacle(for: 8, in: [8]) == closed && walk.obstacle(for: 8, in: [8, 9]) == nil)
    #expect(walk.obstacle(for: 7, in: [9]) == program, "the owner's own bits count")
    #expect(walk.obstacle(for: 0, in: [0]) == nil)
    let plain = Entry(path: "/text", owner: 0, group: 0, mode: Self.file)
    #expect(PathWalk([plain]).obstacle(for: 0, in: [0]) == plain)
  }
}

extension PathWalk {
  fileprivate func obstacle(for user: uid_t, in groups: [gid_t]) -> Entry? {
    places.first { !$0.grants(S_IXOTH, to: user, in: groups) }
  }
}
