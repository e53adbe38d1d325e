//go:build !js

package store

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// These tests keep true what the package's comment says about its source.

func parseSource(t *testing.T) (*token.FileSet, map[string]*ast.File) {
	names, err := filepath.Glob("*.go")
	must(t, err)
	positions, files := token.NewFileSet(), map[string]*ast.File{}
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			files[name], err = parser.ParseFile(positions, name, nil, parser.ParseComments)
			must(t, err)
		}
	}
	return positions, files
}

func TestTheOrderOfReadingHasEveryFile(t *testing.T) {
	_, files := parseSource(t)
	listed := regexp.MustCompile(`\w+\.go`).FindAllString(files["store.go"].Doc.Text(), -1)
	slices.Sort(listed)
	wantEqual(t, "the files in the package's comment", strings.Join(listed, " "), strings.Join(slices.Sorted(maps.Keys(files)), " "))
}

func TestAPlantedBugIsOneLineOfAShortRule(t *testing.T) {
	const ruleLinesMax = 16
	positions, files := parseSource(t)
	delete(files, "planted_bugs.go")
	isBug, rules := regexp.MustCompile(`^[bB]ugs?[A-Z]`), 0
	for _, file := range files {
		for _, decl := range file.Decls {
			rule, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			lines := map[int]bool{}
			ast.Inspect(rule, func(n ast.Node) bool {
				if name, ok := n.(*ast.Ident); ok && isBug.MatchString(name.Name) {
					lines[positions.Position(name.Pos()).Line] = true
				}
				return true
			})
			if len(lines) == 0 {
				continue
			}
			rules++
			at := positions.Position(rule.Pos())
			if length := positions.Position(rule.End()).Line - at.Line + 1; len(lines) > 1 || length > ruleLinesMax || rule.Doc == nil {
				t.Errorf("%s: %s has bugs in %d of its %d lines: give the rule a short function of its own, with a comment and one such line",
					at, rule.Name, len(lines), length)
			}
		}
	}
	if rules < 20 {
		t.Errorf("only %d rules were found", rules)
	}
}

func TestOnlyAMechanismChangesItsState(t *testing.T) {
	positions, files := parseSource(t)
	// Imports fail, which leaves the package's own types intact.
	info := &types.Info{Selections: map[*ast.SelectorExpr]*types.Selection{}}
	checked, _ := (&types.Config{Error: func(error) {}}).Check("store", positions, slices.Collect(maps.Values(files)), info)
	fileOf := func(at token.Pos) string { return positions.Position(at).Filename }

	// The mechanisms are the package's unexported structs among the fields of peer and Store.
	owners := map[types.Object]*types.TypeName{}
	for _, whole := range []string{"peer", "Store"} {
		for part := range structOf(checked.Scope().Lookup(whole).Type()).Fields() {
			name := namedOf(part.Type())
			if name == nil || name.Exported() || name.Name() == "Store" || structOf(part.Type()) == nil {
				continue
			}
			for field := range structOf(part.Type()).Fields() {
				owners[field] = name
			}
		}
	}

	changes := 0
	delete(files, "planted_bugs.go")
	delete(files, "changed_rules.go")
	for _, file := range files {
		for _, decl := range file.Decls {
			receiver := receiverOf(decl)
			for _, field := range assignedFields(decl, info) {
				owner := owners[field.Obj()]
				if owner == nil {
					continue
				}
				changes++
				// Two types in one file, such as a store's and a peer's part of a mechanism, may change each other.
				isBeside := fileOf(decl.Pos()) == fileOf(owner.Pos()) && receiver != "peer" && receiver != "Store"
				if receiver != owner.Name() && !isBeside {
					t.Errorf("%s changes %s.%s: call a method of that type instead", positions.Position(decl.Pos()), owner.Name(), field.Obj().Name())
				}
			}
		}
	}
	if changes < 100 {
		t.Errorf("only %d changes were found", changes)
	}
}

func namedOf(of types.Type) *types.TypeName {
	if pointer, ok := of.(*types.Pointer); ok {
		of = pointer.Elem()
	}
	if named, ok := of.(*types.Named); ok {
		return named.Obj()
	}
	return nil
}

func structOf(of types.Type) *types.Struct {
	fields, _ := namedOf(of).Type().Underlying().(*types.Struct)
	return fields
}

func receiverOf(decl ast.Decl) string {
	if method, ok := decl.(*ast.FuncDecl); ok && method.Recv != nil {
		return strings.TrimPrefix(types.ExprString(method.Recv.List[0].Type), "*")
	}
	return ""
}

// assignedFields returns the fields that a declaration assigns to: for a.b.c = 1, these are c and b.
func assignedFields(decl ast.Decl, info *types.Info) (fields []*types.Selection) {
	ast.Inspect(decl, func(n ast.Node) bool {
		var targets []ast.Expr
		switch n := n.(type) {
		case *ast.AssignStmt:
			targets = n.Lhs
		case *ast.IncDecStmt:
			targets = []ast.Expr{n.X}
		}
		for _, target := range targets {
			for field, ok := target.(*ast.SelectorExpr); ok; field, ok = field.X.(*ast.SelectorExpr) {
				if selection := info.Selections[field]; selection != nil {
					fields = append(fields, selection)
				}
			}
		}
		return true
	})
	return fields
}
