// Builds an nf_tables transaction: a series of netlink messages between a "begin" and an "end" message, which the
// kernel applies atomically, also as seen by packets (nfnetlink.h).
//
// libnl builds the messages and their nested attributes. The bytes are kept, because successive renewals differ only in
// the timeout. nf_tables uses network byte order for numbers.

import Base
import CLinux
import CNetlink

/// An nf_tables message under construction. An overflow is remembered until the message is finished.
struct NetfilterMessage: ~Copyable {
  private let message: OpaquePointer
  private var fits: Bool
  /// The byte offsets of the element timeouts within the message.
  private var times: [Int] = []

  /// Starts a message.
  ///
  /// - Parameters:
  ///   - type: The full netlink message type, which combines subsystem and operation.
  ///   - family: `NFPROTO_…`
  ///   - flags: `NLM_F_…`
  ///   - resource: The header's `res_id`, which only the begin and end messages of a batch use.
  fileprivate init?(type: Int32, family: UInt8, flags: Int32, resource: UInt16) {
    guard let message = nlmsg_alloc_size(Self.capacity) else { return nil }
    self.message = message
    var header = nfgenmsg(nfgen_family: family, version: UInt8(NFNETLINK_V0), res_id: resource.bigEndian)
    fits = nlmsg_put(message, 0, 0, type, 0, flags) != nil
    fits = nlmsg_append(message, &header, MemoryLayout<nfgenmsg>.size, Int32(NLMSG_ALIGNTO)) == 0 && fits
  }

  deinit {
    nlmsg_free(message)
  }

  /// Room for a rule, or for `NetfilterBatch.elementsPerMessage` elements.
  private static let capacity = 8_192

  /// Adds a NUL-terminated string attribute.
  mutating func put(_ attribute: some RawRepresentable<UInt32>, _ text: String) {
    note(nla_put_string(message, Int32(attribute.rawValue), text))
  }

  /// Adds bytes as they are.
  mutating func put(_ attribute: some RawRepresentable<UInt32>, bytes: [UInt8]) {
    note(nla_put(message, Int32(attribute.rawValue), Int32(bytes.count), bytes))
  }

  /// Adds a number in network order.
  mutating func put(_ attribute: some RawRepresentable<UInt32>, _ number: some FixedWidthInteger) {
    let bytes = number.bigEndianBytes
    put(attribute, bytes: bytes)
  }

  /// Adds a set element's timeout in milliseconds, which `NetfilterBatch.setTime` can change later.
  mutating func put(time: UInt64) {
    put(NFTA_SET_ELEM_TIMEOUT, time)
    if fits, let header = nlmsg_hdr(message) {
      times.append(Int(header.pointee.nlmsg_len) - MemoryLayout<UInt64>.size)
    }
  }

  /// Adds a nested attribute, which `content` fills.
  mutating func nest(_ attribute: some RawRepresentable<UInt32>, _ content: (inout NetfilterMessage) -> Void) {
    guard let start = nla_nest_start(message, Int32(attribute.rawValue)) else {
      fits = false
      return
    }
    content(&self)
    note(nla_nest_end(message, start))
  }

  private mutating func note(_ result: Int32) {
    if result < 0 { fits = false }
  }

  /// Appends the finished message to `bytes`, and the offsets of its timeouts to `places`. Returns false if the message
  /// overflowed.
  fileprivate func append(to bytes: inout [UInt8], _ places: inout [Int]) -> Bool {
    guard fits, let header = nlmsg_hdr(message) else { return false }
    for time in times { places.append(bytes.count + time) }
    let length = Int(header.pointee.nlmsg_len)
    bytes.append(contentsOf: UnsafeRawBufferPointer(start: header, count: length))
    bytes.append(contentsOf: repeatElement(0, count: NetlinkMessage.aligned(length) - length))
    return true
  }
}

/// Messages for one send(2).
struct NetfilterBatch {
  /// The serialised netlink messages, concatenated.
  private(set) var bytes: [UInt8] = []
  /// Where each message starts.
  private var starts: [Int] = []
  /// The byte offset of the transaction's expected ruleset generation; nil if the batch is no transaction.
  private var generationPlace: Int?
  /// The byte offsets of the set elements' timeouts.
  private var timePlaces: [Int] = []
  /// The most set elements to put into one message: with keys of 40 bytes they take 52 bytes each.
  static let elementsPerMessage = 128
  /// Whether every message was built without an overflow or a failed allocation.
  private(set) var isComplete = true

  /// Returns one transaction with the changes that `content` adds. The kernel acknowledges the last message, and
  /// reports an error for each message that fails.
  static func transaction(_ content: (inout NetfilterBatch) -> Void) -> NetfilterBatch {
    var batch = NetfilterBatch()
    batch.bracket(NLMSG_MIN_TYPE) { $0.put(NFNL_BATCH_GENID, UInt32(0)) }
    batch.generationPlace = batch.bytes.count - MemoryLayout<UInt32>.size
    content(&batch)
    if let last = batch.starts.last { batch.setFlags(NLM_F_ACK, ofMessageAt: last) }
    batch.bracket(NLMSG_MIN_TYPE + 1)
    return batch
  }

  /// Makes a transaction a dry run by removing its end message. The kernel then checks it, acknowledges it and rolls it
  /// back.
  mutating func omitCommit() {
    if let end = starts.popLast() { bytes.removeSubrange(end...) }
  }

  /// Returns a batch with a single query, outside any transaction.
  static func question(
    _ operation: nf_tables_msg_types,
    family: UInt8 = UInt8(AF_UNSPEC),
    flags: Int32,
    _ content: (inout NetfilterMessage) -> Void = { _ in }
  ) -> NetfilterBatch {
    var batch = NetfilterBatch()
    batch.add(operation, family: family, flags: flags, content)
    return batch
  }

  /// Adds a message of nf_tables.
  mutating func add(
    _ operation: nf_tables_msg_types,
    family: UInt8,
    flags: Int32 = 0,
    _ content: (inout NetfilterMessage) -> Void
  ) {
    append(Int32(NFNL_SUBSYS_NFTABLES) << 8 | Int32(operation.rawValue), family, flags, 0, content)
  }

  /// Sets the netlink sequence number of all messages, by which their replies are recognised.
  mutating func setSequence(_ number: UInt32) {
    bytes.withUnsafeMutableBytes { bytes in
      for start in starts { bytes.storeBytes(of: number, toByteOffset: start + 8, as: UInt32.self) }
    }
  }

  /// Makes the kernel refuse the transaction with ERESTART unless the ruleset generation is `number`. 0 disables the
  /// check.
  mutating func setGeneration(_ number: UInt32) {
    guard let generationPlace else { return }
    bytes.withUnsafeMutableBytes {
      $0.storeBytes(of: number.bigEndian, toByteOffset: generationPlace, as: UInt32.self)
    }
  }

  /// Overwrites the timeout of every timed set element in the batch.
  mutating func setTime(_ milliseconds: UInt64) {
    bytes.withUnsafeMutableBytes { bytes in
      for place in timePlaces { bytes.storeBytes(of: milliseconds.bigEndian, toByteOffset: place, as: UInt64.self) }
    }
  }

  /// Appends a `NFNL_MSG_BATCH_BEGIN` or `NFNL_MSG_BATCH_END` message, which names nf_tables as the batch's subsystem.
  private mutating func bracket(_ type: Int32, _ content: (inout NetfilterMessage) -> Void = { _ in }) {
    append(type, UInt8(AF_UNSPEC), 0, UInt16(NFNL_SUBSYS_NFTABLES), content)
  }

  private mutating func append(
    _ type: Int32,
    _ family: UInt8,
    _ flags: Int32,
    _ resource: UInt16,
    _ content: (inout NetfilterMessage) -> Void
  ) {
    guard var message = NetfilterMessage(type: type, family: family, flags: NLM_F_REQUEST | flags, resource: resource)
    else {
      isComplete = false
      return
    }
    content(&message)
    starts.append(bytes.count)
    if !message.append(to: &bytes, &timePlaces) { isComplete = false }
  }

  private mutating func setFlags(_ flags: Int32, ofMessageAt start: Int) {
    bytes.withUnsafeMutableBytes { bytes in
      let old = bytes.loadUnaligned(fromByteOffset: start + 6, as: UInt16.self)
      bytes.storeBytes(of: old | UInt16(flags), toByteOffset: start + 6, as: UInt16.self)
    }
  }
}
