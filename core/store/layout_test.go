//go:build !js

package store

import (
	"go/ast"
	"go/parser"
	"go/token"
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

func TestAMechanismIsChangedOnlyInItsOwnFile(t *testing.T) {
	positions, files := parseSource(t)
	delete(files, "planted_bugs.go")
	structs, fileOf := map[string]*ast.StructType{}, map[string]string{}
	for name, file := range files {
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok {
				if fields, ok := spec.Type.(*ast.StructType); ok {
					structs[spec.Name.Name], fileOf[spec.Name.Name] = fields, name
				}
			}
			return true
		})
	}
	// owners has the file of each mechanism's field, as in "reads.queued", or "p.term" for the embedded one.
	owners := map[string]string{}
	for _, mechanism := range slices.Concat(structs["peer"].Fields.List, structs["Store"].Fields.List) {
		kind, ok := mechanism.Type.(*ast.Ident)
		if !ok || structs[kind.Name] == nil || kind.IsExported() {
			continue
		}
		through := "p"
		if len(mechanism.Names) > 0 {
			through = mechanism.Names[0].Name
		}
		for _, field := range structs[kind.Name].Fields.List {
			for _, name := range field.Names {
				owners[through+"."+name.Name] = fileOf[kind.Name]
			}
		}
	}
	changes := 0
	for name, file := range files {
		ast.Inspect(file, func(n ast.Node) bool {
			var changed []ast.Expr
			switch n := n.(type) {
			case *ast.AssignStmt:
				changed = n.Lhs
			case *ast.IncDecStmt:
				changed = []ast.Expr{n.X}
			}
			for _, target := range changed {
				field := lastTwoNames(target)
				if owner := owners[field]; owner == name {
					changes++
				} else if owner != "" {
					t.Errorf("%s changes %s: call a method in %s instead", positions.Position(target.Pos()), field, owner)
				}
			}
			return true
		})
	}
	if changes < 30 {
		t.Errorf("only %d changes were found", changes)
	}
}

// lastTwoNames returns "b.c" for a.b.c, and for b.c.
func lastTwoNames(e ast.Expr) string {
	if field, ok := e.(*ast.SelectorExpr); ok {
		switch of := field.X.(type) {
		case *ast.Ident:
			return of.Name + "." + field.Sel.Name
		case *ast.SelectorExpr:
			return of.Sel.Name + "." + field.Sel.Name
		}
	}
	return ""
}
