// Sends tickles past conntrack, and keeps the rule for that in the kernel only while they are being sent.

import Base
import Connections
import LinuxNetwork
import System

/// Used on the connections' thread only.
final class TickleSender {
  private var exemption: TickleExemption?
  private var isExempt: Bool = false

  /// Makes sure that conntrack does not see the next tickles. Without the module, nothing is loaded for that.
  func exempt(in cluster: String) throws(SystemError) {
    guard !isExempt, Conntrack.setting("count") != nil else { return }
    if exemption == nil { exemption = try TickleExemption(cluster: cluster) }
    try exemption?.set(true)
    isExempt = true
  }

  /// Sends one tickle for each connection.
  ///
  /// - Returns: The causes of those that did not leave this host.
  func send(_ tickle: Tickle, for flows: ArraySlice<Flow>, from virtual: VirtualAddress) throws(SystemError) -> [Errno]
  {
    let socket: TickleSocket = try TickleSocket(virtual)
    return flows.compactMap { socket.send(tickle, for: $0) }
  }

  /// Removes the table. One that stays behind matches nothing but tickles, so a failure is not reported.
  func rest() {
    if exchange(&isExempt, with: false) { try? exemption?.set(false) }
  }
}
