// What a node says of its host, as a block of the heartbeat.

import Base
import Heartbeats

private let fileRefused: UInt8 = 1
private let maintenanceEnds: UInt8 = 2
private let tellsLateness: UInt8 = 4
private let lacksVoters: UInt8 = 8
private let lacksArbiter: UInt8 = 16

extension ByteWriter {
  /// Writes the record as a block.
  mutating func write(_ host: HostRecord) {
    writeBlock(BlockType.host.rawValue) { writer in
      var flags: UInt8 = host.hasRefusedFile ? fileRefused : 0
      if host.maintenanceEnd != nil { flags |= maintenanceEnds }
      if host.worstLateness != nil { flags |= tellsLateness }
      if !host.unreachedVoters.isEmpty { flags |= lacksVoters }
      if host.lacksArbiter { flags |= lacksArbiter }
      writer.write(flags)
      writer.write(UInt8(clamping: host.keys.count))
      for key in host.keys {
        writer.write(key.id)
        writer.write(key.check)
      }
      if let end = host.maintenanceEnd { writer.write(end.nanoseconds) }
      if let lateness = host.worstLateness { writer.write(UInt32(clamping: lateness.nanoseconds / 1000)) }
      if !host.unreachedVoters.isEmpty { writer.write(nodes: host.unreachedVoters) }
    }
  }
}

extension ByteReader {
  /// Reads the value of the host's block; nil when it is cut short, or has no key, too many, or an impossible time.
  mutating func readHost() -> HostRecord? {
    guard let flags = read(UInt8.self), let count = read(UInt8.self), (1...HostRecord.mostKeys).contains(Int(count))
    else { return nil }
    var keys: [KeyTag] = []
    for _ in 0..<count {
      guard let id = read(UInt8.self), let check = read(UInt32.self) else { return nil }
      keys.append(KeyTag(id: id, check: check))
    }
    var host = HostRecord(keys: keys, hasRefusedFile: flags & fileRefused != 0)
    if flags & maintenanceEnds != 0 {
      guard let end = read(Int64.self), HeartbeatCodec.clocks.contains(end) else { return nil }
      host.maintenanceEnd = Instant(nanoseconds: end)
    }
    if flags & tellsLateness != 0 {
      guard let microseconds = read(UInt32.self) else { return nil }
      host.worstLateness = .microseconds(microseconds)
    }
    if flags & lacksVoters != 0 {
      guard let voters = readNodes() else { return nil }
      host.unreachedVoters = voters
    }
    host.lacksArbiter = flags & lacksArbiter != 0
    return host
  }
}
