// Finds the scripts that a command runs, in any language, and the scripts that those name in turn.

import Base

/// Reads the scripts of one host.
struct ScriptReader {
  struct Script {
    /// The path as the command or another script names it.
    let path: String
    let text: String
  }

  /// The directory of the host's keepalived.conf, to which its scripts may have been copied too.
  private let folder: String
  private let read: (String) -> String?
  private var known: [String: String?] = [:]
  /// The absolute paths in each script. Thousands of checks may run the same one.
  private var paths: [String: [String]] = [:]

  static let keepalivedFolder: String = "/etc/keepalived/"
  private static let systemFolders: [String] = ["/usr/sbin/", "/usr/bin/", "/sbin/", "/bin/"]
  private static let launchers: Set<String> = ["sh", "bash", "dash", "sudo", "env", "python", "perl", "ruby", "php"]
  /// The limit on the scripts of one command.
  private static let mostScripts: Int = 32

  init(folder: String, read: @escaping (String) -> String?) {
    (self.folder, self.read) = (folder.isEmpty ? "." : folder, read)
  }

  /// The words of a text in any language. Quotes, brackets and operators only separate them.
  static func words(in text: some StringProtocol) -> [String] {
    text.split { !$0.isLetter && !$0.isNumber && !"/._-+@".contains($0) }.map { String($0) }
  }

  /// The scripts that can be read, and whether a script of the user's own cannot.
  mutating func scripts(runBy command: [String]) -> (found: [Script], isIncomplete: Bool) {
    var found: [Script] = []
    var isIncomplete: Bool = false
    var queue: ArraySlice<(words: [String], isCommand: Bool)> = [(command.flatMap { Self.words(in: $0) }, true)]
    while let (words, isCommand) = queue.popFirst() {
      for (index, path) in words.enumerated() where found.count < Self.mostScripts {
        let isRun: Bool = isCommand && (index == 0 || Self.isLauncher(words[index - 1]))
        guard isRun || path.hasPrefix("/"), !path.hasPrefix("-"), !found.contains(where: { $0.path == path }) else {
          continue
        }
        let isNamedAsScript: Bool = path.hasSuffix(".sh") || path.hasSuffix(".py")
        guard let text = content(of: path) else {
          let isOwn: Bool = path.hasPrefix("/") && !(Self.systemFolders + ["/dev/"]).contains { path.hasPrefix($0) }
          isIncomplete = isIncomplete || isCommand && (isNamedAsScript || isRun && isOwn)
          continue
        }
        guard !text.isEmpty, isRun || isNamedAsScript || text.hasPrefix("#!") else { continue }
        found.append(Script(path: path, text: text))
        let named: [String] = paths[path] ?? Self.words(in: text).filter { $0.hasPrefix("/") }.uniqued()
        paths[path] = named
        queue.append((named, false))
      }
    }
    return (found, isIncomplete)
  }

  /// Whether the next word is a program. A version, as in `python3.11`, does not matter.
  private static func isLauncher(_ word: String) -> Bool {
    launchers.contains(String(ShellLine.name(of: word).prefix(while: \.isLetter)))
  }

  /// The text of a file, which is empty for a binary; nil if it is not found.
  private mutating func content(of path: String) -> String? {
    if let text = known[path] { return text }
    // Merely opening a device can have an effect.
    guard !["/dev/", "/proc/", "/sys/"].contains(where: { path.hasPrefix($0) }) else { return nil }
    let name: String = ShellLine.name(of: path)
    let inside: String =
      path.hasPrefix(Self.keepalivedFolder) ? String(path.dropFirst(Self.keepalivedFolder.count)) : name
    let searched: [String] = ["/usr/local/sbin/", "/usr/local/bin/"] + Self.systemFolders
    let copies: [String] = [inside, name].uniqued().map { folder + "/" + $0 }
    var text: String?
    for place in copies + (path.hasPrefix("/") ? [path] : searched.map { $0 + path }) where text == nil {
      text = read(place).map { $0.utf8.contains(0) ? "" : $0 }
    }
    known.updateValue(text, forKey: path)
    return text
  }
}
