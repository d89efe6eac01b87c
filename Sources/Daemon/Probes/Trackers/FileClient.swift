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
    guard directory == nil else { return }
    do throws(Errno) {
      directory = try DirectoryEvents(of: watch.path, on: loop) { [weak self] news in
        if news == .gone { self?.unsubscribe() }
        self?.poller?.news()
      }
    } catch {
      onStep?("could not subscribe: \(error)")
    }
  }

  private func unsubscribe() {
    directory?.stop()
    directory = nil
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
