// Reports the service's state to systemd (sd_notify(3)): ready, reloading, stopping and one line of status. The
// watchdog is fed from the heartbeat loop, so that systemd notices if that loop hangs.

import Base
import CLinux
import Glibc
import Supervision
import Synchronization
import System

/// The service manager's socket, for agent and guardian alike; does nothing when there is none.
package struct ServiceManager: Sendable {
  /// Shared by all copies of the manager, on any thread.
  private final class Watchdog: Sendable {
    let feeds: Mutex<WatchdogFeeds>

    init(_ feeds: WatchdogFeeds) { self.feeds = Mutex(feeds) }
  }

  private let descriptor: Int32
  private let watchdog: Watchdog?
  /// How often systemd's watchdog must be fed, which is half of its timeout; nil if the watchdog is off.
  package let watchdogInterval: Duration?

  /// Connects to the socket that the environment names.
  package init() {
    descriptor = getenv("NOTIFY_SOCKET").map { Self.connect(to: String(cString: $0)) } ?? -1
    let timeout = getenv("WATCHDOG_USEC").flatMap { Int64(String(cString: $0)) } ?? 0
    // If WATCHDOG_PID names another process, the watchdog does not apply to this one.
    let isForUs = getenv("WATCHDOG_PID").map { Int32(String(cString: $0)) == getpid() } ?? true
    watchdogInterval = timeout > 0 && isForUs ? .microseconds(timeout / 2) : nil
    let isWatched: Bool = descriptor >= 0 && watchdogInterval != nil
    watchdog = isWatched ? Watchdog(WatchdogFeeds(timeout: .microseconds(timeout), at: Self.now)) : nil
  }

  /// The service manager's clock, which does not count a suspend.
  private static var now: Instant {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return Instant(nanoseconds: Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
  }

  /// Whether this process is connected to a service manager's notification socket.
  var isThere: Bool { descriptor >= 0 }

  /// Whether the watchdog has lately gone unfed for so long that the service may be about to be killed.
  var mayHaveAborted: Bool { watchdog?.feeds.withLock { $0.mayHaveFired(at: Self.now) } ?? false }

  package func alive() {
    // Read first, so that a stall before the message is sent counts as time without a feed.
    let now: Instant = Self.now
    if notify("WATCHDOG=1") { watchdog?.feeds.withLock { $0.note(at: now) } }
  }

  func ready() { notify("READY=1") }
  func stopping() { notify("STOPPING=1") }
  /// Asks systemd to allow the stop this much more time, counted from now.
  func extendTimeout(_ time: Duration) { notify("EXTEND_TIMEOUT_USEC=\(time.nanoseconds / 1000)") }
  /// Tells systemd the PID of the service's main process, to which it sends its signals.
  func mainProcess(_ pid: pid_t) { notify("MAINPID=\(pid)") }
  func status(_ text: String) { notify("STATUS=\(text)") }

  /// Type=notify-reload wants the time at which the reload began (sd_notify(3), MONOTONIC_USEC).
  func reloading() { notify("RELOADING=1\nMONOTONIC_USEC=\(Self.now.nanoseconds / 1000)") }

  /// - Returns: Whether the message was sent.
  @discardableResult
  private func notify(_ message: String) -> Bool {
    guard descriptor >= 0 else { return false }
    var message = message
    // Never waits: a manager that does not listen must not stop a heartbeat.
    let flags: Int32 = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)
    let sent: Int = message.withUTF8 { send(descriptor, $0.baseAddress, $0.count, flags) }
    return sent >= 0
  }

  private static func connect(to path: String) -> Int32 {
    guard let socket = try? OwnedDescriptor.socket(family: AF_UNIX, type: Int32(SOCK_DGRAM.rawValue), isBlocking: true)
    else { return -1 }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    let bytes = Array(path.utf8)
    let capacity = MemoryLayout.size(ofValue: address.sun_path)
    guard !bytes.isEmpty, bytes.count < capacity else { return -1 }
    withUnsafeMutableBytes(of: &address.sun_path) { buffer in
      buffer.copyBytes(from: bytes)
      // An abstract socket is written with an @ (unix(7)).
      if bytes[0] == UInt8(ascii: "@") { buffer[0] = 0 }
    }
    let length = socklen_t(MemoryLayout<sa_family_t>.size + bytes.count)
    let result = withUnsafeBytes(of: &address) {
      Glibc.connect(socket.number, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), length)
    }
    guard result == 0 else { return -1 }
    return socket.release()
  }
}
