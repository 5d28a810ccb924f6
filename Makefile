# make            build bin/ (two programs and their links) [VERSION=]
# make install    install both [DESTDIR= PREFIX=/usr SYSCONFDIR=/etc]; make install-heartbeatd, install-drbdd: one
# make packages   a .deb and an .rpm of each in bin/packages [PACKAGES=DIR VERSION= FORMATS=deb]
# make demo       a two-node cluster on this machine: power cut, takeover, failback (root)
# make test       linters, simulations, unit and end-to-end tests (root; installs what it needs)
# make test-system   the kernel's DRBD and udev, systemd, upgrades, databases, the race detector, apidiff (root; installs what it needs)
#                 CI (.ci/run) runs both. Parts of test-system: make apidiff units interop-config upgrade race databases kernel-subset,
#                 make campaign SCHEDULES=fixed and make recipes ONLY=postgresql
# make demo-drbd  one disk on two machines: first sync, file system, move, killed daemon, power cut (root)
# make check      the quick part, without root
# make soak       long random runs: simulations and fuzzing; make soak-drbd soak-databases: killed daemons and power cuts (root)
# make campaign   random faults on machines with systemd, PostgreSQL and nginx; a client judges the status [SCHEDULES=50 SEED=1] (root)
# make recipes    the pages of docs/how-to and the Ansible and Chef examples, each on fresh machines [ONLY=postgresql] (root)
# make playground two fresh machines and a client to try things on [WITH="postgresql haproxy" MINUTES=60] (root)
# make e2e pair interop fuzz bench bench-drbd bench-kernel   single parts; see docs/internals/testing.md
# make interop-kernel   in a virtual machine: drbdd against the DRBD of a Linux kernel, and the clock set to other years (root; long without KVM)

PREFIX     = /usr
SYSCONFDIR = /etc
UNITDIR    = $(SYSCONFDIR)/systemd/system
UDEVDIR    = $(SYSCONFDIR)/udev/rules.d
SEEDS      = 100000

GO      = CGO_ENABLED=0 go
BUILD   = $(GO) build -trimpath -ldflags '$(LDFLAGS)'
COMMANDS = heartbeat cl_status hb_standby hb_takeover hb_cleanup hb_maint hb_link hb_ra hb_drill hb_convert hb_init hb_timeline hb_sim ha_propagate hb_keygen hb_mon hb_check hb_addnode hb_delnode hb_setweight hb_setsite \
	send_arp send_ua findif ResourceManager mach_down req_resource ha_clustermsg drbd-peer-outdater hb_whohas hb_wake

DRBD_COMMANDS = drbdadm drbdsetup drbdsetup-84 drbdsetup-83 drbdmeta drbd-overview

.PHONY: all build install install-heartbeatd install-drbdd packages clean demo demo-pair demo-drbd test check e2e pair interop soak soak-drbd bench bench-drbd bench-kernel fuzz vet unit sim units recipes playground pacemaker needs lint \
	test-system apidiff interop-config upgrade race databases kernel-subset soak-databases interop-kernel campaign

# Tests, vet and lint build as "make" does, so that each package is compiled once, and once for all clones. No result comes from the
# cache: it does not know of the programs that tests build and start.
TESTS     = test check vet lint unit sim sim-hashes fuzz e2e interop pair soak soak-drbd test-system apidiff units interop-config upgrade race databases kernel-subset soak-databases campaign recipes playground
TESTFLAGS := $(shell go env GOFLAGS 2>/dev/null) -trimpath -ldflags=-s -vet=off -count=1
$(TESTS): export CGO_ENABLED = 0
$(TESTS): export GOFLAGS = $(TESTFLAGS)

# CI puts tests/internal/testlog here, which records the skipped tests.
GOTEST ?= go test

# Runs a command in the Debian test system, with these sets of tests/packages.txt.
SETS   = all
SYSTEM = tests/debian.sh $(SETS) -- env
demo demo-pair: SETS = demo
demo-drbd soak-drbd: SETS = drbd
bench-drbd databases: SETS = drbd databases
playground: SETS = machines
recipes: SETS = $(if $(ONLY),machines $(if $(filter nfs,$(ONLY)),kernel),recipes)

all: build

include etc/packaging/version.mk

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
NFPM     = env -u GOOS -u GOARCH go run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.45.2

packages: build
	@NFPM='$(NFPM)' FORMATS='$(FORMATS)' MAKE='$(MAKE)' etc/packaging/build.sh '$(VERSION)' '$(PACKAGES)' heartbeatd drbdd

clean:
	rm -rf bin

needs:
	@$(SYSTEM) true

vet:
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { echo "gofmt would change:"; gofmt -l $$(git ls-files '*.go'); exit 1; }
	go vet ./...

# lint holds what is newer than this commit to the linters. Move it on when everything up to a later one passes.
LINTED = 366138fe81397bcef680039875c125c4d4a326d9
lint:
	tests/lint.sh $(LINTED)

# check: no root, no packages, under two minutes.
check: build vet
	HB_SEEDS=100 RP_SEEDS=100 $(GOTEST) -short -skip TestMutations ./heartbeatd/cluster/... ./heartbeatd/message ./heartbeatd/config/... \
		./drbdd/replica/... ./drbdd/wire/... ./drbdd/peer ./drbdd/metadata ./drbdd/metadata/v09 ./drbdd/config ./drbdd/control/... ./drbdd/status ./drbdd/changes \
		./internal/... ./tests/rules

# sim: seeds of each simulated program, and of both in one world (soak has the long runs), and the rules that it must miss when they are taken out.
sim:
	HB_SEEDS=1000 $(GOTEST) -timeout 20m -run 'TestSimulation' -v ./heartbeatd/cluster
	$(GOTEST) -tags mutations -timeout 20m -run 'TestMutations' -v ./heartbeatd/cluster
	RP_SEEDS=1000 $(GOTEST) -timeout 20m -run 'TestSimulation$$|TestTwoPrimaries|TestCrowded|Mutations$$' -v ./drbdd/replica/simworld
	RP_SEEDS=300 $(GOTEST) -timeout 20m -run 'TestMainlinePeer|TestCommits|TestUndecided$$' -v ./drbdd/replica/simworld
	RP_SEEDS=100 $(GOTEST) -timeout 20m -run 'TestLargeDisk$$' -v ./drbdd/replica/simworld
	WORLD_SEEDS=1000 $(GOTEST) -timeout 20m -v ./tests/world

# sim-hashes: rewrite the committed trace hashes after an intended change (docs/internals/testing.md).
.PHONY: sim-hashes
sim-hashes:
	$(GOTEST) -timeout 20m -run 'Test(Simulation|TwoPrimaries|Crowded|MainlinePeer|Undecided|Commits)$$' -v ./drbdd/replica/simworld -update
	$(GOTEST) -timeout 20m -run 'TestSimulation$$' -v ./heartbeatd/cluster -update

soak:
	HB_SEED=$$(date +%s) HB_SEEDS=$(SEEDS) $(GOTEST) -timeout 0 -run 'TestSimulation$$' -v ./heartbeatd/cluster
	RP_SEED=$$(date +%s) RP_SEEDS=$(SEEDS) $(GOTEST) -timeout 0 -run 'TestSimulation$$|TestTwoPrimaries|TestCrowded|TestMainlinePeer|TestCommits|TestLargeDisk|TestUndecided$$' -v ./drbdd/replica/simworld
	WORLD_SEED=$$(date +%s) WORLD_SEEDS=$(SEEDS) $(GOTEST) -timeout 0 -run 'TestWorld$$' -v ./tests/world
	$(MAKE) fuzz

# soak-drbd: so many times kill -9 of drbdd on either machine, power cuts and replaced daemons; 50 take about 6 minutes.
CRASHES = 50
soak-drbd:
	$(SYSTEM) DRBD_CRASHES=$(CRASHES) $(GOTEST) -timeout 0 -v ./tests/drbd/crash

# databases: PostgreSQL and SQLite lose no acknowledged commit in CUTS power cuts, and PostgreSQL recovers from SNAPSHOTS snapshots.
CUTS = 8
SNAPSHOTS = 3
databases:
	$(SYSTEM) DRBD_CUTS=$(CUTS) DRBD_SNAPSHOTS=$(SNAPSHOTS) $(GOTEST) -timeout $$((10 + $(CUTS) + $(SNAPSHOTS)))m -v -run '^Test(Databases.*|SnapshotsUnderPgbench)$$' ./tests/drbd/crash

soak-databases:
	$(MAKE) databases CUTS=200 SNAPSHOTS=50

# unit leaves the long runs of the simulations to sim. Most packages wait for programs that they start: four at a time,
# those that take minutes first.
unit:
	$(SYSTEM) HB_SEEDS=1 RP_SEEDS=1 WORLD_SEEDS=1 $(GOTEST) -p 4 -timeout 15m -skip 'TestMutations$$' \
		$$(go list ./tests/install ./tests/docs ./tests/scripts ./heartbeatd/daemon ./drbdd/blockdev/fuse ./heartbeatd/media ./... | grep -v '/tests/interop$$\|/tests/e2e$$\|/tests/drbd/\(e2e\|crash\|outdate\)$$\|/tests/pair$$')

# pair: both daemons together, with faults. test has those of -short.
SCHEDULES = 50
pair: build
	$(SYSTEM) PAIR_SCHEDULES=$(SCHEDULES) $(GOTEST) -timeout 60m -v ./tests/pair

# units: the packages, and services of the distribution, on machines that a systemd of their own boots.
units:
	$(SYSTEM) INSTALL_SYSTEMD=1 $(GOTEST) -count=1 -timeout 20m -v -run 'TestUnits$$|TestServices$$|TestMonitoredServices$$' ./tests/install

# campaign: random faults on clusters that systemd boots, judged by an outside client. SCHEDULES=fixed runs those of test-system,
# ONLY=NAME one of them. COMMIT tests the packages of another commit.
SEED     = 1
CLUSTERS = 4
campaign:
	$(SYSTEM) INSTALL_SYSTEMD=1 CAMPAIGN_SCHEDULES=$(SCHEDULES) CAMPAIGN_SEED=$(SEED) CAMPAIGN_CLUSTERS=$(CLUSTERS) CAMPAIGN_COMMIT=$(COMMIT) \
		$(GOTEST) -timeout $$((20 + 2 * $(SCHEDULES:fixed=0)))m -v -run '^TestCampaign$$/$(ONLY)' ./tests/install

# recipes: the pages of docs/how-to, and the examples for Ansible and Chef, each on machines of its own. ONLY=NAME runs one page.
recipes:
	$(SYSTEM) INSTALL_SYSTEMD=1 INSTALL_RECIPES=1 $(GOTEST) -timeout 100m -v \
		-run '$(if $(ONLY),^TestRecipes$$/^$(ONLY)$$$(if $(filter nfs,$(ONLY)),|^TestRecipeNFS$$),^Test(Recipe|Ansible|Chef))' ./tests/install

# playground: the machines of the recipes, for a person. WITH names more packages of the distribution.
MINUTES = 60
playground:
	@flock Makefile go test -c -o bin/playground.test ./tests/install
	@exec $(SYSTEM) -C tests/install INSTALL_SYSTEMD=1 PLAYGROUND_MINUTES=$(MINUTES) PLAYGROUND_WITH='$(WITH)' \
		../../bin/playground.test -test.run '^TestPlayground$$'

# pacemaker: that of the distribution runs drbdd on two machines. Only they see it; nothing of it is installed.
pacemaker:
	$(SYSTEM) INTEROP_PACEMAKER=1 $(GOTEST) -count=1 -timeout 20m -v ./tests/drbd/pacemaker

e2e: build
	$(SYSTEM) $(GOTEST) -timeout 10m -v ./tests/e2e
	$(SYSTEM) $(GOTEST) -timeout 10m -v ./tests/drbd/e2e ./tests/drbd/crash ./tests/drbd/outdate
	$(SYSTEM) $(GOTEST) -timeout 10m -short -v ./tests/pair

interop: build
	$(SYSTEM) $(GOTEST) -timeout 15m -v ./tests/interop

# interop-config: the real Heartbeat accepts and refuses the same configuration files as heartbeatd.
interop-config:
	$(SYSTEM) HB_INTEROP=1 $(GOTEST) -timeout 10m -v -run '^TestReal' ./heartbeatd/config

interop-kernel:
	$(SYSTEM) INTEROP_KERNEL=1 $(GOTEST) -count=1 -timeout 90m -v ./tests/kernel
	$(SYSTEM) INTEROP_KERNEL=1 $(GOTEST) -count=1 -timeout 30m -v -run '^(TestClockStep|TestShortMemory)$$' ./tests/pair

# kernel-subset: the part of interop-kernel that CI runs.
KERNEL_ALONE = Udev|SerialUnplugged
KERNEL_TESTS = InitialSync|Verify|Overwritten|Ublk|$(KERNEL_ALONE)
kernel-subset:
	$(SYSTEM) INTEROP_KERNEL=1 $(GOTEST) -timeout 30m -v -run '^Test($(KERNEL_TESTS))$$' ./tests/kernel

upgrade:
	$(SYSTEM) tests/upgrade.sh $(RELEASED)

race:
	$(SYSTEM) tests/race.sh

apidiff:
	tests/apidiff.sh $(RELEASED)

# fuzz: random inputs, FUZZTIME seconds for each target. make test runs only the committed corpus, so that its result depends on the commit alone.
FUZZTIME = 30
fuzz:
	tests/fuzz.sh $(FUZZTIME)

# The simulations and the linters compute; the other tests mostly wait for something, those with the real
# Heartbeat most of all.
test: needs build
	tests/beside.sh -n '$(MAKE) vet lint sim' '$(MAKE) unit && tests/beside.sh "$(MAKE) interop" "$(MAKE) e2e"'

# The recipe, systemd and upgrade tests mostly wait. The other parts need the processors and run one at a time: an emulated machine
# on a busy host misses its timeouts. The tests of KERNEL_ALONE have no peer that could time out, so they use the CPU that the race tests leave idle.
test-system: build
	$(MAKE) apidiff
	tests/beside.sh '$(MAKE) recipes ONLY=postgresql' 'tests/beside.sh "$(MAKE) units interop-config" "$(MAKE) upgrade"'
	$(MAKE) campaign SCHEDULES=fixed
	tests/beside.sh '$(MAKE) kernel-subset KERNEL_TESTS="$(KERNEL_ALONE)"' '$(MAKE) race'
	$(MAKE) databases
	$(MAKE) kernel-subset KERNEL_TESTS='$(KERNEL_TESTS:|$(KERNEL_ALONE)=)'

demo: build
	@$(SYSTEM) go run ./tests/demo -all

# demo-pair: heartbeatd and drbdd together.
demo-pair: build
	@$(SYSTEM) go run ./tests/demo -pair

demo-drbd:
	@$(SYSTEM) go run ./tests/drbd/demo

bench: build bench-drbd
	@$(SYSTEM) go run ./tests/bench
	@$(SYSTEM) go run ./tests/bench/pair

# bench-drbd: drbdd beside the raw disk. BENCH holds options, such as BENCH='-jobs w4q1,files'; BENCH=-h lists them.
bench-drbd:
	@$(SYSTEM) go run ./tests/drbd/bench $(BENCH)

# bench-kernel: the front ends and the kernel's DRBD, in virtual machines with the kernel of Debian 13.
# A short run: BENCH='-parts guests -fronts kernel,ublk -jobs w1m,w4sync'.
bench-kernel:
	@$(SYSTEM) go run ./tests/drbd/bench -parts guests-alone,guests,slow-disks $(BENCH)
