// What the services of a serving node start with.

import LinuxNetwork

/// The host's links and addresses at startup, and the watch that reports later changes.
struct OpenedHost: Sendable {
  let guardian: GuardianLink
  let kernel: Kernel
  let news: NetworkWatch
  let links: [Link]
  let addresses: [InstalledAddress]
  let isRealtime: Bool
}
