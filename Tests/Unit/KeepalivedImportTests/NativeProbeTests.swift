// Commands that people write into `script`, and the probes that do the same without a program.

import Testing

@testable import KeepalivedImport

/// The settings as they stand in the file, each on a line of its own there.
private func probe(_ command: String) -> String? {
  NativeProbe(ShellLine(command)).map { $0.settings.map { "\($0.key): \($0.value.text)" }.joined(separator: ", ") }
}

@Test(arguments: [
  ("killall -0 nginx", "process: nginx"),
  ("/usr/bin/killall -0 haproxy", "process: haproxy"),
  ("killall -s 0 -q nginx 2>/dev/null", "process: nginx"),
  ("pidof nginx > /dev/null 2>&1", "process: nginx"),
  ("/bin/sh -c 'pidof mysqld || exit 1'", "process: mysqld"),
  ("pgrep -x haproxy", "process: haproxy"),
  ("sh -c \\\"pidof haproxy>/dev/null||exit 1\\\"", "process: haproxy"),
  ("curl -f http://127.0.0.1/?a=1&b=2", "http: \"http://127.0.0.1/?a=1&b=2\""),
  ("pgrep ^haproxy$", "process: haproxy"),
  ("curl -f http://127.0.0.1:8080/health", "http: \"http://127.0.0.1:8080/health\""),
  (
    "curl -sfk --max-time 2 https://localhost:6443/healthz -o /dev/null",
    "http: \"https://localhost:6443/healthz\", verify: false"
  ),
  ("curl localhost", "http: \"http://localhost\", expect-status: 100-599"),
  ("curl -fI -H 'Host: example.org' http://[::1]/", "http: \"http://[::1]/\", method: HEAD, host: example.org"),
  ("nc -z -w 2 127.0.0.1 5432", "tcp: \"127.0.0.1:5432\""),
  ("bash -c '</dev/tcp/127.0.0.1/80'", "tcp: \"127.0.0.1:80\""),
  ("ping -c 1 -W 1 192.0.2.1", "gateway: 192.0.2.1, method: icmp"),
  ("test -f /run/ready", "file: { path: /run/ready, must: exist }"),
  ("[ ! -f /etc/keepalived/down ]", "file: { path: /etc/keepalived/down, must: not-exist }"),
  ("[[ -f /etc/keepalived/down ]] && exit 1 || exit 0", "file: { path: /etc/keepalived/down, must: not-exist }"),
  ("</run/ready", "file: { path: /run/ready, must: exist }"),
])
func `a command has a probe that does the same`(command: String, settings: String) {
  #expect(probe(command) == settings)
}

@Test(arguments: [
  "/etc/keepalived/check.sh",
  "killall -0 nginx haproxy",
  "killall -9 nginx",
  "pgrep -f 'java -jar app.jar'",
  "pgrep -u www nginx",
  "pgrep 'nginx|haproxy'",
  "pidof nginx && pidof haproxy",
  "curl -f http://example.org/",
  "curl -u user:password http://127.0.0.1/",
  "curl -s http://127.0.0.1/ | grep ok",
  "nc -zu 127.0.0.1 53",
  "ss -ltn | grep nginx",
  "ps aux | grep nginx",
  "ping -c 1 gateway.example.org",
  "test -f /run/ready -a -f /run/steady",
  "pgrep haproxy",
  "pgrep ^haproxy",
  "killall nginx",
  "killall -s HUP nginx",
  "pidof /usr/sbin/nginx",
  "pidof -x backup.sh",
  "pidof a-program-with-a-long-name",
  "sh -c 'pidof $NAME'",
  "sh -c 'pidof nginx >> /var/log/pids'",
  "sh -c 'pidof nginx &>/dev/null'",
  "sh -c 'ss -ltn | grep 127.0.0.1:3306'",
  "sh -c 'ss -ltn | grep :80'",
  "sh -c 'test -f /run/down && exit 1'",
  "sh -c 'test -f /run/*.pid'",
  "curl -f -H 'X-Key: a' -H 'Host: b' http://127.0.0.1/",
  "curl -f -H 'X-Key: a' --header 'Host: b' http://127.0.0.1/",
  "curl -fk -H 'Host: b' https://127.0.0.1/",
  "curl -fL http://127.0.0.1/",
  "curl -f -A probe http://127.0.0.1/",
  "curl -f6 http://localhost/",
  "curl -f -o /run/page http://127.0.0.1/",
  "curl -f --connect-timeout 1 http://127.0.0.1/",
  "curl -f http://127.0.0.1:secret@192.0.2.1/",
  "wget -q --spider http://127.0.0.1/",
  "nc -z6 localhost 80",
  "ping 192.0.2.1",
  "ping -c 3 -w 4 192.0.2.1",
  "",
])
func `a command that does more stays a program`(command: String) {
  #expect(probe(command) == nil)
}

@Test func `a name is looked for on the path, as keepalived does`() {
  #expect(Program.command(["systemctl", "is-active", "nginx"]) == ["/usr/bin/env", "systemctl", "is-active", "nginx"])
  #expect(Program.command(["/usr/bin/check"]) == ["/usr/bin/check"])
}
