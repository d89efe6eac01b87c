// One group of Baton's file: addresses, priorities, and preemption.

import Base

struct GroupBuilder {
  let bundle: Bundle
  let hosts: [ImportedHost]
  var result: ClusterFile.Group
  /// What each host calls the group's interfaces.
  var interfaces: [Int: [String: String]] = [:]
  var findings: [Finding] = []
  private(set) var takeovers: [Takeover] = []
  /// The position of each address in `result`, while the addresses are added.
  private var positions: [IPAddress: Int] = [:]
  var knownRoutes: Set<VirtualRoute> = []
  var knownRules: Set<VirtualRule> = []

  init(bundle: Bundle, hosts: [ImportedHost]) {
    (self.bundle, self.hosts) = (bundle, hosts)
    result = ClusterFile.Group(name: bundle.name, interface: "")
  }

  mutating func build(_ options: ImportOptions) {
    for router in bundle.routers { addAddresses(of: router) }
    for router in bundle.routers { addRouting(of: router) }
    addVirtualMAC()
    if result.addresses.isEmpty {
      note(
        .mistake,
        "has no virtual address, and a group needs one or a `provider`",
        "if a script moves a cloud's address, import with `--force` and replace that hook with a `provider` (see the "
          + "guide \"Clouds\"); to run only scripts, add an unused address to `virtual_ipaddress`"
      )
    }
    compareNumbers()
    var probes = ProbeBuilder(
      bundle: bundle,
      hosts: hosts,
      addresses: result.addresses,
      mainInterface: result.interface
    )
    // With VRRP, the backups still add that delay themselves.
    if !options.isFast, !options.keepsVRRP { probes.weightDelay = weightDelay }
    probes.build(interfaces: &interfaces)
    findings += probes.findings
    result.probes = probes.result
    // A VRRP group always releases its VIPs when the probes fail on all nodes, so it does not need the setting.
    result.dropsWhenAllFail = !options.keepsVRRP && probes.effects.contains(.fault)
    var ranking = Ranking(bundle: bundle, hosts: hosts, raised: probes.raised, leastWeight: probes.leastWeight)
    ranking.build(keepsVRRP: options.keepsVRRP)
    findings += ranking.findings
    result.priorities = ranking.result
    result.raised = probes.raised.values.max() ?? 0
    var preemption = Preemption(bundle: bundle, hosts: hosts, probes: probes)
    preemption.decide(for: &result, tied: ranking.tied)
    findings += preemption.findings
    takeovers = bundle.routers.flatMap { Takeover.all(of: $0, in: result, hosts: hosts, raised: probes.raised) }
    announce()
    findings += HostDifferences.inGroup(bundle, hosts: hosts)
    var hooks = HookBuilder(
      bundle: bundle,
      hosts: hosts,
      ranking: ranking.result,
      priorities: probes.notifyPriorities,
      shim: options.shim
    )
    hooks.build()
    findings += hooks.findings
    result.hooks = hooks.result
    remark()
  }

  private var weightDelay: Duration {
    let delays: [Duration] = bundle.members.flatMap { (host: Int) -> [Duration] in
      let defaults: PacketWords = hosts[host].file?.packets ?? PacketWords()
      return bundle.instances(on: host).map { Advertising(instance: $0, defaults: defaults).weightDelay }
    }
    return max(delays.max() ?? .zero, .zero)
  }

  mutating func note(_ kind: Finding.Kind, _ text: String, _ advice: String) {
    findings.append(Finding(kind, at: bundle.place, "\(quoted(bundle.name)) \(text)", advice: advice))
  }

  // MARK: Addresses

  private mutating func addAddresses(of router: VirtualRouter) {
    let members = router.members.sorted { $0.key < $1.key }
    let own = members.map { hosts[$0.key].interface(of: $0.value) }
    guard let main = own.first else { return }
    if result.interface.isEmpty { result.interface = main }
    for ((host, instance), interface) in zip(members, own) {
      interfaces[host, default: [:]][main] = interface
      for address in instance.addresses { add(address, on: address.interface ?? interface, of: host, instance) }
    }
    let all = router.addresses
    for (host, instance) in members where Set(instance.addresses.map(\.address)) != all {
      let missing = all.subtracting(instance.addresses.map(\.address)).sorted().map { "\($0)" }
      note(
        .warning,
        "lacks \(missing.joined(separator: ", ")) on \(hosts[host].name), which another host has",
        "in Baton all hosts of a group serve the same addresses; check that this is intended"
      )
    }
  }

  private mutating func add(_ address: Instance.Address, on interface: String, of host: Int, _ instance: Instance) {
    let isTracked = address.isTracked && (instance.isTracked || interface != hosts[host].interface(of: instance))
    if let known = positions[address.address] {
      interfaces[host, default: [:]][result.addresses[known].interface ?? result.interface] = interface
      result.addresses[known].isTracked = result.addresses[known].isTracked && isTracked
      return
    }
    // The first host's names are those of the file.
    let name = interfaces[host]?.filter { $0.value == interface }.keys.min() ?? interface
    if address.prefixLength == nil {
      findings.append(
        Finding(
          .dropped,
          at: address.place,
          "an address without a prefix length has become a /\(address.address.width), as keepalived takes it"
        )
      )
    }
    let effects = AddressEffects(vip: address, instance: instance, host: hosts[host])
    findings += effects.findings
    positions[address.address] = result.addresses.count
    result.addresses.append(
      ClusterFile.Address(
        address: address.address,
        prefixLength: address.prefixLength ?? address.address.width,
        interface: name == result.interface ? nil : name,
        isTracked: isTracked,
        hasPrefixRoute: address.hasPrefixRoute,
        label: address.label,
        isPreferred: effects.isPreferred
      )
    )
  }

  // MARK: Election

  /// Hosts with different numbers do not hear each other, so each is master.
  private mutating func compareNumbers() {
    for router in bundle.routers where Set(router.members.values.map(\.routerNumber)).count > 1 {
      note(
        .warning,
        "has another `virtual_router_id` on each host, so under keepalived all of them have the addresses at once",
        "Baton's file fixes that"
      )
    }
  }

  private mutating func announce() {
    let announcements = bundle.members.flatMap { host in
      bundle.instances(on: host).map(\.announcement) + [hosts[host].file?.announcement].compactMap(\.self)
    }
    let announcement = announcements.reduce(Announcement()) { $0.completed(by: $1) }
    if let count = announcement.count, count != 5, count > 0 {
      result.announcement.append(Setting("count", .number(min(count, 100))))
    }
    if let interval = announcement.interval, interval >= .milliseconds(10) {
      result.announcement.append(Setting("interval", .text(DurationText.format(min(interval, .seconds(60))))))
    }
    if let refresh = announcement.refresh, refresh >= .seconds(1), refresh != .seconds(60) {
      result.announcement.append(Setting("refresh", .text(DurationText.format(min(refresh, .seconds(86_400))))))
    }
  }

  private mutating func remark() {
    let numbers = Set(bundle.routers.flatMap { $0.members.values.compactMap(\.routerNumber) }).sorted()
    let names = bundle.routers.map(\.name)
    let number = numbers.isEmpty ? "" : " (virtual_router_id \(numbers.map(String.init).joined(separator: ", ")))"
    result.remarks.append("vrrp_instance " + names.joined(separator: " and ") + number)
  }
}
