// What keepalived fills in or overrules once it has read the whole file (`vrrp_complete_instance` in its vrrp.c).

import Base

/// Brings the instances of a file into the state in which keepalived runs them.
enum Adjustments {
  /// keepalived counts down from here, in each family, so of two rules without a priority the later one is asked first.
  private static let firstRulePriority: UInt32 = 16_384

  static func apply(to file: inout HostFile) {
    var priorities: [IPAddress.Family: UInt32] = [:]
    for index in file.instances.indices {
      var instance: Instance = file.instances[index]
      let findings: [Finding] = adjust(&instance, defaults: file.packets)
      numberRules(of: &instance, &priorities)
      file.instances[index] = instance
      file.findings += findings
    }
  }

  private static func numberRules(of instance: inout Instance, _ next: inout [IPAddress.Family: UInt32]) {
    for index in instance.unnumberedRules {
      let rule: VirtualRule = instance.rules[index]
      let priority: UInt32 = next[rule.family] ?? firstRulePriority
      next[rule.family] = max(priority - 1, 1)
      let numbered: VirtualRule? = try? VirtualRule(
        from: rule.from,
        to: rule.to,
        interface: rule.interface,
        mark: rule.mark,
        table: rule.table,
        priority: priority
      )
      instance.rules[index] = numbered ?? rule
    }
  }

  private static func adjust(_ instance: inout Instance, defaults: PacketWords) -> [Finding] {
    var findings: [Finding] = []
    let (name, place): (String, FileLine) = (quoted(instance.name), instance.place)
    func note(_ word: String, _ text: String, _ advice: String) {
      findings.append(Finding(.warning, at: place, word: word, "\(name) \(text)", advice: advice))
    }
    let advertising = Advertising(instance: instance, defaults: defaults)
    if !instance.statesPriority, instance.startsAsMaster { instance.priority = 255 }
    instance.isStateOverruled = !instance.isOwner && (advertising.isStrict || advertising.authentication == "AH")
    let isMaster: Bool = instance.startsAsMaster && !instance.isStateOverruled
    if instance.saysNoPreempt, isMaster {
      note(
        "nopreempt",
        "has `nopreempt` beside `state MASTER`, where keepalived ignores it",
        "write `preempt: false` if the addresses shall stay when this host returns"
      )
    }
    if instance.preemptDelay != nil, isMaster || advertising.isStrict {
      instance.preemptDelay = nil
      note(
        "preempt_delay",
        "has `preempt_delay` \(isMaster ? "beside `state MASTER`" : "in strict mode"), where keepalived ignores it",
        "write `preempt-delay` if this host shall wait"
      )
    }
    if advertising.isStrict, instance.virtualMAC?.hardwareAddress != nil {
      instance.virtualMAC?.hardwareAddress = nil
      note("use_vmac", "names a MAC address in strict mode, where keepalived ignores it", "write it into `virtual-mac`")
    }
    if instance.isOwner {
      let cause: String = instance.statesPriority ? "" : "`state MASTER` without a priority, and so "
      note(
        "priority",
        "has \(cause)priority 255, which is for the owner of an address; keepalived then ignores checks with a weight",
        "Baton's priorities end at 254"
      )
    }
    return findings
  }
}
