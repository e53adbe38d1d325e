package repository

import (
	"bytes"
	"os"
	"path"
	"testing"
)

// A store gets changed rules only from its driver. So no live store has one, as long as the simulation is the only driver that names them.
func TestOnlyTheSimulationChangesRules(t *testing.T) {
	uses := 0
	for _, folder := range goFolders {
		visit(t, os.DirFS("."), folder, ".go", func(name string, source []byte) {
			if bytes.Contains(source, []byte("ChangedRules")) {
				uses++
				if path.Dir(name) != "core/sim" && name != "core/store/changed_rules.go" {
					t.Errorf("%s names store.ChangedRules", name)
				}
			}
		})
	}
	if uses == 0 {
		t.Error("store.ChangedRules has another name now")
	}
}
