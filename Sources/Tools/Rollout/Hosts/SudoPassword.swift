// The operator's password for sudo. It goes from the terminal to sudo's standard input, and is nowhere else but in memory.

import CLinux
import Glibc

/// Asks once for all hosts, and again only if a host refuses the answer.
final class SudoPassword {
  private var known: [UInt8]?
  private let ask: (_ prompt: String) -> [UInt8]?

  init(ask: @escaping (_ prompt: String) -> [UInt8]? = SudoPassword.askTerminal) { self.ask = ask }

  /// Nil if the operator gives none.
  func answer(for node: String, wasRefused: Bool) -> [UInt8]? {
    if wasRefused || known == nil {
      known = ask((wasRefused ? "\(node) has refused the password.\n" : "") + "Password for sudo on \(node): ")
    }
    return known
  }

  static var hasTerminal: Bool { close(openTerminal()) == 0 }

  private static func openTerminal() -> Int32 { open("/dev/tty", O_RDWR | O_CLOEXEC) }

  static func askTerminal(_ prompt: String) -> [UInt8]? {
    hide_memory()
    let terminal: Int32 = openTerminal()
    defer { close(terminal) }
    var usual = termios()
    guard tcgetattr(terminal, &usual) == 0 else { return nil }
    // Ctrl-C only ends the line at first, so that the terminal gets its echo back.
    var hidden: termios = usual
    hidden.c_lflag = usual.c_lflag & ~tcflag_t(ECHO | ISIG) | tcflag_t(ICANON)
    withUnsafeMutableBytes(of: &hidden.c_cc) { $0[Int(VEOL)] = $0[Int(VINTR)] }
    guard tcsetattr(terminal, TCSAFLUSH, &hidden) == 0 else { return nil }
    _ = write(terminal, prompt, prompt.utf8.count)
    var line = [UInt8](repeating: 0, count: 4096)
    let count: Int = read(terminal, &line, line.count)
    _ = write(terminal, "\n", 1)
    tcsetattr(terminal, TCSAFLUSH, &usual)
    if count > 0, line[count - 1] == withUnsafeBytes(of: usual.c_cc, { $0[Int(VINTR)] }) { raise(SIGINT) }
    return count > 0 && line[count - 1] == UInt8(ascii: "\n") ? Array(line[..<(count - 1)]) : nil
  }
}
