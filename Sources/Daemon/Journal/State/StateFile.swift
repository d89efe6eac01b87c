// State for the agent's next incarnation, such as terms, maintenance, and the managed VIPs, so that a VIP dropped from
// the configuration meanwhile is still cleaned up.

import Base
import ConfigFile
import Control
import Election
import FoundationEssentials
import Glibc
import Logging
import Settings
import System

/// The state that survives a restart of the agent.
package struct StateFile: Codable, Equatable {
  /// The highest term known of each group, by name.
  var terms: [String: UInt64] = [:]
  /// The last term in which this node was master, by group name.
  var masterTerms: [String: UInt64]?
  /// The manual handovers that have made this node master, by group name.
  var handovers: [String: OwnerRecord.ManualHandover]?
  /// The manual handovers that a stop of this node has suspended, by group name.
  var suspendedHandovers: [String: StoredSuspension]?
  /// The groups of which this node is master, by name.
  var incumbencies: [String: OwnerRecord.Service]?
  /// The ID of the peer that owns a group, by group name.
  var owners: [String: UInt32]?
  /// The hash of a `master` hook that need not run again after a kill of the agent, by group name.
  var masterHooks: [String: UInt64]?
  /// The names of the probes whose failure all nodes share, by group name.
  var sharedFailures: [String: [String]]?
  var isInMaintenance = false
  /// When maintenance ends, by the wall clock: the boot clock does not outlive the host's boot.
  var maintenanceUntil: Timestamp?
  /// The remaining maintenance time when the file was written. It caps the end time in case the wall clock is wrong.
  var maintenanceMilliseconds: Int64?
  /// The longest heartbeat interval that any node of the cluster was known to use.
  var longestIntervalMicroseconds: Int64?
  /// The addresses of the configuration that was in force.
  package var addresses: [Address] = []
  /// The routes and rules of that configuration, as text.
  package var routing: [String] = []
  /// The agent that last ran with this file.
  var agent: Agent?
  /// The real servers that `baton drain` has taken out of rotation.
  package var drains: [DrainedServer] = []
  /// The last list of voters on which all nodes agreed.
  var voters: [String]?
  var configurations: FileHistory?
  /// The history of the database roles that groups follow, by group name.
  var roles: [String: StoredRole]?
  /// The `handover-only` lists in force, by group name.
  var handoverOnly: [String: StoredHandoverOnlyList]?
  /// When each node was last master, by group name.
  var lastServed: [String: LastServed.Entry]?

  package struct Address: Codable, Hashable {
    package var address: String
    package var prefixLength: Int
    package var interface: String
  }

  /// Identifies a run of the agent. The boot ID tells whether the file comes from another boot or a cloned host.
  package struct Agent: Codable, Hashable {
    var incarnation: UInt64
    var hostBoot: String
  }

  /// The incarnation of the previous agent; nil if it ran before this boot or on another host.
  package var predecessor: UInt64? { agent?.hostBoot == AliveMark.presentBoot ? agent?.incarnation : nil }

  /// The file's name in the state directory.
  static let name = "state.json"

  /// Reads the state file, or returns an empty state if there is none.
  ///
  /// - Returns: The usable state, and the names of the damaged fields.
  static func load(directory: String) throws(StateFileError) -> (file: StateFile, damaged: [String]) {
    let path = "\(directory)/\(name)"
    let content: FileContent
    do throws(FileError) {
      content = try FileContent(ownPath: path, limit: maximumSize)
    } catch {
      if error.code == ENOENT { return (StateFile(), []) }
      throw .unreadable(path: path, cause: error.message)
    }
    guard let found = read(content.bytes) else { throw .damaged(path: path) }
    return found
  }

  /// Decodes a state file's content; nil if none of it is usable.
  package static func read(_ bytes: [UInt8]) -> (file: StateFile, damaged: [String])? {
    (try? JSONDecoder().decode(TolerantStateFile.self, from: Data(bytes))).map { ($0.file, $0.damaged) }
  }

  /// Writes the file so that a crash leaves the old or the new one, never a mixture.
  func save(directory: String) throws(StateFileError) {
    let path = "\(directory)/\(Self.name)"
    guard let data = try? JSONEncoder().encode(self) else { throw .damaged(path: path) }
    do throws(SystemError) {
      try WholeFile.replace(path, with: data, permissions: 0o600, isDurable: true)
    } catch {
      throw .system(error)
    }
  }

  /// The state needs less than eight bytes for each byte of the configuration.
  private static let maximumSize = ConfigurationText.maximumSize * 8
}

/// A real server that `baton drain` has taken out. It stays listed after the drain, since another node may have missed the end.
package struct DrainedServer: Codable, Hashable, Sendable {
  package var group: String
  package var service: String
  /// Its address and port.
  package var server: String
  /// When the drain ends, by the wall clock; nil if it is indefinite.
  package var until: Timestamp?
  /// Orders the commands of all nodes; nil in a file of 0.5.0 or earlier.
  package var revision: UInt64?

  package init(group: String, service: String, server: String, until: Timestamp? = nil, revision: UInt64? = nil) {
    (self.group, self.service, self.server, self.until) = (group, service, server, until)
    self.revision = revision
  }
}

extension StateFile.Address {
  init(_ address: VirtualAddress) {
    self.init(address: "\(address.address)", prefixLength: address.prefixLength, interface: address.interface)
  }
}

extension VirtualAddress {
  /// Nil if the stored address is not valid.
  package init?(_ former: StateFile.Address) {
    guard let address = IPAddress(former.address) else { return nil }
    self.init(address: address, prefixLength: former.prefixLength, interface: former.interface)
  }
}

/// Why the state file could not be read or written.
enum StateFileError: Error, CustomStringConvertible {
  case system(SystemError)
  case unreadable(path: String, cause: String)
  case damaged(path: String)

  var description: String {
    switch self {
    case .system(let error): error.description
    case .unreadable(let path, let cause): "read \(path): \(cause); what it held (terms, maintenance) is lost"
    case .damaged(let path): "\(path) is damaged; what it held (terms, maintenance) is lost"
    }
  }
}

extension StateFile {
  /// Loads the previous agent's state, allowing for a write that it could not finish.
  package static func remembered(in directory: String, after order: WriteOrder, _ logger: Logger) -> StateFile {
    // This comes first, since the write may finish right after the file was read.
    let isBehind: Bool = order.isBehind
    if isBehind {
      logger.warning("a write of the previous run still hangs; \(directory)/\(name) may lack its last changes")
    }
    var file: StateFile = usable(in: directory, logger)
    guard isBehind || refusesWrites(directory) else { return file }
    // That agent may have acknowledged a longer timeout than the file has, and a dead master may still hold such a lease.
    let longest: Duration = Timing(interval: .zero, timeout: AdaptiveTimeout.longest).interval
    file.longestIntervalMicroseconds = max(file.longestIntervalMicroseconds ?? 0, longest.nanoseconds / 1000)
    return file
  }

  /// Whether a directory is read-only or its disk is full. Trying a write instead could hang.
  private static func refusesWrites(_ directory: String) -> Bool {
    var disk = statvfs()
    // A file system without a limit reports no blocks at all.
    return access(directory, W_OK) != 0 || statvfs(directory, &disk) == 0 && disk.f_blocks > 0 && disk.f_bavail == 0
  }

  /// A damaged file is logged and ignored, so that it cannot keep the VIPs down.
  private static func usable(in directory: String, _ logger: Logger) -> StateFile {
    do throws(StateFileError) {
      let (file, damaged) = try load(directory: directory)
      if !damaged.isEmpty {
        let fields = damaged.prefix(8).joined(separator: ", ") + (damaged.count > 8 ? ", …" : "")
        logger.warning("\(directory)/\(name) is partly damaged; ignoring: \(fields)")
      }
      return file
    } catch {
      logger.error("\(error)")
      return StateFile()
    }
  }
}
