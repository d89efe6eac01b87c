// The test of a configured program by the process that would run it. The agent's own sandbox hides too much.

import Glibc

/// Why a program would not run as the operator expects.
package enum ProgramFault: Hashable, Sendable {
  case cannotRun(String)
  /// It starts, but in the helper's sandbox.
  case confined(String)

  /// Asks the helper, if there is one. Nil when nothing is known against the program.
  package static func find(_ arguments: [String], as user: String) -> ProgramFault? {
    guard HelperLink.isThere else { return findHere(arguments, as: user) }
    var failure = Errno(code: 0)
    // Twice, because a helper may just be restarting.
    for _ in 0..<2 {
      do throws(Errno) {
        _ = try HelperLink.ask(.test(arguments: arguments, user: user))
        return nil
      } catch {
        if let fault = ProgramFault(answer: error) { return fault }
        failure = error
      }
    }
    return .cannotRun(failure.detail ?? "\(failure)")
  }

  /// Tests a program that this process would start.
  package static func findHere(_ arguments: [String], as user: String) -> ProgramFault? {
    let inspection = ProgramInspection(arguments, as: user)
    if let cause: String = inspection.refusal ?? inspection.obstacle { return .cannotRun(cause) }
    guard geteuid() != 0, (try? Identity(of: user))?.isOwn == false else { return nil }
    return .cannotRun("batond was not started as root, so it cannot become \(user)")
  }

  /// Nil for an error that says nothing of the program.
  package init?(answer: Errno) {
    switch answer.code {
    case ENOEXEC: self = .cannotRun(answer.detail ?? "")
    case EXDEV: self = .confined(answer.detail ?? "")
    default: return nil
    }
  }

  /// The fault, encoded as the helper's answer.
  package var answer: Errno {
    switch self {
    case .cannotRun(let cause): Errno(code: ENOEXEC, detail: cause)
    case .confined(let cause): Errno(code: EXDEV, detail: cause)
    }
  }
}
