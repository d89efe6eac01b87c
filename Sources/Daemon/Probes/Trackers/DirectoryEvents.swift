// All file probes share one inotify(7) instance, because by default a user may have only 128 of them.

import CLinux
import Glibc
import NIOCore
import Synchronization
import System

/// A subscription to the inotify events for one file name in a directory. Confined to one event loop.
final class DirectoryEvents {
  enum News {
    /// The file was created, deleted, renamed or written, or events were lost.
    case touched
    /// The watched directory was deleted, moved or unmounted.
    case gone
  }

  fileprivate let name: [UInt8]
  fileprivate let onNews: (News) -> Void
  private let inotify: Inotify
  private let watch: Int32

  /// Subscribes until `stop` is called.
  init(of path: String, on loop: any EventLoop, onNews: @escaping (News) -> Void) throws(Errno) {
    let parts: [Substring] = path.split(separator: "/")
    let inotify: Inotify = try Inotify.shared(on: loop)
    watch = try inotify.watch("/" + parts.dropLast().joined(separator: "/"))
    name = Array((parts.last ?? "").utf8)
    self.onNews = onNews
    self.inotify = inotify
    inotify.add(self, to: watch)
  }

  func stop() { inotify.remove(self, from: watch) }
}

/// The inotify instance of an event loop, which is open while it has subscriptions. Confined to that loop.
private final class Inotify {
  private static let instances = Mutex<[ObjectIdentifier: NIOLoopBound<Inotify>]>([:])

  private let descriptor: OwnedDescriptor
  private let loop: ObjectIdentifier
  private var readiness: WatchedDescriptor?
  /// By watch descriptor. The kernel returns the same one for all paths of a directory.
  private var subscriptions: [Int32: [DirectoryEvents]] = [:]

  static func shared(on loop: any EventLoop) throws(Errno) -> Inotify {
    let id = ObjectIdentifier(loop)
    if let known: NIOLoopBound<Inotify> = instances.withLock({ $0[id] }) { return known.value }
    let number: Int32 = inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC))
    guard number >= 0 else { throw .current }
    let inotify = Inotify(owning: number, loop: id)
    inotify.readiness = try WatchedDescriptor(number, on: loop) { [weak inotify] in inotify?.deliver() }
    let bound = NIOLoopBound(inotify, eventLoop: loop)
    instances.withLock { $0[id] = bound }
    return inotify
  }

  private init(owning number: Int32, loop: ObjectIdentifier) {
    descriptor = OwnedDescriptor(owning: number)
    self.loop = loop
  }

  /// Returns the directory's watch descriptor.
  func watch(_ directory: String) throws(Errno) -> Int32 {
    let events = IN_CLOSE_WRITE | IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_DELETE_SELF | IN_MOVE_SELF
    let watch: Int32 = inotify_add_watch(descriptor.number, directory, UInt32(events | IN_ONLYDIR))
    guard watch >= 0 else {
      let cause: Errno = .current
      closeIfUnused()
      throw cause
    }
    return watch
  }

  func add(_ subscription: DirectoryEvents, to watch: Int32) { subscriptions[watch, default: []].append(subscription) }

  func remove(_ subscription: DirectoryEvents, from watch: Int32) {
    subscriptions[watch]?.removeAll { $0 === subscription }
    guard subscriptions[watch]?.isEmpty == true else { return }
    subscriptions[watch] = nil
    inotify_rm_watch(descriptor.number, watch)
    closeIfUnused()
  }

  private func closeIfUnused() {
    guard subscriptions.isEmpty else { return }
    readiness?.stop()
    let id: ObjectIdentifier = loop
    Self.instances.withLock { $0[id] = nil }
  }

  /// Tells each subscription at most once of the pending events.
  private func deliver() {
    var touched: [Int32: Set<[UInt8]>] = [:]
    var gone: Set<Int32> = []
    var hasOverflowed: Bool = false
    readEvents { (watch: Int32, mask: UInt32, name: [UInt8]) in
      if mask & UInt32(IN_Q_OVERFLOW) != 0 { hasOverflowed = true }
      if mask & UInt32(IN_DELETE_SELF | IN_MOVE_SELF | IN_IGNORED | IN_UNMOUNT) != 0 { gone.insert(watch) }
      touched[watch, default: []].insert(name)
    }
    let watches: [Int32] = hasOverflowed ? Array(subscriptions.keys) : Array(touched.keys)
    for watch in watches {
      for subscription in subscriptions[watch] ?? [] {
        if gone.contains(watch) {
          subscription.onNews(.gone)
        } else if hasOverflowed || touched[watch]?.contains(subscription.name) == true {
          subscription.onNews(.touched)
        }
      }
    }
  }

  /// Reads up to about a thousand events. If more remain, the descriptor is reported as readable again.
  private func readEvents(_ take: (_ watch: Int32, _ mask: UInt32, _ name: [UInt8]) -> Void) {
    var buffer = ByteBuffer()
    buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: 32_768) {
      max(read(descriptor.number, $0.baseAddress, $0.count), 0)
    }
    // struct inotify_event: watch, mask, cookie, length of the name, name.
    while let (watch, mask, _, length) = buffer.readMultipleIntegers(
      endianness: .host,
      as: (Int32, UInt32, UInt32, UInt32).self
    ), let name: [UInt8] = buffer.readBytes(length: Int(length)) {
      take(watch, mask, Array(name.prefix { $0 != 0 }))
    }
  }
}
