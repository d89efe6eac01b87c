// `baton status --watch` on a terminal: in place, at any size, and gone without a trace.

import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("The watching screen")
  struct DaemonScreenTests {
    /// A terminal that nobody looks at, with a shell in it.
    private struct Terminal {
      private let server: String

      init(columns: Int, rows: Int) throws {
        server = "baton-\(getpid())-\(columns)"
        _ = try Tool.run([
          "tmux", "-L", server, "-f", "/dev/null", "new-session", "-d", "-x", "\(columns)", "-y", "\(rows)", "sh",
        ])
      }

      func type(_ keys: String...) throws { _ = try Tool.run(["tmux", "-L", server, "send-keys"] + keys) }

      func resize(columns: Int, rows: Int) throws {
        _ = try Tool.run(["tmux", "-L", server, "resize-window", "-x", "\(columns)", "-y", "\(rows)"])
      }

      var lines: [Substring] {
        let text = (try? Tool.run(["tmux", "-L", server, "capture-pane", "-p"])) ?? ""
        return text.split(separator: "\n", omittingEmptySubsequences: false).dropLast()
      }

      func close() { _ = try? Tool.run(["tmux", "-L", server, "kill-server"]) }
    }

    @Test("It fits a small and a large terminal, follows a failover, and leaves no trace")
    func screen() throws {
      try Cluster.settled { pair in
        let terminal = try Terminal(columns: 60, rows: 8)
        defer { terminal.close() }
        let command = [
          BatonTests.programs + "/baton", "status", "--watch", "-v", "--runtime-directory", pair.runtime(of: pair.beta),
        ]
        try terminal.type(command.joined(separator: " "), "Enter")
        try pair.wait(for: "the screen to be cut to its size") {
          terminal.lines.last?.hasSuffix("more lines") ?? false
            && terminal.lines.first?.hasPrefix("Healthy") ?? false
        }
        #expect(terminal.lines.count == 8)

        try terminal.resize(columns: 150, rows: 40)
        try pair.wait(for: "all of it to be there") {
          terminal.lines.contains { $0.hasPrefix("web") && $0.contains("alpha") }
            && !terminal.lines.contains { $0.hasSuffix("more lines") }
        }
        try pair.end(pair.alpha, by: SIGKILL)
        try pair.wait(for: "the new master") {
          terminal.lines.contains { $0.hasPrefix("web") && $0.dropFirst(3).drop { $0 == " " }.hasPrefix("beta") }
        }
        // Nothing of the longer picture before is left between the lines.
        #expect(terminal.lines.filter { $0.hasPrefix("GROUP") }.count == 1)

        try terminal.type("C-c")
        try terminal.type("echo left with $?", "Enter")
        // Behind the prompt, where the program ended after that was typed.
        try pair.wait(for: "the shell") { terminal.lines.contains { $0.hasSuffix("left with 0") } }
        #expect(!terminal.lines.contains { $0.hasPrefix("GROUP") })
      }
    }
  }
}
