# shellcheck shell=bash
# Selects, runs and counts the cases of a shell suite, and decides its exit status. The suite prints its own table.

passed=0
failed=0
skipped=0

# case_select PATTERN: from now on, only cases whose names contain it are wanted.
case_select() {
  pattern=$1
  pattern_has_matched=false
}

# case_is_wanted NAME
case_is_wanted() { [[ $1 == *"$pattern"* ]] && pattern_has_matched=true; }

# case_run COMMAND...: runs it in a subshell up to its first error, and leaves its exit status in $status.
# It must not be called as part of a condition, because bash ignores errors there.
case_run() {
  set +e
  (set -eE; trap 'echo "failed: $BASH_COMMAND"' ERR; "$@")
  status=$?
  set -e
}

# case_count STATUS: counts a case that has run, and leaves "ok" or "FAIL" in $verdict.
case_count() {
  if [ "$1" = 0 ]; then passed=$((passed + 1)) verdict=ok; else failed=$((failed + 1)) verdict=FAIL; fi
}

# case_skip: counts a case that cannot run here.
case_skip() { skipped=$((skipped + 1)); }

case_summary() { echo "$passed passed, $failed failed"; }

# case_require_any: ends the suite with status 1 unless a wanted case has run.
case_require_any() {
  "$pattern_has_matched" && [ $((passed + failed)) -gt 0 ] && return
  echo "no case ran whose name contains \"$pattern\"" >&2
  exit 1
}

# case_finish: the last command of a suite. It succeeds only if cases have run and all have passed.
case_finish() {
  case_require_any
  [ "$skipped" = 0 ] || [ -z "${CI-}" ] || { echo "CI is set, so no case may be skipped" >&2; exit 1; }
  [ "$failed" = 0 ]
}
