# shellcheck shell=bash
# Locked memory under the real units.

# The sandbox lets agent and guardian keep their code and what they allocate later. The prober has no capability, and needs a limit.
locks_memory() {
  configure alpha '    probes: { web: { tcp: "127.0.0.1:9", weight: -1 } }'
  lab_on alpha systemctl restart batond
  within 5 is_master alpha
  keeps_code alpha "$(process agent)"
  keeps_code alpha "$(process guardian)"
  locks_data alpha "$(process agent)"
  status_holds alpha '.memoryProblem == null'
  [ "$(lab_on alpha systemctl show --property LimitMEMLOCK --value baton-helper)" = infinity ]
  within 5 lab_on alpha pgrep -x baton-prober
  if may_lift_limits alpha; then locks_data alpha "$(lab_on alpha pgrep -x baton-prober)"; fi
}

# In a container, systemd may be unable to grant the limit that a unit asks for.
may_lift_limits() { lab_on "$1" prlimit --memlock=unlimited true 2>/dev/null; }

# keeps_code HOST PID: each page of the executable's code is resident and locked.
keeps_code() {
  lab_on "$1" cat "/proc/$2/smaps" | awk '
    $2 == "r-xp" && /batond$/ { is_code = 1 }
    is_code && $1 == "Size:" { size = $2 }
    is_code && $1 == "Rss:" { resident = $2 }
    is_code && $1 == "VmFlags:" { is_kept = / lo/ && resident == size; is_code = 0 }
    END { exit !is_kept }'
}

# locks_data HOST PID: all writable mappings are locked, including those of threads that started later.
locks_data() {
  lab_on "$1" cat "/proc/$2/smaps" | awk '$1 == "VmFlags:" && / wr/ { all++; locked += / lo/ } END { exit !(all && all == locked) }'
}
