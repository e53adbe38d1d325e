//go:build !js

package core

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// uiMayImport is the import table of the page: for each folder of ui/src, the others that it and its subfolders may import.
// Files directly in ui/src may import everything.
var uiMayImport = map[string][]string{
	"pb": {},
	// Texts in the user's language.
	"i18n":  {},
	"model": {"pb", "i18n"},
	// Playback of live clusters and recordings needs the state at any event; see docs/decisions/import-rules.md.
	"source": {"pb", "i18n", "model"},
	// Lessons: their files, and how they are played.
	"lesson": {"pb", "i18n", "source", "model"},
	"view":   {"pb", "i18n", "source", "model", "lesson"},
	// Not part of the page: it checks what the page says.
	"claims": {"pb", "i18n", "model", "lesson", "view"},
	// Not part of the page: it collects its texts, and makes the catalogues.
	"gettext": {"i18n", "model", "lesson"},
	// Not part of the page: it runs the linters.
	"lint": {},
	// Not part of the page: it mounts the page for component tests.
	"testing": {"pb", "source", "model", "view", "places", "App.svelte"},
}

func TestUIFilesFollowImportRules(t *testing.T) {
	root := os.DirFS(filepath.Join("..", "ui"))
	visit(t, root, "src", []string{".ts", ".svelte", ".js"}, func(name string, source []byte) {
		for _, problem := range checkUI(name, string(source)) {
			t.Error(problem)
		}
	})
}

var (
	uiImport  = regexp.MustCompile(`(?m)(?:\bfrom|\bimport)\s*\(?\s*["'](\.{1,2}/[^"']*)["']`)
	uiPackage = regexp.MustCompile(`(?m)(?:\bfrom|\bimport)\s*\(?\s*["'](svelte[^"']*)["']`)
	uiDOM     = regexp.MustCompile(`\b(document|window|navigator|localStorage|sessionStorage|requestAnimationFrame|` +
		`(?:HTML|SVG)[A-Z]\w*|performance\.now|Date\.now|Math\.random)\b`)
	uiComment = regexp.MustCompile(`(?s)/\*.*?\*/|(?:^|[^:])//[^\n]*`)
	uiString  = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`)
)

// checkUI returns the problems of a file of the page, named relative to ui. It reads text, not syntax, so it can be evaded
// on purpose.
func checkUI(name, source string) []string {
	folder, _, nested := strings.Cut(strings.TrimPrefix(name, "src/"), "/")
	if !nested {
		return nil
	}
	may, known := uiMayImport[folder]
	if !known {
		return []string{fmt.Sprintf("ui/%s: its folder is in no row of uiMayImport in core/imports_test.go: add a row", name)}
	}
	blank := func(text string) string {
		return strings.Map(func(r rune) rune {
			if r == '\n' {
				return r
			}
			return ' '
		}, text)
	}
	code := uiComment.ReplaceAllStringFunc(source, blank)
	var problems []string
	report := func(at int, what, rule string) {
		line := 1 + strings.Count(code[:at], "\n")
		problems = append(problems, fmt.Sprintf("ui/%s:%d: %s: %s", name, line, what, rule))
	}
	for _, m := range uiImport.FindAllStringSubmatchIndex(code, -1) {
		imported := code[m[2]:m[3]]
		target, inside := strings.CutPrefix(path.Join(path.Dir(name), imported), "src/")
		if !inside {
			// The model shares lists of names with Go.
			if folder != "source" && !(folder == "model" && strings.HasSuffix(imported, ".txt?raw")) {
				report(m[2], "imports "+imported, "only ui/src/source may import files outside ui/src")
			}
			continue
		}
		if other, _, _ := strings.Cut(target, "/"); other != folder && !slices.Contains(may, other) {
			report(m[2], "imports "+imported, "ui/src/"+folder+" may import "+listed(may, "nothing")+": let App.svelte pass it in")
		}
	}
	if folder == "model" {
		for _, m := range uiPackage.FindAllStringSubmatchIndex(code, -1) {
			report(m[2], "imports "+code[m[2]:m[3]], "the model is plain TypeScript: keep components and reactivity in ui/src/view")
		}
		for _, m := range uiDOM.FindAllStringIndex(uiString.ReplaceAllStringFunc(code, blank), -1) {
			report(m[0], "uses "+code[m[0]:m[1]], "the model only depends on events, not on the DOM, time or randomness: keep this in ui/src/view")
		}
	}
	return problems
}
