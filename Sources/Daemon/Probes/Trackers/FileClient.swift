// Watches a file's existence or the number in it. inotify(7) watches the directory rather than the file, because a
// careful writer replaces a file by renaming another onto it, and because the file may not exist yet.

import CLinux
import Glibc
import Health
import NIOCore
import System

/// Watches one file. Confined to one event loop.
final class FileClient: ProbeClient {
  var onStep: ((String) -> Void)?

  private let watch: FileWatch
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  private var poller: BlockingPoller<ProbeResult>?
  private var directory: DirectoryEvents?
  private var watched: WatchedDescriptor?

  init(
    _ watch: FileWatch,
    timeout: TimeAmount,
    on loop: any EventLoop,
    report: @escaping (ProbeResult) -> Void
  ) {
    self.watch = watch
    self.loop = loop
    self.report = report
    poller = BlockingPoller(timeout: timeout, on: loop, prepare: { { look(at: watch) } }) {
      [weak self] result, occasion in
      self?.looked(result, occasion)
    }
  }

  func ask() {
    subscribe()
    poller?.tick()
  }

  func stop() {
    poller?.stop()
    unsubscribe()
  }

  private func looked(_ reading: Result<ProbeResult, PollError>, _ occasion: BlockingPoller<ProbeResult>.Occasion) {
    switch reading {
    case .success(let result):
      onStep?("looked at the file")
      let isDecisive = occasion == .news && result.isDecisive
      report(ProbeResult(outcome: result.outcome, isDecisive: isDecisive, weight: result.weight))
    case .failure(let error):
      onStep?("gave up")
      report(ProbeResult(outcome: error.outcome))
    }
  }

  /// Sets up inotify on the file's directory. If that fails, only polling works until a later attempt succeeds.
  private func subscribe() {
    guard watched == nil else { return }
    do throws(Errno) {
      let directory = try DirectoryEvents(of: watch.path)
      watched = try WatchedDescriptor(directory.descriptor, on: loop) { [weak self] in self?.hear() }
      self.directory = directory
    } catch {
      onStep?("could not subscribe: \(error)")
    }
  }

  private func hear() {
    guard let directory else { return }
    switch directory.read() {
    case .nothing: break
    case .touched: poller?.news()
    case .gone:
      unsubscribe()
      poller?.news()
    }
  }

  private func unsubscribe() {
    watched?.stop()
    watched = nil
    directory = nil
  }
}

/// The inotify events for one file name in a directory.
private final class DirectoryEvents {
  enum News {
    case nothing
    /// The file was created, deleted, renamed or written.
    case touched
    /// The watched directory was deleted, moved or unmounted.
    case gone
  }

  private let inotify: OwnedDescriptor
  private let name: [UInt8]
  private var buffer = [UInt8](repeating: 0, count: 4096)

  init(of path: String) throws(Errno) {
    let parts = path.split(separator: "/", omittingEmptySubsequences: true)
    name = Array((parts.last ?? "").utf8)
    let number = inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC))
    guard number >= 0 else { throw .current }
    inotify = OwnedDescriptor(owning: number)
    let events = IN_CLOSE_WRITE | IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_DELETE_SELF | IN_MOVE_SELF
    let directory = "/" + parts.dropLast().joined(separator: "/")
    guard inotify_add_watch(number, directory, UInt32(events | IN_ONLYDIR)) >= 0 else { throw .current }
  }

  var descriptor: Int32 { inotify.number }

  /// Reads up to a few hundred pending inotify events. If more remain, the descriptor wakes the client again.
  func read() -> News {
    var news = News.nothing
    for _ in 0..<8 {
      let count = Glibc.read(inotify.number, &buffer, buffer.count)
      guard count > 0 else { return news }
      var rest = buffer[..<count]
      // struct inotify_event: watch, mask, cookie, length of the name, name.
      while rest.count >= 16 {
        let mask = Self.number(rest.dropFirst(4))
        let length = Int(Self.number(rest.dropFirst(12)))
        let text = rest.dropFirst(16).prefix(length).prefix { $0 != 0 }
        if mask & UInt32(IN_DELETE_SELF | IN_MOVE_SELF | IN_IGNORED | IN_UNMOUNT) != 0 { return .gone }
        if mask & UInt32(IN_Q_OVERFLOW) != 0 || text.elementsEqual(name) { news = .touched }
        rest = rest.dropFirst(16 + length)
      }
    }
    return news
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> UInt32 {
    bytes.prefix(4).enumerated().reduce(0) { $0 | UInt32($1.element) << (8 * UInt32($1.offset)) }
  }
}

/// Checks a file, and blocks if its file system hangs. A failed existence check is decisive (it can bypass `fall`), but
/// bad content is not, because the file may be half written.
func look(at watch: FileWatch) -> ProbeResult {
  var weight = 0
  var isDecisive = false
  let outcome = timed {
    switch watch.rule {
    case .exists, .isAbsent:
      var isThere: Bool = true
      do throws(Errno) {
        close(try openFile(watch.path, O_PATH))
      } catch {
        guard error.code == ENOENT || error.code == ENOTDIR else { return .unseen("cannot stat \(watch.path)", error) }
        isThere = false
      }
      guard isThere != (watch.rule == .exists) else { return nil }
      isDecisive = true
      return .unmet(isThere ? "\(watch.path) exists" : "\(watch.path) does not exist")
    case .weight:
      do throws(Errno) {
        guard let text = try SmallFile.read(watch.path) else { return nil }
        guard let number = Int(text), (-254...254).contains(number) else {
          // The status reaches users who may not read the file, so it does not quote it.
          return .unmet(
            "\(watch.path) \(text.isEmpty ? "is empty, and must hold a" : "holds no") number from -254 to 254"
          )
        }
        weight = number
        return nil
      } catch {
        return .unseen("cannot read \(watch.path)", error)
      }
    }
  }
  return ProbeResult(outcome: outcome, isDecisive: isDecisive, weight: weight)
}
