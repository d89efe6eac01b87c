# With `drain`, a connection that is open when batond is told to stop gets its answer from alpha.

try_drain() {
  try "drain: restart" drains 2 lab_on alpha systemctl restart batond
  # Longer than the unit's TimeoutStopSec.
  try "drain: shutdown" drains 12 lab_halt alpha
  try "drain: a second SIGTERM ends it" ends_drain
}

# open_connection SECONDS: alpha's service answers a client after that time. The answer, or the error, goes to $LAB/answer.
open_connection() {
  local host
  for host in beta alpha; do
    configure "$host" "    drain: 60s"
    lab_on "$host" systemctl reload batond
  done
  within 5 agree
  cat >"$LAB/alpha/root/srv/slow.py" <<'PYTHON'
import socket, sys, time
client, _ = socket.create_server(("", 8080)).accept()
client.sendall(b"accepted\n")
time.sleep(float(sys.argv[1]))
client.sendall(b"finished\n")
PYTHON
  lab_on alpha systemd-run --collect --unit lab-slow python3 /srv/slow.py "$1"
  within 5 lab_on alpha sh -c 'ss --listening --tcp --numeric | grep :8080'
  : >"$LAB/answer"
  ip netns exec "$LAB_ID-client" timeout 30 bash -c 'cat </dev/tcp/192.0.2.10/8080' >"$LAB/answer" 2>&1 &
  within 5 grep accepted "$LAB/answer"
}
agree() { [[ $(lab_on alpha baton status) != *differs* ]]; }

# drains SECONDS COMMAND...
drains() {
  open_connection "$1"
  shift
  hands_over "$@"
  within 2 grep finished "$LAB/answer"
}

ends_drain() {
  open_connection 100
  hands_over lab_on alpha systemctl stop --no-block batond
  within 3 is_draining
  lab_on alpha kill "$(lab_on alpha cat /run/baton/batond.pid)"
  within 3 grep reset "$LAB/answer"
  within 5 is_gone
  [ "$(property Result)" = success ]
  lab_on alpha systemctl stop lab-slow || true
}
is_draining() { [[ $(lab_on beta baton status) == *"alpha is draining 1 connection,"* ]]; }
