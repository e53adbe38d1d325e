// Command apidiff records the exported names of Go packages, or fails if the packages are incompatible with such records:
//
//	apidiff -w FILE PATTERN
//	apidiff FILE...
//
// It compares as golang.org/x/exp/cmd/apidiff does. That command's record repeats the dependencies of each package, and takes 3 MB.
package main

import (
	"compress/gzip"
	"errors"
	"flag"
	"fmt"
	"go/token"
	"go/types"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

// allowed matches the changes that every release may make: its version, its latest revision, and
// new methods of gRPC services.
var allowed = regexp.MustCompile(`^raftplay/core: (Version|LatestRevision): value changed` +
	`|^raftplay/server/rpc/rpcpb/v1: \w+Service(Client|Server)\.\w+: added$`)

func main() {
	log.SetFlags(0)
	output := flag.String("w", "", "`file` for the record")
	flag.Parse()
	var err error
	switch {
	case flag.NArg() == 0:
		err = errors.New("usage: apidiff -w FILE PATTERN, or apidiff FILE [FILE]")
	case *output != "":
		err = write(*output, flag.Arg(0))
	default:
		for _, record := range flag.Args() {
			err = errors.Join(err, compare(record))
		}
	}
	if err != nil {
		log.Fatal(err)
	}
}

// importable returns the packages of the main module that match the pattern or that these import, if other modules can import them.
func importable(pattern string) (paths []string, err error) {
	all, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedModule}, pattern)
	for p := range packages.Postorder(all) {
		if p.Module != nil && p.Module.Main && p.Name != "main" && !strings.Contains(p.PkgPath+"/", "/internal/") {
			paths = append(paths, p.PkgPath)
		}
	}
	return paths, err
}

// load returns the current packages, by path.
func load(paths []string) (map[string]*types.Package, error) {
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes}, paths...)
	pkgs := map[string]*types.Package{}
	for _, p := range loaded {
		if pkgs[p.PkgPath] = p.Types; len(p.Errors) > 0 {
			err = errors.Join(err, fmt.Errorf("%s can no longer be imported: %w", p.ID, p.Errors[0]))
		}
	}
	return pkgs, err
}

// write saves the export data of one package that declares all names, each as "Kind path name". Export data includes the types that it
// refers to, in their own packages, so a variable is enough to carry a type.
func write(name, pattern string) error {
	paths, err := importable(pattern)
	if err != nil {
		return err
	}
	pkgs, err := load(paths)
	if err != nil {
		return err
	}
	record := types.NewPackage("record", "record")
	for path, p := range pkgs {
		record.Scope().Insert(types.NewVar(token.NoPos, record, "Package "+path+" "+p.Name(), types.Typ[types.Bool]))
		for _, name := range p.Scope().Names() {
			object := p.Scope().Lookup(name)
			if _, isType := object.(*types.TypeName); isType && object.Exported() {
				record.Scope().Insert(types.NewVar(token.NoPos, record, "Type "+path+" "+name, object.Type()))
			} else if object.Exported() {
				record.Scope().Insert(redeclare(object, record, "Value "+path+" "+name))
			}
		}
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	compressed := gzip.NewWriter(file)
	return errors.Join(gcexportdata.Write(compressed, token.NewFileSet(), record), compressed.Close(), file.Close())
}

// read returns the packages of a record, by path.
func read(name string) (map[string]*types.Package, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	imported, pkgs := map[string]*types.Package{}, map[string]*types.Package{}
	record, err := gcexportdata.Read(data, token.NewFileSet(), imported, "record")
	if err != nil {
		return nil, err
	}
	for _, declared := range record.Scope().Names() { // sorted, so packages come first
		words := strings.Fields(declared)
		switch kind, path, name := words[0], words[1], words[2]; kind {
		case "Package":
			if pkgs[path] = imported[path]; pkgs[path] == nil {
				pkgs[path] = types.NewPackage(path, name)
			}
		case "Type":
			if pkgs[path].Scope().Lookup(name) == nil {
				return nil, fmt.Errorf("the type %s of %s is missing", name, path)
			}
		case "Value":
			pkgs[path].Scope().Insert(redeclare(record.Scope().Lookup(declared), pkgs[path], name))
		}
	}
	return pkgs, nil
}

// redeclare returns a constant, function or variable under another name.
func redeclare(object types.Object, p *types.Package, name string) types.Object {
	switch object := object.(type) {
	case *types.Const:
		return types.NewConst(token.NoPos, p, name, object.Type(), object.Val())
	case *types.Func:
		return types.NewFunc(token.NoPos, p, name, object.Signature())
	}
	return types.NewVar(token.NoPos, p, name, object.Type())
}

func compare(record string) error {
	released, err := read(record)
	if err != nil {
		return fmt.Errorf("%s: %w", record, err)
	}
	paths := slices.Sorted(maps.Keys(released))
	current, err := load(paths)
	if err != nil {
		return fmt.Errorf("%s: %w", record, err)
	}
	var broken []error
	for _, path := range paths {
		for _, change := range apidiff.Changes(released[path], current[path]).Changes {
			if text := path + ": " + change.Message; !change.Compatible && !allowed.MatchString(text) {
				broken = append(broken, fmt.Errorf("%s: %s", record, text))
			}
		}
	}
	return errors.Join(broken...)
}
