// What the processes of batond ask of their helper, which has the rights that they gave up. Each request has a connection of its
// own, and is one message: words with a zero byte between them, as no path, argument or variable has one.

import Glibc

/// One thing that needs the helper's rights.
package enum HelperRequest: Hashable, Sendable {
  /// Open a file that the configuration names, to read it.
  case open(String)
  /// Open such a file as a place alone (open(2), O_PATH).
  case look(String)
  /// Connect to the Unix socket of a service that the configuration names.
  case connect(String)
  /// Run a program that the configuration names, as the user that it names. The first descriptor is its standard input.
  case run(arguments: [String], user: String, variables: [String])
  /// Say whether such a program could run, without running it. An error is a `ProgramFault`.
  case test(arguments: [String], user: String)
  /// Start a process that speaks with the services that are probed.
  case prober
  /// Start a process that speaks BGP with routers. The first descriptor is the timer of the lease.
  case speaker
  /// Have a thread of the asking process run in real time.
  case raise(thread: Int32)
  /// Give the control socket to the group that the configuration names.
  case share(path: String, group: UInt32)
  /// Exit once all clients are gone, since none will return. Has no reply.
  case leave
  /// Answer, to show that helper and runner work.
  case ping

  package init?(_ bytes: some Collection<UInt8>) {
    let words = bytes.split(separator: 0, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
    // Decoding repairs invalid UTF-8, which would make different requests equal.
    guard words.joined(separator: "\0").utf8.elementsEqual(bytes) else { return nil }
    switch (words.first, words.dropFirst().first, words.count) {
    case ("open", let path?, 2): self = .open(path)
    case ("look", let path?, 2): self = .look(path)
    case ("connect", let path?, 2): self = .connect(path)
    case ("run", let user?, 4...):
      guard let count = Int(words[2]), count > 0, count <= words.count - 3 else { return nil }
      let rest = words.dropFirst(3)
      self = .run(arguments: Array(rest.prefix(count)), user: user, variables: Array(rest.dropFirst(count)))
    case ("test", let user?, 3...): self = .test(arguments: Array(words.dropFirst(2)), user: user)
    case ("prober", nil, _): self = .prober
    case ("speaker", nil, _): self = .speaker
    case ("leave", nil, _): self = .leave
    case ("ping", nil, _): self = .ping
    case ("raise", let thread?, 2):
      guard let thread = Int32(thread) else { return nil }
      self = .raise(thread: thread)
    case ("share", let path?, 3):
      guard let group = UInt32(words[2]) else { return nil }
      self = .share(path: path, group: group)
    default: return nil
    }
  }

  package var bytes: [UInt8] {
    let words =
      switch self {
      case .open(let path): ["open", path]
      case .look(let path): ["look", path]
      case .connect(let path): ["connect", path]
      case .run(let arguments, let user, let variables): ["run", user, "\(arguments.count)"] + arguments + variables
      case .test(let arguments, let user): ["test", user] + arguments
      case .prober: ["prober"]
      case .speaker: ["speaker"]
      case .leave: ["leave"]
      case .ping: ["ping"]
      case .raise(let thread): ["raise", "\(thread)"]
      case .share(let path, let group): ["share", path, "\(group)"]
      }
    return Array(words.joined(separator: "\0").utf8)
  }
}

extension HelperRequest: CustomStringConvertible {
  package var description: String {
    switch self {
    case .open(let path), .look(let path): "open \(path)"
    case .connect(let path): "connect to \(path)"
    case .run(let arguments, let user, _): "run \(ProgramPath.shown(arguments.first ?? "")) as \(user)"
    case .test(let arguments, let user): "test \(ProgramPath.shown(arguments.first ?? "")) as \(user)"
    case .prober: "start a prober"
    case .speaker: "start a BGP speaker"
    case .raise: "run in real time"
    case .leave: "end"
    case .ping: "answer a ping"
    case .share(let path, let group): "give \(path) to group \(group)"
    }
  }
}
