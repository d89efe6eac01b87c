# shellcheck shell=sh
# What the Debian package and the RPM do to a host. Their builds put this text into each scriptlet, because some run while the package's
# files are not there.

# invoke restart|stop UNIT...: a restart starts no unit that is disabled. On Debian, policy-rc.d is asked too.
invoke() {
  if [ -n "${DPKG_MAINTSCRIPT_PACKAGE-}" ]; then
    deb-systemd-invoke "$@"
  elif [ "$1" = stop ] || systemctl --quiet is-enabled "$2" || systemctl --quiet is-active "$2"; then
    systemctl "$@"
  fi >/dev/null || true
}

configuration=/etc/baton/baton.yaml
stopped=/run/batond.stopped
# The optional units that a removal has stopped. Those that are still enabled start again with the next installation.
removed=/run/baton.removed

should_run() { systemctl --quiet is-active "$1" || grep -qsxF "$1" "$removed"; }

# The configurations in which this host is a witness, one a line.
witness_files() { find /etc/baton/witness -maxdepth 2 -name '*.yaml' ! -name '.*' 2>/dev/null || true; }

# accepts UNIT [OPTION] FILE: whether this version accepts the file. If not, the old daemon keeps running and keeps its VIPs.
accepts() {
  unit=$1
  shift
  mistakes=$(baton check "$@" 2>&1 >/dev/null) && return 0
  echo "$mistakes" >&2
  echo "baton: $unit was not restarted, because this version refuses its configuration;" \
    "correct it, then run \`systemctl restart $unit\`" >&2
  return 1
}

# is_in_force UNIT DIRECTORY: whether the daemon runs the files on disk. A daemon that does not answer, or is too old to
# ask, is restarted anyway.
is_in_force() {
  status=0
  reason=$(baton reload --check --runtime-directory "$2" 2>&1 >/dev/null) || status=$?
  [ "$status" = 1 ] || [ "$status" = 5 ] || return 0
  echo "$reason" >&2
  echo "baton: $1 was not restarted, because that would load a file that is not in force;" \
    "reload or restore it, then run \`systemctl restart $1\`" >&2
  return 1
}

# announce restart|stop UNIT DIRECTORY: names the groups that this takes down, and says if it may wait for a drain. It is silent if the
# daemon does not answer.
announce() { baton announce-stop "$1" "$2" --runtime-directory "$3" >&2 2>/dev/null || true; }

restart_node() {
  accepts batond "$configuration" || return 0
  # Show the check's warnings about drop-ins for the helper, which do not apply to baton-scripts.service.
  printf '%s\n' "$mistakes" | grep -F baton-scripts.service >&2 || true
  if systemctl --quiet is-active batond.service; then
    is_in_force batond /run/baton || return 0
    announce restart batond /run/baton
  fi
  invoke restart batond.service
}

restart_witness() {
  witness_files | while read -r file; do accepts baton-witness --without-key "$file" || exit 1; done || return 0
  is_in_force baton-witness /run/baton-witness || return 0
  for directory in /run/baton-witness/*; do announce restart baton-witness "$directory"; done
  invoke restart baton-witness.service
}

create_users() {
  if command -v systemd-sysusers >/dev/null; then
    systemd-sysusers baton.conf
  elif command -v useradd >/dev/null; then
    for user in baton baton-prober baton-voter; do
      getent passwd "$user" >/dev/null || useradd --system --user-group --home-dir / --shell /usr/sbin/nologin "$user"
    done
  fi
}

# Notes if batond is stopped, so that the upgrade does not start it. A running batond is left alone until the new version is installed.
before_upgrade() {
  [ -d /run/systemd/system ] || return 0
  [ "$(systemctl is-active batond.service)" != inactive ] || touch "$stopped"
}

# Starts batond, or has a running one replaced by the new version: it hands its addresses over before it ends.
after_installation() {
  if [ ! -e "$configuration" ] && [ -z "$(witness_files)" ]; then
    echo "baton: run \`baton init\` on one node next, as /usr/share/doc/baton/Guide/Tutorial.md says; for a witness, see Quorum.md there"
  fi
  [ -d /run/systemd/system ] || return 0
  systemctl --system daemon-reload >/dev/null || true
  if [ -e "$stopped" ]; then
    rm -f "$stopped"
  elif [ -e "$configuration" ]; then
    restart_node
  fi
  if should_run baton-witness.service; then restart_witness; fi
  if should_run baton-web.service; then invoke restart baton-web.service; fi
  rm -f "$removed"
}

# Stops batond while its program is there; it hands its addresses over first.
before_removal() {
  [ -d /run/systemd/system ] || return 0
  announce stop batond /run/baton
  for directory in /run/baton-witness/*; do announce stop baton-witness "$directory"; done
  for unit in baton-witness.service baton-web.service; do
    if systemctl --quiet is-active "$unit"; then echo "$unit" >>"$removed"; fi
  done
  invoke stop baton-web.service baton-witness.service batond.service baton-scripts.socket baton-scripts.service baton-helper.socket \
    baton-helper.service baton-witness-helper.socket baton-witness-helper.service baton-shutdown.service
}

# search_firewall DIRECTORY PATTERNS: warns of Baton's tables in the matching files and in those that they include. nft looks for a
# relative path in the main file's directory and in /etc. The caller sets IFS to a newline.
search_firewall() {
  for file in $2; do
    [ -f "$file" ] || continue
    file=$(readlink -f "$file")
    case "$visited" in *"<$file>"*) continue ;; esac
    visited="$visited<$file>"
    if grep -qsE '^\s*table\s+\w+\s+"?baton[-.]\S*\s+\{' "$file"; then
      echo "baton: the saved firewall $file has Baton's tables, which can block the VIPs after the next boot or firewall reload;" \
        "delete the tables baton-* and baton.* from the file" >&2
    fi
    includes=$(sed -n 's/^\s*include\s*"\([^"]*\)".*/\1/p' "$file" | sed "\\|^/|!s|.*|$1/&\\n/etc/&|")
    search_firewall "$1" "$includes"
  done
}

# Searches the same files as `baton diagnose` (SavedFirewallCheck.swift). They are the administrator's, and stay as they are.
warn_of_saved_tables() (
  IFS='
'
  visited=
  for main in /etc/nftables.conf /etc/sysconfig/nftables.conf /etc/nftables/rules/main.nft /etc/nftables.nft /var/lib/nftables/rules-save; do
    search_firewall "$(dirname "$main")" "$main"
  done
)

after_removal() {
  warn_of_saved_tables || true
  # A batond that was killed leaves its gate closed, and nobody would reach the addresses on this host any more. A batond
  # that still runs restores its gate.
  if command -v nft >/dev/null; then
    nft list tables 2>/dev/null | while read -r _ family name; do
      case "$name" in baton-*) nft delete table "$family" "$name" || true ;; esac
    done
  fi
  [ ! -d /run/systemd/system ] || systemctl --system daemon-reload >/dev/null || true
}
