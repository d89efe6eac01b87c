// Checks a file system's free space and whether it is writable, without writing anything.
//
// The read-only state comes from the superblock options in proc_pid_mountinfo(5), not from the mount options. Under
// systemd's sandboxing every mount looks read-only, whereas the superblock becomes so only through an error or
// `mount -o remount,ro`.

import CLinux
import Glibc
import Health
import System

/// Checks a file system's free space and read-only state. Blocks if the file system hangs.
func look(at watch: DiskWatch) -> ProbeOutcome {
  timed {
    // O_PATH needs no read permission, and the descriptor ensures that all following checks see the same file system.
    let number: Int32
    do throws(Errno) { number = try openFile(watch.path, O_PATH) } catch {
      return .unseen("cannot stat \(watch.path)", error)
    }
    let file = OwnedDescriptor(owning: number)
    var status = statvfs()
    guard fstatvfs(file.number, &status) == 0 else {
      return .unseen("cannot stat \(watch.path)")
    }
    if watch.isWritable {
      switch Mount.isReadOnly(file.number) {
      case nil: return .unmet("cannot tell whether \(watch.path) is read-only: its mount is not listed")
      case true?: return .unmet("\(watch.path) is mounted read-only")
      case false?: break
      }
    }
    return watch.free.flatMap { Room(status).fault(of: watch.path, wanting: $0) }
  }
}

/// A file system's usage as df(1) counts it: blocks reserved for root are neither used nor free.
struct Room {
  let used: UInt64
  let free: UInt64
  let bytesFree: UInt64
  let usedFiles: UInt64
  let freeFiles: UInt64

  init(_ status: statvfs) {
    used = UInt64(status.f_blocks - min(status.f_bfree, status.f_blocks))
    free = UInt64(status.f_bavail)
    bytesFree = free.multipliedReportingOverflow(by: UInt64(status.f_frsize)).partialValue
    usedFiles = UInt64(status.f_files - min(status.f_ffree, status.f_files))
    freeFiles = UInt64(status.f_favail)
  }

  /// Returns a failure if less than `wanted` is free, or nil. A percentage applies to inodes as well as to blocks.
  func fault(of path: String, wanting wanted: DiskWatch.Room) -> ProbeOutcome? {
    switch wanted {
    case .bytes(let bytes):
      guard bytesFree < bytes else { return nil }
      return .lacksSpace("\(path) has \(DiskWatch.Room.text(bytesFree)) free, less than \(wanted)")
    case .percent(let percent):
      if let full = Self.percentUsed(used, free), 100 - full < Double(percent) {
        return .lacksSpace("\(path) is \(Int(full.rounded(.up))) % full")
      }
      if let full = Self.percentUsed(usedFiles, freeFiles), 100 - full < Double(percent) {
        return .lacksSpace("\(path) has used \(Int(full.rounded(.up))) % of its inodes")
      }
      return nil
    }
  }

  /// Returns nil if the total is zero, as for the inodes of a file system that allocates them dynamically.
  private static func percentUsed(_ used: UInt64, _ free: UInt64) -> Double? {
    used + free == 0 ? nil : Double(used) / (Double(used) + Double(free)) * 100
  }
}

/// The mount that an open file belongs to.
private enum Mount {
  /// Returns whether the descriptor's file system is read-only, or nil if mountinfo does not list its mount.
  static func isReadOnly(_ descriptor: Int32) -> Bool? {
    guard let information = text("/proc/thread-self/fdinfo/\(descriptor)"),
      let line = information.split(separator: "\n").first(where: { $0.hasPrefix("mnt_id:") }),
      let identity = line.split(whereSeparator: { $0 == ":" || $0 == "\t" || $0 == " " }).last,
      let mounts = text("/proc/thread-self/mountinfo"),
      let mount = mounts.split(separator: "\n").first(where: { $0.hasPrefix("\(identity) ") })
    else { return nil }
    // The last field of a mountinfo line holds the superblock options.
    return mount.split(separator: " ").last?.split(separator: ",").contains("ro")
  }

  /// Reads up to 4 MiB of a file in /proc. Returns nil on an error.
  private static func text(_ path: String) -> String? {
    let number = open(path, O_RDONLY | O_CLOEXEC)
    guard number >= 0 else { return nil }
    let file = OwnedDescriptor(owning: number)
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 16_384)
    while bytes.count < 4 << 20 {
      let count = read(file.number, &buffer, buffer.count)
      guard count >= 0 else { return nil }
      guard count > 0 else { break }
      bytes += buffer[..<count]
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
