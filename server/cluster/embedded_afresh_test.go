package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestStartingAfreshLeavesOnlyTheInitialStoresWithNewDisks(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cfg := EmbeddedConfig{Stores: 1, DataDir: t.TempDir(), WithoutSync: true, Timing: Timing{BaseTick: 10 * time.Millisecond}}
	e, err := OpenEmbedded(cfg)
	check(err)
	defer func() { check(e.Close()) }()
	initial, left := e.Endpoints(), filepath.Join(e.storeDir(1), "left")
	for _, afresh := range []func(){
		func() {
			check(e.StartAfresh())
			if !slices.Equal(e.Endpoints(), initial) {
				t.Errorf("the stores are at %v, want %v", e.Endpoints(), initial)
			}
		},
		func() { // The process has ended when the deletion had only begun.
			check(e.Close())
			check(os.WriteFile(filepath.Join(cfg.DataDir, discardName), nil, 0o600))
			check(os.Remove(filepath.Join(e.storeDir(1), "identity.json")))
			e, err = OpenEmbedded(cfg)
			check(err)
		},
	} {
		_, err := e.AddStore(t.Context())
		check(err)
		check(os.WriteFile(left, nil, 0o600))
		afresh()
		if _, err := os.Stat(left); err == nil || len(e.Endpoints()) != 1 || len(e.Store(1).Addresses()) != 1 {
			t.Errorf("a file is left, or the stores are %v: %v", e.Store(1).Addresses(), err)
		}
	}
}
