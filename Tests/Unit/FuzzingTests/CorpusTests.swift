// What fuzzing starts from and what it has found, fed to the same doors again: every promise is kept. A find is pinned
// by copying the fuzzer's file into the folder of its target. A file whose name begins with `valid-` must be understood,
// and one with `refused-` must not.

import Foundation
import Fuzzing
import Simulation
import Testing

@Suite("Corpus of the fuzzer")
struct CorpusTests {
  private static let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Corpus")

  /// The files of one target, in the order of their names.
  private static func files(of target: FuzzTarget) throws -> [URL] {
    try FileManager.default
      .contentsOfDirectory(at: directory.appending(path: target.rawValue), includingPropertiesForKeys: nil)
      .sorted { $0.path < $1.path }
  }

  @Test("every promise is kept", arguments: FuzzTarget.allCases)
  func replay(target: FuzzTarget) throws {
    var understood = 0
    for file in try Self.files(of: target) {
      do {
        let isUnderstood = try target.feed([UInt8](Data(contentsOf: file)))
        if isUnderstood { understood += 1 }
        let name = file.lastPathComponent
        #expect(!name.hasPrefix(isUnderstood ? "refused-" : "valid-"), "\(name)")
      } catch {
        Issue.record("\(file.lastPathComponent): \(error)")
      }
    }
    // A corpus that is refused as a whole fuzzes nothing but the refusal: the format has moved on without it.
    #expect(understood > 0)
  }

  /// How many times the usual number of mutations is fed, for a longer search without a fuzzer.
  private static let factor: Int = ProcessInfo.processInfo.environment["BATON_MUTATIONS"].flatMap { Int($0) } ?? 1

  /// As many as take a fraction of a second in a build for debugging.
  private static func mutations(of target: FuzzTarget) -> Int {
    switch target {
    case .node, .httpAnswer, .keepalived: 20
    case .configuration, .grpcAnswer, .etcdAnswer, .proberMessages, .stateFile, .flight, .bgpSession: 60
    default: 200
    }
  }

  @Test("every promise is kept for mutations of the corpus", arguments: FuzzTarget.allCases)
  func mutations(target: FuzzTarget) throws {
    let corpus: [[UInt8]] = try Self.files(of: target).map { try [UInt8](Data(contentsOf: $0)) }
    var mutator = Mutator(corpus: corpus, dice: Dice(seed: UInt64(Self.factor), for: target.rawValue))
    // A trap takes the process with it, and leaves this file.
    let name = "baton-mutation-\(ProcessInfo.processInfo.processIdentifier)-\(target.rawValue)"
    let latest = FileManager.default.temporaryDirectory.appending(path: name)
    for _ in 0..<Self.mutations(of: target) * Self.factor {
      let bytes = mutator.next()
      try Data(bytes).write(to: latest)
      do {
        if try target.feed(bytes) { mutator.keep(bytes) }
      } catch {
        Issue.record("\(latest.path): \(error)")
        return
      }
    }
    try FileManager.default.removeItem(at: latest)
  }

  @Test("whatever peers with the key say, nothing of it outlasts them", arguments: 0..<8 as Range<UInt64>)
  func madPeers(part: UInt64) throws {
    for seed in part * 8..<(part + 1) * 8 {
      var dice = Dice(seed: seed, for: "mad peers")
      // Half of all heartbeats are steered as a sane peer's, or hardly any would be admitted.
      let script = (0..<600).map { _ in dice.chance(0.4) ? 0 : UInt8.random(in: .min ... .max, using: &dice) }
      do { _ = try FuzzTarget.node.feed(script) } catch { Issue.record("seed \(seed): \(error)") }
    }
  }

  @Test("bytes that are none of the format are refused", arguments: FuzzTarget.allCases)
  func refusal(target: FuzzTarget) throws {
    #expect(try target.feed([]) == false)
    #expect(try target.feed([UInt8](repeating: 0xff, count: 200)) == false)
  }

  @Test("folders and targets are the same")
  func folders() throws {
    let names = try FileManager.default.contentsOfDirectory(atPath: Self.directory.path)
    #expect(Set(names) == Set(FuzzTarget.allCases.map(\.rawValue)))
  }
}
