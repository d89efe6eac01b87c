# The one place where shell suites make network namespaces and join them by a switch. Needs root.

# namespace_add NAME: a namespace whose loopback interface is up.
namespace_add() {
  ip netns add "$1"
  ip -n "$1" link set lo up
}

# namespace_add_switch NAME: a namespace with the bridge `switch`.
namespace_add_switch() {
  namespace_add "$1"
  ip -n "$1" link add switch up type bridge
}

# namespace_plug SWITCH PORT NAME INTERFACE [down]: connects a port of the switch to a new interface in the namespace NAME.
namespace_plug() {
  ip -n "$1" link add "$2" up master switch type veth peer name "$4" netns "$3"
  ip -n "$3" link set "$4" "${5-up}"
}

# namespace_kill NAME: kills the processes in a namespace.
namespace_kill() {
  local pids
  # Agent and guardian restart each other, so a new process can appear between the listing and the kill.
  for _ in {1..100}; do
    mapfile -t pids < <(ip netns pids "$1")
    [ ${#pids[@]} -gt 0 ] || return 0
    # Some end by themselves meanwhile.
    kill -9 "${pids[@]}" 2>/dev/null || true
  done
  echo "warning: the processes ${pids[*]} in the namespace $1 have not ended after SIGKILL" >&2
}

# namespace_delete NAME: kills the processes in a namespace and removes it, if it exists.
namespace_delete() {
  [ -e "/run/netns/$1" ] || return 0
  namespace_kill "$1"
  ip netns delete "$1"
}
