# What the agent must be able to do within the sandbox of its unit.

try_sandbox() {
  try "sandbox: IPv6 behind a virtual MAC address" switches_ipv6_on
}

has_ipv6_address() { [[ $(lab_on alpha ip -6 address show dev vmac0) == *2001:db8::10/* ]]; }

# The new interface begins without IPv6, and only a file below /proc/sys changes that.
switches_ipv6_on() {
  local host
  # As on a real host, the settings of its own network are writable. A container's are not by default.
  lab_halt alpha
  SYSTEMD_NSPAWN_API_VFS_WRITABLE=network lab_boot alpha
  within 10 is_master alpha
  lab_on alpha sysctl --quiet --write net.ipv6.conf.default.disable_ipv6=1
  for host in alpha beta; do
    configure "$host" "  six:" "    virtual-addresses: [2001:db8::10/64 on eth0]" "    priority: { alpha: 200, beta: 100 }" \
      "    virtual-mac: true" "    virtual-router: 51"
    lab_on "$host" systemctl reload batond
  done
  within 10 has_ipv6_address
  for host in alpha beta; do
    configure "$host"
    lab_on "$host" systemctl reload batond
  done
  lab_on alpha sysctl --quiet --write net.ipv6.conf.default.disable_ipv6=0
}
