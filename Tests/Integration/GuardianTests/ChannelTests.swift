import Glibc
import Guardian
import Testing

@Suite("The channel between agent and guardian")
struct ChannelTests {
  @Test("Its descriptors lie above those that are opened later, so a dying process closes them first")
  func closesFirst() throws {
    let (own, other) = try Channel.pair()
    let inherited = try Channel(inherited: dup(other.descriptor))
    let later = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
    defer { close(later) }
    #expect(later >= 0 && [own, other, inherited].allSatisfy { $0.descriptor > later })
    #expect(own.send([7]) == .sent)
    let arrival = withUnsafeTemporaryAllocation(byteCount: 8, alignment: 1) { inherited.receive(into: $0) }
    #expect(arrival == .message(1))
  }
}
