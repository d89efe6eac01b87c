# Agent and guardian hang together. The service then recovers for good or ends, and clients have one outage either way.

try_watchdog() {
  try "watchdog: both hang" ends_at_once
  try "watchdog: both hang, a replaced guardian" ends_at_once_after_replacement
  try "watchdog: the agent wakes after it" wakes_too_late
  try "watchdog: that agent stops by itself" stops_by_itself
  try "watchdog: the agent wakes before it" wakes_in_time agent
  try "watchdog: the guardian wakes before it" wakes_in_time guardian
}

hang_both() { lab_on alpha kill -STOP "$(process guardian)" "$(process agent)"; }
has_fired() { [ "$(property Result)" = watchdog ] || was_restarted; }
was_restarted() { [ "$(property NRestarts)" = 1 ]; }
serves_again() {
  within 10 is_whole
  within 10 is_master alpha
}

# A stop may take as long as it likes, so only the watchdog's own limit can end the agent.
ends_at_once() {
  with_drop_in TimeoutStopSec=1h
  hang_both
  within 30 was_restarted
  serves_again
}

# systemd does not wait for a main process that is not its child.
ends_at_once_after_replacement() {
  lab_on alpha kill -KILL "$(process guardian)"
  sleep 0.3
  within 10 is_whole
  ends_at_once
}

# systemd has aborted the guardian, and would kill an agent that went on serving.
wakes_too_late() {
  local agent since=$EPOCHREALTIME
  agent=$(process agent)
  hang_both
  within 30 has_fired
  # systemd may have been quicker.
  lab_on alpha kill -CONT "$agent" || true
  within 30 was_restarted
  serves_again
  fails lab_on alpha sh -c "journalctl --unit batond --since @$since _PID=$agent BATON_KIND=transition | grep -e '-> master'"
}

# Without TimeoutAbortSec the agent has as much time as a stop has, so systemd does not kill it first.
stops_by_itself() {
  local since=$EPOCHREALTIME
  with_drop_in TimeoutAbortSec=
  wakes_too_late
  fails lab_on alpha sh -c "journalctl --unit batond --since @$since | grep 'timed out. Killing'"
}

# wakes_in_time PROCESS: it replaces the other one, and the watchdog never fires.
wakes_in_time() {
  local waking
  waking=$(process "$1")
  # Feeds are 5 s apart, so only a hang that begins at a feed has a known time left.
  within 10 is_fed_since "$(property WatchdogTimestampMonotonic)"
  hang_both
  within 5 is_master beta
  lab_on alpha kill -CONT "$waking"
  # Longer than the watchdog's timeout.
  sleep 11
  serves_again
  lab_on alpha kill -0 "$waking"
  [ "$(property NRestarts) $(property Result)" = "0 success" ]
}
is_fed_since() { [ "$(property WatchdogTimestampMonotonic)" != "$1" ]; }

# with_drop_in SETTING: for the rest of the case, which is a subshell.
with_drop_in() {
  mkdir -p "$LAB/alpha/root/etc/systemd/system/batond.service.d"
  printf '[Service]\n%s\n' "$1" >"$LAB/alpha/root/etc/systemd/system/batond.service.d/watchdog.conf"
  trap 'rm "$LAB/alpha/root/etc/systemd/system/batond.service.d/watchdog.conf"; lab_on alpha systemctl daemon-reload' EXIT
  lab_on alpha systemctl daemon-reload
}
