// A stage for watching clients: an event loop whose thread may live in namespaces of its own, and the results that a
// client on it reports.

import CLinux
import Glibc
import Health
import NIOCore
import NIOPosix
import Synchronization
import Testbed
import Testing

@testable import Probes

/// All tests with real processes, files and networks, one after the other.
@Suite(.serialized, .timeLimit(.minutes(2))) enum TrackerTests {}

struct StageError: Error, CustomStringConvertible {
  let description: String
}

/// One event loop with the clients on it.
final class Stage: Sendable {
  private let group: MultiThreadedEventLoopGroup
  let loop: any EventLoop

  /// - Parameter namespace: Where the loop's thread lives; in the namespaces of the test unless given.
  init(in namespace: Namespace? = nil) throws {
    func start() -> MultiThreadedEventLoopGroup { MultiThreadedEventLoopGroup(numberOfThreads: 1) }
    group = try namespace?.run(start) ?? start()
    loop = group.next()
  }

  /// Runs a command line's words in the namespaces of this stage; throws when it fails.
  @discardableResult
  func command(_ line: String) throws -> String {
    try loop.submit { try Tool.run(line.split(separator: " ").map(String.init)) }.wait()
  }

  /// Starts a client; its first attempt begins at once, later ones when `ask` is called.
  func watch(_ watch: Watch, timeout: TimeAmount = .seconds(2)) throws -> Sightings {
    let sightings = Sightings(loop)
    try loop.submit { [loop] in
      sightings.client = NIOLoopBound(
        Trackers.client(watch, timeout, loop) { sightings.add($0) },
        eventLoop: loop
      )
      sightings.client?.value.ask()
    }.wait()
    return sightings
  }

  func end() throws { try group.syncShutdownGracefully() }
}

/// The results that a client has reported.
final class Sightings: @unchecked Sendable {
  // Unchecked for the client alone, which is set and used on the loop only.
  fileprivate(set) var client: NIOLoopBound<any ProbeClient>?
  private let loop: any EventLoop
  private let results = Mutex<[ProbeResult]>([])
  private let taken = Mutex(0)

  init(_ loop: any EventLoop) { self.loop = loop }

  fileprivate func add(_ result: ProbeResult) { results.withLock { $0.append(result) } }

  /// Has the client make its next attempt.
  func ask() throws { try loop.submit { self.client?.value.ask() }.wait() }

  func stop() throws { try loop.submit { self.client?.value.stop() }.wait() }

  /// All results so far.
  var all: [ProbeResult] { results.withLock { $0 } }

  /// The next result that was not taken yet, waited for at most five seconds.
  func next(_ location: SourceLocation = #_sourceLocation) throws -> ProbeResult {
    let number = taken.withLock { count in
      defer { count += 1 }
      return count
    }
    try waitUntil("there is a result") { self.all.count > number }
    return all[number]
  }

  /// Attempts again and again until one has this outcome, whatever it took.
  func askUntil(_ wanted: (ProbeOutcome) -> Bool) throws {
    try waitUntil("an attempt has the wanted outcome") {
      try ask()
      let count = all.count
      usleep(2_000)
      return all.suffix(max(all.count - count, 1)).contains { wanted($0.outcome) }
    }
    taken.withLock { $0 = all.count }
  }
}

extension ProbeOutcome {
  /// The text of a failure, or the description of any other outcome.
  var words: String { "\(self)" }
}

/// A directory that goes with the test.
final class Directory {
  let path: String

  init() throws {
    var template = Array("/tmp/baton-trackers-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw StageError(description: "mkdtemp: errno \(errno)") }
    path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  /// Writes a file in place.
  func write(_ text: String, to name: String) throws {
    let file = open("\(path)/\(name)", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
    guard file >= 0 else { throw StageError(description: "open \(name): errno \(errno)") }
    defer { close(file) }
    guard Glibc.write(file, text, text.utf8.count) == text.utf8.count else {
      throw StageError(description: "write \(name): errno \(errno)")
    }
  }

  /// Replaces a file as careful programs do: by renaming.
  func replace(_ name: String, by text: String) throws {
    try write(text, to: "\(name).new")
    guard rename("\(path)/\(name).new", "\(path)/\(name)") == 0 else {
      throw StageError(description: "rename \(name): errno \(errno)")
    }
  }

  func remove(_ name: String) { unlink("\(path)/\(name)") }

  deinit { _ = try? Tool.run(["rm", "-r", path]) }
}

/// A child that sleeps, under a name of its own.
final class Sleeper {
  let number: pid_t
  private var isOver = false

  /// - Parameter name: The name of the executable, a link to sleep(1), in this directory.
  init(_ name: String, in directory: Directory) throws {
    let path = "\(directory.path)/\(name)"
    if access(path, F_OK) != 0 {
      guard symlink("/bin/sleep", path) == 0 else { throw StageError(description: "symlink: errno \(errno)") }
    }
    number = try start([path, "60"])
    let number = number
    try waitUntil("the child has its name") { (try? SmallFile.read("/proc/\(number)/comm")) == name }
  }

  /// Kills it, waits for its end unless it is to remain a zombie.
  func kill(reaping: Bool = true) {
    guard !isOver else { return }
    Glibc.kill(number, SIGKILL)
    if reaping { reap() }
  }

  func reap() {
    isOver = true
    var status: Int32 = 0
    waitpid(number, &status, 0)
  }

  deinit { kill() }
}

private func start(_ words: [String]) throws -> pid_t {
  var actions = posix_spawn_file_actions_t()
  posix_spawn_file_actions_init(&actions)
  defer { posix_spawn_file_actions_destroy(&actions) }
  posix_spawn_file_actions_addclosefrom_np(&actions, 3)
  var arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
  defer { for argument in arguments { free(argument) } }
  var child = pid_t()
  let result = posix_spawnp(&child, words[0], &actions, nil, &arguments, environ)
  guard result == 0 else { throw StageError(description: "run \(words[0]): errno \(result)") }
  return child
}
