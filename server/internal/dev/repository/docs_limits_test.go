package repository

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// unitsOfLimits are bytes and microseconds. Other figures are counts.
var unitsOfLimits = map[string]int64{"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "ms": 1e3, "s": 1e6, "hours": 3600e6}

func TestDocsHaveTheLimitsOfTheCode(t *testing.T) {
	page, err := os.ReadFile("docs/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile(`\| ([^|\n]*) <!-- (.*) --> \|`).FindAllStringSubmatch(string(page), -1)
	if len(rows) == 0 {
		t.Fatal("no row names a constant")
	}
	figure := regexp.MustCompile(`(\d[\d,]*(?:\.\d+)?)(?: (KiB|MiB|GiB|ms|s|hours)\b)?`)
	for _, row := range rows {
		var figures []int64
		for _, f := range figure.FindAllStringSubmatch(row[1], -1) {
			n, _ := evaluate(fmt.Sprint(strings.ReplaceAll(f[1], ",", ""), "*", unitsOfLimits[f[2]]))
			figures = append(figures, n)
		}
		for source := range strings.SplitSeq(row[2], ", ") {
			folder, name, _ := strings.Cut(source, " ")
			values := valuesOf(t, folder, name)
			if !slices.ContainsFunc(values, func(v int64) bool { return slices.Contains(figures, v) }) {
				t.Errorf("docs/limits.md says %q, but %s in %s is %v", row[1], name, folder, values)
			}
		}
	}
}

// valuesOf returns the numbers that the Go and TypeScript files of a folder give to a constant or field.
func valuesOf(t *testing.T, folder, name string) (values []int64) {
	if folder == "core/sizes" {
		return []int64{derivedSize(t, name)}
	}
	files, _ := filepath.Glob(filepath.Join(folder, "*.[gt][os]"))
	assignment := regexp.MustCompile(`\b` + name + ` *[=:] *(\d[\d_ <*]*)`)
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, ".test.ts") {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(text), name) {
			continue
		}
		for _, found := range assignment.FindAllSubmatch(text, -1) {
			if n, ok := evaluate(string(found[1])); ok {
				values = append(values, n)
			}
		}
	}
	return values
}

// derivedSize returns a constant of core/sizes, most of which are computed from others.
func derivedSize(t *testing.T, name string) int64 {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "core/sizes/sizes.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	sizes, err := new(types.Config).Check("sizes", positions, []*ast.File{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	result, err := types.Eval(positions, sizes, token.NoPos, name)
	if err != nil {
		t.Fatal(err)
	}
	value, _ := constant.Int64Val(result.Value)
	return value
}

func evaluate(expression string) (int64, bool) {
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, expression)
	if err != nil {
		return 0, false
	}
	return constant.Int64Val(constant.ToInt(result.Value))
}
