// Certificates with each kind of key, and those that are for the address rather than the name, on a real server.

import Base
import Health
import Protocols
import Testing

@testable import Probes

extension ProbeTests {
  @Suite struct CertificateKindTests {
    /// The result of asking an nginx whose self-signed certificate, which is also the client's, has this key and these names.
    private func result(
      key: String = "ec -pkeyopt ec_paramgen_curve:P-256",
      version: String = "TLSv1.3",
      names: (Endpoint) -> String
    ) async throws -> ProbeResult {
      let directory = try TemporaryDirectory()
      let (certificate, secret): (String, String) = (directory["pem"], directory["key"])
      let nginx = try await Nginx(workers: 1) { endpoint in
        let command: String =
          "openssl req -x509 -newkey \(key) -nodes -subj /CN=shop -days 90 -keyout \(secret) -out \(certificate)"
        #expect(run(["sh", "-c", "\(command) -addext 'subjectAltName=\(names(endpoint))' 2>/dev/null"]) == 0)
        return """
          server {
            listen \(endpoint) ssl; ssl_protocols \(version); ssl_certificate \(certificate); ssl_certificate_key \(secret);
            ssl_verify_client on; ssl_client_certificate \(certificate); location / { return 200; }
          }
          """
      }
      defer { nginx.stop() }
      let identity = TLSSettings.Identity(certificate: certificate, key: secret)
      let settings = TLSSettings(serverName: "www.example.net", authorities: certificate, identity: identity)
      var found: ProbeResult?
      try await withProbes([httpProbe(nginx.endpoint, tls: settings)]) { _, results in
        found = try await results.next()
      }
      withExtendedLifetime(directory) {}
      return try #require(found)
    }

    @Test(arguments: ["ec -pkeyopt ec_paramgen_curve:P-521", "ed25519", "rsa:2048"], ["TLSv1.2", "TLSv1.3"])
    func eachKindOfKeyIsAccepted(_ key: String, _ version: String) async throws {
      let found: ProbeResult = try await result(key: key, version: version) { _ in "DNS:www.example.net" }
      #expect(found.outcome.isSuccess && found.warning == nil, "\(found)")
    }

    @Test(arguments: [
      ("", true), (",DNS:example.net", true), (",DNS:WWW.example.net", false), (",DNS:*.example.net", false),
    ])
    func aCertificateForTheAddressAlonePassesWithAWarning(_ names: String, _ warns: Bool) async throws {
      let found: ProbeResult = try await result { "IP:\($0.address)\(names)" }
      #expect(found.outcome.isSuccess, "\(found)")
      #expect(found.warning?.contains("but not for www.example.net") == (warns ? true : nil), "\(found)")
    }
  }
}
