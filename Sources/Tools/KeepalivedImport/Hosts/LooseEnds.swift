// Finds dangling references and duplicate list entries in a host's file.

import Base

/// The findings about undefined names and duplicates in one file.
struct LooseEnds {
  private(set) var findings: [Finding] = []

  /// - Parameter statements: Those outside of all blocks, from which `file` was read.
  init(in file: HostFile, _ statements: [Statement]) {
    var names: Set<String> = []
    for instance in file.instances {
      // Some files hold the instances of all hosts. Neither keepalived nor the import can tell them apart.
      if !names.insert(instance.name).inserted {
        let text: String = "there is another `vrrp_instance` \(quoted(instance.name)) above"
        let advice: String = "keep the instances of each host in a file of its own, or give them different names"
        findings.append(Finding(.mistake, at: instance.place, text, advice: advice))
      }
      noteRepeated(instance.trackers.map { ("\($0.kind) \($0.name)", $0.name, $0.place) })
      noteRepeated(instance.addresses.map { ("\($0.address)", "\($0.address)", $0.place) })
    }
    for group in file.syncGroups {
      noteRepeated(group.trackers.map { ("\($0.kind) \($0.name)", $0.name, $0.place) })
      for member in group.members where !names.contains(member) {
        warn(group.place, "vrrp_sync_group", "there is no `vrrp_instance` \(quoted(member))", "correct the name")
      }
      if group.members.isEmpty {
        warn(group.place, "vrrp_sync_group", "\(quoted(group.name)) has no members, and is left out", "add `group`")
      }
    }
    let used = Set<String>(file.virtualServers.compactMap(\.group))
    for block in statements where block.name == "virtual_server_group" && !used.contains(block.value ?? "") {
      let text: String = "no `virtual_server` uses \(quoted(block.value ?? "")), so it is left out"
      warn(block.place, block.name, text, "add `virtual_server group NAME` if it was meant to count")
    }
  }

  private mutating func noteRepeated(_ lines: [(key: String, name: String, place: FileLine)]) {
    var seen: Set<String> = []
    for line in lines where !seen.insert(line.key).inserted {
      warn(line.place, nil, "\(quoted(line.name)) is listed twice, and the first line counts", "remove one of the two")
    }
  }

  private mutating func warn(_ place: FileLine, _ word: String?, _ text: String, _ advice: String) {
    findings.append(Finding(.warning, at: place, word: word, text, advice: advice))
  }
}
