# Every write to alpha's state directory hangs.

try_disk() {
  # shellcheck disable=SC2034
  [ -e /dev/loop-control ] || local obstacle="needs a loop device"
  try "hanging disk: a killed agent, and a restart" outlives_disk
}

# For the rest of the case, which is a subshell. A running host would not see the mount.
with_own_disk() {
  disk=$LAB/alpha/root/var/lib/baton
  lab_halt alpha
  mkfs.ext4 -q -F "$LAB/alpha/image" 32M
  mount -o loop "$LAB/alpha/image" "$disk"
  trap 'thaw; lab_halt alpha; umount --lazy "$disk"; rm "$LAB/alpha/image"' EXIT
  lab_boot alpha
  within 10 is_master alpha
  within 10 has_standby
}

freeze() {
  coproc FREEZER { exec Tests/System/Systemd/freeze "$disk"; }
  freezer=$FREEZER_PID
  read -r -u "${FREEZER[0]}" _
}

thaw() {
  [ -n "${freezer-}" ] || return 0
  kill "$freezer" || true
  wait "$freezer" || true
  freezer=
}

agent_in_status() { lab_on alpha baton status --json | jq -e .lease.agent; }
has_other_agent() {
  local agent
  agent=$(agent_in_status) && [ "$agent" != "$1" ]
}
is_saved_in_maintenance() { jq -e .isInMaintenance "$disk/state.json"; }

outlives_disk() {
  local agent
  with_own_disk
  freeze
  [[ $(lab_on alpha baton maintenance off) == *"may not survive a restart"* ]]
  within 10 status_holds alpha '.stateProblem != null'
  agent=$(agent_in_status)
  lab_on alpha kill -KILL "$agent"
  within 5 has_other_agent "$agent"
  within 10 is_master alpha
  within 10 has_standby
  # systemd waits for the thread that hangs, until its timeouts have passed.
  hands_over lab_on alpha timeout 60 systemctl restart batond
  within 10 is_master alpha
  within 10 has_standby
  lab_on alpha baton maintenance on
  thaw
  within 5 status_holds alpha '.stateProblem == null'
  is_saved_in_maintenance
}
