// `[/usr/bin/mysqladmin -pSECRET ping]` lacks its commas, so YAML makes one path of it. Messages must not repeat that path.

import Glibc

package enum ProgramPath {
  /// The path for a message: cut after the program if it is really a command line.
  package static func shown(_ path: String) -> String {
    let program = String(path.prefix { $0 != " " })
    guard program != path, access(path, F_OK) != 0 else { return path }
    return path.contains(" -") || access(program, X_OK) == 0 ? "\(program) …" : path
  }
}
