// What the file of one host says, in keepalived's terms.

import Base

/// One host's file after it was read. Omitted settings are nil, so that keepalived's defaults are written in one place.
struct HostFile {
  let path: String
  /// The host that its conditional lines were read for.
  var identity: String?
  var routerID: String?
  var scriptUser: String?
  /// Whether programs run as `keepalived_script` unless the file names a user.
  var isStrictAboutPrograms = false
  var defaultInterface: String?
  var isRealtime = false
  /// The global defaults for advertisements, which an instance may override.
  var packets = PacketWords()
  var startupDelay: Duration?
  var carrierDelay: Duration?
  var announcement = Announcement()
  var checks: [Check] = []
  /// The checks, indexed by name.
  var checksByName: [String: [Check]] = [:]
  var instances: [Instance] = []
  /// The interfaces on which the instances speak VRRP.
  var advertisingInterfaces: Set<String> = []
  var syncGroups: [SyncGroup] = []
  var virtualServers: [VirtualServer] = []
  /// `virtual_server_group`, by name.
  var serverGroups: [String: [BalancedTraffic]] = [:]
  /// The interface of the IPVS connection synchronisation.
  var syncInterface: String?
  var mail = MailAlerts()
  var findings: [Finding] = []
}

/// The timing of gratuitous ARP.
struct Announcement: Hashable {
  var count: Int?
  var refresh: Duration?
  var interval: Duration?

  /// Fills unset values from `other`.
  func completed(by other: Announcement) -> Announcement {
    Announcement(count: count ?? other.count, refresh: refresh ?? other.refresh, interval: interval ?? other.interval)
  }
}

/// `vrrp_instance`
struct Instance {
  let name: String
  let place: FileLine
  var startsAsMaster = false
  var interface: String?
  var routerNumber: Int?
  var priority = 100
  var statesPriority: Bool = false
  /// Whether keepalived starts it as backup in spite of `state MASTER`.
  var isStateOverruled: Bool = false
  var advertInterval: Duration = .seconds(1)
  var packets = PacketWords()
  var addresses: [Address] = []
  var routes: [VirtualRoute] = []
  var rules: [VirtualRule] = []
  /// Which of the rules have no priority of their own.
  var unnumberedRules: [Int] = []
  /// The interfaces that routes and rules name without `no_track`.
  var routedInterfaces: [String] = []
  var virtualMAC: VirtualMAC?
  var saysNoPreempt = false
  var preemptDelay: Duration?
  /// The host's own address, if a line says it.
  var ownAddress: IPAddress?
  var peers: [IPAddress] = []
  var isTracked = true
  /// `lvs_sync_daemon_interface`
  var syncInterface: String?
  var trackers: [Tracker] = []
  var notifications = Notifications()
  var announcement = Announcement()

  /// `use_vmac`
  struct VirtualMAC: Hashable {
    /// Nil for that of the virtual router.
    var hardwareAddress: HardwareAddress?
  }

  /// One address that moves.
  struct Address: Hashable {
    var address: IPAddress
    /// Nil when there is none, and keepalived takes the address alone.
    var prefixLength: Int?
    var interface: String?
    var isTracked = true
    /// Whether keepalived names it in its advertisements.
    var isAdvertised: Bool = true
    var hasPrefixRoute: Bool = true
    var label: String?
    /// Nil without `preferred_lft`.
    var isPreferred: Bool?
    let place: FileLine

    var subnet: IPNetwork { IPNetwork(of: address, prefixLength: prefixLength ?? address.width) }
  }

  func device(default other: String?) -> String { interface ?? other ?? "eth0" }

  /// The owner of an address outranks everybody and is never lowered.
  var isOwner: Bool { priority == 255 }

  /// keepalived forgets `nopreempt` where the state is MASTER.
  var keepsOthersMaster: Bool { saysNoPreempt && (!startsAsMaster || isStateOverruled) && !isOwner }
}

/// `vrrp_sync_group`
struct SyncGroup {
  let name: String
  let place: FileLine
  var members: [String] = []
  var usesWeights = false
  var trackers: [Tracker] = []
  var notifications = Notifications()
}

/// `vrrp_script`, `vrrp_track_process` or `track_file`
struct Check: Hashable {
  enum Kind: Hashable {
    case script, process, file
  }

  let kind: Kind
  let name: String
  let place: FileLine
  /// The command, the process's name or the path.
  var subject = ""
  var interval: Duration?
  var timeout: Duration?
  var weight = 0
  var isReversed = false
  var rise: Int?
  var fall: Int?
  var user: String?
  var minimum: Int?
  var debounce: Duration?
}

/// A line in `track_script` or its like.
struct Tracker: Hashable {
  enum Kind: Hashable {
    case script, process, file, interface
  }

  let kind: Kind
  let name: String
  /// Nil when that of the check holds.
  var weight: Int?
  var isReversed = false
  let place: FileLine
}

/// The programs that run at changes.
struct Notifications: Hashable {
  enum Event: String, CaseIterable {
    case master = "notify_master"
    case backup = "notify_backup"
    case fault = "notify_fault"
    case stop = "notify_stop"
    case any = "notify"
  }

  var programs: [Event: NotifyScript] = [:]
  /// `smtp_alert`; nil when the file's default holds.
  var sendsMail: Bool?
}
