// State for the agent's next incarnation, such as terms, maintenance, and the managed VIPs, so that a VIP dropped from
// the configuration meanwhile is still cleaned up.

import Base
import ConfigFile
import Control
import Election
import FoundationEssentials
import Glibc
import Logging
import System

/// The memory between two incarnations of an agent, as a file.
package struct StateFile: Codable, Equatable {
  /// The highest term known of each group, by name.
  var terms: [String: UInt64] = [:]
  /// The last term in which this node was master, by group name.
  var masterTerms: [String: UInt64]?
  /// The manual handovers by which this node has groups, by group name.
  var handovers: [String: Handover]?
  /// The groups that this node has, by name.
  var incumbencies: [String: Incumbency]?
  var isInMaintenance = false
  /// When maintenance ends, by the wall clock: the boot clock does not outlive the host's boot.
  var maintenanceUntil: Timestamp?
  /// How much was left of it when that was written: a wall clock may be wrong, then or at the next start.
  var maintenanceMilliseconds: Int64?
  /// The longest interval by which a node of the cluster was known to live.
  var longestIntervalMicroseconds: Int64?
  /// The addresses of the configuration that was in force.
  package var addresses: [Address] = []
  /// Its routes and rules, as text.
  package var routing: [String] = []
  /// The last agent.
  var agent: Agent?
  /// The servers that an operator keeps without new connections.
  package var drains: [DrainedServer] = []
  /// The nodes on which all had last agreed.
  var voters: [String]?
  /// The past of the databases that groups follow, by group name.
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

  struct Handover: Codable, Hashable {
    var term: UInt64
    var priorities: UInt64
  }

  /// An agent, and the boot of its host: the same file may be on two hosts, of which one is a copy.
  package struct Agent: Codable, Hashable {
    var incarnation: UInt64
    var hostBoot: String
  }

  /// The last agent since this host's boot.
  package var predecessor: UInt64? { agent?.hostBoot == AliveMark.presentBoot ? agent?.incarnation : nil }

  /// The file's name in the state directory.
  static let name = "state.json"

  /// Reads what the last incarnation left; nothing when there was none.
  ///
  /// - Returns: What can be used of it, and the names of the fields that cannot.
  static func load(directory: String) throws(StateFileError) -> (file: StateFile, damaged: [String]) {
    let path = "\(directory)/\(name)"
    let content: FileContent
    do throws(FileError) {
      content = try FileContent(path: path, limit: maximumSize)
    } catch {
      if error.code == ENOENT { return (StateFile(), []) }
      throw .unreadable(path: path, cause: error.message)
    }
    guard let found = read(content.bytes) else { throw .damaged(path: path) }
    return found
  }

  /// The same of a file's content; nil when nothing of it can be used.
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

  /// Each byte of a configuration makes less than eight here.
  private static let maximumSize = ConfigurationText.maximumSize * 8
}

/// A real server that `baton drain` has taken out.
package struct DrainedServer: Codable, Hashable, Sendable {
  package var group: String
  package var service: String
  /// Its address and port.
  package var server: String
  /// When it ends by itself, by the wall clock; nil for never.
  package var until: Timestamp?

  package init(group: String, service: String, server: String, until: Timestamp? = nil) {
    (self.group, self.service, self.server, self.until) = (group, service, server, until)
  }
}

extension StateFile.Address {
  init(_ address: VirtualAddress) {
    self.init(address: "\(address.address)", prefixLength: address.prefixLength, interface: address.interface)
  }
}

extension VirtualAddress {
  /// Nil for one that no file can have got from Baton.
  package init?(_ former: StateFile.Address) {
    guard let address = IPAddress(former.address) else { return nil }
    self.init(address: address, prefixLength: former.prefixLength, interface: former.interface)
  }
}

/// Why the memory could not be read or written.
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
  /// What an earlier incarnation left. A damaged memory is reported and done without, because the address must answer.
  package static func remembered(in directory: String, _ logger: Logger) -> StateFile {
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
