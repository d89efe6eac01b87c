# Every target installs what it needs first, so a fresh machine with only the Swift toolchain needs nothing else.
# `make help` prints the headings that begin with ###, and for each target the line that begins with ##.

PREFIX ?= /usr/local
UNITDIR ?= /etc/systemd/system
# Swift 6.4 defaults to another build system, which has other folders and no single bundle of tests.
SWIFT_BUILD = swift build --build-system native

# The system tests and measurements share these variables, where they apply:
#   CASES=TEXT          runs only the cases whose names contain it
#   SUITE=trixie        gives the hosts another Debian release
#   PACKAGE=FILE.deb    tries a package that is built already
#   PROGRAMS=DIRECTORY  tries programs that are built already; `place` and `image` take it too
SUITE = bookworm
PROGRAMS = .build/release

.DEFAULT_GOAL = build
.PHONY: $(shell grep -o '^[a-z][a-z0-9-]*:' Makefile | tr -d :)

### Build and install

## Builds everything for debugging.
build:
	etc/dev/install-dependencies
	$(SWIFT_BUILD)

## Builds the tests as well.
build-tests:
	etc/dev/install-dependencies test
	$(SWIFT_BUILD) --build-tests

## Builds the programs as they are installed and drilled, in .build/release.
programs:
	etc/dev/install-dependencies
	etc/dev/build

## Builds and installs Baton below PREFIX, with its units in UNITDIR.
# It installs what etc/packaging/files lists, as the packages do.
install: programs
	etc/dev/install-dependencies package
	$(MAKE) place

## Installs programs that are built already, from PROGRAMS.
place:
	etc/packaging/place "$(PROGRAMS)" "$(DESTDIR)" "$(PREFIX)" "$(UNITDIR)"
	[ -n "$(DESTDIR)" ] || ! command -v systemd-sysusers >/dev/null || systemd-sysusers baton.conf

## Removes what was built.
clean:
	swift package clean

## Prints this list.
help:
	@awk -F : '/^### / { print gap substr($$0, 5); gap = "\n" } /^## / { text = substr($$0, 4) } \
	  /^[a-z][a-z0-9-]*:/ { printf "  %-18s %s\n", $$1, text }' Makefile
	@printf '\nThe Makefile describes the variables of each target.\n'

### Package

## Makes the Debian package, and the one with the debug symbols, in .build.
deb:
	etc/dev/install-dependencies package
	etc/dev/build
	etc/packaging/debian/build

## Makes the RPM in .build.
rpm:
	etc/dev/install-dependencies rpm
	etc/dev/build
	etc/packaging/rpm/build

## Makes the OCI image and its static pod manifest in .build/image.
image: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies image
	etc/packaging/image/build $(PROGRAMS)

## Makes all files of a release for this architecture in .build/release-VERSION.
# CONTRIBUTING.md says what comes before and after.
release:
	etc/packaging/release

### Check and test

## Formats the Swift sources.
format:
	swift format -i -r Package.swift Sources Tests

## Checks formatting, the house rules and links in documents, and lints the scripts.
check:
	swift format lint --strict -r Package.swift Sources Tests
	etc/dev/install-dependencies check
	etc/dev/lint
	etc/dev/lint-test
	etc/dev/run-tests-test
	etc/dev/house-test
	etc/dev/source-order-test
	etc/packaging/release-test
	etc/dev/test-all-test
	Tests/System/runner-test
	! git grep -E 'swift"?,? "?build' -- Makefile .ci etc Tests | grep -v 'build-system.*native'
	git apply --check Tests/System/Upgrade/next-release.patch
	etc/dev/house
	etc/dev/source-order

## Runs the fast tests, with real daemons in network namespaces.
# Those are all but the slow ones of Tests/lanes.txt, and those of Tests/scripts.txt. To run some: etc/run-tests PATTERN.
test: build-tests
	etc/run-tests --scripts Tests/scripts.txt $(TESTS)

## Runs the slow tests. Needs micromamba or MYSQLD=PATH.
test-slow: build-tests
	etc/dev/install-dependencies databases
	MYSQLD=$(or $(MYSQLD),$(CURDIR)/.build/mysql/bin/mysqld) etc/run-tests --slow $(TESTS)

## Compiles against the headers of Linux 4.18. Needs micromamba or HEADERS=DIRECTORY.
test-headers:
	etc/dev/install-dependencies $(if $(HEADERS),,headers)
	Tests/old-headers $(or $(HEADERS),.build/old-headers/*/sysroot/usr/include)

## Runs each `failover-drill measure` briefly, and judges no times.
test-measurements: programs
	etc/dev/install-dependencies test
	Tests/measurements .build/release/failover-drill "$(CASES)"

## Shows that plain `make drill` fails with a planted split brain.
test-split-brain: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	Tests/split-brain $(PROGRAMS)

FUZZ_SECONDS = 60
# Of several -sanitize options the Swift compiler takes the last one alone, so the last must name both.
FUZZ_FLAGS = --sanitize address --sanitize fuzzer -Xswiftc -sanitize=fuzzer,address

## Feeds random bytes to each decoder of external input for FUZZ_SECONDS, or to TARGET alone.
fuzz:
	etc/dev/install-dependencies
	BATON_FUZZ=1 etc/dev/instrumented-build .build-fuzz $(FUZZ_FLAGS) --product fuzz
	etc/dev/fuzz .build-fuzz/debug/fuzz $(FUZZ_SECONDS) $(TARGET)

SANITIZERS = address thread

## Runs the tests under the address and the thread sanitizer.
# SANITIZERS=thread runs one, and FILTER=name passes a filter on.
sanitize:
	etc/dev/install-dependencies test
	for sanitizer in $(SANITIZERS); do etc/dev/sanitize $$sanitizer '$(FILTER)' || exit 1; done

## Runs all parts of Tests/parts.txt, or those in PARTS. Takes hours.
# It resumes where it was stopped. PARTS="page kernel-.*" runs some, and KEEP=1 does not repeat what has passed with other
# sources.
test-all:
	etc/dev/install-dependencies check
	etc/dev/test-all $(if $(KEEP),--keep) --settings "$(filter-out PARTS=% KEEP=%,$(subst \ ,_,$(MAKEOVERRIDES)))" $(PARTS:%='%')

## Prints the results of test-all so far.
test-summary:
	etc/dev/test-all --summary

## Prints the names of those parts as JSON.
list-parts:
	etc/dev/test-all --list

### Simulate

SIMULATE = .build-simulate/release/simulate
# One thread in virtual time, which the tests run with all checks: a fifth faster without that for exclusive access.
SIMULATE_FLAGS = $$(etc/dev/build --flags) -Xswiftc -enforce-exclusivity=unchecked
SIM_SECONDS = 60
HOURS = 1

## Runs random histories for a minute, or prints that of SEED.
# OPTIONS passes options on, e.g. OPTIONS="--climate hostile".
sim:
	etc/dev/install-dependencies
	$(SWIFT_BUILD) $(SIMULATE_FLAGS) --scratch-path .build-simulate --product simulate
ifdef SEED
	$(SIMULATE) --seed $(SEED) $(OPTIONS)
else
	etc/dev/swarm $(SIMULATE) $(SIM_SECONDS) $(OPTIONS)
endif

## Runs random histories for HOURS.
soak:
	$(MAKE) sim SIM_SECONDS=$$(awk 'BEGIN { printf "%d", $(HOURS) * 3600 }') OPTIONS="--keep-going $(OPTIONS)"

## Runs all scenarios and the fixed seeds, in an optimised build.
test-seeds:
	etc/dev/install-dependencies
	Tests/seeds $(filter --fingerprints,$(OPTIONS))

## Runs every fault in every situation, with every setting.
# OPTIONS=--pairs adds the pairs of settings and of faults, and OPTIONS="--sample 8" runs the eighth that CI does.
test-sweep:
	etc/dev/install-dependencies
	etc/dev/build simulate
	.build/release/simulate sweep $(OPTIONS)

## Rewrites the expected histories of all scenarios. Review them before you commit.
golden:
	$(SWIFT_BUILD) $(SIMULATE_FLAGS) --scratch-path .build-simulate --product simulate
	for scenario in Tests/Unit/SimulationTests/Scenarios/*.txt; do $(SIMULATE) run --keep $$scenario || exit 1; done

## Plants each fault of etc/mutations.txt, which the simulation must find.
mutate:
	etc/dev/install-dependencies
	etc/mutate

### Test on Debian hosts

## Tries the service on a pair with systemd, also behind firewalld and ufw.
# CASES="kill -9" runs all combinations of deaths.
test-systemd: $(if $(PACKAGE)$(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies systemd
	Tests/System/Systemd/run $(SUITE) $(or $(PACKAGE),$(PROGRAMS)) "$(CASES)"
	$(if $(PACKAGE),Tests/System/Systemd/first-steps $(SUITE) $(PACKAGE))

## Follows the tutorial on three hosts, and compares each output with the page.
test-tutorial: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Tutorial/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb)

## Follows Operating.md and Drill.md like the tutorial, each on hosts of its own.
test-guides: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Tutorial/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) Docs/Guide/Operating.md
	Tests/System/Tutorial/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) Docs/Guide/Drill.md

## Tries `baton apply` and `baton rotate-key` on three hosts with sshd, and counts lost requests.
test-apply: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Apply/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

## Tries `baton drill` beside an independent client, on broken set-ups, and killed at each step.
test-drill: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Rehearsal/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

## Compares headlines and `baton report` with a client, through ten operations and faults. Takes four minutes.
test-history: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies package
	etc/dev/install-dependencies systemd
	Tests/System/History/run $(SUITE) $(PROGRAMS)

## Runs the Ansible role against a pair.
test-ansible: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies ansible
	cd etc/ansible && ansible-lint --offline
	Tests/System/Ansible/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

## Compares the RPM with the Debian package and `make place`, and tries it on a pair.
# RPM=FILE.rpm and PACKAGE=FILE.deb try packages of PROGRAMS that are built already.
test-rpm: $(if $(RPM),,rpm) $(if $(PACKAGE),,deb)
	for part in check rpm image systemd; do etc/dev/install-dependencies $$part || exit 1; done
	Tests/System/Packaging/run $(PROGRAMS) $(or $(RPM),.build/baton-*.rpm) $(or $(PACKAGE),.build/baton_*.deb)
	Tests/System/Systemd/run $(SUITE) $(or $(RPM),.build/baton-*.rpm) "$(or $(CASES),package)"

## Runs the providers for AWS and Hetzner under the service's units.
test-cloud-units: $(if $(PACKAGE)$(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies clouds
	etc/dev/install-dependencies systemd
	Tests/System/Clouds/units $(SUITE) $(or $(PACKAGE),$(PROGRAMS)) "$(CASES)"

## Runs a pair on Debian's own kernel in a virtual machine: VLAN, bond, VRF, virtual services.
test-kernel: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies kernel
	Tests/System/Kernel/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

## Shows on a fresh host that installing the tests' servers starts and enables none.
test-dependencies:
	etc/dev/install-dependencies systemd
	Tests/System/Dependencies/run $(SUITE)

### Test beside other software

## Tries `baton-web` in a browser, and leaves screenshots in .build/page.
test-page: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies page
	Tests/System/Page/run $(PROGRAMS) "$(CASES)"

## Runs the cases of `measure-links` briefly, and judges no times.
test-links: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	Tests/System/Links/run $(PROGRAMS) "$(CASES)" --short

## Runs `baton init` beside nginx, HAProxy, dnsmasq and Unbound, and tries each probe that it writes.
test-init: build
	etc/dev/install-dependencies init
	Tests/System/Init/run .build/debug "$(CASES)"

## Compares addresses, routes and rules under keepalived with those of the imported file.
test-import: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	Tests/System/Import/run $(PROGRAMS) "$(CASES)"

## Tries the manual's remedies for ntpd and dnsmasq, which the VIPs' short lifetime disturbs.
test-lifetime: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies lifetime
	Tests/System/Lifetime/run $(PROGRAMS) "$(CASES)"

## Follows real databases' primaries, and counts lost writes. Needs micromamba or MYSQLD=PATH.
# It uses the guide's recipes, beside vip-manager. RUNS=N repeats each fault.
test-databases: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies databases
	Tests/System/Databases/run $(PROGRAMS) "$(CASES)" --runs $(or $(RUNS),1) $(MYSQLD:%=--mysqld %)

## Tries the providers for AWS and Hetzner against moto and a stand-in.
test-clouds: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies clouds
	Tests/System/Clouds/run $(PROGRAMS) "$(CASES)"

## Runs the image beside three API servers. Needs micromamba, or Kubernetes' programs in PATH.
test-kubernetes: image
	etc/dev/install-dependencies kubernetes
	Tests/System/Kubernetes/run .build/image

## Upgrades clusters from the last release and to an imagined next one, and goes back.
# It also ends a split brain beside 0.3.0, and builds all three. PREVIOUS=DIRECTORY has the programs of the last release, and
# UNSUPPORTED=DIRECTORY those of 0.3.0, if they are built already.
test-upgrade: programs
	etc/dev/install-dependencies test
	Tests/System/Upgrade/run

### Measure

## Breaks a pair of hosts on this machine and measures the outage. Takes a minute.
# DRILL passes options on: DRILL=--all adds the long scenarios and takes five minutes, DRILL="--interval 1s" has slower
# heartbeats, and DRILL="--surroundings all" compares with keepalived behind firewalls, on Docker hosts and so on.
# Without options it fails only if Baton does. With options the exact budgets apply, unless --lenient is one of them.
drill:
	etc/failover-drill $(or $(DRILL),--lenient)

## Measures virtual services beside keepalived's in a virtual machine. Takes half an hour.
measure-balancing: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies kernel
	KERNEL_LAB_SECONDS=3600 Tests/System/Kernel/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)" balancing

## Counts the moves that a crashing service causes, beside keepalived's. Takes five minutes.
# DURATION=SECONDS sets another time.
measure-damping: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	Tests/System/Damping/run $(PROGRAMS) $(DURATION:%=--seconds %)

## Measures dead and slow switch ports, beside keepalived. Takes eleven minutes.
# DURATION=SECONDS sets how long moves are counted, and RUNS=N how often each outage is measured.
measure-links: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	Tests/System/Links/run $(PROGRAMS) "$(CASES)" $(DURATION:%=--seconds %) $(RUNS:%=--runs %)

## Measures five set-ups under keepalived, imported, and from `baton init`. Takes ten minutes.
measure-setups: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies setups
	Tests/System/Setups/run $(PROGRAMS) "$(CASES)"
