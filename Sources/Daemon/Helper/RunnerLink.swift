// Under systemd the helper passes programs on to the runner, a second helper in a unit without a sandbox. The helper
// decides what may run. The runner, which alone sees /root and /tmp, decides whether the files are safe; it reads no
// configuration, so it can restart at any time. A program that it does not take runs in the helper's sandbox, unless a
// load would refuse it.

import ConfigFile
import Glibc
import Synchronization
import System

/// The helper's connection to the runner. Any thread may use it.
final class RunnerLink: Sendable {
  /// Why the runner does not take a program.
  struct Doubt {
    let cause: String
    /// Whether the runner could not find one of the program's files.
    var isMissing = false

    /// Why the program is not tried in the sandbox either; nil if it is. The sandbox hides /root and /home, and a
    /// program that fails for that reason says nothing of a probed service.
    func refusal(_ inspection: ProgramInspection) -> String? {
      if let refusal: String = inspection.refusal { return refusal }
      guard !isMissing, !inspection.isComplete, let obstacle: String = inspection.obstacle else { return nil }
      return NotRunCause(refusedBecause: "\(cause) (in the helper's sandbox: \(obstacle))").text
    }

    /// The result of a test, given what the helper sees of the program.
    func fault(_ inspection: ProgramInspection) -> ProgramFault {
      if let refusal: String = refusal(inspection) { return .cannotRun(refusal) }
      guard let obstacle: String = inspection.obstacle else {
        let risk = ". It still runs as root, and the sandbox does not prevent misuse"
        return .confined(cause + (inspection.hasOwnRights ? risk : ""))
      }
      return .cannotRun(obstacle == cause ? cause : "\(cause) (in the helper's sandbox: \(obstacle))")
    }
  }

  private let path: String
  private let allowlist: Allowlist
  /// Keeps the runner from ending when idle: systemd starts no service while the host shuts down.
  private let hold = Mutex<HelperConnection?>(nil)

  init(socket path: String, _ allowlist: Allowlist) {
    self.path = path
    self.allowlist = allowlist
  }

  /// The runner's own check of a request.
  static func admit(_ request: HelperRequest) throws(Errno) {
    switch request {
    case .run(let arguments, let user, _), .test(let arguments, let user):
      let inspection = ProgramInspection(arguments, as: user)
      // Anybody might create a missing file in /tmp before the program starts.
      guard inspection.isComplete else { throw Errno(code: ENOENT, detail: inspection.obstacle) }
      let weaknesses: [PathWalk.Weakness] = inspection.weakFiles.flatMap(\.weaknesses)
      for weakness in weaknesses where inspection.isConfined(by: weakness) {
        let remedy: String = FileAdvice.remedy(for: weakness, among: weaknesses, of: .program)
        throw ProgramFault.confined("\(weakness); \(remedy)").answer
      }
    case .ping: break
    case .open, .look, .connect, .prober, .speaker, .raise, .share, .leave:
      throw Errno(code: EPERM, detail: "the runner only runs programs")
    }
  }

  /// Throws if the runner is in use and does not answer. It is not started for this.
  func ping() throws(Errno) {
    guard hold.withLock({ $0?.isOpen == true }) else { return }
    guard (try? HelperConnection(to: path, seconds: 2).ask(.ping)) != nil else {
      throw Errno(code: EAGAIN, detail: "baton-scripts does not answer")
    }
  }

  /// Lets the runner answer a request to run or test a program.
  ///
  /// - Returns: Why the program stays in the sandbox; nil once the client has been served.
  func forward(
    _ request: HelperRequest,
    _ program: (arguments: [String], user: String),
    _ descriptors: [Int32],
    for client: HelperConnection
  ) throws(Errno) -> Doubt? {
    if let doubt = allowlist.doubt(about: program.arguments, as: program.user) { return Doubt(cause: doubt) }
    hold.withLock { hold in if hold?.isOpen != true { hold = try? HelperConnection(to: path) } }
    guard let runner = try? HelperConnection(to: path) else {
      return Doubt(cause: "nothing listens at \(path); run `systemctl restart baton-scripts.socket`")
    }
    do throws(Errno) {
      let pipes: [Int32] = try runner.askToRun(request, descriptors)
      client.answer(nil, pipes)
      for pipe in pipes { close(pipe) }
    } catch {
      if case .confined(let cause)? = ProgramFault(answer: error) { return Doubt(cause: cause) }
      if error.code == ENOENT { return Doubt(cause: error.detail ?? "", isMissing: true) }
      if error.isNotStarted { throw Errno.notStarted("baton-scripts: \(error.detail ?? "\(error)")") }
      // The program may have started, so it is not tried again. A runner that died says nothing of a probed service.
      throw error.code == ENOEXEC ? error : Errno(code: EAGAIN, detail: "baton-scripts: \(error.detail ?? "\(error)")")
    }
    if case .run = request { Self.relay([client, runner]) }
    return nil
  }

  /// Passes signals one way and the exit status the other, until either end is gone.
  private static func relay(_ ends: [HelperConnection]) {
    defer { for end in ends { end.hangUp() } }
    var polls: [pollfd] = ends.map { pollfd(fd: $0.number, events: Int16(POLLIN), revents: 0) }
    while true {
      polls.wait()
      for side in 0...1 where polls[side].revents != 0 {
        let bytes: [UInt8] = ends[side].receiveBytes()
        guard !bytes.isEmpty else { return }
        ends[1 - side].send(bytes)
      }
    }
  }
}
