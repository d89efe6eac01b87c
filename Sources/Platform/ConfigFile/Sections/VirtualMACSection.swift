// `virtual-mac:` of a group.

import Base
import Settings

/// The value of `virtual-mac:`.
enum DraftVirtualMAC: Hashable {
  case off
  /// The MAC address that follows from the VRID in `virtual-router`.
  case router
  case chosen(HardwareAddress)
}

extension Reader where Value == DraftVirtualMAC {
  static var virtualMAC: Reader {
    scalar("`true` or a MAC address", example: "true") { (text) throws(UnreadableText) in
      switch text.lowercased() {
      case "true", "yes", "on": return .router
      case "false", "no", "off": return .off
      default: break
      }
      guard let address = HardwareAddress(text) else {
        throw UnreadableText(
          "expected `true` or a MAC address, found \(quoted(text))",
          "write `true`, or six bytes such as \"02:00:5e:10:00:01\""
        )
      }
      guard !address.isMulticast, address != .zero else {
        throw UnreadableText(
          "\(quoted(text)) is not a unicast MAC address",
          "the first byte must be even, such as in \"02:00:5e:10:00:01\""
        )
      }
      return .chosen(address)
    }
  }
}

extension DraftGroup {
  /// The MAC address that the group asks for; nil when it asks for none, or does not say which.
  var settledVirtualMAC: VirtualMAC? {
    switch virtualMAC?.value {
    case .router: virtualRouter.map { .router($0.value) }
    case .chosen(let address): .chosen(address)
    case .off, nil: nil
    }
  }
}
