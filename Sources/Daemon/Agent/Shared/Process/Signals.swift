// The signals by which operators and service managers control the daemon.

import Glibc

/// The signals that a daemon obeys, taken one after the other by the main thread (sigwaitinfo(2)), so that no code of
/// ours ever runs in a signal handler.
struct Signals {
  enum Order {
    /// SIGTERM or SIGINT: hand over and leave.
    case stop(sender: pid_t)
    /// SIGHUP: read the configuration again.
    case reload
    /// SIGUSR2: another thread has queued a request for the main thread.
    case wake

    /// Returns nil for a signal that is not one of these commands.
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

  /// Waits for signals and passes each to `carryOut`, until `finish` is called.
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

  /// Waits for the next signal. Returns nil if none arrives within this many seconds.
  func next(within seconds: Int) -> Order? {
    var set = set
    var timeout = timespec(tv_sec: seconds, tv_nsec: 0)
    var info = siginfo_t()
    let signal: Int32 = sigtimedwait(&set, &info, &timeout)
    return Order(signal, info)
  }

  /// Waits briefly for an order to stop, and returns whether one came. Other signals stay pending.
  func awaitStop() -> Bool {
    var stops = sigset_t()
    sigemptyset(&stops)
    for signal in [SIGTERM, SIGINT] { sigaddset(&stops, signal) }
    var timeout = timespec(tv_sec: 0, tv_nsec: 100_000_000)
    return sigtimedwait(&stops, nil, &timeout) > 0
  }

  /// Wakes the main thread, so that it handles its queued requests. Any thread may call this.
  static func wake() { kill(getpid(), SIGUSR2) }

  /// Makes the main thread's signal loop, `obey`, return.
  static func finish() {
    kill(getpid(), SIGUSR1)
  }
}
