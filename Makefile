# Every target installs what it needs first, so a fresh machine with only the Swift toolchain needs nothing else.

PREFIX ?= /usr/local
UNITDIR ?= /etc/systemd/system
# Swift 6.4 defaults to another build system, which has other folders and no single bundle of tests.
SWIFT_BUILD = swift build --build-system native

.PHONY: build build-tests programs release test test-page test-init test-databases test-clouds test-cloud-units test-systemd test-tutorial test-apply test-drill test-ansible test-kernel measure-balancing measure-damping measure-setups measure-stalls test-upgrade test-all drill sim soak golden fuzz sanitize install place deb rpm test-rpm format check clean

build:
	etc/dev/install-dependencies
	$(SWIFT_BUILD)

# All programs as they are installed and drilled, in .build/release.
programs:
	etc/dev/install-dependencies
	etc/dev/build

build-tests:
	etc/dev/install-dependencies test
	$(SWIFT_BUILD) --build-tests

# All tests but the slow ones of Tests/lanes.txt, and those of Tests/scripts.txt. To run some: etc/run-tests PATTERN.
test: build-tests
	etc/run-tests --scripts Tests/scripts.txt $(TESTS)

# The slow tests. Some need MySQL and release 0.1.0: MYSQLD=PATH and PREVIOUS=DIRECTORY name them if they are there already.
test-slow: build-tests
	etc/dev/install-dependencies databases
	previous=$(or $(PREVIOUS),$$(Tests/System/Upgrade/build-release 0.1.0)) && PREVIOUS=$$(realpath "$$previous") \
	  MYSQLD=$(or $(MYSQLD),$(CURDIR)/.build/mysql/bin/mysqld) etc/run-tests --slow $(TESTS)

# All scenarios and some hundred seeds, in an optimised build.
test-seeds:
	etc/dev/install-dependencies
	Tests/seeds

# Every fault in every situation, with every setting. OPTIONS=--pairs adds the pairs of settings and of faults.
test-sweep:
	etc/dev/install-dependencies
	etc/dev/build simulate
	.build/release/simulate sweep $(OPTIONS)

# Runs each `failover-drill measure` briefly. CASES=PATTERN runs those whose names contain it.
test-measurements: programs
	etc/dev/install-dependencies test
	Tests/measurements .build/release/failover-drill "$(CASES)"

# Compiles what Baton takes from the kernel's headers against those of Linux 4.18. HEADERS=DIRECTORY takes others.
.PHONY: test-headers test-dependencies
test-headers:
	etc/dev/install-dependencies $(if $(HEADERS),,headers)
	Tests/old-headers $(or $(HEADERS),.build/old-headers/*/sysroot/usr/include)

# Shows on a fresh host with systemd that installing the tests' servers starts and enables none. SUITE is as below.
test-dependencies:
	etc/dev/install-dependencies systemd
	Tests/System/Dependencies/run $(SUITE)

# Tries the service under the systemd of a Debian release, and prints a table. PACKAGE=FILE.deb tries a package,
# PROGRAMS=DIRECTORY programs that are built already; CASES=PATTERN runs the cases whose names contain it.
SUITE = bookworm

test-systemd: $(if $(PACKAGE)$(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies systemd
	Tests/System/Systemd/run $(SUITE) $(or $(PACKAGE),$(PROGRAMS)) "$(CASES)"
	$(if $(PACKAGE),Tests/System/Systemd/first-steps $(SUITE) $(PACKAGE))

# Follows the tutorial on three such hosts, and compares each output with the page. PACKAGE is as above.
test-tutorial: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Tutorial/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb)

# Compares the RPM with the Debian package and with `make place`, then installs, upgrades and removes it under systemd, with a failover.
# RPM=FILE.rpm and PACKAGE=FILE.deb try packages of PROGRAMS that are built already; CASES is as above.
test-rpm: $(if $(RPM),,rpm) $(if $(PACKAGE),,deb)
	for part in check rpm systemd; do etc/dev/install-dependencies $$part || exit 1; done
	Tests/System/Packaging/run $(PROGRAMS) $(or $(RPM),.build/baton-*.rpm) $(or $(PACKAGE),.build/baton_*.deb)
	Tests/System/Systemd/run $(SUITE) $(or $(RPM),.build/baton-*.rpm) "$(or $(CASES),package)"

# Tries `baton apply` and `baton rotate-key` on two nodes and a witness with systemd and sshd, and prints a table. PACKAGE and CASES
# are as above.
test-apply: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Apply/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

# Tries `baton drill` from a workstation beside the same hosts, and prints its tables. PACKAGE and CASES are as above.
test-drill: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies systemd
	Tests/System/Rehearsal/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

# Tries the Ansible role on two hosts with the systemd of a Debian release, and prints a table. PACKAGE=FILE.deb tries a
# package that is built already; CASES is as above, here and for kernel and page.
test-ansible: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies ansible
	cd etc/ansible && ansible-lint --offline
	Tests/System/Ansible/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

# Tries a pair of hosts under a Debian release's own kernel, in a virtual machine, on links that not every kernel has. PACKAGE=FILE.deb
# tries a package that is built already.
test-kernel: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies kernel
	Tests/System/Kernel/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)"

# Measures virtual services beside keepalived's in the same machine, in half an hour: how they spread, what outlives a takeover,
# and a thousand of them. CASES and PACKAGE are as above.
measure-balancing: $(if $(PACKAGE),,deb)
	etc/dev/install-dependencies kernel
	KERNEL_LAB_SECONDS=3600 Tests/System/Kernel/run $(SUITE) $(or $(PACKAGE),.build/baton_*.deb) "$(CASES)" balancing

# Counts the moves that a service which keeps crashing causes in five minutes, beside keepalived's. DURATION=SECONDS takes another time,
# and PROGRAMS=DIRECTORY programs that are built already.
measure-damping: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	Tests/System/Damping/run $(PROGRAMS) $(DURATION:%=--seconds %)

# Measures five common set-ups under keepalived, imported, imported with --fast and from `baton init`, in ten minutes. PROGRAMS and CASES
# are as above.
measure-setups: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies setups
	Tests/System/Setups/run $(PROGRAMS) "$(CASES)"

# Counts broken connections and moves on hosts that stall, beside the previous release and keepalived: five minutes of injected stalls
# (CASES=sigstop), and an hour beside whatever else runs (CASES=load). LOAD=COMMAND is repeated during that hour, LOGS=DIRECTORY keeps
# the daemons' logs, and PREVIOUS=DIRECTORY has the programs of the release. DURATION and PROGRAMS are as above. A make in LOAD
# must not inherit them.
measure-stalls: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies drill
	previous=$(or $(PREVIOUS),$$(Tests/System/Upgrade/build-release $$(awk '!/^#/ { print $$1; exit }' etc/packaging/previous-release))) && \
	  exec env -u MAKEFLAGS -u PROGRAMS -u PREVIOUS -u CASES Tests/System/Stalls/run $(PROGRAMS) "$$previous" "$(CASES)" \
	  $(DURATION:%=--seconds %) $(LOGS:%=--logs %) $(if $(LOAD),--load "$$LOAD")

# Spends an evening with a pair of hosts in a browser, and leaves screenshots in .build/page. PROGRAMS=DIRECTORY tries programs that
# are built already.
test-page: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies page
	Tests/System/Page/run $(PROGRAMS) "$(CASES)"

# Follows the primaries of real databases with the guide's recipes, beside vip-manager, and prints a table. PROGRAMS and CASES are as
# above; RUNS=N repeats each fault, and MYSQLD=PATH names MySQL's server. One case needs the last release that prefers the older of two
# primaries: PREVIOUS=DIRECTORY has its programs. Otherwise a full run builds them, and one with CASES skips that case.
test-databases: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies databases
	previous=$(or $(PREVIOUS),$(if $(CASES),,$$(Tests/System/Upgrade/build-release 0.2.0))) && \
	  Tests/System/Databases/run $(PROGRAMS) "$(CASES)" --runs $(or $(RUNS),1) $${previous:+--previous "$$previous"} $(MYSQLD:%=--mysqld %)

# Runs `baton init` beside real servers, and tries each probe that it writes with the daemon.
test-init: build
	etc/dev/install-dependencies init
	Tests/System/Init/run .build/debug "$(CASES)"

# Tries the providers for AWS and Hetzner with a pair of hosts, against moto and a stand-in, and prints a table. PROGRAMS is as above.
test-clouds: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies clouds
	Tests/System/Clouds/run $(PROGRAMS) "$(CASES)"

# Runs the same providers under the service's units. SUITE, PACKAGE and PROGRAMS are as above.
test-cloud-units: $(if $(PACKAGE)$(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies clouds
	etc/dev/install-dependencies systemd
	Tests/System/Clouds/units $(SUITE) $(or $(PACKAGE),$(PROGRAMS)) "$(CASES)"

# Upgrades clusters from every earlier release and to an imagined next one, goes back, and prints tables. PREVIOUS=DIRECTORY has
# the programs of one earlier release, if they are built already.
test-upgrade: programs
	etc/dev/install-dependencies test
	Tests/System/Upgrade/run

# Everything that there is to try on one machine, in the parts of Tests/parts.txt. It takes some hours, and resumes where it was stopped.
# PARTS="page kernel-.*" runs some, and KEEP=1 does not repeat what has passed with other sources.
.PHONY: test-summary list-parts test-slow test-seeds test-sweep test-measurements mutate
test-all:
	etc/dev/install-dependencies check
	etc/dev/test-all $(if $(KEEP),--keep) --settings "$(filter-out PARTS=% KEEP=%,$(subst \ ,_,$(MAKEOVERRIDES)))" $(PARTS:%='%')

test-summary:
	etc/dev/test-all --summary

list-parts:
	etc/dev/test-all --list

# Plants each fault of etc/mutations.txt, which the simulation must find.
mutate:
	etc/dev/install-dependencies
	etc/mutate

# Breaks a pair of hosts on this machine and measures what clients see, in about a minute once it is built. DRILL passes
# options on: make drill DRILL=--all adds what lasts and takes five, make drill DRILL="--interval 1s" has slower heartbeats,
# make drill DRILL="--surroundings all" compares with keepalived behind firewalls, on Docker hosts and so on.
drill:
	etc/failover-drill $(DRILL)

# Draws clusters and what happens to them from seeds, for a minute on two cores; make sim SEED=n prints one seed's history,
# make soak HOURS=n goes on for so long, and OPTIONS passes options on, e.g. OPTIONS="--climate hostile".
SIMULATE = .build-simulate/release/simulate
# One thread in virtual time, which the tests run with all checks: a fifth faster without that for exclusive access.
SIMULATE_FLAGS = $$(etc/dev/build --flags) -Xswiftc -enforce-exclusivity=unchecked
SIM_SECONDS = 60
HOURS = 1

sim:
	etc/dev/install-dependencies
	$(SWIFT_BUILD) $(SIMULATE_FLAGS) --scratch-path .build-simulate --product simulate
ifdef SEED
	$(SIMULATE) --seed $(SEED) $(OPTIONS)
else
	etc/dev/swarm $(SIMULATE) $(SIM_SECONDS) $(OPTIONS)
endif

soak:
	$(MAKE) sim SIM_SECONDS=$$(awk 'BEGIN { printf "%d", $(HOURS) * 3600 }') OPTIONS="--keep-going $(OPTIONS)"

# Keeps what all scenarios lead to, for the tests to compare with: look at what has changed before you commit it.
golden:
	$(SWIFT_BUILD) $(SIMULATE_FLAGS) --scratch-path .build-simulate --product simulate
	for scenario in Tests/Unit/SimulationTests/Scenarios/*.txt; do $(SIMULATE) run --keep $$scenario || exit 1; done

# Feeds made-up bytes to the decoders of bytes from outside, each for FUZZ_SECONDS; make fuzz TARGET=node feeds one.
FUZZ_SECONDS = 60
# Of several -sanitize options the Swift compiler takes the last one alone, so the last must name both.
FUZZ_FLAGS = --sanitize address --sanitize fuzzer -Xswiftc -sanitize=fuzzer,address

fuzz:
	etc/dev/install-dependencies
	BATON_FUZZ=1 $(SWIFT_BUILD) --scratch-path .build-fuzz $(FUZZ_FLAGS) --product fuzz
	etc/dev/fuzz .build-fuzz/debug/fuzz $(FUZZ_SECONDS) $(TARGET)

# Runs the tests once with the address sanitizer and once with the thread sanitizer; make sanitize SANITIZERS=thread runs
# one, and FILTER=name passes a filter on.
SANITIZERS = address thread

sanitize:
	etc/dev/install-dependencies test
	for sanitizer in $(SANITIZERS); do etc/dev/sanitize $$sanitizer '$(FILTER)' || exit 1; done

# Installs what etc/packaging/files lists, as the packages do.
install: programs
	etc/dev/install-dependencies package
	$(MAKE) place

# The same with programs that are built already, from PROGRAMS.
PROGRAMS = .build/release

place:
	etc/packaging/place "$(PROGRAMS)" "$(DESTDIR)" "$(PREFIX)" "$(UNITDIR)"
	[ -n "$(DESTDIR)" ] || ! command -v systemd-sysusers >/dev/null || systemd-sysusers baton.conf

# The Debian package, and the one with the debug symbols, in .build.
deb:
	etc/dev/install-dependencies package
	etc/dev/build
	etc/packaging/debian/build

# The RPM, in .build.
rpm:
	etc/dev/install-dependencies rpm
	etc/dev/build
	etc/packaging/rpm/build

# The OCI image and its static pod manifest, in .build/image. PROGRAMS=DIRECTORY takes programs that are built already.
.PHONY: image test-kubernetes
image: $(if $(filter-out file,$(origin PROGRAMS)),,programs)
	etc/dev/install-dependencies image
	etc/packaging/image/build $(PROGRAMS)

# Tries the image and its guide with three real API servers, and prints how long kubectl waits in a failover.
test-kubernetes: image
	etc/dev/install-dependencies kubernetes
	Tests/System/Kubernetes/run .build/image

# All files of a release, in .build/release-VERSION. CONTRIBUTING.md says what comes before and after.
release:
	etc/packaging/release

format:
	swift format -i -r Package.swift Sources Tests

check:
	swift format lint --strict -r Package.swift Sources Tests
	etc/dev/install-dependencies check
	etc/dev/lint
	etc/dev/lint-test
	etc/dev/run-tests-test
	etc/dev/house-test
	etc/packaging/release-test
	etc/dev/test-all-test
	! git grep -E 'swift"?,? "?build' -- Makefile .ci etc Tests | grep -v 'build-system.*native'
	git apply --check Tests/System/Upgrade/next-release.patch
	etc/dev/house

clean:
	swift package clean
