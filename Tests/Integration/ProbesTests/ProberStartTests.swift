// A prober may be slow to start, but is replaced if it hangs after its first message. Without a replacement, only the
// own probes of strict groups fail.

import Etcd
import Glibc
import Health
import NIOCore
import Probes
import Synchronization
import System
import Testing

/// Plays the prober at the other end of a socket pair. It says only what the test tells it to.
private final class SilentProber: Sendable {
  let ends = Atomic<Int>(0)
  let refuses = Atomic<Bool>(false)
  private let own = Mutex<[Int32]>([])

  deinit { own.withLock { for descriptor in $0 { close(descriptor) } } }

  var starts: Int { own.withLock { $0.count } }

  func start() throws(Errno) -> StartedProber {
    if refuses.load(ordering: .sequentiallyConsistent) { throw Errno(code: EACCES) }
    var pair: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | O_CLOEXEC, 0, &pair) == 0 else { throw .current }
    own.withLock { $0.append(pair[0]) }
    return StartedProber(stream: pair[1]) { [self] in ends.add(1, ordering: .sequentiallyConsistent) }
  }

  func exit() { own.withLock { for descriptor in $0 { shutdown(descriptor, Int32(SHUT_RDWR)) } } }

  func say(_ message: ProberMessage) throws {
    var body = ByteBuffer()
    try message.write(into: &body)
    let bytes: [UInt8] = withUnsafeBytes(of: UInt32(body.readableBytes).bigEndian, Array.init) + body.readableBytesView
    let descriptor: Int32 = try #require(own.withLock { $0.last })
    try #require(write(descriptor, bytes, bytes.count) == bytes.count)
  }
}

extension ProbeTests {
  @Suite struct ProberStartTests {
    @Test(.timeLimit(.minutes(1))) func ownProbesFailUntilAProberAnswers() async throws {
      let prober = SilentProber()
      let (stream, continuation) = AsyncStream.makeStream(of: (ProbeKey, ProbeResult).self)
      let port = try RefusingPort()
      let target = try endpoint(port.number)
      let own = ProbeKey(group: "web", probe: "tcp")
      let lenient = ProbeKey(group: "mail", probe: "tcp")
      let (peer, server) = (
        ProbeKey(group: "web", probe: "tcp", node: "beta"), ProbeKey(group: "web", probe: "tcp", server: target)
      )
      let runner = ProbeRunner(
        watching: watchesNothing,
        prober: { () throws(Errno) in try prober.start() },
        report: { for result in $0 { continuation.yield(result) } }
      )
      defer { runner.stop() }
      let probe = tcpProbe(target, interval: .milliseconds(50), timeout: .milliseconds(10))
      runner.update([own: probe, lenient: probe, peer: probe, server: probe], strictGroups: ["web"])
      var results = Results(stream)
      while prober.starts == 0 { _ = try await results.next() }
      try prober.say(.step(1, "connecting"))

      var outcome = try await results.next(of: own).outcome
      #expect(!outcome.isEvidence)
      while !outcome.isEvidence { outcome = try await results.next(of: own).outcome }
      #expect(!outcome.isSuccess && "\(outcome)".contains("KILL"))
      #expect(prober.starts == 1 && prober.ends.load(ordering: .sequentiallyConsistent) == 1)

      prober.refuses.store(true, ordering: .sequentiallyConsistent)
      prober.exit()
      while !"\(outcome)".contains("EACCES") { outcome = try await results.next(of: own).outcome }
      #expect(outcome.isEvidence)
      for other in [lenient, peer, server, lenient, peer, server] {
        outcome = try await results.next(of: other).outcome
        #expect(!outcome.isEvidence)
      }

      prober.refuses.store(false, ordering: .sequentiallyConsistent)
      while prober.starts == 1 { _ = try await results.next() }
      for number in UInt32(1)...4 { try prober.say(.result(number, ProbeResult(outcome: .passed(.zero)))) }
      while !outcome.isSuccess { outcome = try await results.next(of: own).outcome }
      // The next hang has a grace of its own.
      outcome = try await results.next(of: own).outcome
      #expect(!outcome.isEvidence)
    }

    @Test(.timeLimit(.minutes(1))) func aProberThatOnlyServesAnArbiterIsReplacedAndNamed() async throws {
      let prober = SilentProber()
      let runner = ProbeRunner(
        watching: watchesNothing,
        prober: { () throws(Errno) in try prober.start() },
        report: { _ in }
      )
      defer { runner.stop() }
      let (stream, continuation) = AsyncStream.makeStream(of: String.self)
      var problems = stream.makeAsyncIterator()
      runner.hearProber { continuation.yield($0 ?? "none") }
      let identity = Claimant.Identity(node: "alpha", incarnation: 1, prefix: "/baton/shop/", span: .seconds(2))
      runner.arbitrate((identity, EtcdSettings(endpoints: [])))
      #expect(await problems.next() == "the prober does not answer")
      #expect(prober.ends.load(ordering: .sequentiallyConsistent) == 1)

      prober.refuses.store(true, ordering: .sequentiallyConsistent)
      prober.exit()
      while let problem = await problems.next(), !problem.contains("EACCES") {}
      prober.refuses.store(false, ordering: .sequentiallyConsistent)
      while prober.starts == 1 { try await Task.sleep(for: .milliseconds(10)) }
      try prober.say(.ping)
      #expect(await problems.next() == "none")
    }

    @Test(.timeLimit(.minutes(1))) func aSlowStartOrALateAnswerIsNoHang() async throws {
      let prober = SilentProber()
      let (stream, continuation) = AsyncStream.makeStream(of: (ProbeKey, ProbeResult).self)
      let runner = ProbeRunner(
        watching: watchesNothing,
        prober: { () throws(Errno) in try prober.start() },
        report: { for result in $0 { continuation.yield(result) } }
      )
      defer { runner.stop() }
      // Nothing connects to it: that would be the prober's job.
      let port = try RefusingPort()
      runner.update(
        keyed([tcpProbe(try endpoint(port.number), interval: .milliseconds(20), timeout: .milliseconds(10))])
      )
      var results = Results(stream)
      let starting: ProbeOutcome = .notAsked("the prober is still starting")
      var waits: Int = 0
      while waits < 3 || prober.starts == 0 {
        let outcome: ProbeOutcome = try await results.next().outcome
        try #require(outcome == starting)
        waits += 1
      }
      #expect(prober.starts == 1 && prober.ends.load(ordering: .sequentiallyConsistent) == 0)

      try prober.say(.result(1, ProbeResult(outcome: .passed(.zero))))
      var outcome: ProbeOutcome = starting
      while outcome == starting { outcome = try await results.next().outcome }
      #expect(outcome.isSuccess)
      outcome = try await results.next().outcome
      #expect(outcome == .notAsked("the prober is late"))
      while outcome == .notAsked("the prober is late") { outcome = try await results.next().outcome }
      #expect(outcome == .notAsked("the prober does not answer"))
      #expect(prober.ends.load(ordering: .sequentiallyConsistent) > 0)
    }
  }
}
