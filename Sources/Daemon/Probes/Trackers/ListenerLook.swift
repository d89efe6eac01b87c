// Checks that a socket listens on a port. The kernel lists only the sockets bound to that port, so the cost does not
// depend on the number of connections.

import Health
import LinuxNetwork
import System

func look(at watch: ListenerWatch) -> ProbeOutcome {
  timed {
    do throws(SystemError) {
      let listeners = try Listener.all(on: watch.port, watch.transport == .tcp ? .tcp : .udp)
      if listeners.contains(where: { $0.serves(watch.address) }) { return nil }
      let others = Set(listeners.map { "\($0.address)" }).sorted().prefix(4)
      return .unmet(
        "nothing listens on \(watch)"
          + (others.isEmpty ? "" : ", only on \(others.joined(separator: ", "))")
      )
    } catch {
      return .denied(error.operation, error.cause) { .unreachable($0) }
    }
  }
}
