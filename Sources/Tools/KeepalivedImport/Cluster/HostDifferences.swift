// Settings that keepalived has for each host or instance, and Baton once. Checks, hooks, routes and services are
// compared where they are built.

import Base

/// Names the settings in which the files differ.
enum HostDifferences {
  static func inCluster(_ hosts: [ImportedHost], keepsVRRP: Bool) -> [Finding] {
    let files: [HostFile] = hosts.compactMap(\.file)
    let instances: [Instance] = files.flatMap(\.instances)
    let settings: [Compared] = [
      Compared(
        "`advert_int`",
        keepsVRRP ? [] : instances.map(\.advertInterval),
        "Baton has one timeout for all groups, and it follows the shortest"
      ),
      Compared("the delay at startup", files.map { $0.startupDelay ?? .zero }, "`startup-delay` is the longest one"),
      Compared(
        "`interface_up_down_delays`",
        files.map { $0.carrierDelay ?? .zero },
        "`carrier-delay` is the longest one"
      ),
      Compared("the scheduling priority", files.map(\.isRealtime), "`realtime` holds for all hosts"),
      Compared(
        "`lvs_sync_daemon`",
        files.map { $0.syncInterface != nil || $0.instances.contains { $0.syncInterface != nil } },
        "`connection-sync` holds for all hosts"
      ),
    ]
    return settings.filter(\.differs).map {
      Finding(.warning, at: instances.first?.place, "\($0.name) is not the same everywhere", advice: $0.outcome)
    }
  }

  static func inGroup(_ bundle: Bundle, hosts: [ImportedHost]) -> [Finding] {
    let announcements: [[Announcement]] = bundle.members.map { host -> [Announcement] in
      let defaults: Announcement = hosts[host].file?.announcement ?? Announcement()
      return bundle.instances(on: host).map { $0.announcement.completed(by: defaults) }
    }
    let macs: [Instance.VirtualMAC] = bundle.instances.compactMap(\.virtualMAC)
    var settings: [Compared] = [
      Compared("gratuitous ARP of the hosts", announcements, "`announce` has the first value that a file gives"),
      Compared("gratuitous ARP of the instances", announcements.first ?? [], "`announce` has the first value"),
      Compared("the MAC address of `use_vmac`", macs, "`virtual-mac` has the first one"),
      Compared(
        "`vrrp_sync_group`",
        bundle.members.map { Set(syncedRouters(of: bundle, on: $0)) },
        "in Baton its instances move together on all hosts"
      ),
    ]
    for router in bundle.routers {
      let instances: [Instance] = Array(router.members.values)
      settings.append(
        Compared("`dont_track_primary`", instances.map(\.isTracked), "compare `track` and the `interface` probes")
      )
      let byAddress = Dictionary(grouping: instances.flatMap(\.addresses), by: \.address)
      for (address, lines) in byAddress.sorted(by: { $0.key < $1.key }) {
        let lengths: [Int] = lines.map { $0.prefixLength ?? address.width }
        settings.append(Compared("the prefix length of \(address)", lengths, "Baton's file has the first one"))
        settings.append(Compared("`no_track` of \(address)", lines.map(\.isTracked), "no host tracks it now"))
        let outcome: String = "Baton's file follows the first host"
        settings.append(Compared("`label` of \(address)", lines.map(\.label), outcome))
        settings.append(Compared("`preferred_lft` of \(address)", lines.map(\.isPreferred), outcome))
        settings.append(Compared("`noprefixroute` of \(address)", lines.map(\.hasPrefixRoute), outcome))
      }
    }
    return settings.filter(\.differs).map {
      let text: String = "\($0.name) is not the same everywhere in \(quoted(bundle.name))"
      return Finding(.warning, at: bundle.place, text, advice: $0.outcome)
    }
  }

  /// The numbers of the routers that a host's sync group ties together.
  private static func syncedRouters(of bundle: Bundle, on host: Int) -> [Int] {
    guard bundle.routers.count > 1, let group = bundle.syncGroups[host] else { return [] }
    let names = Set<String>(group.members)
    return bundle.routers.indices.filter { names.contains(bundle.routers[$0].members[host]?.name ?? "") }
  }

  private struct Compared {
    /// Empty unless it differs.
    let name: String
    let differs: Bool
    /// How the imported file resolves the difference.
    let outcome: String

    init<Element: Equatable>(_ name: @autoclosure () -> String, _ values: [Element], _ outcome: String) {
      differs = values.contains { $0 != values[0] }
      (self.name, self.outcome) = (differs ? name() : "", outcome)
    }
  }
}
