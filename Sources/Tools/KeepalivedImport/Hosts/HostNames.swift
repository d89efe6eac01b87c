// Baton knows a host by its host name, and keepalived by none. People name the files or folders after the hosts, or
// write the name into `router_id`.

import Base

enum HostNames {
  /// Where a name may be, the best place first.
  static let sources: [@Sendable (HostFile) -> String?] = [
    { $0.identity.flatMap { PlainName.make(of: $0, else: "") == $0 ? $0 : nil } },
    { usable($0.routerID) },
    { usable(folder(of: $0.path)) },
    { usable(stem(of: $0.path)) },
  ]

  /// From this place on, a name may as well mean something else.
  static let firstGuess = 2

  /// All names that a file's host may have, in small letters.
  static func candidates(of file: HostFile) -> Set<String> {
    Set(sources.compactMap { $0(file)?.lowercased() })
  }

  /// The text, if a host can be called so. This leaves out `LVS_DEVEL` and its like, which come with the examples.
  private static func usable(_ text: String?) -> String? {
    guard let text, (1...63).contains(text.utf8.count), IPAddress(text) == nil, text.contains(where: \.isLetter),
      text.first != "-", text.first != ".", !common.contains(text.lowercased()),
      text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == ".") })
    else { return nil }
    return text
  }

  /// Folders and files that are called so on every host.
  private static let common: Set<String> = [
    "keepalived", "etc", "conf", "conf.d", "config", "configs", "files", "templates", "localhost", "usr", "local",
    "src",
  ]

  /// The folder that the file, or its folder `keepalived`, is in.
  private static func folder(of path: String) -> String? {
    path.split(separator: "/").dropLast().map(String.init).last {
      !common.contains($0.lowercased()) && $0 != "." && $0 != ".."
    }
  }

  /// `keepalived-lb1.conf` and `keepalived.conf.lb1` are about lb1.
  private static func stem(of path: String) -> String {
    let name = path.split(separator: "/").last ?? ""
    let parts = name.split { $0 == "." || $0 == "_" || $0 == "-" }
    return parts.filter { !["keepalived", "conf", "cfg", "txt", "j2"].contains($0.lowercased()) }.joined(separator: "-")
  }
}
