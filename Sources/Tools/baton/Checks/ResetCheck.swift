// What on this host keeps connections from being reset after a move.

import Glibc
import LinuxNetwork
import System

/// The kernel's part in resetting connections.
enum ResetCheck {
  /// What is wrong, each with its way out.
  static func problems() -> [(message: String, suggestion: String)] {
    [kernel(), exemption(), filter()].compactMap(\.self)
  }

  private static let optOut: String = "or set `reset-connections: false` in the groups"

  private static func kernel() -> (String, String)? {
    do throws(SystemError) {
      var table = try SocketTable()
      _ = try table.connections(of: [], withClients: false)
      // Only root may destroy a socket, and the kernel says nothing else to others.
      guard let cause = table.destructionFault(), cause.code == EOPNOTSUPP else { return nil }
      return (
        "this kernel cannot destroy sockets, so services and clients on this host keep dead connections after a move: \(cause)",
        "use a kernel with CONFIG_INET_DIAG_DESTROY, \(optOut)"
      )
    } catch {
      return (
        "this kernel does not list TCP sockets, so clients may hang after a move: \(error)",
        "run `modprobe tcp_diag`, \(optOut)"
      )
    }
  }

  /// Where conntrack is loaded, the agent sends no tickles unless it can exempt them from it.
  private static func exemption() -> (String, String)? {
    do throws(SystemError) {
      try TickleExemption().rehearse()
      return nil
    } catch {
      // Only a process with CAP_NET_ADMIN may ask.
      guard error.code != EPERM else { return nil }
      return (
        "this kernel cannot exempt packets from conntrack, so clients may hang after a move to this host: \(error.cause)",
        "run `modprobe -a nf_tables nft_ct`, \(optOut)"
      )
    }
  }

  /// Without `tcp_loose`, a tickle and its answer are invalid, and a stateful filter drops at least the answer.
  private static func filter() -> (String, String)? {
    guard Conntrack.setting("tcp_loose") == 0, (try? PacketFilter())?.isStateful ?? Conntrack.isInUse else {
      return nil
    }
    return (
      "`nf_conntrack_tcp_loose` is 0, so this host's firewall takes the packets of a moved connection for invalid; if it drops "
        + "them, clients hang after a move to this host",
      "run `sysctl net.netfilter.nf_conntrack_tcp_loose=1` unless the firewall uses SYNPROXY, \(optOut)"
    )
  }
}
