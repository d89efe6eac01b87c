// The locks that keep daemons on one host apart. The kernel releases them when the process ends, however that happens.

import Base
import Election
import Glibc
import LinuxNetwork
import Logging
import Settings
import System

/// Why a daemon cannot start alongside another one.
enum InstanceLockError: Error, CustomStringConvertible {
  /// Another daemon takes part in the same cluster here.
  case sameCluster(String, process: pid_t)
  /// Another daemon keeps its state in the same directory.
  case sameStateDirectory(String)
  /// Another daemon guards one of the addresses.
  case sameAddress(OtherGates.Conflict)
  case system(SystemError)

  /// Whether the error may go away when the other daemon exits.
  var mayPass: Bool {
    switch self {
    case .sameCluster, .sameStateDirectory: true
    case .sameAddress, .system: false
    }
  }

  var description: String {
    switch self {
    case .sameCluster(let cluster, let process):
      "another batond\(process == 0 ? "" : " (process \(process))") is running for cluster \(cluster) on this host: "
        + "stop it, or give "
        + "the clusters different names"
    case .sameStateDirectory(let directory):
      "another batond keeps its state in \(directory): give this one a --state-directory of its own"
    case .sameAddress(let conflict): "\(conflict)"
    case .system(let error): "\(error)"
    }
  }
}

/// An exclusive lock on the cluster's name and the state directory, against all other daemons on this host.
struct InstanceLock: ~Copyable {
  private let name: ExclusiveName?
  private let directory: OwnedDescriptor

  /// How long a predecessor may take to end. A service manager that killed it does not always wait for it.
  static let timeout: Duration = .seconds(2)

  /// Takes both locks, waiting for an exiting predecessor if needed. A failure leaves the host untouched.
  ///
  /// - Parameter makeDirectories: Creates the daemon's directories if needed.
  init(_ settings: ClusterSettings, stateDirectory: String, _ logger: Logger, makeDirectories: () throws -> Void) throws
  {
    let deadline = BootClock.now + Self.timeout
    // The name is locked first, so that the directories of another running daemon, and their owner, stay untouched.
    var holder: pid_t?
    let name = try Self.retry(until: deadline, while: \.mayPass) { () throws(InstanceLockError) in
      try Self.take(settings, &holder, logger)
    }
    try makeDirectories()
    let directory = try Self.retry(until: deadline, while: \.mayPass) { () throws(InstanceLockError) in
      try Self.lock(stateDirectory)
    }
    try Self.checkAddresses(of: settings)
    self.directory = directory
    self.name = name
  }

  /// Retries `take` until the deadline while another daemon holds the resource.
  ///
  /// - Parameter mayPass: Whether an error may go away when the other daemon exits.
  static func retry<Lock: ~Copyable, Failure: Error>(
    until deadline: Instant,
    while mayPass: (Failure) -> Bool,
    _ take: () throws(Failure) -> Lock
  ) throws(Failure) -> Lock {
    while true {
      do throws(Failure) {
        return try take()
      } catch {
        guard mayPass(error), BootClock.now < deadline else { throw error }
        usleep(10_000)
      }
    }
  }

  /// Binds ports, retrying on EADDRINUSE: a previous daemon keeps its ports until it exits, even after it has unlocked.
  static func bind<Sockets, Failure: Error>(
    _ cause: (Failure) -> SystemError,
    _ open: () throws(Failure) -> Sockets
  ) throws(Failure) -> Sockets {
    try retry(until: BootClock.now + timeout, while: { cause($0).code == EADDRINUSE }, open)
  }

  /// - Parameter holder: Caches the process that holds the name, since each query costs that process resources.
  private static func take(
    _ settings: ClusterSettings,
    _ holder: inout pid_t?,
    _ logger: Logger
  ) throws(InstanceLockError) -> ExclusiveName? {
    do throws(Errno) {
      return try ExclusiveName(settings.gateName)
    } catch {
      if holder == nil {
        // If the heartbeat port is taken too, assume that the holder is a daemon: this one could not start anyway.
        let sockets = (try? Listener.all(on: settings.port, .udp)) ?? []
        let isPortTaken = settings.node.boundAddresses.contains { address in sockets.contains { $0.serves(address) } }
        holder = ExclusiveName.trustedHolder(of: settings.gateName) ?? (isPortTaken ? 0 : nil)
      }
      if let holder { throw .sameCluster(settings.cluster, process: holder) }
      // Any local user can take the name, so an untrusted holder must not keep this daemon from serving its VIPs.
      logger.warning(
        "cannot tell whether another batond is running for cluster \(settings.cluster) on this host: \(error)"
      )
      return nil
    }
  }

  /// Throws when another daemon on this host guards one of the addresses.
  static func checkAddresses(of settings: ClusterSettings) throws(InstanceLockError) {
    guard settings.isGated, let gate = try? LeaseGate(name: settings.gateName) else { return }
    var others = OtherGates(gate)
    do throws(OtherGates.Conflict) {
      try others.check(settings.guardedAddresses.all)
    } catch {
      throw .sameAddress(error)
    }
  }

  private static func lock(_ directory: String) throws(InstanceLockError) -> OwnedDescriptor {
    let number = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard number >= 0 else { throw .system(.last("open \(directory)")) }
    let descriptor = OwnedDescriptor(owning: number)
    guard flock(number, LOCK_EX | LOCK_NB) == 0 else {
      throw errno == EWOULDBLOCK ? .sameStateDirectory(directory) : .system(.last("lock \(directory)"))
    }
    return descriptor
  }
}
