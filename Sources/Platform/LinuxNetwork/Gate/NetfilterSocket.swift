// Sends transactions to nf_tables and reads their results.
//
// The kernel processes a transaction before send(2) returns, and the result is in the receive buffer by then, so the
// caller never waits for a reply. Only another transaction in the same network namespace can delay the call, because
// the kernel serialises them.

import CLinux
import CNetlink
import Glibc
import System

/// A NETLINK_NETFILTER socket.
struct NetfilterSocket: ~Copyable, Sendable {
  private let socket: OwnedDescriptor
  private var buffer = [UInt8](repeating: 0, count: 32_768)
  private var sequence: UInt32 = 0
  private var generationQuestion = NetfilterBatch.question(NFT_MSG_GETGEN, flags: 0)

  /// Opens a socket in the network namespace of the calling thread.
  init() throws(NetfilterRefusal) {
    do throws(Errno) {
      socket = try OwnedDescriptor.socket(
        family: AF_NETLINK,
        type: Int32(SOCK_RAW.rawValue),
        protocolNumber: NETLINK_NETFILTER
      )
    } catch {
      throw NetfilterRefusal(error)
    }
    setReceiveBuffer(socket.number, bytes: Self.receiveBuffer)
    setSendBuffer(socket.number, bytes: Self.sendBuffer)
    // These options shorten acknowledgements and add error texts. Both are optional, so an old kernel may refuse them.
    setSocketOption(socket.number, level: SOL_NETLINK, NETLINK_CAP_ACK, to: 1)
    setSocketOption(socket.number, level: SOL_NETLINK, NETLINK_EXT_ACK, to: 1)
  }

  /// Looks up interfaces in the socket's network namespace.
  var interfaces: InterfaceQuery { InterfaceQuery(socket: socket.number) }

  /// Room for an error about every message of the largest transaction.
  private static let receiveBuffer: Int32 = 1 << 20
  /// A transaction is one datagram; this holds about twenty thousand addresses.
  private static let sendBuffer: Int32 = 4 << 20
  /// The maximum number of datagrams in one reply, which is enough for a table of a million addresses.
  private static let answerDatagrams = 4_096

  /// Carries out a transaction.
  ///
  /// - Throws: Why the kernel refused it, in which case nothing has changed.
  mutating func commit(_ batch: inout NetfilterBatch) throws(NetfilterRefusal) {
    _ = try ask(&batch) { _ in nil as Never? }
  }

  /// Sends messages and reads the answer, up to its acknowledgement.
  ///
  /// - Parameter read: Turns one message of the answer into an element; nil skips it.
  /// - Throws: Why the kernel refused it; EAGAIN when a list changed while it was read.
  mutating func ask<Element>(
    _ batch: inout NetfilterBatch,
    _ read: (NetlinkMessage) -> Element?
  ) throws(NetfilterRefusal) -> [Element] {
    guard batch.isComplete else { throw NetfilterRefusal(EMSGSIZE, "the request does not fit a message") }
    sequence &+= 1
    batch.setSequence(sequence)
    try send(batch.bytes)
    var elements: [Element] = []
    var isConsistent = true
    var refusal: NetfilterRefusal?
    for _ in 0..<Self.answerDatagrams {
      let datagram: ArraySlice<UInt8>
      switch receiveNetlink(socket.number, into: &buffer) {
      case .success(let count?): datagram = buffer[..<count]
      case .success(nil): continue
      case .failure(let error):
        // EAGAIN means that no reply is left: either all errors have been read, or the kernel had no memory for the
        // reply.
        guard error.code == EAGAIN else { throw NetfilterRefusal(error) }
        throw refusal ?? NetfilterRefusal(ENOBUFS, "the kernel did not acknowledge it")
      }
      for message in NetlinkMessage.all(in: datagram) where message.sequence == sequence {
        if Int32(message.flags) & NLM_F_DUMP_INTR != 0 { isConsistent = false }
        switch Int32(message.type) {
        case NLMSG_DONE, NLMSG_ERROR:
          if let failure = NetfilterRefusal.Failure(message) {
            if refusal?.others.append(failure) == nil { refusal = NetfilterRefusal(first: failure) }
          } else if refusal == nil {
            // The last message of a transaction is acknowledged last, after the failures of all others.
            guard isConsistent else { throw NetfilterRefusal(EAGAIN, "the table changed while it was read") }
            return elements
          }
        default:
          if let element = read(message) { elements.append(element) }
        }
      }
    }
    throw NetfilterRefusal(EOVERFLOW, "the answer does not end")
  }

  /// Sends a dump request and returns the messages that `read` parses, retrying if the dump was interrupted.
  mutating func list<Element>(_ question: NetfilterBatch, _ read: (NetlinkMessage) -> Element?) throws(NetfilterRefusal)
    -> [Element]
  {
    var question: NetfilterBatch = question
    // A concurrent transaction can interrupt the dump, so retry a few times.
    for _ in 1..<Self.listAttempts {
      do throws(NetfilterRefusal) {
        return try ask(&question, read)
      } catch {
        guard error.first.cause.code == EAGAIN else { throw error }
      }
    }
    return try ask(&question, read)
  }

  private static let listAttempts: Int = 8

  /// The ruleset generation, which every program's transactions advance; nil if the kernel does not report it.
  mutating func generation() -> UInt32? {
    sequence &+= 1
    generationQuestion.setSequence(sequence)
    guard (try? send(generationQuestion.bytes)) != nil else { return nil }
    // The reply is already queued, possibly behind leftover replies to an earlier request.
    while case .success(let count) = receiveNetlink(socket.number, into: &buffer) {
      for message in NetlinkMessage.all(in: buffer[..<(count ?? 0)]) where message.sequence == sequence {
        return message.netfilterAttributes.number(NFTA_GEN_ID)
      }
    }
    return nil
  }

  /// Sends `count` queries that each get one reply or error, and passes those to `read` in order. Unlike a dump, such
  /// queries are not interrupted by another program's transaction.
  mutating func askEach(_ questions: inout NetfilterBatch, count: Int, _ read: (NetlinkMessage) -> Void) {
    sequence &+= 1
    questions.setSequence(sequence)
    guard (try? send(questions.bytes)) != nil else { return }
    var missing: Int = count
    while missing > 0, case .success(let size) = receiveNetlink(socket.number, into: &buffer) {
      for message in NetlinkMessage.all(in: buffer[..<(size ?? 0)]) where message.sequence == sequence {
        read(message)
        missing -= 1
      }
    }
  }

  private func send(_ bytes: [UInt8]) throws(NetfilterRefusal) {
    while Glibc.send(socket.number, bytes, bytes.count, 0) < 0 {
      guard errno == EINTR else { throw NetfilterRefusal(.current) }
    }
  }
}

/// The errors of a refused request. The kernel processes a transaction to its end and reports every message that fails,
/// and the pattern of failures tells more than the first error alone.
struct NetfilterRefusal: Error {
  struct Failure {
    /// The netlink type of the message that failed; nil if the error concerns no single message.
    var type: Int32?
    let cause: Errno
  }

  let first: Failure
  fileprivate(set) var others: [Failure] = []

  fileprivate init(first: Failure) {
    self.first = first
  }

  fileprivate init(_ cause: Errno) {
    self.init(first: Failure(cause: cause))
  }

  fileprivate init(_ code: Int32, _ detail: String) {
    self.init(Errno(code: code, detail: detail))
  }
}

extension NetfilterRefusal.Failure {
  /// Parses an `NLMSG_ERROR` or `NLMSG_DONE` message; nil if the message reports success.
  fileprivate init?(_ message: NetlinkMessage) {
    guard let verdict = NetlinkAcknowledgement(message) else {
      self.init(cause: Errno(code: EPROTO))
      return
    }
    guard let cause = verdict.error else { return nil }
    // The failed message's header follows the 4-byte error code, and has its type at offset 4 (netlink(7)).
    self.init(type: message.payload.read(UInt16.self, at: 8).map(Int32.init), cause: cause)
  }
}
