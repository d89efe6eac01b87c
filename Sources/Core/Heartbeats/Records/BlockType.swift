/// The types of blocks; Docs/Design/WireFormat.md lists them. A number is never used again for something else.
package enum BlockType: UInt8, CaseIterable, Sendable {
  /// The sender's report on one group. A heartbeat has one for each group that it covers. All other blocks except
  /// `arbiter` and `host` are nested in one.
  case group = 1
  /// The phase of a handover.
  case handover = 2
  /// What the sender's probes found.
  case verdicts = 3
  /// What the sender found of the receiver's service.
  case findings = 4
  /// Since when the sender has been master.
  case service = 5
  /// The group's addresses.
  case addresses = 6
  /// Those of them that the sender's configuration has in another group.
  case leaving = 7
  /// How many of the group's addresses the sender cannot serve.
  case lacking = 8
  /// When `master` or `before-promote` last ended on the sender.
  case hook = 9
  /// The etcd cluster whose votes the sender counts. In a heartbeat.
  case arbiter = 10
  /// The sender's drain, or its wish for one.
  case drain = 11
  /// Replaces `drain` for the default drain, so that a release without that default takes no part in it.
  case defaultDrain = 76
  /// A hash of the group's addresses, where `addresses` cannot tell them exactly.
  case digest = 12
  /// The sender does not preempt, after a manual handover.
  case held = 13
  /// The sender's keys, file and maintenance. In a heartbeat.
  case host = 14
  /// The hooks whose last run has failed.
  case failedHooks = 15
  /// Which probes the verdicts are of.
  case probeList = 16
  /// Why the sender cannot forward to the receiver.
  case forwardingFault = 19
  /// What the sender has just reset after a planned move.
  case drainLoss = 20
  /// An outage that the sender has measured. In a heartbeat, as often as needed.
  case outage = 24
  /// A time in which the sender may not have served its clients, laid out like `outage`.
  case uncertain = 67
  /// How many of the group's addresses the sender has no BGP session for.
  case unrouted = 32
  /// The sender takes the group only by a manual handover.
  case manual = 33
  /// The receiver was the last master.
  case lastMaster = 34
  /// The sender runs the group with `mode: anycast`.
  case anycast = 40
  /// The old master, after a takeover that is provisional or bars its failback.
  case displaced = 41
  /// The sender keeps its sockets, and wants the group back if the takeover is provisional.
  case awaitsReturn = 42
  /// The cloud is not known to point at the sender, which is master.
  case awaitsCloud = 43
  /// The master asks its backups to probe afresh.
  case recheck = 45
  /// The sender has done so, and its probes pass.
  case rechecked = 46
  /// The role and the past of the sender's database.
  case role = 47
  /// A failure of the sender's service does not count yet.
  case restarting = 48
  /// The sender would hold the group although it is unhealthy.
  case keeping = 49
  /// How much longer the sender's failback is damped.
  case damped = 50
  /// The sender was the last master, and asks to go first.
  case resumes = 51
  /// The sender is master by a manual handover.
  case lasting = 52
  /// The sender has never lost its lease, and the receiver is to stop standing in for it.
  case servesOn = 54
  /// The sender is master only in name: its gate is closed.
  case fenced = 56
  /// The `handover-only` lists of the latest master and of the sender's file.
  case manualLists = 53
  /// Replaces `addresses` in a group without VIPs. Its entries only identify the group.
  case standIns = 58
  /// How many of its BGP sessions the sender has.
  case sessions = 55
  /// The sender's service is full.
  case full = 59
  /// The sender has no evidence that its failure follows the VIP.
  case noEvidence = 72
  /// Why the sender's service may be down although no probe has that verdict.
  case doubts = 68
  /// Whether frames reach the sender, which is master.
  case reception = 60
  /// The hooks of the sender's last mastership changed nothing on other hosts.
  case hookless = 61
  /// Whether the sender gets answers on the link of a VIP.
  case link = 62
  /// Whether the sender's file is outdated. In a heartbeat.
  case standing = 63
  /// The sender has replaced the receiver's file. In a heartbeat.
  case replacement = 64
  /// The latest drain of a real server. In a heartbeat, as often as needed.
  case serverDrain = 80
  /// The sender is master, and has yet to add or announce its VIPs.
  case arriving = 85
  /// How long the sender took to remove the VIPs that it releases.
  case removal = 86
  /// A message about the check of VIPs. In a heartbeat, as often as needed.
  case reach = 91
  /// The sender has not saved the receiver's interval yet. In a heartbeat.
  case savedInterval = 96

  /// Stands for the type in a set of types.
  package var bit: UInt128 { 1 << rawValue }
}
