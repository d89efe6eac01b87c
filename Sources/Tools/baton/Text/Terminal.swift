// Standard output as it is: a terminal with a width and colours, or a pipe that wants plain text.

import Base
import Glibc
import System

/// What standard output can show.
enum Terminal {
  /// Whether standard output is a terminal.
  static var isInteractive: Bool { isatty(STDOUT_FILENO) == 1 }

  /// Colour on a terminal, unless NO_COLOR is set (no-color.org) or the terminal is dumb; the width of a terminal.
  static var canvas: Canvas {
    guard isInteractive else { return Canvas() }
    let isDumb = environment("TERM").map { $0 == "dumb" } ?? true
    return Canvas(isColoured: environment("NO_COLOR") == nil && !isDumb, width: size()?.columns)
  }

  /// Rows and columns; nil when they cannot be told.
  static func size(of descriptor: Int32 = STDOUT_FILENO) -> (rows: Int, columns: Int)? {
    var size = winsize()
    guard ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else { return nil }
    return (Int(size.ws_row), Int(size.ws_col))
  }

  /// Writes all of `text` to standard output at once, unbuffered, so that a follower sees each line as it happens.
  /// Control characters are escaped, but for line ends and the styles of `canvas`.
  static func write(_ text: String) {
    write(canvas.printable(painted: text), to: STDOUT_FILENO)
  }

  /// Like `write`, for sentences and tables, which are broken to the width of a terminal. What a program reads or a
  /// user pastes as a whole goes through `write`.
  static func say(_ text: String) { write(canvas.wrap(text)) }

  /// Writes a complaint and what to do about it to standard error.
  static func complain(_ message: String, hint: String? = nil) {
    let lines: [String] = ["baton: \(message)"] + (hint.map { ["hint: \($0)"] } ?? [])
    complain(lines.map(Canvas(width: size(of: STDERR_FILENO)?.columns).wrap))
  }

  /// Writes lines that say themselves what they are about to standard error.
  static func complain(_ lines: [String]) {
    write(printable(lines.map { $0 + "\n" }.joined(), keepingLines: true), to: STDERR_FILENO)
  }

  fileprivate static func write(_ text: String, to descriptor: Int32) {
    var rest = Array(text.utf8)[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
      if count > 0 {
        rest = rest.dropFirst(count)
      } else if errno != EINTR {
        // EPIPE means that the reader has had enough, and a failure on standard error cannot be reported.
        guard descriptor == STDOUT_FILENO, errno != EPIPE else { return }
        complain("\(SystemError.last("write to standard output"))")
        exit(Exit.failed.rawValue)
      }
    }
  }

  private static func environment(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
  }
}

/// A full-screen view that is redrawn in place, and is left as it was found on Ctrl-C.
enum Screen {
  /// Switches to the alternate screen and hides the cursor (xterm's 1049, DEC's 25); call `end` when done.
  static func begin() {
    leaveOnInterrupt { _ in
      Screen.end()
      _exit(0)
    }
    Terminal.write("\u{1b}[?1049h\u{1b}[?25l", to: STDOUT_FILENO)
  }

  /// Puts the former screen back. A signal handler calls it: only what is safe there (signal-safety(7)), no allocation.
  static func end() {
    // It is wiped first: where the window has grown meanwhile, some terminals leave a part of it behind.
    let sequence: StaticString = "\u{1b}[H\u{1b}[J\u{1b}[?25h\u{1b}[?1049l"
    _ = Glibc.write(STDOUT_FILENO, sequence.utf8Start, sequence.utf8CodeUnitCount)
  }

  /// Shows `text`, which ends with a line end, from the top: as many of its lines as fit.
  static func show(_ text: String) {
    let canvas: Canvas = Terminal.canvas
    let (rows, columns): (Int, Int) = Terminal.size() ?? (.max, .max)
    let lines: [Substring] = canvas.printable(painted: canvas.wrap(text)).split(
      separator: "\n",
      omittingEmptySubsequences: false
    )
    var (picture, used): (String, Int) = ("\u{1b}[H", 0)
    for (index, line) in lines.dropLast().enumerated() {
      // The terminal continues a word that is longer than a row in the next one.
      let length: Int = unpainted(line).count
      used += max(length - 1, 0) / columns + 1
      guard used < rows else {
        picture += "\u{1b}[0m… \(lines.count - 1 - index) more lines"
        break
      }
      // In a full row the cursor rests on the last character, which erasing would take away.
      picture += line + (length > 0 && length % columns == 0 ? "\r\n" : "\u{1b}[K\r\n")
    }
    Terminal.write(picture + "\u{1b}[J", to: STDOUT_FILENO)
  }
}

/// Makes Ctrl-C and SIGTERM end the program with success: that is how a stream is meant to end.
func leaveOnInterrupt(_ handler: @escaping @convention(c) (Int32) -> Void = { _ in _exit(0) }) {
  for signal in [SIGINT, SIGTERM] {
    var action = sigaction()
    action.__sigaction_handler.sa_handler = handler
    sigaction(signal, &action, nil)
  }
}
