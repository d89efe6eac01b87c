// Every fault that the drill and the tests inject.

/// A failure of the network or of processes. A `Network` injects the first kind, and a cluster injects both.
package enum Fault: Hashable, Sendable {
  /// Every frame from and to a host is dropped, on all paths. To the others, the host has lost power.
  case powerOff(Host)
  /// Frames between the hosts are dropped, on all paths; clients reach both.
  case partition
  /// The packets between a host and some others are dropped. All keep their clients and their BGP sessions.
  case cut(Host, from: [Host])
  /// Baton's heartbeats and VRRP's advertisements between the hosts are dropped, and nothing else.
  case heartbeatsBlocked
  /// Frames from one host to the other are dropped, on all paths; the other direction works.
  case oneWay(from: Host, to: Host)
  /// Each frame between the hosts is dropped with this chance, in both directions, on all paths.
  case loss(percent: Int)
  /// Frames between the hosts are dropped on one path, in both directions; clients reach both.
  case pathCut(Int)
  /// A host's cable of a path is pulled out of the switch.
  case cablePulled(Host, path: Int)

  /// The daemon gets SIGTERM.
  case stop(Host)
  /// A part of the daemon gets SIGKILL.
  case kill(Host, ChildProcess.Part = .everything)
  /// A part of the daemon gets SIGSTOP.
  case freeze(Host, ChildProcess.Part = .everything)
  /// All processes of a host get SIGSTOP and its frames are dropped, like a virtual machine during a snapshot.
  case pause(Host)
  /// A server gets SIGKILL.
  case crash(Server, on: Host)
  /// The web server answers `/health` with status 500, and goes on serving clients.
  case failHealthCheck(Host)

  func unsupported(by network: String) -> DrillError { DrillError("inject", "\(self)", "\(network) cannot do that") }
}
