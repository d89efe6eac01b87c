// The helper of a witness opens its configurations and their keys for reading, and does nothing else.

import ConfigFile
import Glibc
import System

/// What a witness may ask of its helper.
struct WitnessAllowlist: Sendable {
  /// The witness's file or directory.
  let path: String
  /// The witness's user; nil for root.
  let user: uid_t?

  /// Says why a request is refused.
  func check(_ request: HelperRequest) throws(Errno) {
    switch request {
    case .open(let file), .look(let file):
      guard isInside(file) || isKey(file) else { throw Errno(code: EPERM, detail: "it is not a file of \(path)") }
      try checkNoDetour(to: file)
    case .leave, .ping: break
    case .connect, .run, .test, .prober, .speaker, .raise, .share:
      throw Errno(code: EPERM, detail: "a witness's helper only opens files")
    }
  }

  private func isInside(_ file: String) -> Bool {
    if file.utf8.elementsEqual(path.utf8) { return true }
    // As a Character, a slash merges with a combining mark behind it, which would hide a `..`.
    let names: [Substring.UTF8View] = file.utf8.dropFirst(path.utf8.count).split(separator: UInt8(ascii: "/"))
    return file.utf8.starts(with: (path + "/").utf8) && !names.contains { $0.elementsEqual("..".utf8) }
  }

  /// Whether a configuration that only root can change names it as its key.
  private func isKey(_ file: String) -> Bool {
    (WitnessDirectory(path: path).configurations + [path]).contains { (own: String) in
      guard let configuration = try? HelperFiles.configuration(at: own, hostName: HostName.current) else {
        return false
      }
      return configuration.keyFile.utf8.elementsEqual(file.utf8)
        && HostFiles.check(configuration, at: own).allSatisfy { $0.severity == .warning }
    }
  }

  /// With a directory that it can write, the witness could link to any file of root's.
  private func checkNoDetour(to file: String) throws(Errno) {
    let walk: PathWalk
    do throws(SystemError) {
      walk = try PathWalk(to: file)
    } catch {
      // The walk follows every symlink, so its error could reveal whether a file of root's exists.
      _ = try ResolvedPath.resolve(file)
      throw error.cause
    }
    let weaknesses: [PathWalk.Weakness] = walk.weaknesses(trusting: [0])
    for weakness in weaknesses where weakness.place.isDirectory {
      let isOpen: Bool = weakness.place.mode & S_IWOTH != 0 && weakness.place.mode & S_ISVTX == 0
      guard isOpen || weakness.place.owner == user else { continue }
      throw Errno(code: EPERM, detail: "\(weakness); \(FileAdvice.remedy(for: weakness, among: weaknesses, of: .file))")
    }
  }
}
