// What people and service managers ask of a daemon by signals.

import Glibc

/// The signals that a daemon obeys, taken one after the other by the main thread (sigwaitinfo(2)), so that no code of
/// ours ever runs in a signal handler.
struct Signals {
  enum Order {
    /// SIGTERM or SIGINT: hand over and leave.
    case stop(sender: pid_t)
    /// SIGHUP: read the configuration again.
    case reload
    /// SIGUSR2: another thread has left something for this one.
    case wake

    /// Nil for a signal that is no order.
    fileprivate init?(_ signal: Int32, _ info: siginfo_t) {
      switch signal {
      case SIGTERM, SIGINT: self = .stop(sender: info._sifields._kill.si_pid)
      case SIGHUP: self = .reload
      case SIGUSR2: self = .wake
      default: return nil
      }
    }
  }

  private var set: sigset_t

  /// Blocks the signals in this thread and all that it will start.
  static func block() -> Signals {
    var set = sigset_t()
    sigemptyset(&set)
    for signal in [SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2] { sigaddset(&set, signal) }
    pthread_sigmask(SIG_BLOCK, &set, nil)
    signal(SIGPIPE, SIG_IGN)
    return Signals(set: set)
  }

  /// Waits for orders and carries them out until `finish`.
  func obey(_ carryOut: (Order) -> Void) {
    var set = set
    while true {
      var info = siginfo_t()
      let signal: Int32 = sigwaitinfo(&set, &info)
      guard signal > 0 else { continue }
      guard let order = Order(signal, info) else { return }
      carryOut(order)
    }
  }

  /// The next order, if one comes within this many seconds.
  func next(within seconds: Int) -> Order? {
    var set = set
    var timeout = timespec(tv_sec: seconds, tv_nsec: 0)
    var info = siginfo_t()
    let signal: Int32 = sigtimedwait(&set, &info, &timeout)
    return Order(signal, info)
  }

  /// Has `obey` carry out `wake`. Any thread may call this.
  static func wake() { kill(getpid(), SIGUSR2) }

  /// Ends `obey`.
  static func finish() {
    kill(getpid(), SIGUSR1)
  }
}
