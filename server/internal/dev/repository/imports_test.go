package repository

import (
	"go/parser"
	"go/token"
	"os"
	"slices"
	"strings"
	"testing"
)

// layers lists the folders of the module. Each may import only from itself and from those before it.
//
// core/check comes before the store and its rules for regions, so that it cannot share their mistakes.
var layers = strings.Fields(`
	core/sizes core/random core/phrase core/pb core/check core/engine core/region core/balance core/repair core/givenlogs core/store core/event core/condition
	core/sim core/session

	internal/wait internal/jsbytes internal/text internal/recording internal/files internal/testing
	internal/givenlogs internal/explain internal/export internal/generate internal/find internal/swarm internal/ownraft

	static
	server/rpc server/internal/live server/client server/cluster server/raftwatch server/share
	server/internal/backup server/internal/view server/internal/classroom server/raftplay server/internal/dev

	wasm`)

func layerOf(name string) int {
	return slices.IndexFunc(layers, func(layer string) bool { return within(name, layer) })
}

func TestImportsGoOneWay(t *testing.T) {
	for _, top := range goFolders {
		visit(t, os.DirFS("."), top, ".go", func(name string, source []byte) {
			// Every folder may import the version.
			if layerOf(name) < 0 && name != "core/version.go" {
				t.Errorf("%s is in a new folder: add that to layers", name)
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ImportsOnly)
			if err != nil {
				t.Fatal(err)
			}
			for _, spec := range file.Imports {
				imported, isOwn := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "raftplay/")
				if isOwn && layerOf(imported) > layerOf(name) {
					t.Errorf("%s imports %s, which is above it: let the caller pass in what it needs, or move that down", name, imported)
				}
			}
		})
	}
}
