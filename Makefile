# `make` lists the targets. Builds are incremental.

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.SUFFIXES:
# macOS has make 3.81, which ignores .SHELLFLAGS.
SHELL := bash -euo pipefail
# The page is built in steps of which most use one core. The program's packages are compiled meanwhile.
ifeq ($(filter-out build run install,$(MAKECMDGOALS)),)
MAKEFLAGS += -j3
endif

SEED   ?= 7
ABOUT  ?=
LISTEN ?= 127.0.0.1:8080

# Go and the page embed these lists.
lists      := $(wildcard core/pb/sessionpb/v1/*.txt core/condition/*.txt)
# Includes folders, so that deleting a file also triggers a build, except for wasm, which is also the name of a target.
go_files   := $(lists) $(filter-out wasm,$(shell find core internal server wasm static \( -path static/dist -o -path static/packed \) -prune -o \( -type d -o -name '*.go' \) ! -name '*_test.go' -print))
# What the programs for browsers may import.
wasm_files := $(filter core core/% internal/%,$(go_files))
store_files := $(filter $(addprefix server/,rpc/% internal/live/% internal/classroom/device/%),$(go_files))
ui_sources  = $(shell find $(addprefix ui/,$(1)) ! -name '*.test.ts')
# The page, and of its tools only those that its build runs.
ui_files   := $(call ui_sources,src public locales index.html svelte.config.js vite.config.ts tools/vite) $(lists) \
	$(patsubst %,ui/tools/gettext/%.ts,catalogs lessons poFile pseudoLanguage)

wasm     := ui/build/raftplay.wasm
wasm_js  := ui/build/wasm_exec.js
tools    := ui/build/tools.wasm
store    := ui/build/store.wasm
given    := ui/build/givenlogs.wasm
code     := ui/build/code.wasm
# The page loads these on demand.
later    := $(tools) $(store) $(given) $(code)
modules  := ui/node_modules/.package-lock.json
site     := static/dist/index.html
brotli   := ui/build/brotli
raftplay := bin/raftplay
checker  := ui/build/claims/main.js
lessons  := ui/build/lessons/main.js
pictures := ui/build/pictures/lessonsMain.js
openings := ui/build/recorder/recordOpenings.js
commit   := bin/commit
# Brotli takes half a minute, and saves a visitor on the same machine nothing. So the page gets it only if it may be passed on,
# or if its size is tested.
is_local := $(if $(RAFTPLAY_TEST_ALL)$(filter-out run quick/%,$(MAKECMDGOALS)),,yes)
page     := $(if $(is_local),$(site),$(brotli))
go_build := go build -ldflags='-s -w'
build_raftplay = go build -ldflags="-s -w -X 'main.commit=$$(cat $(commit))'"

# With the same flags everywhere, tests and linters included, Go compiles each package only once. with_tla lets raft report its
# transitions to `raftplay sim run --tla`. grpcnotrace leaves out html/template, with which the linker would keep every exported method.
# Debugging information takes a sixth of the compiler's time, and the linker would drop it.
export GOFLAGS := $(shell cat .ci/go-flags)
# Without C, the program runs on any Linux, and can be built for other systems.
export CGO_ENABLED := 0
# Trades memory for a fifth of the time, in the compiler as in tests. Benchmarks and the program itself run with Go's default.
bin/% ui/% static/% quick/% rest/% check lint promises proto-check mutate: export GOGC = 400

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' Makefile

.PHONY: run
run: $(raftplay) ## set up and build everything, and serve the playground on this machine
	@$(raftplay) serve --listen $(LISTEN) $(if $(ETCD),--etcd $(ETCD))

.PHONY: test
test: ## run the quick tests, which need only Go and Node, or all tests of some parts: make test [PARTS="core page"]
	@.ci/test $(or $(PARTS),--quick)

.PHONY: test-all
test-all: ## install what is needed and run all tests, as CI does: make test-all [PARTS="core page"]
	@$(if $(PARTS),.ci/test $(PARTS),.ci/run)

# The other two steps of .ci/run.
.PHONY: test-tools test-rest
test-tools:
	@.ci/need go node $(sort $(foreach list,$(if $(PARTS),$(addprefix tools.,$(PARTS)),$(filter tools.%,$(.VARIABLES))),$($(list))))
test-rest:
	@.ci/test --rest

include .ci/jobs.mk

.PHONY: check
check: ## lint, type-check and unit-test what differs from a commit, and what imports that: make check [REV=HEAD]
	@.ci/check $(REV)

.PHONY: build
build: $(raftplay) ## build bin/raftplay, which contains the page

.PHONY: install
install: $(raftplay) ## install raftplay in ~/.local, or as root in /usr/local: make install [PREFIX=/opt/raftplay] [DESTDIR=…]
	@.ci/install "$${PREFIX:-}" "$${DESTDIR:-}"

.PHONY: dist
dist: $(raftplay) ## build archives for all systems, deb and rpm packages, the static site and checksums into dist
	@.ci/dist $(build_raftplay)

.PHONY: dist-test
dist-test: dist ## install and run the archives, the packages and `make install`, and build them again elsewhere
	@.ci/need qemu rpm unzip lintian man
	@go test -count=1 -timeout 0 -v -run . ./server/internal/dev/disttest -dist

.PHONY: wasm
wasm: $(wasm) $(wasm_js) $(later) $(openings) ## build what runs in the browser: simulation, openings of lessons, exporters, reader of logs, search, live store, answers about given logs, instrumented store

.PHONY: ui
ui: $(page) ## build the page into static/dist

.PHONY: bench
bench: $(raftplay) bin/bench bin/bench.wasm bin/bench-live bin/bench-etcd bin/bench-dragonboat ## measure speed and size, and print a table
	@.ci/bench

.PHONY: lint
lint: need-go $(modules) $(wasm_js) ## run all linters: buf, gofmt, vet, staticcheck, svelte-check, ESLint, Prettier
	@.ci/lint

.PHONY: promises
promises: need-go $(modules) ## fail if a Go program of the manual, a schema or a make target of the last release no longer works
	@.ci/promises

.PHONY: baseline
baseline: need-go $(modules) ## record what a release offers and writes, for the tests of later versions: make baseline REV=v0.5.0
	@.ci/baseline "$(REV)"

.PHONY: browsers
browsers: $(raftplay) $(modules) ## play the page's main flows in Firefox and WebKit
	@.ci/browsers

.PHONY: slides
slides: $(raftplay) $(modules) ## check that every scene and every step of a lesson can be read in Present, at three sizes and in both languages
	@.ci/need chromium cjk_fonts
	RAFTPLAY_SLIDES=1 npm --prefix ui run e2e -- slides.spec.ts

.PHONY: random-user
random-user: $(raftplay) $(modules) ## click, type, resize and reload at random, and check the layout: make random-user ACTIONS=3000 [SEED=7]
	@.ci/need chromium cjk_fonts
	RAFTPLAY_ACTIONS=$(or $(ACTIONS),3000) RAFTPLAY_SEED=$(SEED) npm --prefix ui run e2e -- randomUser.spec.ts

.PHONY: proto
proto: need-go $(modules) ## generate Go and TypeScript code from the schema
	cd core/pb && ../../ui/node_modules/.bin/buf generate && ../../ui/node_modules/.bin/buf generate --template buf.gen.rpc.yaml
	@.ci/proto-trim core/pb server/rpc

.PHONY: proto-check
proto-check: need-go $(modules) ## fail if the generated code does not match the schema
	@.ci/proto-check

.PHONY: golden
golden: need-go $(modules) ## update the golden files of tests
	@.ci/golden

.PHONY: hash
hash: bin/seeds bin/seeds.wasm ## print a busy run's hash, natively and in wasm: make hash SEED=7 [ABOUT=--regions|--swarm]
	@echo "native $$(bin/seeds $(ABOUT) $(SEED) $(SEED) | cut -d' ' -f2)"
	@echo "wasm $$(.ci/exec-wasm bin/seeds.wasm $(ABOUT) $(SEED) $(SEED) | cut -d' ' -f2)"

.PHONY: swarm
swarm: $(raftplay) ## simulate many runs with random faults: make swarm SEEDS=1000 [START=1] [SHORT=1] [LIVE=1] [BALANCE=1]
	@$(raftplay) sim swarm --seeds $(or $(SEEDS),1000) --start $(or $(START),1) --coverage $(if $(SHORT),--short) $(if $(LIVE),--live) $(if $(BALANCE),--balance)

.PHONY: hunt
hunt: need-go ## time how soon the swarm finds each real bug, and list what it never reaches: make hunt [BUG=name|none] [LIMIT=5m] [START=seed] [SAVE=1]
	@.ci/hunt "$${BUG:-}" $(if $(LIMIT),-limit "$$LIMIT") $(if $(START),-start "$$START") $(if $(filter-out 0,$(SAVE)),-save internal/swarm/testdata/real-bugs)

.PHONY: finds
finds: need-go ## search again for the runs that "Show what breaks" opens: make finds [BUG=stale-read]
	@go run ./server/internal/dev/finds ui/public/finds $(BUG)

.PHONY: claims
claims: bin/claims $(checker) ## compare what the page says in random situations with the truth: make claims RUNS=2000 [SEED=7]
	@bin/claims $(SEED) $$(($(SEED) + $(or $(RUNS),2000) - 1)) | node $(checker) --verbose

.PHONY: live-claims
live-claims: $(checker) | need-go ## the same for simulated clusters that are watched through the gateway: make live-claims RUNS=100 [SEED=7]
	@.ci/live-claims $(SEED) $$(($(SEED) + $(or $(RUNS),100) - 1)) --verbose

.PHONY: lessons
lessons: $(wasm) $(wasm_js) $(lessons) $(pictures) ## play lessons without a browser and check them: make lessons [FILES=my-lesson.md]
	@node $(lessons) $(or $(FILES),$(wildcard ui/public/lessons/en/*.md))
	@node $(pictures) $(or $(FILES),--strict $(wildcard ui/public/lessons/en/*.md))

tortures := TestAcknowledgedWritesSurviveKilledAndFrozenProcesses TestMachinesCanBeReplacedUnderLoad TestARollingUpgradeLosesNothing \
	TestAClusterThatIsTooOldIsRefusedAndCanBeUpgraded TestOneRegionOfFiveStoresIsRepairedWhileTheOtherServes \
	TestClientsWithWildClocksHarmNobody TestSessionsOfTheLastReleaseHealExpireAndStayRefused \
	TestAStoreCatchesUpOverASlowLinkAndGetsEverythingOnce TestSnapshotsOverSlowLinksSurviveKills TestBrowsersAreACluster \
	TestStoresServeWhileTheirClocksJump TestIdleWebsocketsStayOpenBehindNginx TestAcknowledgedWritesSurviveDamagedFiles \
	TestStoresGiveSpaceBackWithinAMinute TestStrangersHarmOnlyThemselves TestStrangersOfAnEarlyRelease \
	TestAStoreThatLacksDataIsNotReadyAndMakesTheClusterDegraded TestReplaceCountsBytesAndFinishesUnderWritesOnASlowLink TestExportAndImportCrossASlowLinkOnce \
	TestBalancesUnderLoadSurviveKills TestABalanceAfterAnEarlyRelease TestAcknowledgedWritesSurviveDisksThatFillAndEmpty \
	TestTheHistoryAndTheHealthAreTrueDuringOverlappingFaults \
	TestARunningClientCarriesOnAfterARestore \
	TestASlowDiskGetsNoLeadersFromABalance TestAnExportOfSmallValuesFinishesOnAVerySlowLink TestAnAddressThatNeverBecomesThisMachinesIsRefused

.PHONY: torture
torture: need-go $(site) ## put real stores under load through kills, upgrades, slow links, full disks, strangers and damaged files: make torture CYCLES=200 [SEED=7]
	@.ci/need nginx
	@PATH="$$PATH:$$PWD/bin" go test -count=1 -timeout 0 -v -run '^($(subst $() ,|,$(tortures)))$$' ./server/internal/dev/torture -cycles=$(or $(CYCLES),200) -seed=$(SEED)

.PHONY: own-raft
own-raft: need-go ## check that `raftplay test` and `lab` name each mistake of a Raft, accuse no correct one, and say nothing untrue
	@go test -count=1 -timeout 0 ./internal/ownraft/dialect -run . -seeds 30
	@go test -count=1 -timeout 0 ./internal/ownraft/rules -run . -runs 20000
	@go test -count=1 -timeout 0 ./internal/ownraft/tester -run . -runs 200
	@go test -count=1 -timeout 0 ./internal/ownraft/oracle -run . -runs 200
	@go test -count=1 -timeout 0 -parallel 4 -v -run '^TestTheDefaultTest' ./internal/ownraft -whole

.PHONY: mutate
mutate: need-go ## break the store in one way at a time and check that a test fails: make mutate [ONLY=test|bug]
	@go run ./server/internal/dev/mutate $(ONLY)

.PHONY: clean
clean: ## delete everything that was built or installed
	rm -rf bin dist ui/build ui/node_modules ui/test-results ui/playwright-report
	find static/dist static/packed -mindepth 1 ! -name .gitkeep -delete

.PHONY: need-go need-node
need-go need-node: need-%:
	@.ci/need $*

# The file changes only when the commit does.
$(commit): FORCE
	@mkdir -p $(@D)
	@.ci/version commit | cmp -s - $@ || .ci/version commit >$@
.PHONY: FORCE

# What `make install` needs looks for Go and Node only when there is something to build, because sudo has another PATH.
$(raftplay): $(go_files) go.mod go.sum $(page) $(commit) | bin/compiled
	@.ci/need go
	$(build_raftplay) -o $@ ./server/raftplay
	@touch $@

# Fills Go's cache with all that the program imports. Two builds that run at the same time would both compile the packages that they share.
bin/compiled: | bin/precompress
	@.ci/need go
	@nice go build $$(go list -e -f '{{join .Imports "\n"}}' ./server/raftplay | grep -vx raftplay/static)
	@touch $@

# Builds the program in the folder $(1) for browsers, with the flags $(2). Go would keep a file that it has built from the same source,
# and it would be finished twice.
define build_wasm
@.ci/need go
@mkdir -p $(@D)
@rm -f $@
.ci/wasm $(go_build) $(2) -o $@ $(1)
bin/exportglobals $@
endef

$(wasm) $(later): $(wasm_files) bin/exportglobals .ci/wasm go.mod go.sum
$(later): | $(wasm)

bin/exportglobals: $(filter wasm/exportglobals/%,$(go_files)) go.mod
	@.ci/need go
	$(go_build) -o $@ ./wasm/exportglobals
	@touch $@

$(wasm): $(wildcard wasm/*.go)
	$(call build_wasm,./wasm)

$(tools): $(wildcard wasm/tools/*.go)
	$(call build_wasm,./wasm/tools)

$(given): $(wildcard wasm/givenlogs/*.go)
	$(call build_wasm,./wasm/givenlogs)

$(store): $(store_files)
	$(call build_wasm,./server/internal/classroom/device/wasm)

bin/instrument: $(filter wasm/code/instrument/%,$(go_files)) go.mod go.sum | bin/precompress
	@.ci/need go
	$(go_build) -o $@ ./wasm/code/instrument
	@touch $@

# The instrumented source comes with ui/build/code/sources.json, which the page shows.
$(code): bin/instrument $(filter wasm/code/%,$(go_files))
	.ci/wasm bin/instrument ui/build/code
	$(call build_wasm,./wasm/code,-overlay ui/build/code/overlay.json)

# wasm_exec.js must match the compiler's version, so it is copied from there.
$(wasm_js): $(wasm)
	cp "$$(go env GOROOT)/lib/wasm/wasm_exec.js" $@
	@touch $@

# No package needs its install scripts.
$(modules): ui/package.json ui/package-lock.json
	@.ci/need node
	cd ui && npm ci --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error
	@touch $@

# Builds ui/$(1) for Node. Vite allows one build at a time by default, but each of these has a folder of its own.
build_tool = cd ui && node_modules/.bin/vite build --ssr $(1) --outDir $(@D:ui/%=%) --bypass-lock --logLevel warn

# The recorder runs as soon as it is built, so it stands for ui/build/openings and for the other files that it writes.
$(openings): $(filter $(addprefix ui/,public/lessons% locales/%/first-minute.md tools/gettext/% src/lesson/% src/model/% src/pb/% %/opening.ts %/playbackSpeeds.ts),$(ui_files)) \
	$(patsubst %,ui/tools/lessons/%.ts,recordOpenings openingRecorder introduction wasmCluster wasmAnalyzer) $(wasm) $(wasm_js) $(given) $(modules)
	@.ci/need node
	$(call build_tool,tools/lessons/recordOpenings.ts)
	@node $@ $(filter-out %/README.md,$(wildcard ui/public/lessons/en/*.md))
	@touch $@

bin/precompress: $(wildcard server/internal/dev/precompress/*.go) go.mod go.sum | bin/exportglobals
	@.ci/need go
	$(go_build) -o $@ ./server/internal/dev/precompress
	@touch $@

$(site): $(ui_files) $(wasm) $(wasm_js) $(later) $(openings) $(modules) bin/precompress
	@.ci/need go node
	cd ui && node_modules/.bin/vite build --logLevel warn
	bin/precompress -brotli=false
	@touch $@

$(brotli): $(site)
	@.ci/need node
	bin/precompress
	@touch $@

bin/seeds: $(go_files) go.mod go.sum | need-go
	$(go_build) -o $@ ./server/internal/dev/runhash

bin/seeds.wasm: $(go_files) go.mod go.sum | need-go need-node
	.ci/wasm $(go_build) -o $@ ./server/internal/dev/runhash

bin/claims: $(go_files) go.mod go.sum | need-go
	$(go_build) -o $@ ./server/internal/dev/claims

$(checker): $(ui_files) $(call ui_sources,tools/claims tools/lessons) $(wasm_js) $(given) $(modules)
	$(call build_tool,tools/claims/main.ts)
	@touch $@

$(lessons): $(ui_files) $(call ui_sources,tools/lessons) $(wasm_js) $(given) $(modules)
	$(call build_tool,tools/lessons/main.ts)
	@touch $@

$(pictures): $(ui_files) $(call ui_sources,tools/claims tools/lessons) $(wasm_js) $(given) $(modules)
	$(call build_tool,tools/claims/lessonsMain.ts)
	@touch $@

bin/bench: $(go_files) go.mod go.sum | need-go
	$(go_build) -o $@ ./server/internal/dev/bench/core

bin/bench.wasm: $(go_files) go.mod go.sum | need-go need-node
	.ci/wasm $(go_build) -o $@ ./server/internal/dev/bench/core

bin/bench-live: $(go_files) go.mod go.sum | need-go
	$(go_build) -o $@ ./server/internal/dev/bench/live

# These are separate modules, so that nothing else depends on etcd or dragonboat.
bin/bench-etcd: $(wildcard server/internal/dev/bench/etcd/*)
bin/bench-dragonboat: $(wildcard server/internal/dev/bench/dragonboat/*)
bin/bench-etcd bin/bench-dragonboat: bin/bench-%: | need-go
	cd server/internal/dev/bench/$* && $(go_build) -tags= -o $(CURDIR)/$@ .
