//go:build !js

package core

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write ui/locales/core.pot")

const templatePath = "../ui/locales/core.pot"

// foldersWithTexts make sentences that the page shows.
var foldersWithTexts = strings.Fields(`
	core/check core/check/history core/condition core/event core/event/record core/export core/pb/sessionpb/v1 core/region core/session
	core/sim core/store wasm wasm/store wasm/tools
	server/classroom server/classroom/device server/client server/cluster server/disk server/etcd server/gateway server/node server/transport
	server/web`)

// notForThePage matches the files of those folders whose texts are syntax, go into files for other programs, or reach only the command
// line and the log.
var notForThePage = regexp.MustCompile(`^(` + strings.Join(strings.Fields(`
	core/check/history/page
	core/condition/(forms|words)
	core/export/(describe|jepsen.*|mermaid|names|perfetto.*|roles|selection|shiviz)
	core/store/(config|raft_internals|recover)
	wasm/.*main_other
	server/classroom/(nats|votes_table)
	server/client/(client|export|keyvalue|health)
	server/cluster/(admission|config|registry|store|survivor)
	server/disk/(data_dir|folder|id_allocator|options|owner)
	server/node/(config|export|prometheus|region_monitor)
	server/transport/(config|grpc_server|handshake|tls_.*)
	server/web/(handler|health|http_server|lessons|options|origin|proxy|static_files)`), "|") + `)\.go$`)

// otherTexts are those that the collector cannot see.
var otherTexts = []string{
	// What joins other texts.
	"{s1}: {s2}", "{s1}; {s2}", "{s1}\n{s2}", "S{d1}, S{s2}", "S{d1} and S{d2}",
	// Single words in core/sim/recovery.go and core/check.
	"one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "down", "durability", "linearizability",
	// etcd/raft.
	"raft proposal dropped", "raft: cannot step raft local message", "raft: cannot step as peer not found",
	"requested index is unavailable due to compaction", "requested entry at index is unavailable",
	"tocommit({d1}) is out of range [lastIndex({d2})]. Was the raft log corrupted, truncated, or lost?",
	// Go and the system.
	"context deadline exceeded", "context canceled", "unexpected EOF", "i/o timeout", "connection refused", "connection reset by peer",
	"no route to host", "network is unreachable", "no such host", "no space left on device", "input/output error", "permission denied",
	"cannot parse invalid wire-format data",
}

var (
	anyMark = regexp.MustCompile("\x00.")
	// A text is prose if it has a space next to a word. Single words are names, or are found as part of a sentence.
	prose = regexp.MustCompile(`(^|[ (])[A-Za-z][a-z]+[:,;]? | [a-z]{2,}($|[ :,;.)])`)
)

func TestTemplateHasTheSentencesOfGo(t *testing.T) {
	var order []string
	places := map[string][]string{}
	add := func(text, place string) {
		if places[text] == nil {
			order = append(order, text)
		}
		if !slices.Contains(places[text], place) {
			places[text] = append(places[text], place)
		}
	}
	for _, folder := range foldersWithTexts {
		names, _ := filepath.Glob(filepath.Join("..", folder, "*.go"))
		sources := map[string]any{}
		for _, name := range names {
			if !strings.HasSuffix(name, "_test.go") && !strings.HasSuffix(name, ".pb.go") {
				source, err := os.ReadFile(name)
				if err != nil {
					t.Fatal(err)
				}
				sources[path.Join(folder, filepath.Base(name))] = source
			}
		}
		collectTexts(t, sources, add)
	}
	for _, text := range otherTexts {
		add(text, "core/texts_test.go")
	}

	var template strings.Builder
	template.WriteString(templateHeader)
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\t", `\t`)
	for _, text := range order {
		fmt.Fprintf(&template, "\n#: %s\n", strings.Join(places[text], " "))
		if strings.Contains(text, "1}") {
			template.WriteString("#, python-brace-format\n")
		}
		fmt.Fprintf(&template, "msgid \"%s\"\nmsgstr \"\"\n", escape.Replace(text))
	}
	if *update {
		if err := os.WriteFile(templatePath, []byte(template.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if written, err := os.ReadFile(templatePath); err != nil || string(written) != template.String() {
		t.Errorf("ui/locales/core.pot is not current. Run `go test ./core -run Template -update` and `npm --prefix ui run texts`, and translate what is new")
	}
}

const templateHeader = `# The sentences that Go makes for the page. Written by: go test ./core -run Template -update
# {d1} is a number, {q1} a text in quotation marks, {v1} a name or value, and {s1} a quantity or another of these texts.
msgid ""
msgstr ""
"Content-Type: text/plain; charset=utf-8\n"
`

// collectTexts reports the texts of one package, with numbered placeholders, and the file that each is in.
func collectTexts(t *testing.T, sources map[string]any, report func(text, file string)) {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		file, err := parser.ParseFile(positions, name, sources[name], parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	c := newCollector(positions, files)
	var all []found
	for _, file := range files {
		if !notForThePage.MatchString(positions.Position(file.Pos()).Filename) {
			all = append(all, c.find(file)...)
		}
	}
	for _, f := range all {
		for _, text := range f.texts {
			n := 0
			text = anyMark.ReplaceAllStringFunc(strings.TrimSpace(text), func(mark string) string { n++; return fmt.Sprintf("{%s%d}", mark[1:], n) })
			if !c.inlined[f.expression] && prose.MatchString(text) {
				report(text, positions.Position(f.expression.Pos()).Filename)
			}
		}
	}
}
