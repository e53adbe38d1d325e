package main

import (
	"os"
	"slices"
	"testing"

	"raftplay/internal/testing/skip"
)

// wasmBytesMax is the budget for the core, as sent with brotli. Only a browser knows which other files a first visit loads, so
// ui/tests/opening.spec.ts checks the budget for all of them.
const wasmBytesMax = 1_900_000

// A test checks the budget, and not the build: a Go release with a larger runtime must not keep anybody from building raftplay.
func TestTheBuiltCoreKeepsItsBudget(t *testing.T) {
	skip.Long(t)
	const site = "../../../../static/dist"
	if _, err := os.Stat(site + "/index.html.br"); err != nil {
		skip.Missing(t, "the page is not built with brotli: run `make build`")
	}
	sizes, err := measure(site)
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(sizes, func(s size) bool { return isCore(s.name) })
	if at < 0 {
		t.Fatalf("the page has no core\n%s", table(sizes))
	}
	if core := sizes[at]; core.brotli > wasmBytesMax {
		t.Errorf("%s weighs %.1f kB with brotli, and its budget is %.0f kB", core.name, kB(core.brotli), kB(wasmBytesMax))
	}
}
