"""Five set-ups that keepalived's users commonly have: a service, and the lines of keepalived.conf that check it.

Each host sees its own folder as /run/host, so that both have the same files.
"""

import dataclasses

from pairs import VIP

HERE = "/run/host"
BACKEND = "192.0.2.1:8080"


@dataclasses.dataclass(frozen=True)
class Service:
    configuration: str
    start: str
    reload_signal: str
    port: int

    @property
    def script(self):
        """What an init system would do. A stop waits for the service's end, and a kill takes its workers too."""
        return f"""#!/bin/sh
pid=$(cat {HERE}/service.pid 2>/dev/null)
case $1 in
  start) exec {self.start} ;;
  reload) kill -{self.reload_signal} "$pid" ;;
  # HAProxy's workers end with their master, so they go first. A stopped master replaces none.
  kill) kill -STOP "$pid" && kill -KILL $(cat "/proc/$pid/task/$pid/children") "$pid" ;;
  restart) kill "$pid"; while [ -e "/proc/$pid/exe" ]; do sleep 0.005; done; exec "$0" start ;;
esac
"""


HAPROXY = Service(
    f"""
global
  nbthread 1
  maxconn 500
defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
listen web
  bind :80
  server one {BACKEND} check
""",
    f"haproxy -W -D -f {HERE}/service.conf -p {HERE}/service.pid",
    "USR2",
    80,
)
NGINX = Service(
    f"pid {HERE}/service.pid; events {{}} http {{ access_log off; server {{ listen 80; return 200; }} }}",
    f"nginx -e {HERE}/service.log -c {HERE}/service.conf",
    "HUP",
    80,
)
UNBOUND = Service(
    f"""
server:
  interface: 0.0.0.0
  interface-automatic: yes
  do-ip6: no
  access-control: 0.0.0.0/0 allow
  pidfile: {HERE}/service.pid
  username: ""
  chroot: ""
  use-syslog: no
  local-zone: "." static
  local-data: "www.example. A {VIP}"
""",
    # AppArmor would keep the installed program from a file in this folder.
    f"sh -c 'install /usr/sbin/unbound {HERE} && exec {HERE}/unbound -c {HERE}/service.conf'",
    "HUP",
    53,
)


@dataclasses.dataclass(frozen=True)
class Setup:
    title: str
    service: Service
    check: str
    options: tuple[str, ...] = ()
    priorities: tuple[int, int] = (150, 100)
    restarts_on_takeover: bool = False

    def keepalived(self, priority):
        notify = f'notify_master "{HERE}/service restart"' if self.restarts_on_takeover else ""
        options = "\n  ".join(self.options)
        return f"""
global_defs {{
  script_user root
}}
vrrp_script service {{
  script "{self.check}"
  interval 2
  {options}
}}
vrrp_instance web {{
  interface eth0
  virtual_router_id 51
  priority {priority}
  advert_int 1
  virtual_ipaddress {{
    {VIP}/24
  }}
  track_script {{
    service
  }}
  {notify}
}}
"""


# Called directly, pidof always fails under keepalived 2.2.7 on Debian, where it is a symlink to killall5.
PIDOF = "/bin/sh -c 'pidof nginx'"
SETUPS = (
    Setup("HAProxy, killall -0", HAPROXY, "killall -0 haproxy", ("weight 2",), (101, 100)),
    Setup("nginx, pidof", NGINX, PIDOF),
    Setup("nginx, curl", NGINX, "/usr/bin/curl -fsS -o /dev/null http://127.0.0.1/", ("fall 2", "rise 2")),
    Setup("nginx, notify restarts it", NGINX, PIDOF, restarts_on_takeover=True),
    Setup("unbound, dig", UNBOUND, "/usr/bin/dig +time=1 +tries=1 @127.0.0.1 www.example", ("fall 2", "rise 2")),
)
