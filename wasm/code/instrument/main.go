// Command instrument prepares the build behind the tab Code. It runs in the repository, with the environment of that build, and writes
// into a folder of it:
//
//   - copies of the store, of the simulator's driver and of raft, with a call of package probe before each statement
//   - overlay.json, with which `go build -overlay` takes these copies instead of the originals
//   - sources.json, which has the original text and the numbers of its statements and functions, for the page
//
// docs/decisions/measured-lines.md gives the reasons.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

const (
	raftModule   = "go.etcd.io/raft/v3"
	storePackage = "raftplay/core/store"
	simPackage   = "raftplay/core/sim"
	// raftMessages is generated code. It is copied with its module, but gets no probes.
	raftMessages = raftModule + "/raftpb"
)

// driverFiles are the files of the simulator that carry out a store's Ready. Its other files get only hooks, and are not shown.
var driverFiles = []string{"machine.go", "disk.go"}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: instrument FOLDER")
		os.Exit(2)
	}
	if err := instrument(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "instrument: %v\n", err)
		os.Exit(1)
	}
}

// source is a file of one of the packages.
type source struct {
	pkg  *packages.Package
	file int // in pkg.Syntax
	// path is the original's, and name the one that the page shows.
	path, name string
	text       []byte
	isShown    bool
}

func instrument(folder string) error {
	loaded, err := load()
	if err != nil {
		return err
	}
	sources, err := readSources(loaded)
	if err != nil {
		return err
	}
	raft := loaded[slices.IndexFunc(loaded, func(p *packages.Package) bool { return p.PkgPath == raftModule })].Module
	x, err := newIndex(raft)
	if err != nil {
		return err
	}
	// files has all that is written, by name. Go allows no overlay in the module cache, so raft is replaced as a whole.
	files, overlay := map[string][]byte{}, map[string]string{}
	unusedHooks := hookNames()
	for _, s := range sources {
		name := s.name
		if s.pkg.Module.Path != raftModule {
			name += ".txt" // Otherwise the copy would be a package of this module.
			overlay[s.path] = filepath.Join(folder, name)
		}
		files[name] = rewrite(s, x, unusedHooks)
	}
	for name := range unusedHooks {
		return fmt.Errorf("the function %s is gone: move its hook in wasm/code/instrument/rewrite.go", name)
	}
	x.addReferences(sources)

	ownModule, ownErr := os.ReadFile("go.mod")
	raftsModule, raftErr := os.ReadFile(raft.GoMod)
	files["raft/go.mod"] = raftsModule
	// The program records this path, so an absolute one would make it differ from one checkout to another.
	files["go.mod.txt"] = fmt.Appendf(ownModule, "\nreplace %s => %q\n", raftModule, "./"+path.Join(folder, "raft"))
	overlay["go.mod"] = filepath.Join(folder, "go.mod.txt")
	var overlayErr, indexErr error
	files["overlay.json"], overlayErr = json.Marshal(map[string]any{"Replace": overlay})
	files["sources.json"], indexErr = json.Marshal(x)
	if err := errors.Join(ownErr, raftErr, overlayErr, indexErr); err != nil {
		return err
	}
	return writeAll(folder, files)
}

func load() ([]*packages.Package, error) {
	mode := packages.NeedName | packages.NeedCompiledGoFiles | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo | packages.NeedModule
	loaded, err := packages.Load(&packages.Config{Mode: mode},
		storePackage, simPackage, raftModule, raftModule+"/tracker", raftModule+"/quorum", raftModule+"/confchange", raftMessages)
	if err == nil && packages.PrintErrors(loaded) > 0 {
		err = errors.New("the source does not compile")
	}
	return loaded, err
}

// readSources returns the files in the order of their names.
func readSources(loaded []*packages.Package) ([]*source, error) {
	var sources []*source
	for _, pkg := range loaded {
		folder := strings.Replace(strings.TrimPrefix(pkg.PkgPath, "raftplay/"), raftModule, "raft", 1)
		for i, file := range pkg.CompiledGoFiles {
			text, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			base := filepath.Base(file)
			isShown := pkg.PkgPath != raftMessages && (pkg.PkgPath != simPackage || slices.Contains(driverFiles, base))
			sources = append(sources, &source{pkg: pkg, file: i, path: file, name: path.Join(folder, base), text: text, isShown: isShown})
		}
	}
	slices.SortFunc(sources, func(a, b *source) int { return strings.Compare(a.name, b.name) })
	return sources, nil
}

// writeAll first removes the copy of raft, in which a file of an earlier version would still be compiled.
func writeAll(folder string, files map[string][]byte) error {
	if err := os.RemoveAll(filepath.Join(folder, "raft")); err != nil {
		return err
	}
	for name, text := range files {
		file := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
