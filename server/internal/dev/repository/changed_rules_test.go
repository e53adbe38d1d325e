//go:build !js

package core

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
)

// A store gets changed rules only from its driver. So no live store has one, as long as the simulation is the only driver that names them.
func TestOnlyTheSimulationChangesRules(t *testing.T) {
	repository := os.DirFS("..")
	uses := 0
	for _, folder := range []string{"core", "server", "wasm"} {
		err := fs.WalkDir(repository, folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(repository, name)
			if strings.Contains(string(source), "ChangedRules") {
				uses++
				if path.Dir(name) != "core/sim" && name != "core/store/changed_rules.go" {
					t.Errorf("%s names store.ChangedRules", name)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if uses == 0 {
		t.Error("store.ChangedRules has another name now")
	}
}
