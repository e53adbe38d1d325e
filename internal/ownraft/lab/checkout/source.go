package checkout

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"iter"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// probeName is the probe's name in an edited file. In the text of an edit, @ stands for it.
const probeName = "raftplayprobe"

// source is a Go file with its edits. They add no lines, so panics and the test's messages name the lines that the student sees.
type source struct {
	*ast.File
	path  string
	text  string
	lines *token.File
	edits []edit
}

type edit struct {
	from, to int
	text     string
}

// parsePackage returns the files that Go would compile. It leaves out those with errors, of which the compiler says more.
func parsePackage(dir string, tests bool) (files []*source) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if match, _ := build.Default.MatchFile(dir, e.Name()); !match || !tests && strings.HasSuffix(e.Name(), "_test.go") {
			continue
		}
		name, set := filepath.Join(dir, e.Name()), token.NewFileSet()
		text, _ := os.ReadFile(name)
		if file, err := parser.ParseFile(set, name, text, parser.SkipObjectResolution); err == nil {
			files = append(files, &source{File: file, path: name, text: string(text), lines: set.File(file.Pos())})
		}
	}
	return files
}

func (s *source) replace(from, to token.Pos, format string, values ...any) {
	s.edits = append(s.edits, edit{s.lines.Offset(from), s.lines.Offset(to), fmt.Sprintf(strings.ReplaceAll(format, "@", probeName), values...)})
}

func (s *source) insert(at token.Pos, format string, values ...any) {
	s.replace(at, at, format, values...)
}

// code returns an expression on one line.
func (s *source) code(e ast.Expr) string {
	return strings.Join(strings.Fields(s.text[s.lines.Offset(e.Pos()):s.lines.Offset(e.End())]), " ")
}

// prepend adds a first statement to a block.
func (s *source) prepend(block *ast.BlockStmt, format string, values ...any) {
	s.insert(block.Lbrace+1, format+";", values...)
}

// edited returns the new text, which imports the probe from this path.
func (s *source) edited(probe string) string {
	if slices.ContainsFunc(s.edits, func(e edit) bool { return strings.Contains(e.text, probeName+".") }) {
		s.insert(s.Name.End(), "; import @ %q", probe)
	}
	slices.SortStableFunc(s.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var out strings.Builder
	end := 0
	for _, e := range s.edits {
		out.WriteString(s.text[end:e.from] + e.text + strings.Repeat("\n", strings.Count(s.text[e.from:e.to], "\n")))
		end = e.to
	}
	return out.String() + s.text[end:]
}

// importOf returns the path under which the file imports a package, or "".
func (s *source) importOf(name string) string {
	for _, spec := range s.Imports {
		if imported := strings.Trim(spec.Path.Value, "\"`"); path.Base(imported) == name {
			return imported
		}
	}
	return ""
}

// all yields the nodes of one type.
func all[T ast.Node](root ast.Node) iter.Seq[T] {
	return func(yield func(T) bool) {
		for node := range ast.Preorder(root) {
			if found, ok := node.(T); ok && !yield(found) {
				return
			}
		}
	}
}

// functions yields the functions and methods that have bodies.
func functions(files ...*source) iter.Seq2[*source, *ast.FuncDecl] {
	return func(yield func(*source, *ast.FuncDecl) bool) {
		for _, s := range files {
			for _, decl := range s.Decls {
				if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil && !yield(s, f) {
					return
				}
			}
		}
	}
}

// lastName returns c for a.b.c, *c and chan c.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.StarExpr:
		return lastName(e.X)
	case *ast.ChanType:
		return lastName(e.Value)
	}
	return ""
}

// receiver returns the name and the type of a method's receiver.
func receiver(f *ast.FuncDecl) (name, of string) {
	if f.Recv.NumFields() != 1 {
		return "", ""
	}
	return names(f.Recv, nil), lastName(f.Recv.List[0].Type)
}

// names lists the parameters whose types match, or all, with commas.
func names(list *ast.FieldList, matches func(ast.Expr) bool) string {
	var found []string
	for _, field := range list.List {
		for _, name := range field.Names {
			if matches == nil || matches(field.Type) {
				found = append(found, name.Name)
			}
		}
	}
	return strings.Join(found, ", ")
}

// receive is where a value is taken from a channel. A statement that ends with a semicolon can follow the prefix at after.
type receive struct {
	channel, value ast.Expr
	after          token.Pos
	prefix         string
}

// receives finds assignments, cases of a select, and loops, which may also range over something else.
func receives(root ast.Node) (found []receive) {
	add := func(statement ast.Stmt, after token.Pos, prefix string) {
		if assign, ok := statement.(*ast.AssignStmt); ok {
			if from, ok := assign.Rhs[0].(*ast.UnaryExpr); ok && from.Op == token.ARROW {
				found = append(found, receive{from.X, assign.Lhs[0], after, prefix})
			}
		}
	}
	for node := range ast.Preorder(root) {
		switch node := node.(type) {
		case *ast.RangeStmt:
			found = append(found, receive{node.X, node.Key, node.Body.Lbrace + 1, ""})
		case *ast.CommClause:
			add(node.Comm, node.Colon+1, "")
		}
		for _, statement := range statements(node) {
			add(statement, statement.End(), ";")
		}
	}
	return slices.DeleteFunc(found, func(r receive) bool { return r.value == nil || lastName(r.value) == "_" })
}

// statements returns those of a block or a case.
func statements(node ast.Node) []ast.Stmt {
	switch node := node.(type) {
	case *ast.BlockStmt:
		return node.List
	case *ast.CaseClause:
		return node.Body
	case *ast.CommClause:
		return node.Body
	}
	return nil
}
