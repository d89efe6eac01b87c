// The node's timing decisions reach the thread that adds addresses, and the guardian.

import Base
import Control
import Glibc
import Guardian
import Heartbeats
import LinuxNetwork
import NIOEmbedded
import Settings
import System
import Testing
import Wire

@testable import Agent
@testable import Journal

@Suite("Effects on this host")
struct HostEffectsTests {
  private let stage = DriverStage()
  private let kernel: Kernel
  /// The guardian's end of the channel.
  private let channel: Channel
  private let host: HostEffects

  init() throws {
    kernel = try KernelTests.kernelOfItsOwn()
    let (own, other) = try Channel.pair()
    channel = other
    var settings = DriverStage.settings()
    (settings.isGated, settings.port) = (false, 0)
    let key = try #require(SharedKey(id: 1, secret: Array(0..<32)))
    let services = Services(StateFile(), stateDirectory: "/nowhere", logger: LogLines().logger())
    host = HostEffects(
      transport: try HeartbeatTransport(settings, try #require(KeyRing([key])), on: stage.loop),
      kernel: kernel,
      lease: HostLease(settings, services.journal) { _ throws(LeaseGateError) in
        throw .unavailable(Errno(code: EPERM))
      },
      guardian: GuardianLink(channel: own, program: Program(name: "/nowhere/batond", arguments: [])),
      services: services
    )
  }

  /// What is to be sent to gamma should this agent die.
  private var heartbeat: Heartbeat {
    Heartbeat(
      cluster: 1,
      sender: WireID(name: "alpha"),
      receiver: WireID(name: "gamma"),
      bootID: 1,
      receiverBootID: 2,
      path: 0,
      sequence: 3,
      sentAt: 4,
      echo: 0,
      echoAge: 0,
      challenge: 0,
      response: 0,
      loss: 0,
      interval: 100_000,
      flags: .obituary,
      version: .current,
      fingerprint: 5,
      groups: []
    )
  }

  /// What the guardian reads next.
  private func message() throws -> Message {
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Message.maximumSize, alignment: 8)
    defer { buffer.deallocate() }
    guard case .message(let count) = channel.receive(into: buffer) else { throw SystemError("read", code: 0) }
    return try Message(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
  }

  @Test func `addresses may be added until the node's lease ends, and not at all without one`() {
    let end = BootClock.now + .seconds(1)
    #expect(host.carryOut(.allowAddresses(until: end), for: stage.driver) == nil)
    #expect(kernel.deadline == end)
    #expect(host.carryOut(.allowAddresses(until: nil), for: stage.driver) == nil)
    #expect(kernel.deadline == nil)
  }

  @Test func `the guardian hears until when the kernel may answer, and what to send by then`() throws {
    let end = BootClock.now + .seconds(1)
    for _ in 0..<2 { _ = host.carryOut(.obituary(heartbeat, to: 2), for: stage.driver) }
    _ = host.carryOut(.beat(until: end, isHolding: true), for: stage.driver)
    guard case .beat(let beat) = try message() else {
      Issue.record("no beat")
      return
    }
    #expect(beat.holds && beat.due == end + Timing.kernelTick)
    let destination = Endpoint(address: IPAddress(v4: 0x0a00_0003), port: 7112)
    #expect(beat.obituaries.map(\.destination) == [destination])
    #expect(beat.obituaries.first?.datagram == host.transport.encode(heartbeat, among: []))
  }

  @Test func `a lease that is over is lost, whoever needs it`() {
    let (past, future) = (BootClock.now - .seconds(1), BootClock.now + .seconds(60))
    #expect(host.carryOut(.beginLease(.node, until: future), for: stage.driver) == nil)
    #expect(host.carryOut(.openGate([DriverStage.address], until: past), for: stage.driver) == .expired)
    #expect(host.carryOut(.renewLease(.node, until: future), for: stage.driver) == .expired)
  }
}
