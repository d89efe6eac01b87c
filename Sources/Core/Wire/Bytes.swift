// Reading and writing of integers in network order and of blocks, without a chance to run off the end.
//
// A block is a type, the length of its value, and the value. So a reader can step over a block that it does not know,
// and over what a later version has put behind a value.

/// Reads big-endian integers and blocks from the front of a buffer. Unlike `ArraySlice.take`, it reads a datagram in
/// place, without a copy or reference counting, since it runs for every heartbeat.
struct ByteReader {
  private let bytes: UnsafeRawBufferPointer
  private var offset = 0

  init(_ bytes: UnsafeRawBufferPointer) {
    self.bytes = bytes
  }

  /// How many bytes have not been read.
  var remaining: Int { bytes.count - offset }
  /// Whether everything has been read.
  var isAtEnd: Bool { offset == bytes.count }

  /// Reads one integer; nil when fewer bytes are left than it has.
  mutating func read<Integer: FixedWidthInteger>(_ type: Integer.Type = Integer.self) -> Integer? {
    let width = MemoryLayout<Integer>.size
    guard remaining >= width else { return nil }
    let value = bytes.loadUnaligned(fromByteOffset: offset, as: Integer.self)
    offset += width
    return Integer(bigEndian: value)
  }

  /// Steps over some bytes, if they are there.
  mutating func skip(_ count: Int) { offset = min(offset + count, bytes.count) }

  /// Reads one block; nil when it is cut short.
  mutating func readBlock() -> Block? {
    guard let type = read(UInt8.self), let length = read(UInt16.self), remaining >= Int(length) else {
      return nil
    }
    let value = UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + Int(length)])
    offset += Int(length)
    return Block(type: type, value: ByteReader(value))
  }

  /// A block, its value not read yet.
  struct Block {
    let type: UInt8
    var value: ByteReader
  }
}

/// Writes big-endian integers and blocks one behind the other.
struct ByteWriter {
  private var buffer: [UInt8]
  private var offset = 0

  /// - Parameter size: How many bytes will be written; it costs time, and no more, if there are others.
  init(size: Int) {
    buffer = [UInt8](repeating: 0, count: size)
  }

  /// What has been written.
  var bytes: [UInt8] { offset == buffer.count ? buffer : Array(buffer[..<offset]) }

  mutating func write<Integer: FixedWidthInteger>(_ value: Integer) {
    let end = offset + MemoryLayout<Integer>.size
    if end > buffer.count { buffer += [UInt8](repeating: 0, count: end - buffer.count) }
    store(value, at: offset)
    offset = end
  }

  mutating func write(contentsOf other: some Sequence<UInt8>) {
    for byte in other { write(byte) }
  }

  /// Writes one block with the value that `writeValue` writes, at most 65,535 bytes.
  mutating func writeBlock(_ type: UInt8, _ writeValue: (inout ByteWriter) -> Void) {
    write(type)
    let start = offset
    write(UInt16(0))
    writeValue(&self)
    store(UInt16(offset - start - 2), at: start)
  }

  private mutating func store<Integer: FixedWidthInteger>(_ value: Integer, at offset: Int) {
    buffer.withUnsafeMutableBytes { $0.storeBytes(of: value.bigEndian, toByteOffset: offset, as: Integer.self) }
  }

  /// Hands out what has been written.
  func withWritten<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    buffer.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0.prefix(offset))) }
  }
}
