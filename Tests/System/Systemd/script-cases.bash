# Users' scripts: their unit, its optional sandbox, and the helper's test of them.

# try_scripts SUITE
try_scripts() {
  try "scripts: as in a plain service" with_hook runs_plainly
  try "scripts: unsafe files stay in the sandbox" with_hook confines_unsafe_files
  try "scripts: the drop-in restores the sandbox" with_hook restores_sandbox
  try "scripts: a drop-in for the helper" with_hook warns_of_drop_in
  try "scripts: after deaths, and at shutdown" with_hook runs_to_the_end
  try "scripts: after the helper and the runner hang" with_hook survives_hangs
  # The scores depend on the version of systemd.
  [ "$1" != bookworm ] || try "scripts: exposure of the other units" keeps_exposure
}

# with_hook FUNCTION: alpha has a script in /root and in /opt, which notes its unit and what it was able to do.
with_hook() {
  local root=$LAB/alpha/root
  install -D -m 755 /dev/stdin "$root/opt/hook" <<'SCRIPT'
#!/bin/sh
did=$(sed -n 's/^0::.*baton-\(.*\).service/\1/p' /proc/self/cgroup)
touch /etc/lab-hook && did="$did etc"
[ -e /tmp/lab-mark ] && did="$did tmp"
setpriv --reuid nobody sudo -n true && did="$did sudo"
echo "$did" >"/var/lib/lab-$BATON_HOOK"
SCRIPT
  install -D "$root/opt/hook" "$root/root/bin/hook"
  printf '%s\n' "Defaults !fqdn" "nobody ALL=NOPASSWD: /usr/bin/true" >"$root/etc/sudoers.d/lab"
  echo "127.0.1.1 alpha" >>"$root/etc/hosts"
  lab_on alpha touch /tmp/lab-mark
  "$1"
}

# use_hook WORDS: a new last argument makes the reload run `master` again.
use_hook() {
  rm -f "$LAB"/alpha/root/var/lib/lab-{master,fault}
  configure alpha "    hooks: { master: [$1, run$RANDOM], fault: [$1] }"
  lab_on alpha systemctl reload batond
}
hook_did() { grep -H '' "$LAB/alpha/root/var/lib/lab-$1" && grep -qx "$2" "$LAB/alpha/root/var/lib/lab-$1"; }
hook_is_free() { within 5 hook_did "${1-master}" "scripts etc tmp sudo"; }
beta_sees_fault() { status_holds beta 'any(.groups[].nodes[]; .lacksPrograms)'; }
alpha_says() { [[ $(lab_on alpha baton "$1" 2>&1) == *"$2"* ]]; }

runs_plainly() {
  local former
  former=$(lab_on alpha cat /run/nginx.pid || true)
  sed -i '1a nginx -t && systemctl restart nginx || exit\n(sleep 1; echo late; touch /run/lab-late) &' "$LAB/alpha/root/root/bin/hook"
  use_hook ~root/bin/hook
  hook_is_free
  lab_on alpha systemctl is-active nginx
  [ "$(lab_on alpha cat /run/nginx.pid)" != "$former" ]
  within 5 lab_on alpha rm /run/lab-late
  fails beta_sees_fault
  [ "$(lab_on alpha stat -c '%U %a' /run/baton-scripts)" = "root 600" ]
}

confines_unsafe_files() {
  lab_on alpha chown baton /opt/hook
  lab_on alpha chmod 644 /opt/hook
  use_hook "/bin/sh, /opt/hook"
  within 5 hook_did master helper
  within 5 alpha_says status sandbox
  alpha_says check sandbox

  lab_on alpha chown root /opt/hook
  lab_on alpha chmod g+w /etc/baton/baton.yaml
  use_hook "/bin/sh, /opt/hook"
  within 5 hook_did master helper
  lab_on alpha chmod g-w /etc/baton/baton.yaml

  use_hook ~root/bin/hook
  hook_is_free
  lab_on alpha chown baton ~root/bin/hook
  within 5 beta_sees_fault
  is_master alpha
}

restores_sandbox() {
  local switch
  switch=$(lab_on alpha find /usr/lib /usr/local/lib -maxdepth 2 -name sandbox-scripts)
  use_hook ~root/bin/hook
  hook_is_free
  lab_on alpha "$switch" on
  within 5 beta_sees_fault
  use_hook /opt/hook
  within 5 hook_did master scripts
  [ "$(exposure baton-scripts)" = "$(exposure baton-helper)" ]
  lab_on alpha "$switch" off
  use_hook /opt/hook
  hook_is_free
}

warns_of_drop_in() {
  local units=$LAB/alpha/root/etc/systemd/system
  use_hook /opt/hook
  mkdir -p "$units"/baton-{helper,scripts}.service.d
  printf '%s\n' "[Service]" InaccessiblePaths=/srv >"$units/baton-helper.service.d/lab.conf"
  alpha_says check InaccessiblePaths=
  cp "$units"/baton-{helper,scripts}.service.d/lab.conf
  fails alpha_says check InaccessiblePaths=
  rm -r "$units"/baton-{helper,scripts}.service.d
}

runs_to_the_end() {
  local name
  use_hook ~root/bin/hook
  hook_is_free
  for name in baton-guardian batond baton-helper baton-scripts; do
    lab_on alpha kill -9 "$(lab_on alpha pgrep -o -x "$name")"
    within 10 is_whole
    within 10 is_master alpha
    use_hook ~root/bin/hook
    hook_is_free
  done
  lab_on alpha systemctl kill --signal KILL baton-helper baton-scripts
  sleep 0.6
  hands_over lab_halt alpha
  hook_is_free fault
  lab_boot alpha
  within 10 is_master alpha
  fails beta_sees_fault
}

# The watchdogs leave both alone while they work.
survives_hangs() {
  local name former
  use_hook ~root/bin/hook
  hook_is_free
  for name in baton-helper baton-scripts; do
    former=$(lab_on alpha pgrep -o -x "$name")
    sleep 12
    lab_on alpha kill -STOP "$former"
    within 8 alpha_says diagnose "has no working helper"
    within 40 fails lab_on alpha kill -0 "$former"
    use_hook ~root/bin/hook
    hook_is_free
    is_master alpha
  done
}

# exposure UNIT: the score of `systemd-analyze security`, in tenths.
exposure() { lab_on alpha systemd-analyze security "$1" | sed -n 's/.*Overall exposure.*: \([0-9]*\)\.\([0-9]\).*/\1\2/p'; }

# No unit's score may rise.
keeps_exposure() {
  local entry
  for entry in batond=22 baton-helper=34 baton-web=11 baton-witness=11 baton-witness-helper=16 baton-shutdown=62; do
    echo "$entry: $(exposure "${entry%=*}")"
    [ "$(exposure "${entry%=*}")" -le "${entry#*=}" ]
  done
}
