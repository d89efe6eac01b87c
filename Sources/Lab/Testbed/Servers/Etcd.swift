// etcd on the lab's last host, as an arbiter for the two others: one member or three, with TLS or without.

import Base
import Glibc

/// How etcd is to run.
package struct EtcdPlan: Hashable, Sendable {
  /// One, or three that elect a leader.
  package var members = 1
  package var speaksTLS = false
  /// What the hosts do without it, in the configuration's word.
  package var onLoss = "keep-while-all-nodes-agree"
  /// How long a host's lease lives without renewal; nil for the configuration's default.
  package var lease: Duration?

  package init(members: Int = 1, speaksTLS: Bool = false) { (self.members, self.speaksTLS) = (members, speaksTLS) }
}

/// etcd-server in the lab.
package struct Etcd {
  let plan: EtcdPlan
  let host: Host

  /// The name in its self-signed certificate, which the clients present too.
  private static let serverName: String = "www.example.net"

  package init(plan: EtcdPlan, host: Host) { (self.plan, self.host) = (plan, host) }

  private var scheme: String { plan.speaksTLS ? "https" : "http" }
  private var address: String { host.addresses[0] }
  private var clients: [String] { (0..<plan.members).map { "\(scheme)://\(address):\(2379 + $0 * 10)" } }

  /// What the other hosts' configuration says of it.
  package var configuration: String {
    let endpoints = clients.map { "\"\($0)\"" }.joined(separator: ", ")
    let files =
      plan.speaksTLS
      ? ", server-name: \(Self.serverName), ca-file: \(file("certificate.pem")), client-certificate: \(file("certificate.pem")), "
        + "client-key: \(file("certificate.key"))" : ""
    let lease = plan.lease.map { ", lease: \($0.nanoseconds / 1_000_000)ms" } ?? ""
    return "arbiter: { etcd: { endpoints: [\(endpoints)]\(files)\(lease) } }\non-arbiter-loss: \(plan.onLoss)"
  }

  private func file(_ name: String) -> String { host.directory + "/" + name }

  /// Makes the files that everybody needs, unless they are there.
  package func prepare() throws(DrillError) {
    guard plan.speaksTLS, access(file("certificate.pem"), F_OK) != 0 else { return }
    try Tool.run([
      "openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
      "-subj", "/CN=\(Self.serverName)", "-addext", "subjectAltName=DNS:\(Self.serverName)",
      "-keyout", file("certificate.key"), "-out", file("certificate.pem"),
    ])
  }

  /// Starts all members, with what they knew.
  package func start(in lab: Lab) throws(DrillError) -> ChildProcess {
    let cluster = (0..<plan.members).map { "m\($0)=http://\(address):\(2380 + $0 * 10)" }.joined(separator: ",")
    let security =
      plan.speaksTLS
      ? "--cert-file \(file("certificate.pem")) --key-file \(file("certificate.key")) "
        + "--trusted-ca-file \(file("certificate.pem")) --client-cert-auth" : ""
    let members = (0..<plan.members).map { member in
      let (client, peer) = (clients[member], "http://\(address):\(2380 + member * 10)")
      return """
        etcd --name m\(member) --data-dir \(file("etcd\(member)")) --listen-client-urls \(client) \
        --advertise-client-urls \(client) --listen-peer-urls \(peer) --initial-advertise-peer-urls \(peer) \
        --initial-cluster \(cluster) \(security) &
        """
    }
    return try ChildProcess(
      ["sh", "-c", members.joined(separator: "\n") + "\nwait"],
      in: host.namespace,
      logPath: host.directory + "/etcd.log",
      workspace: lab.workspace
    )
  }

  /// The process of the member that leads the others.
  package func leader(among family: [ProcessIdentity]) throws(DrillError) -> ProcessIdentity {
    let members = family.filter { $0.name == "etcd" }
    guard plan.members > 1 else {
      guard let only = members.first else { throw DrillError("find", "etcd", "it does not run") }
      return only
    }
    let security =
      plan.speaksTLS
      ? ["--cert", file("certificate.pem"), "--key", file("certificate.key"), "--insecure-skip-tls-verify"] : []
    let table = try Tool.run(
      ["ip", "netns", "exec", host.namespace, "etcdctl", "--endpoints", clients.joined(separator: ",")] + security
        + ["endpoint", "status"]
    )
    // An endpoint, its id, version and size, and whether it leads.
    let lines = table.split(separator: "\n")
    guard let line = lines.first(where: { $0.split(separator: ",").dropFirst(4).first?.contains("true") == true }),
      let number = clients.firstIndex(where: { line.hasPrefix($0 + ",") }),
      let member = members.first(where: { member in
        Files.text(of: "/proc/\(member.pid)/cmdline")?.contains(file("etcd\(number)")) ?? false
      })
    else { throw DrillError("find the leader of", "etcd", table) }
    return member
  }
}
