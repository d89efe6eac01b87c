// Files are written, renamed and removed, and the client is told without asking.

import FoundationEssentials
import Glibc
import Health
import Testbed
import Testing

@testable import Probes

extension TrackerTests {
  @Suite struct FileTests {
    let directory: Directory
    let stage: Stage

    init() throws {
      directory = try Directory()
      stage = try Stage()
    }

    private func watch(_ rule: FileWatch.Rule) -> Watch { .file(FileWatch(path: "\(directory.path)/w", rule: rule)) }

    @Test func theNumberInAFileIsTheWeight() throws {
      let sightings = try stage.watch(watch(.weight))
      let absent = try sightings.next()
      #expect(absent.outcome.isSuccess && absent.weight == 0)
      try directory.replace("w", by: "-50\n")
      #expect(try sightings.next().weight == -50)
      try directory.replace("w", by: "  254 ")
      #expect(try sightings.next().weight == 254)
      try directory.replace("w", by: "0")
      #expect(try sightings.next().weight == 0)
      try sightings.stop()
      try stage.end()
    }

    @Test(arguments: ["much", "", "255", "-255", "\u{1b}[2J"])
    func whatIsNoWeightIsToldAndNotQuoted(content: String) throws {
      let fault = content.isEmpty ? "is empty, and must hold a" : "holds no"
      try directory.write(content, to: "w")
      let sightings = try stage.watch(watch(.weight))
      let result = try sightings.next()
      #expect(
        result.outcome == .unmet("\(directory.path)/w \(fault) number from -254 to 254")
          && !result.isDecisive
      )
      try sightings.stop()
      try stage.end()
    }

    @Test func whatCannotBeReadIsTold() throws {
      try Tool.run(["mkdir", "\(directory.path)/w"])
      let sightings = try stage.watch(watch(.weight))
      #expect(try sightings.next().outcome.words.hasPrefix("cannot read \(directory.path)/w: "))
      try sightings.stop()
      try stage.end()
    }

    @Test(arguments: [FileWatch.Rule.exists, .isAbsent])
    func whatCannotBeLookedAtIsNoVerdictByItself(_ rule: FileWatch.Rule) throws {
      if rule == .exists { try directory.write("", to: "w") }
      let sightings = try stage.watch(watch(rule))
      #expect(try sightings.next().outcome.isSuccess)
      // A link to itself leads nowhere; that it came is news.
      let link = "\(directory.path)/w"
      let spare = "\(directory.path)/spare"
      try #require(symlink(link, spare) == 0 && rename(spare, link) == 0)
      let result = try sightings.next()
      #expect(result.outcome == .unmet("cannot stat \(link): ELOOP (Too many levels of symbolic links)"))
      #expect(!result.isDecisive)
      try sightings.stop()
      try stage.end()
    }

    @Test func aFileThatMustNotExist() throws {
      let sightings = try stage.watch(watch(.isAbsent))
      #expect(try sightings.next().outcome.isSuccess)
      try directory.write("", to: "w")
      #expect(
        try sightings.next() == ProbeResult(outcome: .unmet("\(directory.path)/w exists"), isDecisive: true)
      )
      directory.remove("w")
      try waitUntil("the file is told to be gone") { sightings.all.last?.outcome.isSuccess == true }
      try sightings.stop()
      try stage.end()
    }

    @Test func allFilesShareOneInotifyInstance() throws {
      func instances() throws -> Int {
        try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").count { name in
          // Another descriptor may have been closed since the listing.
          (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(name)")) == "anon_inode:inotify"
        }
      }
      let before = try instances()
      let other = try Directory()
      let paths = ["\(directory.path)/a", "\(directory.path)/b", "\(other.path)/a"]
      let all = try paths.map { try stage.watch(.file(FileWatch(path: $0, rule: .weight))) }
      for sightings in all { #expect(try sightings.next().weight == 0) }
      #expect(try instances() == before + 1)
      // The watch on the directory must outlive one of its two probes.
      try all[0].stop()
      try directory.replace("b", by: "7")
      #expect(try all[1].next().weight == 7)
      try other.replace("a", by: "9")
      #expect(try all[2].next().weight == 9)
      #expect(all[1].all.count == 2)
      for sightings in all.dropFirst() { try sightings.stop() }
      try waitUntil("the instance is closed") { try instances() == before }
      try stage.end()
    }

    @Test func aDirectoryThatComesLaterIsWatchedFromThenOn() throws {
      let path = "\(directory.path)/later/w"
      let sightings = try stage.watch(.file(FileWatch(path: path, rule: .exists)))
      #expect(try sightings.next().outcome == .unmet("\(path) does not exist"))
      try Tool.run(["mkdir", "\(directory.path)/later"])
      try sightings.ask()
      #expect(try !sightings.next().outcome.isSuccess)
      try directory.write("", to: "later/w")
      try waitUntil("the file is told to be there") { sightings.all.last?.outcome.isSuccess == true }
      try Tool.run(["rm", "-r", "\(directory.path)/later"])
      try waitUntil("the file is told to be gone") { sightings.all.last?.outcome.isSuccess == false }
      try sightings.stop()
      try stage.end()
    }
  }
}
