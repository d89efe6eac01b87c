// The requests that the helper serves and refuses. Its clients may be compromised, so each refusal matters.

import Glibc
import Synchronization
import System
import Testing

@testable import Helper

/// What a helper said that it refused.
private final class Refusals: Sendable {
  let all = Mutex<[String]>([])
}

/// A helper at work in this process, with a configuration of its own.
private final class Harness: Sendable {
  let directory: String
  private let socket: String
  let refusals = Refusals()
  private let listener = Glibc.socket(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue), 0)

  init() throws {
    var template = Array("/tmp/baton-helper-XXXXXX".utf8CString)
    directory = String(cString: try #require(mkdtemp(&template)))
    socket = "@" + directory
    try write("key", "0: 0000000000000000000000000000000000000000000000000000000000000000\n", mode: 0o600)
    try write("password", "secret\n", mode: 0o600)
    try write("check", "#!/bin/sh\ncat; echo $BATON_GROUP; exit 3\n", mode: 0o755)
    try write("flag", "", mode: 0o600)
    try write("weight", "1", mode: 0o600)
    try write("other", "#!/bin/sh\n", mode: 0o755)
    try write(
      "baton.yaml",
      """
      cluster: test
      key-file: \(directory)/key
      nodes: { alpha: { address: 192.0.2.1 }, beta: { address: 192.0.2.2 } }
      node: alpha
      groups:
        web:
          virtual-addresses: [192.0.2.10/24 on eth0]
          priority: { alpha: 200, beta: 100 }
          probes:
            cache: { redis: "127.0.0.1:6379", password-file: \(directory)/password }
            flag: { file: { path: \(directory)/flag, must: exist } }
            weight: { file: \(directory)/weight }
            line: { exec: [/bin/sh, -c, "true; true"], user: "\(getuid()):\(getgid())" }
            script: { exec: [\(directory)/check], user: "\(getuid()):\(getgid())" }
      """,
      mode: 0o644
    )
    let name = try #require(SocketName(path: socket))
    try #require(name.with { bind(listener, $0, $1) } == 0 && listen(listener, 8) == 0)
    SideThread.insist { [listener, directory, refusals] in
      HelperProcess.run(
        listener: listener,
        configuration: directory + "/baton.yaml",
        user: nil,
        program: Program(name: "/nowhere/batond", arguments: []),
        say: { refusal in refusals.all.withLock { $0.append(refusal) } },
        end: {}
      )
      close(listener)
    }
  }

  deinit {
    shutdown(listener, Int32(SHUT_RDWR))
    for name in ["key", "password", "check", "other", "flag", "weight", "baton.yaml", ""] {
      remove(directory + "/" + name)
    }
  }

  private func write(_ name: String, _ text: String, mode: mode_t) throws {
    try WholeFile.replace(directory + "/" + name, with: text.utf8, permissions: mode, isDurable: false)
    chmod(directory + "/" + name, mode)
  }

  func connect() throws -> HelperConnection { try HelperConnection(to: socket) }

  /// What a request is answered with: the descriptors' number, or the error.
  func ask(_ request: HelperRequest) throws -> Result<Int, Errno> {
    let connection = try connect()
    return Result { () throws(Errno) in
      let descriptors = try connection.ask(request)
      for descriptor in descriptors { close(descriptor) }
      return descriptors.count
    }
  }

  func isRefused(_ request: HelperRequest) throws -> Bool {
    if case .failure(let error) = try ask(request) { error.code == EPERM } else { false }
  }
}

@Suite struct RequestTests {
  @Test func `it opens what the configuration names, and nothing else`() throws {
    let harness = try Harness()
    #expect(try harness.ask(.open(harness.directory + "/key")).get() == 1)
    #expect(try harness.ask(.open(harness.directory + "/password")).get() == 1)
    for path in ["/etc/shadow", "/etc/passwd", harness.directory + "/other", harness.directory + "/../etc/shadow"] {
      #expect(try harness.isRefused(.open(path)), "\(path)")
      #expect(try harness.isRefused(.look(path)), "\(path)")
    }
    #expect(try harness.isRefused(.connect("/run/systemd/private")))
    #expect(harness.refusals.all.withLock { $0.first?.contains("refused to open /etc/shadow") } == true)
  }

  @Test func `it runs what the configuration names, as the user that it names`() throws {
    let harness = try Harness()
    let user = "\(getuid()):\(getgid())"
    let check = [harness.directory + "/check"]
    let refused: [HelperRequest] = [
      .run(arguments: ["/bin/sh"], user: user, variables: []), .test(arguments: ["/bin/sh"], user: user),
      .run(arguments: check + ["more"], user: user, variables: []),
      .run(arguments: check, user: "nobody", variables: []),
      .run(arguments: check, user: user, variables: ["LD_PRELOAD=/tmp/mine.so"]),
    ]
    for request in refused { #expect(try harness.isRefused(request), "\(request)") }

    let connection = try harness.connect()
    var ends: [Int32] = [-1, -1]
    pipe(&ends)
    write(ends[1], "in ", 3)
    close(ends[1])
    let pipes = try connection.ask(.run(arguments: check, user: user, variables: ["BATON_GROUP=web"]), [ends[0]])
    let status = try connection.receive().bytes
    #expect(CommandEnd(waitStatus: status.withUnsafeBytes { $0.loadUnaligned(as: Int32.self) }) == .exited(3))
    var output = [UInt8](repeating: 0, count: 64)
    let count = read(pipes[0], &output, output.count)
    #expect(String(decoding: output.prefix(max(count, 0)), as: UTF8.self) == "in web\n")
    for descriptor in pipes + [ends[0]] { close(descriptor) }
  }

  @Test func `a file is opened for reading only if a probe needs its content`() throws {
    let harness = try Harness()
    #expect(try harness.ask(.open(harness.directory + "/weight")).get() == 1)
    #expect(try harness.ask(.look(harness.directory + "/flag")).get() == 1)
    #expect(try harness.isRefused(.open(harness.directory + "/flag")))
  }

  @Test func `a request must have the bytes of the configuration`() throws {
    let harness = try Harness()
    let user = "\(getuid()):\(getgid())"
    let (configured, equivalent) = ("true; true", "true\u{37e} true")
    try #require(configured == equivalent)
    #expect(try harness.ask(.test(arguments: ["/bin/sh", "-c", configured], user: user)).get() == 0)
    #expect(try harness.isRefused(.test(arguments: ["/bin/sh", "-c", equivalent], user: user)))
    #expect(try harness.isRefused(.run(arguments: ["/bin/sh", "-c", equivalent], user: user, variables: [])))
    #expect(HelperRequest(Array("open\0/a".utf8) + [0xff]) == nil)
  }

  @Test func `a program that has become unsafe is not run`() throws {
    let harness = try Harness()
    let (user, check) = ("\(getuid()):\(getgid())", harness.directory + "/check")
    #expect(try harness.ask(.test(arguments: [check], user: user)).get() == 0)
    chmod(check, 0o777)
    let input = open("/dev/null", O_RDONLY | O_CLOEXEC)
    defer { close(input) }
    let connection = try harness.connect()
    let error = #expect(throws: Errno.self) {
      try connection.ask(.run(arguments: [check], user: user, variables: []), [input])
    }
    #expect(error?.isShortage == true)
    #expect(NotRunCause(decoding: error?.detail ?? "").kind == .refusal)
    #expect(
      try harness.ask(.test(arguments: [check], user: user)) == .failure(.init(code: ENOEXEC, detail: error?.detail))
    )
  }

  @Test func `an unsafe program that the sandbox hides is refused, and a missing one fails`() {
    let unseen = ProgramInspection(["/nowhere/check"], as: "root")
    #expect(NotRunCause(decoding: RunnerLink.Doubt(cause: "unsafe").refusal(unseen) ?? "").kind == .refusal)
    #expect(RunnerLink.Doubt(cause: "missing", isMissing: true).refusal(unseen) == nil)
    let error = #expect(throws: Errno.self) { try RunnerLink.admit(.test(arguments: ["/nowhere/check"], user: "root")) }
    #expect(error?.code == ENOENT)
  }

  @Test func `only safe files leave the sandbox`() throws {
    let harness = try Harness()
    defer { withExtendedLifetime(harness) {} }
    let (user, check, file) = (
      "\(getuid()):\(getgid())", harness.directory + "/check", harness.directory + "/baton.yaml"
    )
    let allowlist = Allowlist(configuration: file)
    chmod(file, 0o664)
    try allowlist.check(.test(arguments: [check], user: user))
    #expect(allowlist.doubt(about: [check], as: user) != nil)
    chmod(file, 0o644)
    #expect(allowlist.doubt(about: [check], as: user) == nil)

    for words in [
      [check], ["/usr/bin/env", "PATH=" + harness.directory, "check"], ["/bin/sh", "-c", "true;" + check],
    ] {
      chmod(check, 0o755)
      try RunnerLink.admit(.run(arguments: words, user: user, variables: []))
      chmod(check, 0o775)
      #expect(throws: Errno.self) { try RunnerLink.admit(.run(arguments: words, user: user, variables: [])) }
    }
    #expect(throws: Errno.self) { try RunnerLink.admit(.open(file)) }
  }

  @Test func `what others may change is refused whole`() throws {
    let harness = try Harness()
    chmod(harness.directory + "/baton.yaml", 0o666)
    #expect(try harness.isRefused(.open(harness.directory + "/key")))
  }

  @Test func `a thread of somebody else is not raised`() throws {
    guard case .failure(let error) = try Harness().ask(.raise(thread: 1)) else {
      Issue.record("it was raised")
      return
    }
    #expect(error.code == ESRCH)
  }

  @Test func `a request survives its way`() {
    let requests: [HelperRequest] = [
      .open("/a b"), .look("/"), .connect("/run/x"), .prober, .speaker, .leave, .ping, .raise(thread: 7),
      .share(path: "/run/y", group: 4), .test(arguments: ["/a", ""], user: "u"),
      .run(arguments: ["/a", "", "b c"], user: "u", variables: ["BATON_A=", "BATON_B=x y"]),
      .run(arguments: ["/a"], user: "1:2", variables: []),
    ]
    for request in requests { #expect(HelperRequest(request.bytes) == request) }
    for text in [
      "", "open", "run\u{0}u\u{0}9\u{0}/a", "run\u{0}u\u{0}0\u{0}/a", "raise\u{0}x", "prober\u{0}x", "nothing",
    ] {
      #expect(HelperRequest(text.utf8) == nil, "\(text)")
    }
  }
}
