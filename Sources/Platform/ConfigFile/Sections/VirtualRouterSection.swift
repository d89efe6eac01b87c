// `virtual-router:` of a group: the number that VRRP knows it by, and the last byte of its virtual MAC address.

extension Reader where Value == UInt8 {
  /// 1 to 255, the same on all hosts, and different from that of any other virtual router on the link.
  static var virtualRouter: Reader {
    Reader { node, subject in Reader<Int>.integer(in: 1...255).read(node, subject).map { UInt8($0) } }
  }
}
