// How many files this process may have open. Services begin with a soft limit of 1024, because select(2) takes no more;
// a process that avoids that call may raise it up to the hard one (getrlimit(2), systemd.exec(5), LimitNOFILE).

import Glibc

package enum FileLimit {
  /// How many there may be now.
  package static var current: Int {
    var limit = rlimit()
    getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    return Int(clamping: limit.rlim_cur)
  }

  /// Why so many more files cannot be opened at this moment; nil when they can.
  package static func refusal(of count: Int) -> Errno? {
    var refusal: Errno?
    var opened: [Int32] = []
    while opened.count < count, refusal == nil {
      let number = open("/dev/null", O_RDONLY | O_CLOEXEC)
      if number >= 0 { opened.append(number) } else { refusal = .current }
    }
    for number in opened { close(number) }
    return refusal
  }

  /// Raises it as far as that is permitted. Programs that are started later begin with the default again.
  package static func raise() {
    let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    var limit = rlimit()
    guard getrlimit(resource, &limit) == 0, limit.rlim_cur < limit.rlim_max else { return }
    limit.rlim_cur = limit.rlim_max
    setrlimit(resource, &limit)
  }
}
