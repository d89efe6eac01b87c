// What speaks VRRP in a lab: Baton, keepalived, and FRR's vrrpd.

import Glibc
import Testbed

/// Baton as the only node of its cluster.
struct BatonRouter: VRRPRouter {
  let agent: Baton
  let name = "baton"
  let takeover: Duration = .zero

  func obstacle(to form: VRRPForm) -> String? { nil }

  func start(_ form: VRRPForm, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    let key = host.directory + "/key"
    if access(key, F_OK) != 0 { try Files.write(Baton.freshKey(), to: key, mode: 0o600) }
    let own = form.isIPv6 ? ["\"\(VRRPForm.linkLocalAddress)/64\""] : []
    let settings = [
      "version: \(form.version)", form.hasPassword ? "password: drill" : nil,
      form.isUnicast ? "peers: [ \(lab.hosts.map { $0.addresses[0] }.joined(separator: ", ")) ]" : nil,
    ].compactMap { $0 }
    let text = """
      cluster: \(host.name)
      key-file: \(key)
      node: \(host.name)
      nodes: { \(host.name): { address: \(host.addresses[0]) } }
      groups:
        web:
          interface: eth0
          virtual-addresses: [ \((own + ["\(Lab.virtualAddress)/\(Lab.prefixLength)"]).joined(separator: ", ")) ]
          priority: { \(host.name): \(ClusterPlan.priorities[host.number]) }
          protocol: vrrp
          virtual-router: \(VRRPForm.router)
          vrrp: { \(settings.joined(separator: ", ")) }
          probes:
            http:
              http: "http://127.0.0.1:\(Service.port)/health"
              interval: 1s
              rise: 1
              fall: 1
              weight: -\(VRRPForm.weight)

      """
    try Files.write(text, to: agent.configurationPath(on: host))
    let directory = agent.runtimeDirectory(of: host)
    try Files.makeDirectory(directory)
    let arguments = ["--config", agent.configurationPath(on: host), "--runtime-directory", directory]
    return try agent.start(arguments, on: host, in: lab)
  }

  func stands(on host: Host, asMaster: Bool) -> Bool {
    (try? agent.client(of: host).status())?.groups.first?.state == (asMaster ? .master : .backup)
  }
}

/// keepalived, with the same check as Baton.
struct KeepalivedRouter: VRRPRouter {
  let agent: Keepalived
  var name: String { agent.name }
  let takeover: Duration = .zero

  func obstacle(to form: VRRPForm) -> String? { nil }

  func start(_ form: VRRPForm, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    let others = lab.hosts.filter { $0 != host }.map { $0.addresses[0] }.joined(separator: " ")
    let address = "\(Lab.virtualAddress)/\(Lab.prefixLength)"
    let text = """
      global_defs {
        router_id \(host.name)
        script_user root
        vrrp_version \(form.version)
      }
      vrrp_script http {
        script "\(host.directory)/check"
        interval 1
        timeout 1
        rise 1
        fall 1
        weight -\(VRRPForm.weight)
      }
      vrrp_instance web {
        state BACKUP
        interface eth0
        virtual_router_id \(VRRPForm.router)
        priority \(ClusterPlan.priorities[host.number])
        advert_int 1
        \(form.isUnicast ? "unicast_src_ip \(host.addresses[0])\n  unicast_peer { \(others) }" : "")
        \(form.hasPassword ? "authentication {\n    auth_type PASS\n    auth_pass drill\n  }" : "")
        virtual_ipaddress {
          \(form.isIPv6 ? "\(VRRPForm.linkLocalAddress)/64" : address)
        }
        \(form.isIPv6 ? "virtual_ipaddress_excluded {\n    \(address)\n  }" : "")
        track_script {
          http
        }
      }

      """
    return try agent.start(text, on: host, in: lab)
  }

  func stands(on host: Host, asMaster: Bool) -> Bool {
    let log = Files.text(of: agent.logPath(on: host)) ?? ""
    let latest = log.split(separator: "\n").last { $0.contains("(web) Entering ") }
    return latest?.contains(asMaster ? "MASTER STATE" : "BACKUP STATE") ?? false
  }
}

/// FRR's vrrpd, as Debian has it. It answers from the virtual router's MAC address, and serves on an interface of its own.
struct FRRRouter: VRRPRouter {
  let name = "frr"
  /// Another daemon brings its interface up.
  let takeover: Duration = .milliseconds(200)
  private static let directory = "/usr/lib/frr"

  /// - Throws: When it is not installed.
  init() throws(DrillError) {
    guard access(Self.directory + "/vrrpd", X_OK) == 0 else { throw DrillError("find", "FRR's vrrpd", "not installed") }
  }

  func obstacle(to form: VRRPForm) -> String? {
    if form.isUnicast { return "FRR knows no unicast" }
    return form.isIPv6 ? "FRR moves no IPv4 address by IPv6" : nil
  }

  func start(_ form: VRRPForm, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    // Its daemons drop root's rights, and find each other by files that they can reach. They are copies, as in `Tool.copy`.
    let place = host.directory + "/frr"
    let text = """
      interface eth0
       vrrp \(VRRPForm.router) version \(form.version)
       vrrp \(VRRPForm.router) priority \(ClusterPlan.priorities[host.number])
       vrrp \(VRRPForm.router) advertisement-interval 1000
       vrrp \(VRRPForm.router) ip \(Lab.virtualAddress)

      """
    try Files.write(text, to: host.directory + "/vrrpd.conf")
    let script = """
      set -e
      mkdir -p \(place); chown frr \(place); chmod a+x "$(dirname \(lab.directory))" \(lab.directory) \(host.directory)
      echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore
      ip link show router > /dev/null 2>&1 || {
        ip link add router link eth0 address 00:00:5e:00:01:33 type macvlan mode bridge
        ip address add \(Lab.virtualAddress)/\(Lab.prefixLength) dev router
        ip link set router up
      }
      install \(Self.directory)/zebra \(Self.directory)/vrrpd \(place)
      : > \(place)/zebra.conf
      options="--socket \(place)/zebra.sock --vty_socket \(place) --vty_port 0 --log stdout"
      \(place)/zebra $options --pid_file \(place)/zebra.pid --config_file \(place)/zebra.conf &
      sleep 1
      exec \(place)/vrrpd $options --pid_file \(place)/vrrpd.pid --config_file \(host.directory)/vrrpd.conf
      """
    return try ChildProcess(
      ["bash", "-c", script],
      in: host.namespace,
      logPath: host.directory + "/agent.log",
      workspace: lab.workspace
    )
  }

  func stands(on host: Host, asMaster: Bool) -> Bool {
    let command = [
      "ip", "netns", "exec", host.namespace, "vtysh", "--vty_socket", host.directory + "/frr", "-d", "vrrpd",
    ]
    let lines = (try? Tool.run(command + ["-c", "show vrrp"]))?.split(separator: "\n") ?? []
    return lines.contains { $0.contains("Status (v4)") && $0.contains(asMaster ? "Master" : "Backup") }
  }
}
