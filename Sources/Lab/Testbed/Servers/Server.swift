// The servers that a host of the lab may run. Each is what Debian ships, in the foreground, with a directory and a port
// of its own.

import Glibc

/// A server of some product.
package enum Server: String, Sendable {
  /// The clients' web server, on port 80: nginx, or `WebServer` where that is not installed.
  case web
  /// A second nginx, which stands behind a proxy.
  case nginx
  case redis
  case postgres
  case unbound

  /// The port that it listens on.
  package var port: UInt16 {
    switch self {
    case .web: 80
    case .nginx: 8_080
    case .redis: 6_379
    case .postgres: 5_432
    case .unbound: 53
    }
  }

  /// The server's directory.
  package func directory(on host: Host) -> String {
    self == .web ? host.directory : "\(host.directory)/\(rawValue)"
  }

  /// Prepares the server's directory, and returns its command line.
  func command(on host: Host) throws(DrillError) -> [String] {
    let directory = directory(on: host)
    try Files.makeDirectory(directory)
    switch self {
    case .web:
      if let nginx = Tool.find("nginx") { return try nginxCommand(nginx, on: host, name: host.name) }
      return [try Privilege.programDirectory() + "/failover-drill", "serve", host.name, directory + "/sick"]
    case .nginx: return try nginxCommand("nginx", on: host, name: "well")
    case .redis: return ServerCommand.redis(port: port, in: directory) + ["--protected-mode", "no"]
    case .postgres: return try postgresCommand(in: directory)
    case .unbound: return try ServerCommand.unbound(address: "127.0.0.1", port: port, in: directory)
    }
  }

  /// PostgreSQL refuses to run as root and its files are in a directory that is closed to all others: in a user
  /// namespace without a mapping it is still the owner, and not root.
  private func postgresCommand(in directory: String) throws(DrillError) -> [String] {
    let rules = directory + "/data/pg_hba.conf"
    let isNew = access(rules, F_OK) != 0
    let command = try ServerCommand.postgres(
      address: "0.0.0.0",
      port: port,
      in: directory,
      prefix: ["unshare", "--user"]
    )
    if isNew { try Files.write("host all all samenet trust\n", to: rules, appending: true) }
    return command + ["-c", "logging_collector=off", "-c", "log_min_messages=panic"]
  }

  /// Further directives for two blocks of nginx's configuration.
  package typealias NginxAdditions = (http: String, server: String)

  /// One process only: with a master and workers nginx would change users, which a user namespace does not allow.
  /// Nothing is logged, since a log line for each of a thousand requests a second would be measured too.
  package func nginxCommand(
    _ nginx: String,
    on host: Host,
    name: String,
    limit: Int = 4_096,
    adding additions: NginxAdditions = ("", "")
  ) throws(DrillError) -> [String] {
    let directory = directory(on: host)
    let path = directory + "/nginx.conf"
    let configuration = """
      user root;
      daemon off;
      master_process off;
      pid \(directory)/nginx.pid;
      error_log \(directory)/nginx-error.log crit;
      events { worker_connections \(limit); }
      http {
        access_log off;
        client_body_temp_path \(directory)/body;
        proxy_temp_path \(directory)/proxy;
        fastcgi_temp_path \(directory)/fastcgi;
        uwsgi_temp_path \(directory)/uwsgi;
        scgi_temp_path \(directory)/scgi;
        keepalive_requests 1000000;
        keepalive_timeout 75s;
        default_type text/plain;
        \(additions.http)
        server {
          listen 0.0.0.0:\(port) backlog=4096;
          \(access("/proc/net/if_inet6", F_OK) == 0 ? "listen [::]:\(port) ipv6only=on backlog=4096;" : "")
          \(additions.server)
          location = / { return 200 "\(name)\\n"; }
          location /slow/ { alias \(directory)/; limit_rate 2k; }
          location = /health {
            if (-f \(directory)/sick) { return 500 "sick\\n"; }
            return 200 "\(name)\\n";
          }
        }
      }

      """
    try Files.write(configuration, to: path)
    return [nginx, "-p", directory, "-c", path]
  }
}
