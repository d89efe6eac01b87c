// The helper does only what root has configured. It reads the file itself, and does not trust the agent's account.
//
// An agent goes on with the configuration that it has read until it is told to read it again. So what was allowed once
// stays allowed for as long as this helper runs.

import Base
import ConfigFile
import Glibc
import Health
import Settings
import Synchronization
import System

/// What may be asked of the helper. Any thread may use it.
final class Allowlist: Sendable {
  fileprivate struct Names {
    /// The configuration as it was last read.
    var version: [Int] = []
    /// Why nothing of that can be trusted.
    var refusal: String?
    /// User and arguments of each program.
    var programs = ExactSet()
    /// The programs that were named while only root could change the file.
    var vouched = ExactSet()
    /// Files of the agent, and those that a prober needs.
    var files = ExactSet()
    var probeFiles = ExactSet()
    /// Paths whose content no probe needs, such as that of a `disk` probe.
    var places = ExactSet()
    var sockets = ExactSet()
    var group: String?
  }

  private let path: String
  private let names = Mutex(Names())

  /// - Parameter path: The configuration file.
  init(configuration path: String) { self.path = path }

  /// Says why a request is refused.
  ///
  /// - Parameter isProber: Whether a prober asks, which may do less.
  func check(_ request: HelperRequest, isProber: Bool = false) throws(Errno) {
    try names.withLock { names throws(Errno) in
      if allows(request, isProber, names) { return }
      read(&names)
      if allows(request, isProber, names) { return }
      throw Errno(code: EPERM, detail: names.refusal ?? "\(path) does not allow it")
    }
  }

  /// Why the configuration does not let an allowed program leave the sandbox; nil if it does.
  func doubt(about arguments: [String], as user: String) -> String? {
    if let weakness { return "\(weakness); \(FileAdvice.remedy(for: weakness, among: [], of: .file))" }
    return names.withLock { (names) -> String? in
      if !names.vouched.contains([user] + arguments) { read(&names) }
      return names.vouched.contains([user] + arguments)
        ? nil : "\(path) named it only while others could modify that file"
    }
  }

  private var weakness: PathWalk.Weakness? {
    (try? PathWalk(to: path))?.weaknesses(trusting: HelperLink.trustedUsers).first
  }

  private func allows(_ request: HelperRequest, _ isProber: Bool, _ names: Names) -> Bool {
    switch request {
    case .open(let file): names.probeFiles.contains(path: file) || !isProber && names.files.contains(path: file)
    case .look(let file): allows(.open(file), isProber, names) || !isProber && names.places.contains(path: file)
    case .connect(let socket): names.sockets.contains(path: socket)
    // Any other variable could change what a program of root does.
    case .run(let arguments, let user, let variables):
      !isProber && names.programs.contains([user] + arguments)
        && variables.allSatisfy { $0.utf8.starts(with: "BATON_".utf8) }
    case .test(let arguments, let user): !isProber && names.programs.contains([user] + arguments)
    case .share(_, let group):
      !isProber && names.group.flatMap { (try? GroupDatabase(path: GroupDatabase.systemPath))?.id(of: $0) } == group
    case .prober, .speaker, .raise, .leave, .ping: !isProber
    }
  }

  /// Adds what the file names now, if it has changed.
  private func read(_ names: inout Names) {
    var status = stat()
    stat(path, &status)
    let isSafe: Bool = weakness == nil
    var version: [Int] = [Int(status.st_ino), status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec]
    // A refused file is read again every second: the remedy may be a chmod of another file.
    version += [isSafe ? 1 : 0, names.refusal == nil ? 0 : time(nil)]
    guard version != names.version else { return }
    names.version = version
    names.files.insert(paths: [path])
    do throws(ConfigurationErrors) {
      let configuration = try load()
      let mistakes = HostFiles.check(configuration, at: path).filter { $0.severity != .warning }
      names.refusal = mistakes.first.map { "\($0)" }
      if mistakes.isEmpty { names.add(configuration, isSafe: isSafe) }
    } catch {
      names.refusal = error.withoutValues.diagnostics.first.map { "\($0)" }
    }
  }

  /// A host without its name yet has the files of any other.
  private func load() throws(ConfigurationErrors) -> NodeConfiguration {
    do throws(ConfigurationErrors) {
      return try HelperFiles.configuration(at: path, hostName: HostName.current)
    } catch {
      guard let node = error.awaitedNames.first else { throw error }
      return try HelperFiles.configuration(at: path, hostName: node)
    }
  }
}

extension Allowlist.Names {
  fileprivate mutating func add(_ configuration: NodeConfiguration, isSafe: Bool) {
    files.insert(paths: [configuration.keyFile] + configuration.bgpPasswordFiles)
    if let file: String = configuration.actionTokenFile { files.insert(paths: [file]) }
    group = configuration.controlGroup
    probeFiles.insert(paths: configuration.etcd?.tls?.files ?? [])
    for program in configuration.programs {
      for line in program.commandLines {
        programs.insert([program.user] + line)
        if isSafe { vouched.insert([program.user] + line) }
      }
    }
    for probe in configuration.settings.groups.flatMap(\.allProbes) {
      probeFiles.insert(paths: probe.kind.files)
      places.insert(paths: probe.kind.watchedFiles)
      if probe.kind.readsWatchedFile { files.insert(paths: probe.kind.watchedFiles) }
      if let socket = probe.kind.socket { sockets.insert(paths: [socket]) }
    }
  }
}
