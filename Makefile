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
DEB = $(or $(PACKAGE),.build/baton_*.deb)
# Prerequisites that are empty if the caller has named what is built already.
BUILD_PROGRAMS = $(if $(filter-out file,$(origin PROGRAMS)),,programs)
BUILD_DEB = $(if $(PACKAGE),,deb)
LAST_RELEASE = $(shell awk '/^[0-9]/ { print $$1; exit }' etc/packaging/previous-release)
PREVIOUS_PROGRAMS = $(or $(PREVIOUS),$$(Tests/System/Upgrade/build-release $(LAST_RELEASE)))

SIMULATE = .build-simulate/release/simulate
# One thread in virtual time, which the tests run with all checks: a fifth faster without that for exclusive access.
SIMULATE_FLAGS = $$(etc/dev/build --flags) -Xswiftc -enforce-exclusivity=unchecked
SIM_SECONDS = 60

.DEFAULT_GOAL = build
# Only one apt can run at a time, and likewise one build.
.NOTPARALLEL:
.PHONY: $(shell grep -o '^[a-z][a-z0-9-]*:' Makefile | tr -d :)

### Start here

## Builds everything for debugging.
build: needs-build
	$(SWIFT_BUILD)

## Formats the Swift sources.
format:
	swift format -i -r Package.swift Sources Tests

## Checks formatting, the house rules and links in documents, and lints the scripts.
check: needs-check
	swift format lint --strict -r Package.swift Sources Tests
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

## Runs random histories for a minute, or prints that of SEED.
# OPTIONS passes options on, e.g. OPTIONS="--climate hostile".
sim: needs-build
	$(SWIFT_BUILD) $(SIMULATE_FLAGS) --scratch-path .build-simulate --product simulate
ifdef SEED
	$(SIMULATE) --seed $(SEED) $(OPTIONS)
else
	etc/dev/swarm $(SIMULATE) $(SIM_SECONDS) $(OPTIONS)
endif

## Breaks a pair of hosts on this machine and measures the outage. Takes a minute.
# DRILL passes options on: DRILL=--all adds the long scenarios and takes five minutes, DRILL="--interval 1s" has slower
# heartbeats, and DRILL="--surroundings all" compares with keepalived behind firewalls, on Docker hosts and so on.
# Without options it fails only if Baton does. With options the exact budgets apply, unless --lenient is one of them.
drill:
	etc/failover-drill $(or $(DRILL),--lenient)

### Build and install

## Builds the tests as well.
build-tests: needs-test
	$(SWIFT_BUILD) --build-tests

## Builds the programs as they are installed and drilled, in .build/release.
programs: needs-build
	etc/dev/build

## Builds and installs Baton below PREFIX, with its units in UNITDIR.
# It installs what etc/packaging/files lists, as the packages do.
install: programs needs-package
	$(MAKE) place

## Installs programs that are built already, from PROGRAMS.
place:
	etc/packaging/place "$(PROGRAMS)" "$(DESTDIR)" "$(PREFIX)" "$(UNITDIR)"
	[ -n "$(DESTDIR)" ] || ! command -v systemd-sysusers >/dev/null || systemd-sysusers baton.conf

## Installs the packages for one mode of etc/dev/install-dependencies, as in needs-drill.
needs-%:
	etc/dev/install-dependencies $*

## Removes what was built.
clean:
	swift package clean

## Prints this list.
help:
	@awk -F : '/^### / { print gap substr($$0, 5); gap = "\n" } /^## / { text = substr($$0, 4) } \
	  /^[a-z][a-z0-9%-]*:/ { printf "  %-18s %s\n", $$1, text }' Makefile
	@printf '\nThe Makefile describes the variables of each target.\n'

### Package

## Makes the Debian package, and the one with the debug symbols, in .build.
deb: needs-package
	etc/dev/build
	etc/packaging/debian/build

## Makes the RPM in .build.
rpm: needs-rpm
	etc/dev/build
	etc/packaging/rpm/build

## Makes the OCI image and its static pod manifest in .build/image.
image: $(BUILD_PROGRAMS) needs-image
	etc/packaging/image/build $(PROGRAMS)

## Makes all files of a release for this architecture in .build/release-VERSION.
# CONTRIBUTING.md says what comes before and after.
release:
	etc/packaging/release

### Further tests

## Runs the slow tests. Needs micromamba or MYSQLD=PATH.
test-slow: build-tests needs-databases
	MYSQLD=$(or $(MYSQLD),$(CURDIR)/.build/mysql/bin/mysqld) etc/run-tests --slow $(TESTS)

## Compiles against the headers of Linux 4.18. Needs micromamba or HEADERS=DIRECTORY.
test-headers: needs-$(if $(HEADERS),build,headers)
	Tests/old-headers $(or $(HEADERS),.build/old-headers/*/sysroot/usr/include)

## Runs each `failover-drill measure` briefly, and judges no times.
test-measurements: programs needs-test
	Tests/measurements .build/release/failover-drill "$(CASES)"

## Shows that plain `make drill` fails with a planted split brain.
test-split-brain: $(BUILD_PROGRAMS) needs-drill
	Tests/split-brain $(PROGRAMS)

FUZZ_SECONDS = 60
# Of several -sanitize options the Swift compiler takes the last one alone, so the last must name both.
FUZZ_FLAGS = --sanitize address --sanitize fuzzer -Xswiftc -sanitize=fuzzer,address

## Feeds random bytes to each decoder of external input for FUZZ_SECONDS, or to TARGET alone.
fuzz: needs-build
	BATON_FUZZ=1 etc/dev/instrumented-build .build-fuzz $(FUZZ_FLAGS) --product fuzz
	etc/dev/fuzz .build-fuzz/debug/fuzz $(FUZZ_SECONDS) $(TARGET)

SANITIZERS = address thread

## Runs the tests under the address and the thread sanitizer.
# SANITIZERS=thread runs one, and FILTER=name passes a filter on.
sanitize: needs-test
	for sanitizer in $(SANITIZERS); do etc/dev/sanitize $$sanitizer '$(FILTER)' || exit 1; done

## Runs all parts of Tests/parts.txt, or those in PARTS. Takes hours.
# It resumes where it was stopped. PARTS="page kernel-.*" runs some, and KEEP=1 does not repeat what has passed with other
# sources.
test-all: needs-check
	etc/dev/test-all $(if $(KEEP),--keep) --settings "$(filter-out PARTS=% KEEP=%,$(subst \ ,_,$(MAKEOVERRIDES)))" $(PARTS:%='%')

## Prints the results of test-all so far.
test-summary:
	etc/dev/test-all --summary

## Prints the names of those parts as JSON.
list-parts:
	etc/dev/test-all --list

### Simulate

HOURS = 1

## Runs random histories for HOURS.
soak:
	$(MAKE) sim SIM_SECONDS=$$(awk 'BEGIN { printf "%d", $(HOURS) * 3600 }') OPTIONS="--keep-going $(OPTIONS)"

## Runs all scenarios and the fixed seeds, in an optimised build.
test-seeds: needs-build
	Tests/seeds $(filter --fingerprints,$(OPTIONS))

## Runs every fault in every situation, with every setting.
# OPTIONS=--pairs adds the pairs of settings and of faults, and OPTIONS="--sample 8" runs the eighth that CI does.
test-sweep: needs-build
	etc/dev/build simulate
	.build/release/simulate sweep $(OPTIONS)

## Counts the lesser harms of several faults at once, and compares them with the manual's table.
test-harms: needs-build
	etc/dev/build simulate
	.build/release/simulate harms >.build/harms.md || { cat .build/harms.md; exit 1; }
	sed -n '/<!-- table: harms -->/,/^[A-Z]/ { /^|/p }' Docs/Design/Election.md | diff - .build/harms.md

## Rewrites the expected histories of all scenarios. Review them before you commit.
golden:
	$(SWIFT_BUILD) $(SIMULATE_FLAGS) --scratch-path .build-simulate --product simulate
	for scenario in Tests/Unit/SimulationTests/Scenarios/*.txt; do $(SIMULATE) run --keep $$scenario || exit 1; done

## Plants each fault of etc/mutations.txt, which the simulation must find.
mutate: needs-build
	etc/mutate

### Test on Debian hosts

## Tries the service on a pair with systemd, also behind firewalld and ufw.
# CASES="kill -9" runs all combinations of deaths.
test-systemd: $(if $(PACKAGE),,$(BUILD_PROGRAMS)) needs-systemd
	Tests/System/Systemd/run $(SUITE) $(or $(PACKAGE),$(PROGRAMS)) "$(CASES)"
	$(if $(PACKAGE),Tests/System/Systemd/first-steps $(SUITE) $(PACKAGE))

## Follows the tutorial on three hosts, and compares each output with the page.
test-tutorial: $(BUILD_DEB) needs-systemd
	Tests/System/Tutorial/run $(SUITE) $(DEB)

## Follows the guides to daily work like the tutorial, each on hosts of its own.
test-guides: $(BUILD_DEB) needs-systemd
	for page in Operating Changes Tuning Upgrading Drill; do \
	  Tests/System/Tutorial/run $(SUITE) $(DEB) Docs/Guide/$$page.md || exit 1; done

## Tries `baton apply` and `baton rotate-key` on three hosts with sshd, and counts lost requests.
test-apply: $(BUILD_DEB) needs-systemd
	Tests/System/Apply/run $(SUITE) $(DEB) "$(CASES)"

## Tries `baton drill` beside an independent client, on broken set-ups, and killed at each step.
test-drill: $(BUILD_DEB) needs-systemd
	Tests/System/Rehearsal/run $(SUITE) $(DEB) "$(CASES)"

## Compares headlines and `baton report` with a client, through ten operations and faults. Takes four minutes.
test-history: $(BUILD_PROGRAMS) needs-package needs-systemd
	Tests/System/History/run $(SUITE) $(PROGRAMS)

## Follows the guide to containers with Podman and Docker, and breaks them beside keepalived. Takes five minutes.
test-containers: $(BUILD_PROGRAMS) needs-package needs-systemd
	Tests/System/Containers/run $(SUITE) $(PROGRAMS) "$(CASES)"

## Runs the Ansible role against a pair.
test-ansible: $(BUILD_DEB) needs-ansible
	cd etc/ansible && ansible-lint --offline
	Tests/System/Ansible/run $(SUITE) $(DEB) "$(CASES)"

## Compares the RPM with the Debian package and `make place`, and tries it on a pair.
# RPM=FILE.rpm and PACKAGE=FILE.deb try packages of PROGRAMS that are built already.
test-rpm: $(if $(RPM),,rpm) $(BUILD_DEB) needs-check needs-rpm needs-image needs-systemd
	Tests/System/Packaging/run $(PROGRAMS) $(or $(RPM),.build/baton-*.rpm) $(DEB)
	Tests/System/Systemd/run $(SUITE) $(or $(RPM),.build/baton-*.rpm) "$(or $(CASES),package)"

## Runs the providers for AWS and Hetzner under the service's units.
test-cloud-units: $(if $(PACKAGE),,$(BUILD_PROGRAMS)) needs-clouds needs-systemd
	Tests/System/Clouds/units $(SUITE) $(or $(PACKAGE),$(PROGRAMS)) "$(CASES)"

## Runs a pair on Debian's own kernel in a virtual machine: VLAN, bond, VRF, virtual services.
test-kernel: $(BUILD_DEB) needs-kernel
	Tests/System/Kernel/run $(SUITE) $(DEB) "$(CASES)"

## Shows on a fresh host that installing the tests' servers starts and enables none.
test-dependencies: needs-systemd
	Tests/System/Dependencies/run $(SUITE)

### Test beside other software

## Tries `baton-web` in a browser, and leaves screenshots in .build/page.
test-page: $(BUILD_PROGRAMS) needs-page
	Tests/System/Page/run $(PROGRAMS) "$(CASES)"

## Runs the cases of `measure-links` briefly, and judges no times.
test-links: $(BUILD_PROGRAMS) needs-drill
	Tests/System/Links/run $(PROGRAMS) "$(CASES)" --short

## Runs `baton init` beside nginx, HAProxy, dnsmasq and Unbound, and tries each probe that it writes.
test-init: build needs-init
	Tests/System/Init/run .build/debug "$(CASES)"

## Compares addresses, routes and rules under keepalived with those of the imported file.
test-import: $(BUILD_PROGRAMS) needs-drill
	Tests/System/Import/run $(PROGRAMS) "$(CASES)"

## Tries the manual's remedies for ntpd and dnsmasq, which the VIPs' short lifetime disturbs.
test-lifetime: $(BUILD_PROGRAMS) needs-lifetime
	Tests/System/Lifetime/run $(PROGRAMS) "$(CASES)"

## Follows real databases' primaries, and counts lost writes. Needs micromamba or MYSQLD=PATH.
# It uses the guide's recipes, beside vip-manager. RUNS=N repeats each fault.
test-databases: $(BUILD_PROGRAMS) needs-databases
	Tests/System/Databases/run $(PROGRAMS) "$(CASES)" --runs $(or $(RUNS),1) $(MYSQLD:%=--mysqld %)

## Tries the providers for AWS and Hetzner against moto and a stand-in.
test-clouds: $(BUILD_PROGRAMS) needs-clouds
	Tests/System/Clouds/run $(PROGRAMS) "$(CASES)"

## Runs the image beside three API servers. Needs micromamba, or Kubernetes' programs in PATH.
test-kubernetes: image needs-kubernetes
	Tests/System/Kubernetes/run .build/image

## Upgrades clusters from the last release and to an imagined next one, and goes back.
# It also ends a split brain beside 0.3.0, and builds all three. PREVIOUS=DIRECTORY has the programs of the last release, and
# UNSUPPORTED=DIRECTORY those of 0.3.0, if they are built already.
test-upgrade: $(BUILD_PROGRAMS) needs-test
	Tests/System/Upgrade/run

### Measure

## Times each command, the page and the API at two sizes, beside keepalived and the last release. Takes ten minutes.
# SEED=N repeats the inputs of an earlier run, CASES is a regular expression, and PREVIOUS is as for measure-sick.
benchmark: $(BUILD_PROGRAMS) needs-benchmark
	previous=$(PREVIOUS_PROGRAMS) && Tests/System/Benchmark/run $(PROGRAMS) "$(CASES)" --previous "$$previous" $(SEED:%=--seed %)

## Measures virtual services beside keepalived's in a virtual machine. Takes half an hour.
measure-balancing: $(BUILD_DEB) needs-kernel
	Tests/System/Kernel/run $(SUITE) $(DEB) "$(CASES)" balancing

## Counts the moves that a crashing service causes, beside keepalived's. Takes five minutes.
# DURATION=SECONDS sets another time.
measure-damping: $(BUILD_PROGRAMS) needs-drill
	Tests/System/Damping/run $(PROGRAMS) $(DURATION:%=--seconds %)

## Measures dead and slow switch ports, beside keepalived. Takes eleven minutes.
# DURATION=SECONDS sets how long moves are counted, and RUNS=N how often each outage is measured.
measure-links: $(BUILD_PROGRAMS) needs-drill
	Tests/System/Links/run $(PROGRAMS) "$(CASES)" $(DURATION:%=--seconds %) $(RUNS:%=--runs %)

## Measures five set-ups under keepalived, imported, and from `baton init`. Takes ten minutes.
measure-setups: $(BUILD_PROGRAMS) needs-setups
	Tests/System/Setups/run $(PROGRAMS) "$(CASES)"

## Measures sick and crowded hosts, beside keepalived and the last release.
# PREVIOUS=DIRECTORY has the programs of that release, if they are built already.
measure-sick: $(BUILD_PROGRAMS) needs-sick
	previous=$(PREVIOUS_PROGRAMS) && Tests/System/Sick/run $(PROGRAMS) "$(CASES)" --previous "$$previous"
