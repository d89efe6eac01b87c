// The resources with which a serving node's services start.

import LinuxNetwork

/// The links in the settings' scope and their addresses at startup, and the watch that reports later changes.
struct OpenedHost: Sendable {
  let guardian: GuardianLink
  let kernel: Kernel
  let news: NetworkWatch
  let links: [Link]
  let addresses: [InstalledAddress]
  let isRealtime: Bool
}
