// MariaDB as a child of a test, and what the tests of logins have in common.

import Base
import Glibc
import Health
import Protocols
import Testbed
import Testing

/// What one attempt finds.
func result(of kind: ProbeSpecification.Kind, in host: Namespace? = nil) async throws -> ProbeResult {
  var found = ProbeResult(outcome: .notAsked("no attempt"))
  try await withProbes([probe(kind)], makes: { make in try host?.run(make) ?? make() }) { _, results in
    found = try await results.next()
  }
  return found
}

/// The same in words.
func finding(of kind: ProbeSpecification.Kind, in host: Namespace? = nil) async throws -> String {
  "\(try await result(of: kind, in: host).outcome)"
}

/// Expects one attempt to find something that begins with these words.
func expect(
  _ kind: ProbeSpecification.Kind,
  in host: Namespace? = nil,
  finds words: String,
  at location: SourceLocation = #_sourceLocation
) async throws {
  let found: String = try await finding(of: kind, in: host)
  #expect(found.hasPrefix(words), "\(found)", sourceLocation: location)
}

/// Asks until an attempt finds something that begins with these words.
func wait(
  until kind: ProbeSpecification.Kind,
  in host: Namespace? = nil,
  finds words: String,
  at location: SourceLocation = #_sourceLocation
) async throws {
  var found: String = try await finding(of: kind, in: host)
  for _ in 0..<1000 where !found.hasPrefix(words) {
    try await Task.sleep(for: .milliseconds(50))
    found = try await finding(of: kind, in: host)
  }
  try #require(found.hasPrefix(words), "\(found)", sourceLocation: location)
}

extension Certificates {
  /// Settings under which the certificate `good` passes.
  var trusting: TLSSettings { TLSSettings(serverName: "www.example.net", authorities: self["ca.pem"]) }
}

extension RealServer {
  /// The path of a new file with this password.
  func file(withPassword password: String) throws -> String {
    try directory.write(password + "\n", to: "password-\(password)")
    return directory["password-\(password)"]
  }

  var mysqlSocket: Target { .socket(path: directory["socket"]) }

  /// A MariaDB with its data directory, which has not been started.
  ///
  /// - Parameter prefix: The words before its command, given its directory.
  static func mariadb(
    _ options: [String],
    user: String = "root",
    prefix: (TemporaryDirectory) throws -> [String] = { _ in [] }
  ) async throws
    -> RealServer
  {
    try await RealServer { directory, endpoint in
      let common: [String] = [
        "--no-defaults", "--datadir=\(directory["data"])", "--innodb-log-file-size=4M", "--innodb-buffer-pool-size=16M",
        "--innodb-flush-method=nosync",
      ]
      let program: String = try Tool.copy("mariadbd", into: directory.path)
      try Tool.run(["env", "MYSQLD_BOOTSTRAP=\(program)", "mariadb-install-db"] + common + ["--skip-test-db"])
      try #require(run(["chown", "-R", user, directory.path]) == 0)
      return try prefix(directory) + [program] + common + [
        "--user=\(user)", "--socket=\(directory["socket"])", "--bind-address=\(endpoint.address)",
        "--port=\(endpoint.port)",
      ] + options
    }
  }

  /// Starts a MariaDB, and waits until root can log in.
  func launchMariaDB() async throws {
    try launch()
    try await wait(until: .mysql(MySQLProbe(target: mysqlSocket, user: "root")), finds: "passed")
  }

  /// Runs statements in a MariaDB as root.
  func execute(_ statements: String, at location: SourceLocation = #_sourceLocation) throws {
    let client: [String] = ["mariadb", "--no-defaults", "--socket=\(directory["socket"])", "-e", statements]
    try #require(run(client) == 0, "\(statements)", sourceLocation: location)
  }
}
