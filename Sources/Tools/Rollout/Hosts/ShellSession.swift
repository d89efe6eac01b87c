// A shell on a host, for the length of a run. It reads one request a line from its standard input, so no file or key is
// ever on a command line, and a request that is cut short is never carried out. It needs nothing of Baton, since a host
// may have any release.

import Base
import FoundationEssentials
import Glibc
import Synchronization
import System

/// A running bash, here or behind ssh.
package final class ShellSession {
  private let channel: Channel
  private let process: pid_t
  private var unread: [UInt8] = []
  /// The output of login scripts and sudo before the shell was ready.
  private(set) var preamble: [UInt8] = []
  /// The host's address at which sshd has accepted the connection.
  private(set) var serverAddress: IPAddress?
  private(set) var clientAddress: IPAddress?
  /// The account that has logged in, before sudo.
  private(set) var user: String?

  /// How many seconds the shell outlives a silent connection. Its lock is released when it exits.
  static let idleTimeout = 30
  private static let replyMark = "baton-reply"
  private static let readyMark = "baton-ready"
  private static let connectionMark = "baton-connection"
  private static let userMark = "baton-user"
  private static let passwordPrompt = "baton-password:"
  /// Twice the largest configuration, encoded.
  private static let longestReply: Int = 64 << 20
  /// Up to this many bytes, bash reads a request faster than it starts a program to do so.
  private static let longestLine: Int = 1024

  /// What bash runs. It passes through any login shell between single quotes, so it has no single quote, backslash,
  /// exclamation mark or newline. A request that has begun is finished, whatever happens to the connection.
  package static func loop(lockFile: String = "/run/baton-apply.lock") -> String {
    [
      #"trap "" INT HUP"#, "umask 077", "export LC_ALL=C PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
      "lock=\(lockFile)", "exec 9>>$lock || exit", "echo", "echo \(readyMark)",
      #"while IFS= read -r -t \#(idleTimeout) line; do [ -n "$line" ] || continue"#,
      // A number announces a long request of that many bytes, since `read` makes several system calls for each byte.
      #"case $line in [0-9]*) size=$line; line=$(timeout \#(idleTimeout) head -c $size)"#,
      #"[ ${#line} = $size ] || exit;; esac"#,
      // tail holds the reply back until the request has ended, so a lost connection cannot interrupt that.
      #"{ printf "\#(replyMark) "; (eval "$line") </dev/null 2>&1 | base64 -w 0; echo " ${PIPESTATUS[0]}"; } | tail -n 1"#,
      "done",
    ].joined(separator: "; ")
  }

  /// A script for sh that runs `$0` in bash as root. It is quoted like `loop`. The locale keeps sudo's refusals
  /// recognisable.
  static func becomeRoot(mayAsk: Bool) -> String {
    let sudo: String = mayAsk ? "sudo -S -p \(passwordPrompt)" : "sudo -n"
    return [
      "export LC_ALL=C", "echo", "echo \(connectionMark) $SSH_CONNECTION", "echo \(userMark) $(id -un)",
      #"test "$(id -u)" = 0 || set -- \#(sudo)"#,
      #"exec "$@" bash --norc -c "$0" 2>&1"#,
    ].joined(separator: "; ")
  }

  /// Our end of the shell's standard input and output. A second thread sends keepalives on it.
  private final class Channel: Sendable {
    let descriptor: OwnedDescriptor
    private let sending = Mutex<Void>(())

    init(_ number: Int32) { descriptor = OwnedDescriptor(owning: number) }

    func send(_ text: String) -> Bool { send(bytes: Array(text.utf8)) }

    func send(bytes: [UInt8]) -> Bool {
      sending.withLock { _ in
        var rest: ArraySlice<UInt8> = bytes[...]
        while !rest.isEmpty {
          let count: Int = rest.withUnsafeBytes {
            Glibc.send(descriptor.number, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
          }
          guard count > 0 || errno == EINTR else { return false }
          rest = rest.dropFirst(max(count, 0))
        }
        return true
      }
    }
  }

  /// - Parameter command: A program that ends up running `loop`. It shares this process's terminal and standard error.
  package init(_ command: [String]) throws(SystemError) {
    let child: (id: pid_t, descriptor: Int32) = try ChildProcess.start(command)
    process = child.id
    channel = Channel(child.descriptor)
  }

  /// Waits until the shell is ready, and answers sudo's prompts. Nothing else is sent until then, since sudo would take it
  /// for a password. False if the shell does not start.
  func begin(password: (_ wasRefused: Bool) -> [UInt8]?) -> Bool {
    var hasAnswered = false
    for _ in 0..<1000 {
      guard let line = nextLine(orPrompt: true) else { return false }
      let words: [Substring] = String(decoding: line, as: UTF8.self).split(separator: " ")
      if line.elementsEqual(Self.readyMark.utf8) {
        keepAlive()
        return true
      } else if Self.isPrompt(line) {
        guard let answer = password(hasAnswered), channel.send(bytes: answer + [UInt8(ascii: "\n")]) else {
          return false
        }
        hasAnswered = true
      } else if words.first == Self.connectionMark[...] {
        clientAddress = words.count == 5 ? IPAddress(String(words[1].prefix { $0 != "%" }))?.unmapped : nil
        serverAddress = words.count == 5 ? IPAddress(String(words[3].prefix { $0 != "%" }))?.unmapped : nil
      } else if words.first == Self.userMark[...] {
        user = words.count == 2 ? printable(words[1]) : nil
      } else {
        preamble += line.prefix(200) + [UInt8(ascii: "\n")]
      }
    }
    return false
  }

  /// sudo-rs puts words of its own around the prompt.
  private static func isPrompt(_ bytes: [UInt8]) -> Bool {
    bytes.indices.suffix(200).contains { bytes[$0...].starts(with: passwordPrompt.utf8) }
  }

  private func keepAlive() {
    SideThread.insist { [channel] in
      repeat { sleep(UInt32(Self.idleTimeout / 6)) } while channel.send("\n")
    }
  }

  deinit { shutdown(channel.descriptor.number, Int32(SHUT_RDWR)) }

  /// Runs a line of bash. Nil if the connection has ended.
  func run(_ line: String) -> (status: Int, output: [UInt8])? {
    let size: Int = line.utf8.count
    guard channel.send(size > Self.longestLine ? "\(size)\n" + line : line + "\n") else { return nil }
    let mark: [UInt8] = Array((Self.replyMark + " ").utf8)
    // The warnings of sudo and bash arrive between the replies.
    for _ in 0..<1000 {
      guard let reply = nextLine() else { return nil }
      guard reply.starts(with: mark) else { continue }
      guard let space = reply[mark.count...].lastIndex(of: UInt8(ascii: " ")),
        let output = Data(base64Encoded: Data(reply[mark.count..<space])),
        let status = Int(String(decoding: reply[(space + 1)...], as: UTF8.self))
      else { return nil }
      return (status, Array(output))
    }
    return nil
  }

  private func nextLine(orPrompt: Bool = false) -> [UInt8]? {
    var searched = 0
    var chunk = [UInt8](repeating: 0, count: 64 << 10)
    while unread.count <= Self.longestReply {
      if let end = unread.endOfLine(from: searched) {
        defer { unread.removeFirst(end + 1) }
        return Array(unread[..<end])
      }
      if orPrompt, Self.isPrompt(unread) {
        defer { unread = [] }
        return unread
      }
      searched = unread.count
      let count: Int = read(channel.descriptor.number, &chunk, chunk.count)
      guard count > 0 || count < 0 && errno == EINTR else { return nil }
      unread += chunk[..<max(count, 0)]
    }
    return nil
  }

  /// Ends the connection, and tells how the program has ended.
  func end() -> CommandEnd {
    shutdown(channel.descriptor.number, Int32(SHUT_RDWR))
    return ChildProcess.wait(for: process)
  }
}

extension [UInt8] {
  /// The index of the next line feed. A status takes megabytes, and this module is built without optimisation.
  fileprivate func endOfLine(from start: Int) -> Int? {
    withUnsafeBytes { (bytes: UnsafeRawBufferPointer) -> Int? in
      guard let base = bytes.baseAddress, let found = memchr(base + start, 0x0a, bytes.count - start) else {
        return nil
      }
      return UnsafeRawPointer(found) - base
    }
  }
}

/// Runs a program from PATH with the operator's environment and terminal, which `Child` does not pass on.
enum ChildProcess {
  /// Starts the program, and returns its PID and a socket connected to its standard input and output.
  static func start(_ command: [String]) throws(SystemError) -> (id: pid_t, descriptor: Int32) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw .last("make a socket pair")
    }
    defer { close(ends[1]) }
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for number in [STDIN_FILENO, STDOUT_FILENO] { posix_spawn_file_actions_adddup2(&actions, ends[1], number) }
    let words: [UnsafeMutablePointer<CChar>?] = command.map { strdup($0) } + [nil]
    defer { for word in words { free(word) } }
    var id: pid_t = 0
    let code: Int32 = posix_spawnp(&id, command.first ?? "", &actions, nil, words, environ)
    guard code == 0 else {
      close(ends[0])
      throw SystemError("start \(command.first ?? "")", code: code)
    }
    return (id, ends[0])
  }

  static func wait(for id: pid_t) -> CommandEnd {
    var status: Int32 = 0
    while waitpid(id, &status, 0) < 0 {
      guard errno == EINTR else { return .stopped }
    }
    return CommandEnd(waitStatus: status)
  }

  /// The first 64 KiB of what a program prints.
  static func output(of command: [String]) -> String {
    guard let child = try? start(command) else { return "" }
    var bytes = [UInt8](repeating: 0, count: 64 << 10)
    let count: Int = recv(child.descriptor, &bytes, bytes.count, Int32(MSG_WAITALL))
    close(child.descriptor)
    _ = wait(for: child.id)
    return String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self)
  }
}
