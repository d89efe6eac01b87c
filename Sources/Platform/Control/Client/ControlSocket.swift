// Where the control socket is: `control.sock` in the runtime directory, which both programs find the same way.

import Glibc
import System

/// The control socket's place in the file system.
package enum ControlSocket {
  /// Where a daemon keeps its runtime files unless told otherwise.
  package static let defaultRuntimeDirectory = "/run/baton"
  /// The environment variable that names another runtime directory.
  package static let environmentVariable = "BATON_RUNTIME_DIRECTORY"
  /// The most bytes that a path of a Unix socket may have (unix(7): 108, one of them the final zero).
  package static let maximumPathLength = 107

  /// The runtime directory: the option if given, else the environment, else the default.
  package static func runtimeDirectory(option: String?) -> String {
    if let option { return option }
    if let value = getenv(environmentVariable) {
      let directory = String(cString: value)
      if !directory.isEmpty { return directory }
    }
    return defaultRuntimeDirectory
  }

  /// Where the command line looks for a daemon: where one would be, or else at the witness on this host, if it votes in one
  /// cluster only.
  package static func clientDirectory(option: String?) -> String {
    let usual: String = runtimeDirectory(option: option)
    guard option == nil, usual == defaultRuntimeDirectory, !exists(path(in: usual)), !exists(usual + "/batond.pid")
    else { return usual }
    return clusterDirectories(in: witnessDirectory).count == 1 ? witnessDirectory : usual
  }

  /// The socket that stands for an expected one. A witness has one for each cluster, and the first answers for the host. It
  /// does not answer for a host that is configured to serve, whose silence must show.
  package static func locate(_ socket: String) -> String {
    let ofWitness: String = path(in: witnessDirectory)
    if socket == ofWitness { return clusterDirectories(in: witnessDirectory).first.map { path(in: $0) } ?? socket }
    guard socket == path(in: defaultRuntimeDirectory), !exists(socket), !exists(UsualPaths.configuration) else {
      return socket
    }
    let isConfigured: Bool = !Directories.names(in: UsualPaths.witness).isEmpty
    // Without its unit, a witness has the default directory.
    let running: [String] =
      clusterDirectories(in: witnessDirectory) + (isConfigured ? clusterDirectories(in: defaultRuntimeDirectory) : [])
    return running.first.map { path(in: $0) } ?? (isConfigured ? ofWitness : socket)
  }

  /// The runtime directories of the clusters in which a witness votes, in alphabetical order.
  package static func clusterDirectories(in parent: String) -> [String] {
    Directories.names(in: parent).sorted().map { "\(parent)/\($0)" }.filter { exists(path(in: $0)) }
  }

  private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  /// Where a witness has a runtime directory for each of its clusters.
  package static let witnessDirectory = "/run/baton-witness"

  /// The socket in a runtime directory.
  package static func path(in runtimeDirectory: String) -> String {
    runtimeDirectory.hasSuffix("/") ? runtimeDirectory + "control.sock" : runtimeDirectory + "/control.sock"
  }

  /// Calls `body` with the address of a Unix socket; nil when the path is too long for one.
  package static func withAddress<Result>(
    of path: String,
    _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
  ) -> Result? {
    let bytes = Array(path.utf8)
    guard bytes.count <= maximumPathLength else { return nil }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
    return withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        body($0, socklen_t(MemoryLayout<sockaddr_un>.size))
      }
    }
  }
}
