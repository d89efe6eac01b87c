// From the tree to what a host's file says.

import Base

extension HostFile {
  init(_ statements: [Statement], path: String, identity: String?) {
    self.init(path: path, identity: identity)
    var reader = BlockReader(.outside)
    reader.read(statements) { reader, statement in
      switch statement.name {
      case "global_defs": readGlobals(statement, &reader)
      case "vrrp_instance": instances.append(Instance(statement, &reader))
      case "vrrp_sync_group": syncGroups.append(SyncGroup(statement, &reader))
      case "vrrp_script": checks.append(Check(script: statement, &reader))
      case "vrrp_track_process": checks.append(Check(process: statement, &reader))
      case "vrrp_track_file", "track_file": checks.append(Check(file: statement, &reader))
      case "interface_up_down_delays": readDelays(statement, &reader)
      case "virtual_server": virtualServers.append(VirtualServer(statement, &reader))
      case "virtual_server_group":
        for line in statement.body { reader.leaveOut(line.words.dropFirst(2), of: line) }
        let traffic = statement.body.compactMap { BalancedTraffic($0.words, $0, &reader) }
        serverGroups[statement.value ?? "", default: []] += traffic
      default: break
      }
    }
    findings = reader.findings + LooseEnds(in: self, statements).findings
    findings = mail.revised(findingsOf: self)
    checksByName = Dictionary(grouping: checks, by: \.name)
    advertisingInterfaces = Set(instances.map { [defaultInterface] in $0.device(default: defaultInterface) })
    Adjustments.apply(to: &self)
  }

  private mutating func readGlobals(_ block: Statement, _ outer: inout BlockReader) {
    var reader = BlockReader(.globalDefinitions)
    reader.read(block.body) { reader, statement in
      switch statement.name {
      case "router_id", "lvs_id": routerID = statement.value
      case "script_user": scriptUser = statement.value
      case "enable_script_security": isStrictAboutPrograms = true
      case "default_interface": defaultInterface = statement.value
      case "lvs_sync_daemon": syncInterface = statement.value
      case "vrrp_startup_delay", "vrrp_delay_after_boot":
        startupDelay = [startupDelay, reader.seconds(statement)].compactMap(\.self).max()
      case "vrrp_garp_master_repeat": announcement.count = reader.number(statement, in: 0...1_000_000)
      case "vrrp_garp_master_refresh": announcement.refresh = reader.seconds(statement)
      case "vrrp_garp_interval", "vrrp_gna_interval": announcement.interval = reader.seconds(statement)
      // 0 and -1 are for none.
      case "max_auto_priority": isRealtime = isRealtime || (Int(statement.value ?? "99") ?? 0) > 0
      case "vrrp_priority": isRealtime = isRealtime || (Int(statement.value ?? "") ?? 0) < 0
      case "vrrp_rt_priority", "vrrp_no_swap": isRealtime = true
      default:
        packets.read(statement, in: .globalDefinitions)
        mail.read(statement)
      }
    }
    outer.add(reader.findings)
  }

  /// `eth0 1.5 2.5`: an interface, and how long it may be down and must be up.
  private mutating func readDelays(_ block: Statement, _ reader: inout BlockReader) {
    for line in block.body {
      let delays = line.arguments.compactMap(BlockReader.seconds)
      guard let down = delays.first, delays.count == line.arguments.count, delays.count <= 2 else {
        reader.add(.mistake, line, "expected an interface and one or two numbers of seconds")
        continue
      }
      reader.add([
        Finding(.warning, at: line.place, word: block.name, "in Baton the longest delays hold for all interfaces")
      ])
      carrierDelay = max(carrierDelay ?? .zero, down)
      if let up = delays.last { startupDelay = max(startupDelay ?? .zero, up) }
    }
  }
}

extension SyncGroup {
  init(_ block: Statement, _ outer: inout BlockReader) {
    self.init(name: block.value ?? "", place: block.place)
    var reader = BlockReader(.syncGroup)
    reader.read(block.body) { reader, statement in
      switch statement.name {
      case "group": members += statement.body.flatMap(\.words)
      case "global_tracking", "sync_group_tracking_weight": usesWeights = true
      default:
        trackers += Tracker.all(in: statement, &reader)
        notifications.read(statement)
      }
    }
    outer.add(reader.findings)
  }
}

extension Notifications {
  /// `notify_master "/etc/keepalived/hook.sh master" user group`
  mutating func read(_ statement: Statement) {
    if statement.name == "smtp_alert" { sendsMail = BlockReader.isOn(statement) }
    guard let event = Event(rawValue: statement.name), let program = NotifyScript(statement) else { return }
    programs[event] = program
  }
}
