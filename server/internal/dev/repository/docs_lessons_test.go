package repository

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Lessons send their readers into core/store. The names inside a store have their test in ui/src/model/inside/parts.test.ts, and
// translations must have the same code as their originals.
func TestDocsOfLessonsNameCodeWhereItIs(t *testing.T) {
	declared, names := storeDeclarations(t), 0
	visit(t, os.DirFS("."), "ui/public/lessons/en", ".md", func(lesson string, text []byte) {
		problems, checked := checkCodeNames(string(text), declared)
		names += checked
		for _, problem := range problems {
			t.Errorf("%s: %s", lesson, problem)
		}
	})
	if names < 15 {
		t.Errorf("only %d names were checked", names)
	}
}

func TestDocsOfLessonsWithMovedOrUnknownCodeAreReported(t *testing.T) {
	text := "`Store.Tick` and `Step` in `core/store/store.go`, and `apply` in `read.go`. `Ready.Gone` follows. TiKV has `Quit`.\n`put` is no code."
	want := []string{"read.go does not declare apply", "core/store does not declare Ready.Gone"}
	if got, _ := checkCodeNames(text, storeDeclarations(t)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// storeDeclarations returns the files of each function, method and field, both with and without its type.
func storeDeclarations(t *testing.T) map[string][]string {
	files, _ := filepath.Glob("core/store/*.go")
	declared := map[string][]string{}
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		add := func(owner any, member *ast.Ident) {
			for _, key := range []string{member.Name, fmt.Sprint(owner, ".", member)} {
				declared[key] = append(declared[key], filepath.Base(name))
			}
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				var owner ast.Expr
				if n.Recv != nil {
					if pointer, ok := n.Recv.List[0].Type.(*ast.StarExpr); ok {
						owner = pointer.X
					}
				}
				add(owner, n.Name)
			case *ast.TypeSpec:
				if fields, ok := n.Type.(*ast.StructType); ok {
					for _, field := range fields.Fields.List {
						for _, member := range field.Names {
							add(n.Name, member)
						}
					}
				}
			}
			return true
		})
	}
	return declared
}

// checkCodeNames checks the paragraphs that name a Go file, except for their sentences about TiKV. A name belongs to the next file in its
// sentence, or else to any.
func checkCodeNames(text string, declared map[string][]string) (problems []string, checked int) {
	for paragraph := range strings.Lines(text) {
		if !strings.Contains(paragraph, ".go`") {
			continue
		}
		for _, sentence := range regexp.MustCompile(`\. `).Split(paragraph, -1) {
			if strings.Contains(sentence, "TiKV") {
				continue
			}
			file := ""
			for _, code := range slices.Backward(markdownCode.FindAllString(sentence, -1)) {
				name := strings.Trim(code, "`")
				switch checked++; {
				case strings.HasSuffix(name, ".go"):
					file = path.Base(name)
				case file != "" && !slices.Contains(declared[name], file):
					problems = append(problems, fmt.Sprintf("%s does not declare %s", file, name))
				case declared[name] == nil:
					problems = append(problems, "core/store does not declare "+name)
				}
			}
		}
	}
	return problems, checked
}
