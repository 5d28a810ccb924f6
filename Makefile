# Build
#   make                  both programs and their links, in bin/ [VERSION=]
#   make install          install both [DESTDIR= PREFIX=/usr SYSCONFDIR=/etc]; also install-heartbeatd, install-drbdd
#   make packages         a .deb and an .rpm of each, in bin/packages [PACKAGES=DIR VERSION= FORMATS=deb]
#   make release          signed packages, archives and repositories, in bin/release: KEY= URL= MAINTAINER= [RELEASE=DIR]
#   make site             the manual as static pages with a search, in bin/site [SITE=DIR]
# Try (root)
#   make demo             a two-node cluster on this machine: power cut, failover, failback
#   make demo-drbd        a mirror: initial sync, switchover, killed daemon, power cut
#   make playground       two fresh machines and a client [WITH="postgresql haproxy" MINUTES=60]
# Test
#   make test             every package, and a sample of each simulation; needs only Go
#   make gate             what each change must pass: static checks, make test and a few labs (root)
#   make test-system      all stages for the last commit; continues after an interruption [ONLY=life,race] (root)
#   make test-status      the last result of each stage; "make STAGE" runs one in this checkout
#   make sim-hashes       rewrite the trace hashes after an intended change of a core
#   make sim-fresh        the simulations with new seeds [SEEDS=2000]; make soak adds fuzzing
# Test for longer, or measure (root)
#   make availability     the outage of each fault [SETUP=F,W FAULT=cords,disk- STATE=sample LABS=4]
#   make campaign         random administration and faults [SCHEDULES=50 SEED=1]
#   make figures          measure published figures again, and rewrite the pages: ONLY=^outage/fw/
#   make docs             rewrite the generated parts of the manual; make recording rewrites the README's animation
#   make recipes          the pages of docs/how-to, each on fresh machines [ONLY=postgresql]
#   make hosts            the release, Enterprise Linux, ufw and arm64 [ONLY=Release]
#   make next             guides and verbs on Debian testing, with uutils and sudo-rs
#   make soak-cluster     the daemons must not grow under constant administration [MINUTES=60]
#   make interop-kernel   drbdd beside the kernel's DRBD, in virtual machines
#   make bench            also bench-drbd, bench-drill, bench-kernel, bench-rivals, bench-scrub, bench-verbs
# Targets that need root run in a cached Debian 13 system [DEBIAN=12]. The comments below and docs/internals/testing.md say more.

PREFIX     = /usr
SYSCONFDIR = /etc
UNITDIR    = $(SYSCONFDIR)/systemd/system
UDEVDIR    = $(SYSCONFDIR)/udev/rules.d
SEEDS      = 100000

# sudo replaces PATH, so look for Go in its usual places too. Any Go from 1.21 on downloads the version that go.mod names.
GO_PLACES = go $(GOROOT:%=%/bin/go) /usr/local/go/bin/go /usr/lib/go-1.*/bin/go /snap/bin/go
GO_FOUND := $(shell for go in $(GO_PLACES); do "$$go" env GOTOOLCHAIN 2>/dev/null | grep -q . && command -v "$$go" && break; done)
ifneq ($(GO_FOUND),$(shell command -v go))
export PATH := $(patsubst %/go,%:,$(GO_FOUND))$(PATH)
endif
ifeq ($(GO_FOUND)$(filter clean help test-status,$(MAKECMDGOALS)),)
$(error Go 1.27 is needed and was not found. Install it from https://go.dev/dl/, or pass your PATH to sudo: sudo env "PATH=$$PATH" make $(MAKECMDGOALS))
endif

GO      = CGO_ENABLED=0 go
BUILD   = $(GO) build -trimpath -ldflags '$(LDFLAGS)'
COMMANDS = heartbeat hb cl_status hb_standby hb_takeover hb_cleanup hb_maint hb_link hb_ra hb_drill hb_convert hb_init hb_timeline hb_sim ha_propagate hb_keygen hb_mon hb_check hb_addnode hb_delnode hb_setweight hb_setsite \
	send_arp send_ua findif ResourceManager mach_down req_resource ha_clustermsg drbd-peer-outdater hb_whohas hb_wake hb_service

DRBD_COMMANDS = drbdadm drbdsetup drbdsetup-84 drbdsetup-83 drbdmeta drbd-overview

# The stages of the two tiers, as steps of tests/stages.sh. A stage that compiles, simulates or loads the CPUs on purpose
# never runs beside one that has real timeouts. Neither does an emulated machine.
GATE    = 'version-check vet lint compile-gate | needs' unit sim-arbiter 'e2e-pair | lab-sample release-sample'
PREPARE = 'stores needs needs-debian-12 compile-system'
LONG    = 'sim-cluster builds | sim-verbs sim-world sim-replica' \
	'interop interop-config | e2e-drbd' 'e2e-heartbeat | unit-tools' 'guides databases changes | life' \
	'upgrade recipe-postgresql | units recipe-runbook' \
	'availability-sample availability-bucket recipe-ansible | recipe-backup recipe-bucket recipe-web' \
	arguments browser e2e-busy race campaign-sample vm-sample kernel-alone kernel-peer

# Tests, vet and lint build as "make" does, so that each package is compiled once, and once for all clones. No result comes from the
# cache: it does not know of the programs that tests build and start.
TESTS = $(filter-out |,$(subst ',,$(GATE) $(PREPARE) $(LONG))) gate test-system skips test check compile test-packages test-daemons \
	sim sim-hashes sim-fresh fuzz soak soak-drbd soak-databases e2e pair bench-scrub kernel-subset interop-kernel availability \
	docs recording hosts next soak-cluster bench-rivals bench-drill bench-verbs overload campaign recipes vm harmless playground pacemaker demo demo-pair demo-drbd test-simulations
.PHONY: site figures all help build install install-heartbeatd install-drbdd packages release clean stores test-status bench bench-drbd bench-kernel $(TESTS)
TESTFLAGS := $(shell '$(GO_FOUND)' env GOFLAGS 2>/dev/null) -trimpath -ldflags=-s -vet=off -count=1
$(TESTS): export CGO_ENABLED = 0
$(TESTS): export HA_EMERGENCY = log
$(TESTS): export GOFLAGS = $(TESTFLAGS)

# tests/stages.sh puts tests/internal/testlog here, which records the failed and the skipped tests.
GOTEST ?= go test
# $(call named,TESTS) is GOTEST for these tests. As a stage, it fails unless each of them has passed.
named = HA_MUST_PASS='$1' $(GOTEST) -v -run '^($(subst $() ,|,$1))$$'

# SIMULATIONS compute for long. DAEMONS run the daemons, or parts of them, with real timeouts. The slowest start first.
SIMULATIONS = ./heartbeatd/cluster ./heartbeatd/admin/verbs ./drbdd/replica/simworld ./heartbeatd/cluster/quorum ./tests/world ./drbdd/replica \
	./heartbeatd/tools/rehearse/... ./heartbeatd/tools/convert ./heartbeatd/cluster/arbiter ./heartbeatd/daemon/internal/editsim
DAEMONS     = ./heartbeatd/daemon ./drbdd/blockdev/fuse ./heartbeatd/network/media ./drbdd/peer ./heartbeatd/tools ./heartbeatd/node/resource ./heartbeatd/catalog/fence \
	./drbdd/tools/drbdadm ./heartbeatd/service/probe ./drbdd/daemon ./tests/failover
# In the test system, these packages start labs or servers, and take minutes. They have stages of their own.
LAB_TESTS   = ./tests/interop ./tests/e2e ./tests/drbd/e2e ./tests/drbd/crash ./tests/drbd/outdate ./tests/pair
GUIDES      = ./tests/install ./tests/docs/...
TOOLS       = ./tests/scripts ./heartbeatd/fencing/bucket ./drbdd/tools/drbdmeta ./tests/lab
OWN_STAGE   = $(LAB_TESTS) $(GUIDES) $(TOOLS)
list        = $(shell '$(GO_FOUND)' list -e $1)

# Runs a command in the Debian test system, with these sets of tests/packages.txt.
SETS   = all
SYSTEM = tests/debian.sh $(SETS) -- env
demo demo-pair: SETS = demo
demo-drbd soak-drbd: SETS = drbd
bench-scrub databases: SETS = drbd databases
bench-drbd: SETS = bench
availability recording campaign bench-rivals bench-drill bench-verbs overload soak-cluster life arguments changes harmless vm playground next: SETS = machines
hosts: SETS = hosts
recipes: SETS = $(if $(ONLY),machines $(if $(filter nfs,$(ONLY)),kernel),recipes)

all: build

include etc/packaging/version.mk

help:
	@sed -n '/^$$/q; s/^# //p' Makefile

build:
	@mkdir -p bin
	$(BUILD) -o bin/heartbeatd ./heartbeatd
	@for c in $(COMMANDS); do ln -sf heartbeatd bin/$$c; done
	$(BUILD) -o bin/drbdd ./drbdd
	@for c in $(DRBD_COMMANDS); do ln -sf drbdd bin/$$c; done

install: install-heartbeatd install-drbdd

# Each program puts itself in place, with all that it carries (heartbeatd/install.go, drbdd/install.go). Built for
# another kind of machine it cannot run on this one: its like does it.
PLACES = $(foreach v,DESTDIR PREFIX SYSCONFDIR UNITDIR UDEVDIR,$v='$(subst ','\'',$($v))')

install-heartbeatd install-drbdd: install-%: build
	@p=bin/$*; [ "$$(go env GOARCH)" = "$$(go env GOHOSTARCH)" ] || { p=bin/host/$*; env -u GOOS -u GOARCH $(BUILD) -o $$p ./$*; } && \
		$$p --install PROGRAM=bin/$* $(PLACES)

# One package for each program: each is useful without the other, and they have no file in common.
PACKAGES = bin/packages
FORMATS  = deb rpm
# For this machine, whatever the packages are for.
NFPM     = env -u GOOS -u GOARCH go run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1

packages: build
	@NFPM='$(NFPM)' FORMATS='$(FORMATS)' MAKE='$(MAKE)' etc/packaging/build.sh '$(VERSION)' '$(PACKAGES)' heartbeatd drbdd

RELEASE = bin/release
release:
	@etc/packaging/release.sh '$(VERSION)' '$(RELEASE)'

SITE = bin/site
site:
	@etc/packaging/site.sh '$(SITE)' '$(VERSION)'

clean:
	rm -rf bin

needs:
	@$(SYSTEM) true
needs-debian-12:
	@DEBIAN=12 tests/debian.sh machines -- true

# stores: the S3 servers for the tests of a witness in a bucket, and a current restic.
stores:
	@tests/stores.sh

vet:
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo "gofmt would change:"; gofmt -l $$(git ls-files '*.go'); exit 1; }
	go vet ./...

lint:
	tests/lint.sh

check: build vet test

# sim: the fixed seeds and the whole explorations, of which make test has a sample, and the mutations. Each stage goes on after a failure.
SIMTEST = $(GOTEST) -timeout 60m -v
sim:
	@tests/stages.sh sim-arbiter sim-cluster sim-replica sim-world sim-verbs
sim-arbiter:
	HB_SEEDS=1000 $(call named,TestNoStateLosesAWriteOrHasTwoOwners) ./heartbeatd/cluster/arbiter
sim-cluster:
	HB_SEEDS=1000 $(SIMTEST) -run 'TestSimulation|TestRareSeeds|TestCommonBoot|TestPartings|TestWhenAllIsMended' \
		./heartbeatd/cluster ./heartbeatd/daemon/internal/editsim ./heartbeatd/tools/rehearse || failed=1; \
	HB_SEEDS=1000 $(SIMTEST) -skip TestNoStateLosesAWriteOrHasTwoOwners ./heartbeatd/cluster/arbiter || failed=1; \
	HB_SEEDS=1000 $(SIMTEST) ./heartbeatd/cluster/quorum -lost-object || failed=1; \
	$(SIMTEST) -tags mutations -run TestMutations ./heartbeatd/cluster && exit $${failed:-0}
QUICK_SEEDS = ^Test(Simulation|TwoPrimaries|Crowded)$$|Mutations$$
sim-replica:
	RP_SEEDS=1000 $(SIMTEST) -run '$(QUICK_SEEDS)' ./drbdd/replica/simworld || failed=1; \
	RP_SEEDS=300 $(SIMTEST) -skip '$(QUICK_SEEDS)' ./drbdd/replica/... && exit $${failed:-0}
sim-world:
	WORLD_SEEDS=1000 $(SIMTEST) ./tests/world
sim-verbs:
	HB_EXPLORE=all $(SIMTEST) ./heartbeatd/admin/verbs

# sim-hashes: rewrite the committed trace hashes after an intended change (docs/internals/simulations.md).
sim-hashes:
	$(GOTEST) -timeout 20m -run 'Test(Simulation|TwoPrimaries|Crowded|MainlinePeer|Undecided|Commits|Media|Eviction|Reverts|LargeDisk)$$' -v ./drbdd/replica/simworld -update
	$(GOTEST) -timeout 20m ./drbdd/replica -update
	$(GOTEST) -timeout 20m -run 'TestSimulation' -v ./heartbeatd/cluster ./heartbeatd/daemon/internal/editsim -update
	$(GOTEST) -timeout 20m -run 'TestCases$$|TestMatrix$$' ./heartbeatd/cluster ./tests/world -update

soak: sim-fresh fuzz
sim-fresh:
	HB_SEED=$$(date +%s) HB_SEEDS=$(SEEDS) $(GOTEST) -timeout 0 -run 'TestSimulation' -v ./heartbeatd/cluster ./heartbeatd/daemon/internal/editsim
	RP_SEED=$$(date +%s) RP_SEEDS=$(SEEDS) $(GOTEST) -timeout 0 -run 'TestSimulation$$|TestTwoPrimaries|TestCrowded|TestMainlinePeer|TestCommits|TestLargeDisk|TestEviction|TestReverts|TestMedia$$|TestUndecided$$' -v ./drbdd/replica/simworld
	WORLD_SEED=$$(date +%s) WORLD_SEEDS=$(SEEDS) $(GOTEST) -timeout 0 -run 'World$$' -v ./tests/world

# soak-drbd: so many times kill -9 of drbdd on either machine, power cuts and replaced daemons; 50 take about 6 minutes.
CRASHES = 50
soak-drbd:
	$(SYSTEM) DRBD_SEED=$${DRBD_SEED:-$$(date +%s)} DRBD_CRASHES=$(CRASHES) $(GOTEST) -timeout 0 -v ./tests/drbd/crash

# databases: PostgreSQL and SQLite lose no acknowledged commit in CUTS power cuts, and PostgreSQL recovers from SNAPSHOTS snapshots.
CUTS = 8
SNAPSHOTS = 3
databases:
	$(SYSTEM) DRBD_CUTS=$(CUTS) DRBD_SNAPSHOTS=$(SNAPSHOTS) $(GOTEST) -timeout $$((10 + $(CUTS) + $(SNAPSHOTS)))m -v -run '^Test(Databases.*|SnapshotsUnderPgbench)$$' ./tests/drbd/crash

# bench-scrub: one scrub under pgbench repairs 100 damaged blocks. It prints the rates with and without a scrub.
SCRUB_ROUNDS = 12
bench-scrub:
	$(SYSTEM) DRBD_SCRUB_ROUNDS=$(SCRUB_ROUNDS) $(GOTEST) -timeout $$((10 + $(SCRUB_ROUNDS)))m -v -run '^TestScrubUnderPgbench$$' ./tests/drbd/crash

soak-databases:
	DRBD_SEED=$${DRBD_SEED:-$$(date +%s)} $(MAKE) databases CUTS=200 SNAPSHOTS=50

# unit: make test with root and the distribution's programs. The packages of OWN_STAGE run only their quick tests, on the host.
unit:
	$(SYSTEM) make -s test EXCEPT='$(OWN_STAGE)' || failed=1; \
	$(GOTEST) -p 4 $(OWN_STAGE) && exit $${failed:-0}

# unit-tools: the resource scripts, and the comparisons with drbdmeta and with real S3 servers.
unit-tools: stores
	$(SYSTEM) $(GOTEST) -timeout 15m $(TOOLS)

# lab-sample: the labs of the gate, for one owner, for data, and for a pair with the real Heartbeat.
lab-sample:
	$(SYSTEM) $(call named,TestWitness TestPowerCut TestKillPrimary TestFailback) -p 1 ./tests/e2e ./tests/drbd/crash ./tests/interop

# browser: the status page and the site in Chromium. HB_LOGS=DIR saves screenshots.
browser:
	@tests/tools.sh chromium=chromium python3-sphinx=sphinx-build $(foreach p,python3-myst-parser:myst_parser python3-sphinx-rtd-theme:sphinx_rtd_theme,$(subst :,=/usr/lib/python3/dist-packages/,$p))
	HA_TEST_BROWSER=1 $(GOTEST) -p 1 ./heartbeatd/status/overview/page ./tests/site

# guides: the commands of the manual, and the Debian packages.
guides: stores
	$(SYSTEM) $(GOTEST) -timeout 15m -parallel 3 -skip '^TestGoInstall$$' $(GUIDES)

# builds: the documented go install. It compiles everything again, so it does not run beside daemons.
builds:
	$(SYSTEM) $(GOTEST) -timeout 20m -run '^TestGoInstall$$' ./tests/install

# pair: both daemons together, with faults. e2e-pair runs a sample.
SCHEDULES = 50
pair:
	$(SYSTEM) PAIR_SCHEDULES=$(SCHEDULES) $(GOTEST) -timeout 60m -v ./tests/pair

# units: the packages, and services of the distribution, on machines that a systemd of their own boots.
units:
	$(SYSTEM) INSTALL_SYSTEMD=1 $(GOTEST) -count=1 -timeout 20m -v -run 'TestUnits|TestServices$$|TestMonitoredServices$$|TestPostgresCheck$$|TestMachines$$|TestFenceDrill$$|TestStandbyDrills$$|TestJobsOnXFS$$|TestJobStates$$|TestRemedies$$' ./tests/install

# arguments: strace follows every program that a cluster starts. That loads the CPUs, so the stage runs alone.
arguments:
	$(SYSTEM) INSTALL_SYSTEMD=1 $(GOTEST) -timeout 20m -v -run '^TestNoSecretIsAnArgument$$' ./tests/install

# life: a cluster from one server to two and back, with the verbs of hb. KILL=yes kills each verb in each step and repeats it.
# UPDATE=yes rewrites the golden files of the plans and their results.
life:
	$(SYSTEM) INSTALL_SYSTEMD=1 LIFE_KILL=$(KILL) $(GOTEST) -timeout 60m -v -run '^TestLife' ./tests/install $(if $(UPDATE),-update)

changes:
	$(SYSTEM) INSTALL_SYSTEMD=1 INSTALL_CHANGES=1 $(GOTEST) -timeout 30m -v -run '^TestChanges$$' ./tests/install

# harmless: the health checks neither fail nor disturb real servers. Debian has no MySQL, so MYSQL names an installation below /tmp.
CHECKS = 1000
harmless:
	$(SYSTEM) INSTALL_SYSTEMD=1 HARMLESS_CHECKS=$(CHECKS) HARMLESS_MYSQL=$(MYSQL) $(GOTEST) -timeout 60m -v -run '^TestHarmless$$/$(ONLY)' ./tests/install

# vm: the guide to virtual machines, and then faults. ROUNDS=1 runs only the quick cases.
vm:
	$(SYSTEM) INSTALL_SYSTEMD=1 VM_ROUNDS=$(or $(ROUNDS),10) $(GOTEST) -timeout 60m -v -run '^TestVirtualMachines$$' ./tests/install

# campaign: random administration and faults, judged by outside clients. docs/internals/machines.md explains the options.
SEED     = 1
CLUSTERS = 4
campaign:
	$(SYSTEM) INSTALL_SYSTEMD=1 $(foreach v,SCHEDULES SEED CLUSTERS STEPS SHRINK LIMITS COMMIT,AVAILABILITY_$v='$(value $v)') \
		$(GOTEST) -timeout 6h -v -run '^TestCampaign$$' ./tests/availability

# availability: the fault matrix. docs/internals/machines.md explains the options.
availability: $(if $(findstring B,$(or $(SETUP),B)),stores)
	$(SYSTEM) INSTALL_SYSTEMD=1 $(foreach v,SETUP STATE FAULT PAIRS SEED SWITCH LABS LIMITS COMMIT,AVAILABILITY_$v='$(value $v)') \
		$(GOTEST) -timeout 6h -v -run '^TestAvailability$$' ./tests/availability

# recipes: the pages of docs/how-to, and the examples for Ansible and Chef, each on machines of its own. ONLY=NAME runs one page.
recipes: $(if $(filter bucket-witness,$(or $(ONLY),bucket-witness)),stores)
	$(SYSTEM) INSTALL_SYSTEMD=1 INSTALL_RECIPES=1 $(GOTEST) -timeout 100m -v \
		-run '$(if $(ONLY),^TestRecipes$$/^$(ONLY)$$$(if $(filter nfs,$(ONLY)),|^TestRecipeNFS$$),^Test(Recipe|Ansible|Chef))' ./tests/install
	$(if $(ONLY),,$(MAKE) recipes ONLY=upgrade-os)
ifeq ($(ONLY),upgrade-os)
recipes: export DEBIAN = 12
endif

# next: two guides and the verbs of life on Debian testing, with the Rust tools of Ubuntu, from an account with sudo.
# It is no stage, because testing changes daily.
next: export DEBIAN = testing
next:
	$(SYSTEM) INSTALL_SYSTEMD=1 INSTALL_RECIPES=1 INSTALL_NEXT=1 $(GOTEST) -timeout 60m -parallel 2 -v \
		-run '$(or $(ONLY),^TestLife$$|^TestRecipes$$/^(postgresql|mariadb)$$)' ./tests/install

# hosts: the signed release, and hosts that are not a plain Debian on amd64.
hosts:
	$(SYSTEM) INSTALL_SYSTEMD=1 INSTALL_RECIPES=1 $(GOTEST) -timeout 90m -parallel 1 -v -run '^TestHosts($(value ONLY))' ./tests/install

# soak-cluster: switchovers, reconnects, scrubs, backups and reloads beside a client for MINUTES.
soak-cluster:
	$(SYSTEM) INSTALL_SYSTEMD=1 AVAILABILITY_MINUTES=$(MINUTES) $(GOTEST) -timeout $$((20 + $(MINUTES)))m -v -run '^TestSoak$$' ./tests/availability

# docs: rewrite the generated parts of the manual. The second command reads what the first has written.
docs:
	HA_WRITE_DOCS=1 $(GOTEST) -run '^TestGenerated' ./heartbeatd/cluster/problem ./heartbeatd/status/overview ./heartbeatd/admin/verbs
	HA_WRITE_DOCS=1 $(GOTEST) -run '^TestGenerated' ./tests/docs

# recording: the animation of the README, from a real run.
recording:
	$(SYSTEM) INSTALL_SYSTEMD=1 AVAILABILITY_RECORDING=yes $(GOTEST) -timeout 20m -v -run '^TestRecording$$' ./tests/availability

figures:
	@tests/figures.sh '$(value ONLY)'

# playground: the machines of the recipes, for a person. WITH names more packages, and MIRROR the releases that apt can reach.
MINUTES = 60
playground: $(if $(filter bucket,$(WITH)),stores)
	@flock Makefile go test -c -o bin/playground.test ./tests/install
	@exec $(SYSTEM) -C tests/install INSTALL_SYSTEMD=1 PLAYGROUND_MINUTES=$(MINUTES) PLAYGROUND_WITH='$(WITH)' PLAYGROUND_MIRROR='$(MIRROR)' \
		../../bin/playground.test -test.run '^TestPlayground$$'

# pacemaker: that of the distribution runs drbdd on two machines. Only they see it; nothing of it is installed.
pacemaker:
	$(SYSTEM) INTEROP_PACEMAKER=1 $(GOTEST) -count=1 -timeout 20m -v ./tests/drbd/pacemaker

e2e: e2e-heartbeat e2e-busy e2e-drbd e2e-pair
e2e-heartbeat:
	$(SYSTEM) $(GOTEST) -timeout 10m -v -skip '$(BUSY_TESTS)' ./tests/e2e
# These tests take the CPUs away from all others, so no lab runs beside them.
BUSY_TESTS = ^Test(BusyMachine|ManyDaemonsOnAFewProcessors)$$
e2e-busy:
	$(SYSTEM) $(GOTEST) -timeout 10m -v -run '$(BUSY_TESTS)' ./tests/e2e
e2e-drbd:
	$(SYSTEM) $(GOTEST) -timeout 10m -v ./tests/drbd/e2e ./tests/drbd/crash ./tests/drbd/outdate
e2e-pair:
	$(SYSTEM) $(GOTEST) -timeout 10m -short -v ./tests/pair

interop:
	$(SYSTEM) $(GOTEST) -timeout 15m -v ./tests/interop

# interop-config: the real Heartbeat accepts and refuses the same configuration files as heartbeatd.
interop-config:
	$(SYSTEM) HB_INTEROP=1 $(GOTEST) -timeout 10m -v -run '^TestReal' ./heartbeatd/config

interop-kernel:
	$(SYSTEM) INTEROP_KERNEL=1 $(GOTEST) -count=1 -timeout 90m -v ./tests/kernel
	$(SYSTEM) INTEROP_KERNEL=1 $(GOTEST) -count=1 -timeout 30m -v -run '^(TestClockStep|TestShortMemory)$$' ./tests/pair

# kernel-subset: the part of interop-kernel that test-system runs.
KERNEL_ALONE = Udev|Layers|SerialUnplugged|CgoBuild|Reset|Watchdogs|MirrorInAFile
KERNEL_TESTS = InitialSync|Verify|Overwritten|Ublk|$(KERNEL_ALONE)
kernel-subset:
	$(SYSTEM) INTEROP_KERNEL=1 $(GOTEST) -timeout 30m -v -run '^Test($(KERNEL_TESTS))$$' ./tests/kernel

# upgrade: the last release and this tree form one cluster, and apt upgrades its packages on a running pair and goes back.
LAST_RELEASE = $(SYSTEM) tests/upgrade.sh HB_RELEASE=$(RELEASED) HB_RELEASE_PACKAGES=$(RELEASED) --
upgrade:
	$(LAST_RELEASE) INSTALL_SYSTEMD=1 $(GOTEST) -timeout 15m -v -run '$(or $(ONLY),^TestRelease)' ./tests/interop ./tests/install ./tests/drbd/e2e
release-sample:
	$(SYSTEM) tests/upgrade.sh HB_RELEASE=$(RELEASED) -- $(call named,TestRelease TestReleaseUpgrade) -p 1 ./tests/interop ./tests/drbd/e2e

race:
	$(SYSTEM) tests/race.sh

# fuzz: random inputs, FUZZTIME seconds for each target. make test runs only the committed corpus, so that its result depends on the commit alone.
FUZZTIME = 30
fuzz:
	tests/fuzz.sh $(FUZZTIME)

# Real daemons have timeouts, so they never run beside the compiler or the simulations.
test:
	@tests/stages.sh compile test-simulations test-packages test-daemons

compile:
	go list -export -test ./... >/dev/null
	for program in heartbeatd drbdd; do go run -exec true ./$$program || exit; done
test-simulations:
	$(GOTEST) $(SIMULATIONS)
test-packages:
	$(GOTEST) -p 4 $(filter-out $(call list,$(SIMULATIONS) $(DAEMONS) $(EXCEPT)),$(call list,./...))
test-daemons:
	$(GOTEST) -p 6 $(DAEMONS)

export HA_TEST_RECORDS ?= $(or $(XDG_STATE_HOME),$(HOME)/.local/state)/classicha
gate:
	@HA_TEST_OFFLINE=1 exec tests/tiers.sh gate $(GATE)
test-system:
	@exec tests/tiers.sh system $(PREPARE) $(LONG) $(GATE) skips
test-status:
	@tests/tiers.sh status $(GATE) $(LONG) skips

compile-gate: compile
	$(SYSTEM) tests/built.sh install $(RELEASED) >/dev/null
compile-system: compile
	$(MAKE) packages FORMATS=deb
	$(SYSTEM) tests/race.sh compile
	$(LAST_RELEASE) true
recipe-postgresql:
	$(MAKE) recipes ONLY=postgresql
recipe-web:
	$(MAKE) recipes ONLY=web-application
recipe-runbook:
	$(MAKE) recipes ONLY=runbook
recipe-ansible: SETS = machines
recipe-ansible:
	$(SYSTEM) INSTALL_SYSTEMD=1 INSTALL_RECIPES=1 $(call named,TestAnsible TestAnsibleAfterTheLastRelease) -timeout 40m -parallel 1 ./tests/install
recipe-backup:
	$(MAKE) recipes ONLY=backup
# This stage also keeps Debian 12 tested: its packages, its systemd, hb init with PostgreSQL, and a failover.
recipe-bucket:
	$(MAKE) recipes ONLY=bucket-witness DEBIAN=12
vm-sample:
	$(MAKE) vm ROUNDS=1
availability-sample:
	$(MAKE) availability SETUP=FW FAULT=switch-18s,cords/standby,all-cables/active LIMITS=no
availability-bucket:
	$(MAKE) availability SETUP=BP FAULT=cords/active LIMITS=no
campaign-sample:
	$(MAKE) campaign SEED=59 SCHEDULES=2 LIMITS=no SHRINK=no
kernel-alone:
	$(MAKE) kernel-subset KERNEL_TESTS='$(KERNEL_ALONE)'
kernel-peer:
	$(MAKE) kernel-subset KERNEL_TESTS='$(KERNEL_TESTS:|$(KERNEL_ALONE)=)'

# skips reads the last recorded run of each stage.
skips:
	go run ./tests/internal/testlog check '$(HA_TEST_RECORDS)/last/*' .ci/allowed-skips

demo:
	@$(SYSTEM) go run ./tests/demo -all

# demo-pair: heartbeatd and drbdd together.
demo-pair:
	@$(SYSTEM) go run ./tests/demo -pair

demo-drbd:
	@$(SYSTEM) go run ./tests/drbd/demo

bench: build bench-drbd
	@$(SYSTEM) go run ./tests/bench
	@$(SYSTEM) go run ./tests/bench/pair

# bench-rivals: a PostgreSQL client's outage with heartbeatd, Pacemaker and Patroni. ONLY and FAULT select stacks and events.
RUNS = 5
bench-rivals:
	$(SYSTEM) INSTALL_SYSTEMD=1 $(foreach v,RUNS PARALLEL FAULT COMMIT,AVAILABILITY_$v='$(value $v)') \
		$(GOTEST) -timeout 3h -v -run '^TestRivals$$/($(value ONLY))' ./tests/availability

# bench-drill: what a standby drill costs pgbench and a failover.
bench-drill:
	$(SYSTEM) INSTALL_SYSTEMD=1 AVAILABILITY_RUNS=$(RUNS) $(GOTEST) -timeout 1h -v -run '^TestDrillCost$$' ./tests/availability

# bench-verbs: the time, the processes and the outage of the verbs of hb. COMMIT=571af659 adds the figures of that commit.
# It prints the medians of RUNS runs. PARTS selects some of the parts.
PARTS = everyday,changes,large,data
bench-verbs:
	$(SYSTEM) INSTALL_SYSTEMD=1 AVAILABILITY_VERBS=$(PARTS) AVAILABILITY_RUNS=$(RUNS) AVAILABILITY_COMMIT=$(COMMIT) $(GOTEST) -timeout 6h -v -run '^TestVerbCost$$' ./tests/availability

# overload: no false failover during MINUTES of CPU, memory and disk overload with packet loss.
overload:
	$(SYSTEM) INSTALL_SYSTEMD=1 AVAILABILITY_MINUTES=$(MINUTES) AVAILABILITY_SETUP=$(SETUP) AVAILABILITY_COMMIT=$(COMMIT) \
		$(GOTEST) -timeout $$((30 + $(MINUTES)))m -v -run '^TestOverload$$' ./tests/availability

# bench-drbd: drbdd beside the raw disk. BENCH holds options, such as BENCH='-jobs w4q1,files'; BENCH=-h lists them.
bench-drbd:
	@$(SYSTEM) go run ./tests/drbd/bench $(BENCH)

# bench-kernel: the front ends and the kernel's DRBD, in virtual machines with the kernel of Debian 13.
# A short run: BENCH='-parts guests -fronts kernel,ublk -jobs w1m,w4sync'.
bench-kernel:
	@$(SYSTEM) go run ./tests/drbd/bench -parts guests-alone,guests,slow-disks $(BENCH)
