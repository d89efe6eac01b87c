// Baton's file, as far as keepalived has something to say about it. `ClusterFile+Text.swift` writes it.

import Base

/// What becomes of the files of all hosts.
struct ClusterFile: Hashable {
  var name: String
  /// Nil for Baton's own.
  var interval: Duration?
  var timeout: Duration?
  var startupDelay: Duration?
  var carrierDelay: Duration?
  var isRealtime = false
  /// Where hosts tell each other of connections; nil for nowhere.
  var connectionSync: String?
  var nodes: [Node] = []
  var groups: [Group] = []

  struct Node: Hashable {
    var name: String
    var addresses: [IPAddress]
    var bind: IPAddress?
    /// What the host calls the groups' interfaces, where that is something else.
    var interfaces: [String: String] = [:]
    /// The file that it comes from.
    var source: String?
  }

  struct Group: Hashable {
    var name: String
    /// What stands above it.
    var remarks: [String] = []
    var interface: String
    var addresses: [Address] = []
    var routes: [VirtualRoute] = []
    var rules: [VirtualRule] = []
    /// `virtual-mac`, and what goes with it.
    var virtualMAC: [Setting] = []
    /// Whether the hosts are real servers themselves.
    var isDirectReturn = false
    var services: [Service] = []
    /// How VRRP is spoken, where that goes on.
    var vrrp: [Setting] = []
    var priorities: [Priority] = []
    /// What checks that pass add to the priorities in keepalived.
    var raised = 0
    var preempts = true
    /// What in keepalived's files has switched preemption off.
    var reasonAgainstPreemption: String = "nopreempt"
    var preemptDelay: Duration?
    /// `when-all-fail: drop`
    var dropsWhenAllFail: Bool = false
    var probes: [Probe] = []
    var announcement: [Setting] = []
    var hooks: [Setting] = []
    /// `run-hooks: when-final`
    var hooksWait: Bool = false
  }

  struct Address: Hashable {
    var address: IPAddress
    var prefixLength: Int
    /// Nil for that of the group.
    var interface: String?
    var isTracked = true
    var isAdvertised: Bool = true
    var hasPrefixRoute: Bool = true
    var label: String?
    var isPreferred: Bool = false
  }

  struct Priority: Hashable {
    var node: String
    var value: Int
    /// Whether no file says it.
    var isGuessed = false
  }

  struct Service: Hashable {
    var name: String
    var remark: String
    var settings: [Setting]
  }

  struct Probe: Hashable {
    var name: String
    var remark: String?
    var settings: [Setting]
  }
}
