// Finds processes in /proc, and holds a pidfd for each so that PID reuse cannot be mistaken for the same process.

import Base
import CLinux
import Glibc
import Health
import NIOCore
import System

/// A process, referenced by a pidfd.
final class ProcessHandle: Sendable {
  /// The PID, which identifies this process only while it runs.
  let number: Int32
  private let file: OwnedDescriptor

  /// Nil when no process has this PID, or it is a zombie.
  init?(_ number: Int32) {
    let descriptor = open_process(number)
    guard descriptor >= 0 else { return nil }
    file = OwnedDescriptor(owning: descriptor)
    self.number = number
    guard runs else { return nil }
  }

  /// The pidfd, which becomes readable when the process exits.
  var descriptor: Int32 { file.number }

  var runs: Bool {
    var question = pollfd(fd: file.number, events: Int16(POLLIN), revents: 0)
    return poll(&question, 1, 0) == 0
  }

  /// The process name from /proc/PID/comm, or nil if the process has exited.
  var name: String? {
    let name = (try? SmallFile.read("/proc/\(number)/comm")) ?? nil
    // If the process is still running after the read, its PID was not reused, so the name is its own.
    return runs ? name : nil
  }
}

enum ProcessLook {
  /// The result of one search for the watched processes.
  struct Reading: Sendable {
    /// The required processes that are running.
    var processes: [ProcessHandle] = []
    /// The reason why the check failed, or nil if all required processes are running.
    var fault: String?
    var duration: Duration = .zero
    /// Set if a shortage of file descriptors may have hidden a running process, which makes `fault` unreliable.
    var shortage: Errno?
  }

  /// Searches for the watched processes, and stops once the required number is found.
  ///
  /// - Parameter known: The process handles that are already open.
  static func look(for watch: ProcessWatch, known: [Int32: ProcessHandle]) -> Reading {
    let start = NIODeadline.now()
    var reading: Reading =
      switch watch.source {
      case .pidFile(let path, let name): look(in: path, name: name, known: known)
      case .name(let name, let minimum): look(for: name, minimum: minimum, known: known)
      }
    // A search needs three descriptors at once: /proc, a file in it, and a pidfd.
    if reading.fault != nil { reading.shortage = FileLimit.refusal(of: 3).flatMap { $0.isShortage ? $0 : nil } }
    reading.duration = .nanoseconds((NIODeadline.now() - start).nanoseconds)
    return reading
  }

  private static func look(in path: String, name: String?, known: [Int32: ProcessHandle]) -> Reading {
    let text: String?
    do throws(Errno) {
      text = try SmallFile.read(path)
    } catch {
      return Reading(fault: "cannot read \(path): \(error)")
    }
    guard let text else { return Reading(fault: "there is no pid file \(path)") }
    // A pid file may have more lines than the first (PostgreSQL's has).
    let line = text.prefix { $0 != "?" && $0 != " " }
    guard let number = Int32(line), number > 0 else { return Reading(fault: "\(path) contains no PID") }
    let held = known[number].flatMap { $0.runs ? $0 : nil }
    guard let process = held ?? ProcessHandle(number) else {
      return Reading(fault: "process \(number) of \(path) is not running")
    }
    guard let name else { return Reading(processes: [process]) }
    guard let actual = process.name else { return Reading(fault: "process \(number) of \(path) is not seen in /proc") }
    if actual != name { return Reading(fault: "process \(number) of \(path) is \(actual), not \(name)") }
    return Reading(processes: [process])
  }

  private static func look(for name: String, minimum: Int, known: [Int32: ProcessHandle]) -> Reading {
    var found = known.values.filter(\.runs)
    guard found.count < minimum else { return Reading(processes: found) }
    guard let directory = opendir("/proc") else {
      return Reading(processes: found, fault: "cannot read /proc: \(Errno.current)")
    }
    defer { closedir(directory) }
    while found.count < minimum, let entry = readdir(directory) {
      let text = withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
      guard let number = Int32(text), !found.contains(where: { $0.number == number }),
        (try? SmallFile.read("/proc/\(number)/comm")) == name, let process = ProcessHandle(number), process.name == name
      else { continue }
      found.append(process)
    }
    guard found.count < minimum else { return Reading(processes: found) }
    let fault = (found.isEmpty ? "no process \(name)" : "too few processes \(name)") + " (\(found.count) of \(minimum))"
    return Reading(processes: found, fault: fault)
  }
}
