package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

// The budgets, in bytes as sent with brotli.
const (
	// visitBytesMax is all that a browser may receive on a first visit until the core runs.
	visitBytesMax = 2_200_000
	// otherBytes is set aside for headers, and for the small files that index.html does not name.
	otherBytes   = 30_000
	loadBytesMax = visitBytesMax - otherBytes
	wasmBytesMax = 1_900_000
)

func wasm(sizes []size) size {
	return total(sizes, "wasm", func(s size) bool { return !s.later && strings.HasSuffix(s.name, ".wasm") })
}

// checkBudget returns an error for each part of the page that exceeds its budget.
func checkBudget(sizes []size) error {
	return errors.Join(
		over(firstLoad(sizes), loadBytesMax),
		over(wasm(sizes), wasmBytesMax),
	)
}

func over(s size, bytesMax int64) error {
	if s.brotli <= bytesMax {
		return nil
	}
	return fmt.Errorf("the %s weighs %.1f kB with brotli, %.1f kB over its budget of %.0f kB",
		s.name, kB(s.brotli), kB(s.brotli-bytesMax), kB(bytesMax))
}

// A test checks the budgets, and not the build: a Go release with a larger runtime must not keep anybody from building raftplay.
func TestTheBuiltPageKeepsItsBudget(t *testing.T) {
	skip.Long(t)
	const site = "../../../../static/dist"
	if _, err := os.Stat(site + "/index.html.br"); err != nil {
		skip.Missing(t, "the page is not built with brotli: run `make build`")
	}
	sizes, err := measure(site)
	if err != nil {
		t.Fatal(err)
	}
	if err := checkBudget(sizes); err != nil {
		t.Errorf("%v\n%s", err, table(sizes))
	}
}

func TestAPageThatExceedsItsBudgetFails(t *testing.T) {
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"index.html": "a.js", "a.js": noise(2_090_000)}, ""},
		{map[string]string{"index.html": "a.js", "a.js": noise(2_180_000)}, "the first load weighs 2180.0 kB"},
		{map[string]string{"index.html": "", "worker-1.js": noise(2_200_000)}, "the first load weighs 2200.0 kB"},
		{map[string]string{"index.html": "a.js", "a.js": "", "b.js": noise(2_200_000)}, ""},
		{map[string]string{"index.html": "a.wasm", "a.wasm": noise(1_910_000)}, "the wasm weighs 1910.0 kB"},
		{map[string]string{"index.html": "", "raftplay-1.wasm": noise(1_910_000)}, "the wasm weighs 1910.0 kB"},
		{nil, "there is no page"},
	} {
		sizes, err := measure(build(t, c.files))
		if err == nil {
			err = checkBudget(sizes)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
