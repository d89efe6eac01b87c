# The order in which a host stops batond and the services behind the VIP.

try_shutdown() {
  try "shutdown: handover before any service stops" hands_over_first
  try "shutdown: its unit alone stops nothing" keeps_running
}

# Services that Baton knows nothing of note at their stop whether the VIP is still there: one that is enabled, and one that
# was started by hand, as a hook would. batond is slow to stop, so that no lucky race passes.
hands_over_first() {
  local root=$LAB/alpha/root name
  local units=$root/etc/systemd/system
  for name in enabled manual; do
    printf '%s\n' "[Service]" "ExecStart=sleep infinity" "ExecStop=sh -c 'ip -4 address >/var/lib/lab-$name'" \
      "[Install]" "WantedBy=multi-user.target" >"$units/lab-$name.service"
  done
  mkdir -p "$units/batond.service.d"
  {
    printf '%s\n' "[Service]" "ExecStop=" "ExecStop=sleep 0.5"
    lab_on alpha systemctl cat batond | grep '^ExecStop='
  } >"$LAB/slow.conf"
  mv "$LAB/slow.conf" "$units/batond.service.d/slow.conf"
  lab_on alpha systemctl daemon-reload
  lab_on alpha systemctl enable --now lab-enabled
  lab_on alpha systemctl start lab-manual
  within 5 lab_on alpha systemctl is-active baton-shutdown
  hands_over lab_halt alpha
  rm "$units/batond.service.d/slow.conf" "$units"/lab-{enabled,manual}.service "$units"/*.wants/lab-enabled.service
  lab_boot alpha
  for name in enabled manual; do
    grep 192.0.2.11/ "$root/var/lib/lab-$name"
    fails grep 192.0.2.10/ "$root/var/lib/lab-$name"
  done
  within 5 lab_on alpha systemctl is-active baton-shutdown
  fails lab_on alpha journalctl --quiet --grep 'ordering cycle|baton-shutdown.*(dropped|Failed|timed out)'
  within 5 is_master alpha
}

keeps_running() {
  local agent
  agent=$(process agent)
  lab_on alpha systemctl restart baton-shutdown
  is_whole
  [ "$(process agent)" = "$agent" ]
}
