// Builds and caches TLS contexts from certificate files, key files and the trust store.
//
// A context costs milliseconds and up to a megabyte, since the system's trust store has some hundred certificates. So
// one context is built on first use for each distinct TLS configuration, and rebuilt when a file has changed. A renewed
// client certificate is therefore used from the next connection on.

import Base
import Glibc
import Health
import NIOSSL
import Protocols
import Synchronization
import System

/// The TLS configuration cannot be used. `cause` names the file at fault and the reason.
struct TLSUnusable: Error {
  let cause: String
  let outcome: ProbeOutcome

  init(cause: String) { (self.cause, outcome) = (cause, .tls(cause)) }

  /// Creates the error for a file that cannot be read.
  init(_ path: String, _ error: Errno) {
    cause = "cannot read \(path): \(error)"
    outcome = .denied("cannot read \(path)", error) { .tls($0) }
  }
}

/// A cache of TLS contexts.
enum TLSContexts {
  /// The settings that determine whether two connections can share a TLS context.
  private struct Key: Hashable {
    let verifies: Bool
    let authorities: String?
    let identity: TLSSettings.Identity?
    let protocols: [String]
  }

  private struct Entry {
    let stamps: [FileStamp]
    let context: NIOSSLContext
  }

  /// The paths of the system's trust store. The TLS library uses the first that exists.
  private static let systemStores = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"]
  /// The cache's size limit, above what any configuration needs. A full cache is emptied, which drops stale entries.
  private static let most = 64
  private static let entries = Mutex<[Key: Entry]>([:])

  /// Returns a cached or new TLS context. Building one reads files and blocks for milliseconds.
  ///
  /// - Parameter protocols: The application protocols to offer (ALPN, RFC 7301).
  static func context(for settings: TLSSettings, protocols: [String]) throws(TLSUnusable) -> NIOSSLContext {
    let key = Key(
      verifies: settings.verifies,
      authorities: settings.authorities,
      identity: settings.identity,
      protocols: protocols
    )
    var stamps: [FileStamp] = []
    for file in settings.files { stamps.append(try FileStamp(of: file)) }
    if settings.verifies, settings.authorities == nil {
      stamps += systemStores.compactMap { try? FileStamp(of: $0) }
    }
    let known = entries.withLock { $0[key] }
    if let known, known.stamps == stamps { return known.context }
    let context = try make(settings, protocols: protocols)
    entries.withLock { [stamps] entries in
      if entries.count >= most { entries = [:] }
      entries[key] = Entry(stamps: stamps, context: context)
    }
    return context
  }

  private static func make(_ settings: TLSSettings, protocols: [String]) throws(TLSUnusable) -> NIOSSLContext {
    var configuration = TLSConfiguration.makeClientConfiguration()
    configuration.minimumTLSVersion = .tlsv12
    configuration.certificateVerification = settings.verifies ? .fullVerification : .none
    configuration.applicationProtocols = protocols
    // The library's defaults are a browser's, without P-521 and Ed25519. In TLS 1.2 the curves also limit the server's
    // key.
    configuration.curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    configuration.verifySignatureAlgorithms = [
      .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .ecdsaSecp521R1Sha512, .ed25519, .rsaPssRsaeSha256,
      .rsaPssRsaeSha384, .rsaPssRsaeSha512, .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512, .rsaPkcs1Sha1,
    ]
    // A server that does not answer close_notify is not waited for.
    configuration.shutdownTimeout = .milliseconds(100)
    if let file = settings.authorities {
      configuration.trustRoots = .certificates(try certificates(in: file))
    }
    if let identity = settings.identity {
      configuration.certificateChain = try certificates(in: identity.certificate).map { .certificate($0) }
      do {
        let key = try content(of: identity.key)
        configuration.privateKey = .privateKey(try NIOSSLPrivateKey(bytes: key, format: .pem))
      } catch let error as TLSUnusable {
        throw error
      } catch {
        throw TLSUnusable(cause: "\(identity.key) holds no private key that can be read without a passphrase")
      }
    }
    do {
      return try NIOSSLContext(configuration: configuration)
    } catch {
      // The key has already been parsed, so a failure to load it means that it does not match the certificate.
      if let identity = settings.identity, case NIOSSLError.failedToLoadPrivateKey = error {
        throw TLSUnusable(cause: "\(identity.key) is not the key of \(identity.certificate)")
      }
      throw TLSUnusable(cause: "no TLS context: \(error)")
    }
  }

  private static func content(of file: String) throws(TLSUnusable) -> [UInt8] {
    do throws(FileError) {
      return DecodedText(try FileContent(path: file, limit: 4 << 20).bytes).utf8
    } catch {
      if let cause: Errno = error.cause { throw TLSUnusable(file, cause) }
      throw TLSUnusable(cause: "\(file) \(error.message)")
    }
  }

  private static func certificates(in file: String) throws(TLSUnusable) -> [NIOSSLCertificate] {
    let bytes = try content(of: file)
    let certificates = (try? NIOSSLCertificate.fromPEMBytes(bytes)) ?? []
    guard !certificates.isEmpty else { throw TLSUnusable(cause: "\(file) holds no certificate in PEM") }
    return certificates
  }
}

/// A file's inode, size and modification time, used to detect that it has changed.
private struct FileStamp: Hashable {
  let inode: UInt64
  let size: Int
  let seconds: Int
  let nanoseconds: Int

  /// - Throws: If the path is not a readable regular file.
  init(of path: String) throws(TLSUnusable) {
    var information = stat()
    let number: Int32
    do throws(Errno) { number = try openFile(path, O_RDONLY | O_NONBLOCK) } catch { throw TLSUnusable(path, error) }
    defer { close(number) }
    guard fstat(number, &information) == 0 else { throw TLSUnusable(path, .current) }
    guard information.st_mode & S_IFMT == S_IFREG else { throw TLSUnusable(cause: "\(path) is not a regular file") }
    inode = UInt64(information.st_ino)
    size = information.st_size
    seconds = information.st_mtim.tv_sec
    nanoseconds = information.st_mtim.tv_nsec
  }
}
