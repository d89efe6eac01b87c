// The probe that `baton init` writes for a database. It asks for the role, since any other would put the VIP on a
// replica. Unix sockets come first because they need no password; what the operator has to do for the login is printed.

import ConfigText
import Base
import ConfigFile

/// Chooses the probe for a database of this host.
struct DatabaseChoice {
  let host: HostView

  private static let postgres: Set<String> = ["postgres", "postmaster"]
  private static let redis: Set<String> = ["redis-server", "valkey-server"]
  private static let withoutRoleProbe: Set<String> = [
    "pgbouncer", "pgpool", "odyssey", "proxysql", "maxscale", "mysqlrouter", "keydb-server", "dragonfly", "mongod",
    "sqlservr",
  ]
  private static let passwordFile = "/etc/baton/redis-password"

  /// The API of Patroni, which manages a PostgreSQL cluster. With Raft, it has a second port.
  var patroni: LocalService? {
    let ports: [LocalService] = host.services.filter { $0.name == "patroni" && !$0.isUDP }
    return ports.first { $0.port == 8008 } ?? ports.first
  }

  /// Programs that only support a database cluster, and so are not offered as services.
  var parts: Set<String> {
    var parts: Set<String> = patroni == nil ? [] : Self.postgres.union(["etcd"])
    if host.services.contains(where: { Self.redis.contains($0.name) }) {
      parts.formUnion(["redis-sentinel", "valkey-sentinel"])
    }
    return parts
  }

  /// The caveat for a database, or a proxy of one, whose role no probe can ask for.
  static func caveat(for service: LocalService) -> [String] {
    withoutRoleProbe.contains(service.name) ? roleCaveat(of: service.name) : []
  }

  static func roleCaveat(of name: String) -> [String] {
    [
      "The probe of \(name) does not ask for a database's role, so the VIP may go to a replica's host.",
      "To follow the primary, add a probe with `role: primary` (see the guide to databases), or an `exec` probe.",
    ]
  }

  /// Nil for a service whose role cannot be asked for.
  func probe(of service: LocalService) -> FirstConfiguration.Probe? {
    switch service.name {
    case "patroni": patroniProbe(service)
    case let program where Self.postgres.contains(program): patroni.map(patroniProbe) ?? postgresProbe(service)
    case "mysqld", "mariadbd": mysqlProbe(service)
    case let program where Self.redis.contains(program): redisProbe(service)
    default: nil
    }
  }

  private func patroniProbe(_ service: LocalService) -> FirstConfiguration.Probe {
    let endpoint = Endpoint(address: LocalService.localhost, port: service.port)
    let answer: String? = answer(to: "HEAD /primary HTTP/1.0\r\n\r\n", at: endpoint)
    let steps: [String] = [
      "Patroni does not answer plain HTTP at 127.0.0.1:\(service.port). On each host, set `restapi.listen` to",
      "0.0.0.0:\(service.port) and reload it. If it uses TLS, write `https` and `ca-file` in the probe.",
    ]
    let url = "http://127.0.0.1:\(service.port)/primary"
    return roleProbe(
      name: "patroni",
      kind: "http",
      target: url,
      after: answer?.hasPrefix("HTTP/1.") == true ? [] : steps
    )
  }

  private func postgresProbe(_ service: LocalService) -> FirstConfiguration.Probe {
    roleProbe(
      name: "postgres",
      kind: "postgres",
      target: "unix:/run/postgresql/.s.PGSQL.\(service.port)",
      options: ["user: baton-prober", "database: postgres"],
      after: ["Let the probe log in. On the primary, run:", "", "  CREATE ROLE \"baton-prober\" LOGIN;"]
    )
  }

  private func mysqlProbe(_ service: LocalService) -> FirstConfiguration.Probe {
    // These are the default paths on Debian, Red Hat and SUSE.
    let sockets: [String] = ["/run/mysqld/mysqld.sock", "/var/lib/mysql/mysql.sock", "/run/mysql/mysql.sock"]
    let isMariaDB: Bool = service.name == "mariadbd"
    let login: [String] =
      isMariaDB
      ? [
        "Let the probe log in. On the primary, run:", "",
        "  CREATE USER 'baton-prober'@localhost IDENTIFIED VIA unix_socket;",
      ]
      : [
        "Let the probe log in. First load `plugin-load-add = auth_socket.so` on every server, or the new account stops the replicas.",
        "Then, on the primary, run:", "", "  CREATE USER 'baton-prober'@localhost IDENTIFIED WITH auth_socket;",
        "  GRANT SELECT ON performance_schema.replication_connection_status TO 'baton-prober'@localhost;",
      ]
    return roleProbe(
      name: isMariaDB ? "mariadb" : "mysql",
      kind: "mysql",
      target: "unix:\(sockets.first(where: host.hasFile) ?? sockets[0])",
      after: [
        "Replicas must have `read_only` on. With Galera, write `galera: synced` in the probe too."
      ] + login
    )
  }

  private func redisProbe(_ service: LocalService) -> FirstConfiguration.Probe {
    let endpoint = Endpoint(address: service.loopback ?? LocalService.localhost, port: service.port)
    let target = "\(endpoint)"
    guard service.loopback != nil else {
      return roleProbe(
        name: "redis",
        kind: "redis",
        target: target,
        after: ["On each host, add 127.0.0.1 to `bind` in Redis's configuration."]
      )
    }
    let answer: String? = answer(to: "PING\r\n", at: endpoint)
    if answer == "+PONG\r\n" { return roleProbe(name: "redis", kind: "redis", target: target) }
    // A TLS port answers plain text with an alert, or not at all.
    if answer?.hasPrefix("-") != true {
      let steps: [String] = [
        "Redis does not answer plain text, so the probe asks for its role over TLS, without checking the certificate of 127.0.0.1.",
        "If Redis demands them, add `client-certificate` and `client-key`, or `password-file`. `baton probe redis` tries it.",
      ]
      return roleProbe(
        name: "redis",
        kind: "redis",
        target: target,
        options: ["tls: true", "verify: false"],
        after: steps
      )
    }
    // Other errors, such as -LOADING, are temporary.
    guard answer?.hasPrefix("-NOAUTH") == true else { return roleProbe(name: "redis", kind: "redis", target: target) }
    return roleProbe(
      name: "redis",
      kind: "redis",
      target: target,
      options: ["password-file: \(Self.passwordFile)"],
      after: ["On each host, write the password of Redis into \(Self.passwordFile), with mode 0600."]
    )
  }

  /// The text with which a port of the loopback interface answers; nil when there is none.
  private func answer(to request: String, at endpoint: Endpoint) -> String? {
    let reply: ServiceTrial.Reply = host.trial(ServiceTrial(.endpoint(endpoint), sending: Array(request.utf8)))
    return reply.failure == nil ? reply.text : nil
  }

  private func roleProbe(
    name: String,
    kind: String,
    target: String,
    options: [String] = [],
    after preparation: [String] = []
  ) -> FirstConfiguration.Probe {
    var probe = FirstConfiguration.Probe(
      name: name,
      key: kind,
      target: target,
      options: options + FirstConfiguration.Probe.primary
    )
    probe.preparation = preparation
    return probe
  }
}
