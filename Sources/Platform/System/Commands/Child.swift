// A child process and the pipes from it.

import CLinux
import Glibc

extension OwnedDescriptor {
  /// Takes ownership of a system call's result, or throws its error.
  fileprivate static func checked(_ number: Int32, _ operation: String) throws(StartFailure) -> OwnedDescriptor {
    guard number >= 0 else { throw StartFailure(.last(operation)) }
    // A number up to 2 would collide with the child's standard input, output or error.
    guard number > 2 else {
      close(number)
      throw StartFailure(cause: "\(operation): standard input, output or error is closed")
    }
    return OwnedDescriptor(owning: number)
  }

  /// Reads without blocking. Returns false at end of file.
  func read(into excerpt: inout Excerpt) -> Bool {
    var isOpen = true
    withUnsafeTemporaryAllocation(byteCount: 4096, alignment: 1) { buffer in
      // Bounded, so that a fast writer cannot starve other work.
      for _ in 0..<64 {
        let count = Glibc.read(number, buffer.baseAddress, buffer.count)
        if count < 0 && errno == EINTR { continue }
        if count == 0 { isOpen = false }
        guard count > 0 else { return }
        excerpt.append(UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(buffer)[..<count]))
      }
    }
    return isOpen
  }
}

/// The process of a command.
package struct Child: ~Copyable {
  /// The process that reaps the child.
  private enum Parent {
    case this(pid_t)
    /// The connection carries signals to the child, and its wait status back.
    case helper(HelperConnection)
  }

  private let parent: Parent
  /// Readable when the process has ended.
  private let process: OwnedDescriptor
  let output: OwnedDescriptor
  let error: OwnedDescriptor

  init(byHelper command: Invocation) throws(StartFailure) {
    let input = try Self.input(command.input)
    // The connection, its copy and two pipes. Without room for the pipes, the program would start and then be killed.
    if let cause = FileLimit.refusal(of: 4), cause.isShortage {
      throw StartFailure(SystemError("ask the helper", code: cause.code))
    }
    let request = HelperRequest.run(
      arguments: command.arguments,
      user: command.user,
      variables: command.environment.map { "\($0)=\($1)" }.sorted()
    )
    let connection: HelperConnection
    do throws(Errno) {
      connection = try HelperLink.connect()
    } catch {
      // An unreachable helper says nothing about the service's health.
      let isTransient: Bool = error.isShortage || error.code == ECONNREFUSED
      throw StartFailure(cause: error.detail ?? "\(error)", isShortage: isTransient, mayRetry: isTransient)
    }
    do throws(Errno) {
      let pipes = try withExtendedLifetime(input) { input throws(Errno) in
        try connection.askToRun(request, [input.number])
      }
      guard pipes.count == 2 else { throw Errno(code: EPROTO) }
      output = OwnedDescriptor(owning: pipes[0])
      self.error = OwnedDescriptor(owning: pipes[1])
      process = OwnedDescriptor(owning: dup(connection.number))
      parent = .helper(connection)
    } catch {
      let cause: String = error.detail ?? "\(error)"
      // A helper that has restarted refuses the whole configuration for one unsafe file.
      if error.code == EPERM { throw StartFailure(cause: NotRunCause(refusedBecause: cause).text, isShortage: true) }
      let isShortage: Bool = error.isShortage || [ENOENT, EPIPE].contains(error.code)
      throw StartFailure(cause: cause, isShortage: isShortage, mayRetry: error.isNotStarted)
    }
  }

  /// Starts the program, unless loading the configuration would refuse it.
  ///
  /// - Parameters:
  ///   - variables: What its environment has besides the user's own, as `NAME=VALUE`.
  ///   - input: What becomes its standard input.
  package init(
    _ arguments: [String],
    as identity: Identity,
    variables: [String],
    input: Int32
  ) throws(StartFailure) {
    try ProgramInspection.admit(arguments, as: identity)
    let path = arguments.first ?? ""
    let output = try Pipe()
    let error = try Pipe()
    let environment = CStrings(identity.environment.map { "\($0)=\($1)" }.sorted() + variables)

    var start = command_start()
    start.environment = UnsafePointer(environment.pointers.baseAddress)
    start.input = input
    start.output = output.writer.number
    start.error = error.writer.number
    start.changes_user = identity.isOwn ? 0 : 1
    start.uid = identity.user.id
    start.gid = identity.user.group
    start.group_count = identity.groups.count
    var (pid, code): (pid_t, Int32) = Self.spawn(arguments, groups: identity.groups, &start)
    // The kernel is asked first, since it also checks that the user may execute the file.
    if pid < 0, code == ENOEXEC, case .absent = Shebang(of: path) {
      (pid, code) = Self.spawn([Shebang.defaultInterpreter] + arguments, groups: identity.groups, &start)
    }
    guard pid > 0 else {
      let operation =
        start.failed_step == COMMAND_STEP_USER
        ? "become user \(identity.user.name)" : "start \(ProgramPath.shown(path))"
      throw StartFailure(SystemError(operation, code: code))
    }
    let watch = open_process(pid)
    let cause = errno
    if watch < 0 {
      kill(-pid, SIGKILL)
      _ = Self.collect(pid)
      var failure = StartFailure(SystemError("watch \(path)", code: cause))
      failure.mayRetry = false
      throw failure
    }
    process = try OwnedDescriptor.checked(watch, "watch \(path)")
    parent = .this(pid)
    self.output = output.reader
    self.error = error.reader
  }

  /// Returns the process ID, or -1 with the error's code.
  private static func spawn(_ arguments: [String], groups: [gid_t], _ start: inout command_start) -> (pid_t, Int32) {
    let words = CStrings(arguments)
    start.path = UnsafePointer(words.pointers[0])
    start.arguments = UnsafePointer(words.pointers.baseAddress)
    let result: (pid_t, Int32) = groups.withUnsafeBufferPointer { list in
      start.groups = list.baseAddress
      let pid: pid_t = start_command(&start)
      return (pid, errno)
    }
    withExtendedLifetime(words) {}
    return result
  }

  /// Readable when the process has ended.
  package var end: Int32 { process.number }

  /// What it writes to standard output and to standard error.
  package var pipes: [Int32] { [output.number, error.number] }

  /// Sends a signal to the process group.
  package func signal(_ number: Int32) {
    switch parent {
    case .this(let pid): kill(-pid, number)
    case .helper(let connection): connection.send([UInt8(truncatingIfNeeded: number)])
    }
  }

  /// Reaps the child, which must have exited.
  package func collect() -> CommandEnd {
    switch parent {
    case .this(let pid):
      let end: CommandEnd = Self.collect(pid)
      for pipe in pipes { LeftoverOutput.discard(pipe) }
      return end
    case .helper(let connection):
      guard let bytes = try? connection.receive().bytes, bytes.count == MemoryLayout<Int32>.size else {
        return .noMeans("the helper ended while it ran")
      }
      return CommandEnd(waitStatus: bytes.withUnsafeBytes { $0.loadUnaligned(as: Int32.self) })
    }
  }

  /// The wait status for the helper's client. Does not reap the child.
  package var waitStatus: Int32 {
    switch parent {
    case .this(let pid): peek_wait_status(pid)
    case .helper: -1
    }
  }

  private static func collect(_ pid: pid_t) -> CommandEnd {
    var status: Int32 = 0
    while waitpid(pid, &status, 0) < 0 {
      guard errno == EINTR else { return .notStarted("\(SystemError.last("wait for process \(pid)"))") }
    }
    return CommandEnd(waitStatus: status)
  }

  /// Standard input as an in-memory file, which unlike a pipe needs no concurrent writer.
  static func input(_ bytes: [UInt8]) throws(StartFailure) -> OwnedDescriptor {
    if bytes.isEmpty { return try OwnedDescriptor.checked(open("/dev/null", O_RDONLY | O_CLOEXEC), "open /dev/null") }
    let file = try OwnedDescriptor.checked(memfd_create("baton-input", UInt32(MFD_CLOEXEC)), "make a file in memory")
    guard write(file.number, bytes, bytes.count) == bytes.count, lseek(file.number, 0, SEEK_SET) == 0 else {
      throw StartFailure(.last("write to a file in memory"))
    }
    return file
  }
}

/// A pipe from the process to us.
private struct Pipe: ~Copyable {
  /// The non-blocking end.
  let reader: OwnedDescriptor
  let writer: OwnedDescriptor

  init() throws(StartFailure) {
    var ends: [Int32] = [-1, -1]
    guard pipe2(&ends, O_CLOEXEC) == 0 else { throw StartFailure(.last("make a pipe")) }
    let reader = try OwnedDescriptor.checked(ends[0], "make a pipe")
    let writer = try OwnedDescriptor.checked(ends[1], "make a pipe")
    guard fcntl(reader.number, F_SETFL, O_NONBLOCK) == 0 else {
      throw StartFailure(.last("set up a pipe"))
    }
    self.reader = reader
    self.writer = writer
  }
}

/// A null-terminated array of C strings.
private struct CStrings: ~Copyable {
  let pointers: UnsafeMutableBufferPointer<UnsafeMutablePointer<CChar>?>

  init(_ texts: [String]) {
    pointers = .allocate(capacity: texts.count + 1)
    _ = pointers.initialize(from: texts.map { strdup($0) } + [nil])
  }

  deinit {
    for pointer in pointers { free(pointer) }
    pointers.deallocate()
  }
}
