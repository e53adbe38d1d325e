# Included by the Makefile: the jobs of the tests, which .ci/test runs side by side.
#
# quick/PART belongs to `make test`, and needs only Go and Node. In `make test-all`, it also runs Go's long tests.
# rest/PART is what else `make test-all` adds. That needs the tools in tools.PART.
# alone/PART is like rest/PART, but needs all cores to keep up with real time, so these jobs run last and one at a time.
# Within each of these three stages, the jobs start in the order of this file, so the longest come first.

# Runs the quoted commands that follow. It records a failure instead of returning it, so that the other jobs still run.
job = @.ci/job $@
# Jobs that only compute have a low priority. They use what browsers and real stores leave while these wait for their timers.
computing_job = @nice .ci/job $@

# The Go packages of the parts.
core_packages = $(addprefix ./,core/... internal/explain/... internal/export/... internal/generate/... internal/givenlogs/... internal/recording)
server_packages = $$(go list ./... | grep -vxF "$$(go list $(core_packages) ./server/raftplay/... ./server/internal/dev/{torture,runhash})")
# Those that share memory between goroutines. The commands' tests simulate whole runs, and would take three times as long with the race
# detector; what they start in a live cluster has tests of its own.
race_packages = $$(go list ./server/... ./internal/files/... ./internal/wait ./internal/swarm ./internal/ownraft \
	./internal/ownraft/{process,testraft} ./internal/ownraft/lab/... | grep -Ev "/server/(raftplay|internal/dev)")

# It can use only one of two cores, so it must not wait for the others.
quick/page: $(wasm) $(wasm_js) $(later) $(openings)
	$(job) 'npm --prefix ui test --silent -- --project shared --project isolated'

quick/core:
	$(computing_job) '.ci/go-test $(core_packages)'

quick/server: $(raftplay)
	$(job) '.ci/go-test $(server_packages)'

tools.commands := python curl
quick/commands: $(raftplay)
	$(job) '.ci/go-test ./server/raftplay/...'

quick/browser: $(raftplay)
	$(job) '.ci/main-flows'

quick/seeds:
	$(computing_job) '.ci/go-test ./server/internal/dev/runhash; .ci/go-test -wasm $(if $(RAFTPLAY_TEST_ALL),-run .) ./server/internal/dev/runhash'

tools.browser := chromium cjk_fonts etcd nginx
rest/browser: $(raftplay)
	$(job) 'npm --prefix ui run --silent e2e -- --grep-invert "@main|@alone"'

tools.server := gcc etcd nats git
rest/server: $(raftplay)
	$(job) '.ci/go-test -race -short -p 3 $(race_packages)'

# A component test mounts the whole page, with its real timers. Together, they take longer than all of its unit tests.
rest/page: $(wasm) $(wasm_js) $(later) $(openings)
	$(job) 'npm --prefix ui test --silent -- --project long; npm --prefix ui test --silent -- --project components'

# The short form of long tests is enough in wasm: a difference would show in many of them. Generated runs take too long there, and
# quick/seeds compares their hashes instead.
rest/wasm:
	$(computing_job) '.ci/go-test -wasm -short -run . $(filter-out %/generate/...,$(core_packages))'

tools.torture := nats nginx ip
rest/torture: $(raftplay)
	$(job) 'RAFTPLAY_TORTURE_PROGRAM=$$PWD/$(raftplay) .ci/go-test -short ./server/internal/dev/torture'

rest/fuzz: $(raftplay)
	$(computing_job) '.ci/fuzz'

swarm := $(raftplay) sim swarm --workers 1
rest/swarm: $(raftplay)
	$(computing_job) '$(swarm) --seeds 1000 --short --coverage; \
		$(swarm) --seeds 150 --long --coverage; \
		$(swarm) --seeds 30 --start 301 --long --live; \
		$(swarm) --seeds 15 --balance; \
		$(swarm) --seeds 10 --start 16 --balance --live'

rest/promises: $(modules)
	$(computing_job) '.ci/promises'

rest/proto: $(modules)
	$(computing_job) '.ci/proto-check'

# Compares what the page says in random situations with the truth; `make claims` runs more of them.
# In seed 93, a store refuses a candidate twice, the second time with entries that no event has shown yet.
# In seed 700407, a message reaches a paused store in the same step in which a client acts.
# In seed 930226, a store campaigns for an old term whose entries are all compacted.
# In the live seed 500, the stores keep no journal and use no pre-votes, and a transfer is among the events that are left out.
rest/claims: bin/claims $(checker)
	$(computing_job) '(bin/claims 1 50 && bin/claims 93 93 && bin/claims 700407 700407 && bin/claims 930226 930226) | node $(checker) --reach-all && .ci/live-claims 2 5 && .ci/live-claims 500 500'

rest/lessons: $(raftplay) $(lessons) $(pictures)
	$(computing_job) '.ci/lessons'

# Playwright empties its output folder, so this job has its own.
alone/browser: $(raftplay)
	$(job) 'npm --prefix ui run --silent e2e -- --grep @alone --workers 1 --output test-results/alone'

# The type checker gives up if its process for Svelte files needs more than 5 s to start, as it can beside other jobs.
alone/lint: $(raftplay)
	$(job) '.ci/lint'
