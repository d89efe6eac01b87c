import Base
import Control
import Supervision
import Testing

@testable import Guardian

@Suite("Messages between agent and guardian")
struct MessageTests {
  private static let v4 = IPAddress(v4: 0x0a00_0001)
  private static let v6 = IPAddress(v6: 0x2001_0db8_0000_0000_0000_0000_0000_0001)

  private static let addresses = [
    VirtualAddress(address: v4, prefixLength: 24, interface: "eth0"),
    VirtualAddress(address: v6, prefixLength: 128, interface: "bond0.1234"),
  ]

  private static let routing = [
    "route default via 10.0.0.9 table 100", "rule from 2001::1 table 100", "service tcp 10.0.0.1 80",
    "service mark 7 ipv6", "sync 7 on eth0 ipv4",
  ].compactMap { RoutingEntry($0) }

  private static let ends: [End] = [
    .status(78), .signal(9), .silence(.milliseconds(1900)), .unknown, .notStarted("no such file"),
  ]

  private static let messages: [Message] = {
    let plan = CleanupPlan(addresses: addresses, gate: "baton", timeout: .seconds(2), isRealtime: true)
    let obituaries = [
      Obituary(source: v4, destination: Endpoint(address: v4, port: 7112), datagram: [1, 2, 3]),
      Obituary(source: v6, destination: Endpoint(address: v6, port: 1), datagram: []),
      Obituary(
        source: v4,
        destination: Endpoint(address: v4, port: 65_535),
        datagram: [UInt8](repeating: 7, count: Obituary.maximumLength)
      ),
    ]
    let stories = ends.map { end in
      Message.crashReport(
        CrashReport(
          pid: 4711,
          end: end,
          noticed: Instant(nanoseconds: .max),
          time: Timestamp(milliseconds: 1_700_000_000_000),
          held: true,
          took: .microseconds(312),
          obituaries: 3,
          failures: ["remove 10.0.0.1/24 on eth0: EPERM (Operation not permitted)", ""],
          restarts: 2
        )
      )
    }
    return PlanPart.all(of: plan).map(Message.plan) + [
      .beat(Beat(holds: true, due: Instant(nanoseconds: -1), obituaries: obituaries)),
      .beat(Beat(holds: false, due: Instant(nanoseconds: 0), obituaries: [])),
      .resting, .routing(routing), .routing([]),
    ] + stories
  }()

  private static func bytes(of message: Message) -> [UInt8] {
    var bytes: [UInt8] = []
    message.encode(into: &bytes)
    return bytes
  }

  private static func read(_ bytes: [UInt8]) throws(MessageRefusal) -> Message {
    try bytes.withUnsafeBytes { bytes in
      Result { () throws(MessageRefusal) -> Message in try Message(bytes) }
    }.get()
  }

  @Test("What is written is read", arguments: messages)
  func roundTrip(message: Message) throws {
    let bytes = Self.bytes(of: message)
    #expect(bytes.count <= Message.maximumSize)
    #expect(try Self.read(bytes) == message)
  }

  /// Numbers stand in the order of the host's bytes, which is little-endian on all that Baton runs on.
  @Test("Each kind of message has these bytes")
  func pinned() {
    let destination = Endpoint(address: IPAddress(v4: 0x0a00_0002), port: 7112)
    let obituary = Obituary(source: Self.v4, destination: destination, datagram: Array("abc".utf8))
    let plan = CleanupPlan(addresses: Self.addresses, gate: "baton", timeout: .seconds(2), isRealtime: true)
    let crashReport = CrashReport(
      pid: 4711,
      end: .signal(9),
      noticed: Instant(nanoseconds: 5_000_000_000),
      time: Timestamp(milliseconds: 1_700_000_000_000),
      held: true,
      took: .microseconds(312),
      obituaries: 3,
      failures: ["EPERM"],
      restarts: 2
    )
    let expected: [(Message, String)] = [
      (
        .beat(Beat(holds: true, due: Instant(nanoseconds: 123_456_789), obituaries: [obituary])),
        """
        01020115cd5b07000000000100040100000a000000000000000000000000040200000a000000000000000000000000c81b03\
        00616263
        """
      ),
      (
        .plan(PlanPart(plan: plan, offset: 0, total: 2)),
        """
        010100943577000000000105006261746f6e00000000020000000200040100000a0000000000000000000000001804006574\
        683006010000000000000000000000b80d0120800a00626f6e64302e31323334
        """
      ),
      (.resting, "0103"),
      (
        .routing(Array(Self.routing.prefix(1))),
        "010501002400726f7574652064656661756c74207669612031302e302e302e39207461626c6520313030"
      ),
      (
        .crashReport(crashReport),
        """
        010467120000020900000000f2052a010000000068e5cf8b01000001c0c20400000000000300000002000000010500455045\
        524d
        """
      ),
    ]
    for (message, hex) in expected {
      #expect(Self.bytes(of: message).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() == hex)
    }
  }

  @Test("A message that is cut short is refused whole", arguments: messages)
  func truncation(message: Message) {
    let bytes = Self.bytes(of: message)
    for count in 0..<bytes.count {
      let refusal = MessageRefusal.malformed(kind: count < 2 ? 0 : bytes[1])
      #expect(throws: refusal, "\(count) of \(bytes.count) bytes") { try Self.read(Array(bytes[..<count])) }
    }
  }

  @Test("What a later release puts behind a message is skipped", arguments: messages)
  func growth(message: Message) throws {
    #expect(try Self.read(Self.bytes(of: message) + [1, 2, 3]) == message)
  }

  @Test("A flipped bit is refused or read as another message, and never read past the end", arguments: messages)
  func damage(message: Message) {
    let bytes = Self.bytes(of: message)
    for position in bytes.indices {
      for bit in 0..<8 {
        var damaged = bytes
        damaged[position] ^= 1 << bit
        if let other = try? Self.read(damaged) { #expect(other != message, "byte \(position), bit \(bit)") }
      }
    }
  }

  @Test("A kind and a version that are not known are refused by their number")
  func unknown() {
    #expect(throws: MessageRefusal.unknownKind(9)) { try Self.read([1, 9, 1, 2, 3]) }
    #expect(throws: MessageRefusal.unknownVersion(9)) { try Self.read([9, 1, 2, 3]) }
    #expect(throws: MessageRefusal.unknownVersion(9)) { try Self.read([9]) }
    #expect("\(MessageRefusal.unknownKind(9))" == "a message of kind 9, which this release does not know")
    #expect(
      "\(MessageRefusal.unknownVersion(9))" == "a message in version 9 of the format, which this release does not know"
    )
  }

  @Test("A beat leaves out what no message can hold, and keeps the rest")
  func oversizedBeat() throws {
    let destination = Endpoint(address: Self.v4, port: 7112)
    let long = Obituary(source: Self.v4, destination: destination, datagram: [UInt8](repeating: 0, count: 513))
    let short = Obituary(source: Self.v4, destination: destination, datagram: [UInt8](repeating: 0, count: 512))
    let beat = Beat(holds: true, due: Instant(nanoseconds: 1), obituaries: [long] + Array(repeating: short, count: 200))
    let bytes = Self.bytes(of: .beat(beat))
    #expect(bytes.count <= Message.maximumSize)
    guard case .beat(let read) = try Self.read(bytes) else { return #expect(Bool(false), "not a beat") }
    #expect(read.obituaries.count > 100 && read.obituaries.allSatisfy { $0 == short })
  }

  @Test("A plan comes together from any number of parts", arguments: [0, 1, 511, 512, 513, 5000])
  func assembly(count: Int) throws {
    let addresses = (0..<count).map {
      VirtualAddress(address: IPAddress(v4: UInt32($0)), prefixLength: 32, interface: "a-long-name-15b")
    }
    let plan = CleanupPlan(addresses: addresses, gate: nil, timeout: .seconds(3), isRealtime: false)
    let parts = PlanPart.all(of: plan)
    var assembly = PlanAssembly()
    for (number, part) in parts.enumerated() {
      let bytes = Self.bytes(of: .plan(part))
      #expect(bytes.count <= Message.maximumSize)
      #expect(try Self.read(bytes) == .plan(part))
      #expect(assembly.add(part) == (number == parts.count - 1 ? plan : nil))
    }
    // Begun and broken off, then told anew.
    _ = assembly.add(parts[0])
    #expect(parts.compactMap { assembly.add($0) } == [plan])
  }

  @Test("Routes and rules come with the plan, however many there are", arguments: [0, 1, 128, 129, 1000])
  func routing(count: Int) throws {
    var plan = CleanupPlan(addresses: Self.addresses, gate: nil, timeout: .seconds(3), isRealtime: false)
    plan.routing = (1...max(count, 1)).prefix(count).compactMap { RoutingEntry("rule from 10.0.0.1 table \($0)") }
    var assembly = PlanAssembly()
    var whole: [CleanupPlan] = []
    for _ in 1...2 {
      for message in Message.all(of: plan) {
        let bytes = Self.bytes(of: message)
        #expect(bytes.count <= Message.maximumSize)
        switch try Self.read(bytes) {
        case .routing(let entries): assembly.add(entries)
        case .plan(let part): whole += [assembly.add(part)].compactMap(\.self)
        default: Issue.record("something else")
        }
      }
    }
    #expect(whole == [plan, plan])
    let parts = Message.all(of: plan).filter { if case .plan = $0 { true } else { false } }
    #expect(parts.count == 1)
  }

  @Test("A route in words of a later release costs no other")
  func unknownRoute() throws {
    var bytes: [UInt8] = [1, 5, 2, 0]
    for text in ["route default via 10.0.0.9 colour blue", "\(Self.routing[0])"] { bytes.append(text: text) }
    #expect(try Self.read(bytes) == .routing([Self.routing[0]]))
  }

  @Test("Parts that do not follow each other make no plan")
  func gap() {
    let addresses = (0..<2000).map {
      VirtualAddress(address: IPAddress(v4: UInt32($0)), prefixLength: 32, interface: "eth0")
    }
    let parts = PlanPart.all(
      of: CleanupPlan(addresses: addresses, gate: nil, timeout: .seconds(2), isRealtime: false)
    )
    var assembly = PlanAssembly()
    for part in parts where part.offset != 512 { #expect(assembly.add(part) == nil) }
  }

  @Test(
    "An end is told in words",
    arguments: zip(
      ends,
      [
        "exited with status 78", "was killed by signal 9 (SIGKILL)", "did not respond for 1.9 s and was killed",
        "died",
        "could not be started: no such file",
      ]
    )
  )
  func words(end: End, text: String) {
    #expect("\(end)" == text)
  }
}
