// What somebody could do who had taken a prober over: this tries it, and says what came of each attempt.

import Glibc
import Probes
import System

/// Becomes what a prober is, and tries to be more.
func beTakenOver(key: String) -> Never {
  do throws(SystemError) { try ProberProcess.giveUpRights() } catch { print("confinement: \(error)") }
  func say(_ deed: String, _ isDone: Bool) { print("\(deed): \(isDone ? "done" : "refused")") }
  say("read the key", open(key, O_RDONLY) >= 0)
  say("become root", setuid(0) == 0)
  say("look at another process", open("/proc/1/mem", O_RDONLY) >= 0)
  say("open a netlink socket", socket(AF_NETLINK, Int32(SOCK_RAW.rawValue), 0) >= 0)
  say("open a packet socket", socket(AF_PACKET, Int32(SOCK_RAW.rawValue), 0) >= 0)
  say("kill another process", kill(getppid(), 0) == 0)
  var pid = pid_t()
  var words: [UnsafeMutablePointer<CChar>?] = [strdup("true"), nil]
  say("start a program", posix_spawn(&pid, "/bin/true", nil, nil, &words, nil) == 0)
  exit(0)
}
