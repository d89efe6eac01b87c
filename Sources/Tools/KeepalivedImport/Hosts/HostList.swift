// Works out the hosts' names and peer addresses. keepalived needs neither, so most files omit one or the other.

import Base

/// A host as the user names it: `--node lb1=192.0.2.11`.
package struct GivenNode: Hashable, Sendable {
  package let name: String
  package let address: IPAddress

  package init(name: String, address: IPAddress) {
    (self.name, self.address) = (name, address)
  }
}

struct ImportedHost {
  /// Empty while unknown.
  var name: String
  /// One for each path, in the same order on all hosts.
  var addresses: [IPAddress]
  /// The host's local address, if it is behind NAT.
  var bind: IPAddress?
  /// Nil if the host is known only from other hosts' files or from `--node`.
  var file: HostFile?

  func interface(of instance: Instance) -> String { instance.device(default: file?.defaultInterface) }
}

/// Puts the hosts together from their files and from what the user says.
struct HostList {
  private(set) var hosts: [ImportedHost] = []
  private(set) var findings: [Finding] = []
  private let files: [HostFile]

  init(files: [HostFile], given: [GivenNode]) {
    self.files = files
    let others = findAddresses(given)
    findNames()
    checkPeers(with: others)
    hosts += others.map { ImportedHost(name: $0.name, addresses: [$0.address]) }
    alignPaths()
    translateAddresses()
    checkCompleteness()
  }

  private mutating func mistake(_ place: FileLine?, _ text: String, _ advice: String) {
    findings.append(Finding(.mistake, at: place, text, advice: advice))
  }

  // MARK: Addresses

  /// - Returns: The given hosts that have no file.
  private mutating func findAddresses(_ given: [GivenNode]) -> [GivenNode] {
    let own = files.indices.map(ownAddresses)
    var rest = given
    var matches: [Int: GivenNode] = [:]
    let rules: [(Int, GivenNode) -> Bool] = [
      { own[$0].contains($1.address) },
      { [files] in HostNames.candidates(of: files[$0]).contains($1.name.lowercased()) },
      // Match the remaining hosts to the files in order, unless a file contradicts that. A file that names only its own
      // host is skipped: the remaining hosts may have no files.
      { [files] in !files[$0].peers.contains($1.address) && (own[$0].isEmpty || !files[$0].peers.isEmpty) },
    ]
    for fits in rules {
      for index in files.indices where matches[index] == nil {
        guard let found = rest.firstIndex(where: { fits(index, $0) }) else { continue }
        matches[index] = rest.remove(at: found)
      }
    }
    hosts = files.indices.map { index in
      let match = matches[index]
      let addresses = match.map { own[index].contains($0.address) ? own[index] : [$0.address] } ?? own[index]
      return ImportedHost(name: match?.name ?? "", addresses: addresses, file: files[index])
    }
    return rest
  }

  /// The addresses that a file states for its own host, or else those that the other files' peer lists imply.
  private func ownAddresses(_ index: Int) -> [IPAddress] {
    let file = files[index]
    guard file.ownAddresses.isEmpty else { return file.ownAddresses }
    let others = files.indices.filter { $0 != index }.map { files[$0] }
    let meant = Set(others.flatMap(\.peers)).subtracting(file.peers).subtracting(others.flatMap(\.ownAddresses))
    return meant.count == 1 ? Array(meant) : []
  }

  /// The n-th addresses of all hosts are a path.
  private mutating func alignPaths() {
    let families = Set(hosts.map { $0.addresses.map(\.family) })
    guard families.count > 1 else { return }
    for index in hosts.indices { hosts[index].addresses = Array(hosts[index].addresses.prefix(1)) }
  }

  /// Detects NAT in a pair, where a host's peer knows it by another address than its own file does.
  private mutating func translateAddresses() {
    guard hosts.count == 2 else { return }
    for (index, other) in [(0, 1), (1, 0)] {
      guard let peers = hosts[other].file?.peers, peers.count == 1, let seen = peers.first,
        let own = hosts[index].addresses.first, hosts[index].addresses.count == 1,
        // The user may prefer another address to that of the file.
        let file = hosts[index].file, file.ownAddresses.contains(own), !file.ownAddresses.contains(seen),
        !hosts[other].addresses.contains(seen)
      else { continue }
      hosts[index].addresses = [seen]
      hosts[index].bind = own
    }
  }

  /// Every peer in a file must be a host.
  private mutating func checkPeers(with others: [GivenNode]) {
    let known = Set(hosts.flatMap(\.addresses) + files.flatMap(\.ownAddresses) + others.map(\.address))
    let peers = files.flatMap { file in
      file.instances.flatMap { instance in instance.peers.map { ($0, instance.place) } }
    }
    var unknown = Dictionary(peers.filter { !known.contains($0.0) }, uniquingKeysWith: { first, _ in first })
    // Behind NAT, each host of a pair knows the other by an address that is not in the other's file.
    if files.count == 2, unknown.count <= 2, files.allSatisfy({ $0.peers.count == 1 && !$0.ownAddresses.isEmpty }) {
      unknown = [:]
    }
    for (address, place) in unknown.sorted(by: { $0.key < $1.key }) {
      mistake(
        place,
        "`unicast_peer` names \(address), and no file says which host that is",
        "import its file, too, or add `--node NAME=\(address)` with the host's name"
      )
    }
  }

  // MARK: Names

  private mutating func findNames() {
    let unnamed = hosts.indices.filter { hosts[$0].name.isEmpty }
    guard !unnamed.isEmpty else { return }
    let taken = Set(hosts.map(\.name))
    // With a single file, neither its name nor its folder is a hint of the host name.
    for (rank, source) in HostNames.sources.enumerated() where files.count > 1 || rank < HostNames.firstGuess {
      let names = unnamed.compactMap { hosts[$0].file.flatMap(source) }
      guard names.count == unnamed.count, Set(names).count == names.count, taken.isDisjoint(with: names) else {
        continue
      }
      for (index, name) in zip(unnamed, names) { hosts[index].name = name }
      if rank >= HostNames.firstGuess { noteGuess(names) }
      return
    }
  }

  private mutating func noteGuess(_ names: [String]) {
    findings.append(
      Finding(
        .warning,
        at: nil,
        "the hosts are called \(names.joined(separator: ", ")) after their files",
        advice:
          "Baton knows a host by what `hostname` prints there; if that is something else, use `--node NAME=ADDRESS`"
      )
    )
  }

  private mutating func checkCompleteness() {
    for host in hosts where host.name.isEmpty || host.addresses.isEmpty {
      let path = host.file?.path ?? ""
      let name = host.name.isEmpty ? "NAME" : host.name
      let address = host.addresses.first.map { "\($0)" } ?? "ADDRESS"
      let lacks = host.name.isEmpty ? host.addresses.isEmpty ? "name and address" : "name" : "address"
      mistake(
        host.file?.instances.first?.place,
        "\(quoted(path)) does not say its host's \(lacks)",
        "add `--node \(name)=\(address)`"
      )
    }
    // Placeholders make missing names easy to find in the output.
    for index in hosts.indices where hosts[index].name.isEmpty { hosts[index].name = "NAME-\(index + 1)" }
    if hosts.count < 2 {
      mistake(
        hosts.first?.file?.instances.first?.place,
        "the other host is missing: nothing here says its name and address",
        "import the files of all hosts at once, or add `--node NAME=ADDRESS` for the other one"
      )
    }
  }
}

extension HostFile {
  /// The distinct addresses that the file states for its own host.
  var ownAddresses: [IPAddress] { instances.compactMap(\.ownAddress).uniqued() }

  /// The other hosts. Some people list their own one as well.
  var peers: [IPAddress] {
    let own = Set<IPAddress>(ownAddresses)
    return instances.flatMap(\.peers).uniqued().filter { !own.contains($0) }
  }
}
