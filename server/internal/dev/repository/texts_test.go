package repository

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

const (
	templatePath = "ui/locales/core.pot"
	// testsFolder tests other programs.
	testsFolder = "internal/ownraft"
	// namesPath has the words from which the devices of a class get their names.
	namesPath = "server/internal/classroom/room/names.go"
)

// foldersWithTexts make sentences that the page shows.
var foldersWithTexts = strings.Fields(`
	core/balance core/check core/check/history core/condition core/event core/event/record internal/export core/pb/sessionpb/v1 core/region core/session
	core/givenlogs internal/givenlogs/logtext
	internal/explain/account internal/explain/cause internal/explain/fact internal/explain/finding
	internal/explain/logtime internal/explain/prose internal/explain/recording internal/explain/report internal/explain/trouble internal/recording
	core/sim core/store internal/find wasm server/internal/classroom/device/wasm wasm/tools
	server/internal/classroom server/internal/classroom/device server/internal/classroom/clusters server/internal/classroom/room server/internal/classroom/share
	server/client server/cluster server/internal/live/disk server/internal/view/etcd server/internal/view/gateway server/internal/live/health server/internal/live/cmderr server/internal/live/evidence server/internal/live/journal server/internal/view/history server/internal/live/node
	internal/ownraft/diagnosis internal/ownraft/lab internal/ownraft/lab/journal
	internal/ownraft/recording internal/ownraft/report internal/ownraft/rules
	internal/ownraft/tester server/raftplay/internal/serve/load server/rpc server/internal/live/transport server/internal/view/web`)

// notForThePage matches the files of those folders whose texts are syntax, go into files for other programs, or reach only the command
// line and the log. A single declaration is left out with the comment //raftplay:untranslated.
var notForThePage = regexp.MustCompile(`^(` + strings.Join(strings.Fields(`
	core/check/history/page
	core/condition/(forms|words)
	internal/explain/fact/source
	internal/export/(describe|history|jepsen.*|mermaid|names|perfetto.*|roles|selection|shiviz)
	core/store/(config|raft_assumptions|raft_internals|recover)
	core/sim/(kept_run|rebuild)
	.*/main_other
	server/internal/classroom/(share/nats|room/votes_table)
	server/client/(client|export|keyvalue|health|repair)
	server/cluster/(admission|config|registry|store|survivor)
	server/internal/live/disk/(data_dir|folder|id_allocator|options|owner|verify)
	internal/ownraft/lab/(analysis|lab|summary)
	internal/ownraft/report/(diagnosis|lab|report|screen|shorten|traceback)
	internal/ownraft/tester/(maelstrom|services)
	server/internal/live/node/(config|export|prometheus|region_monitor)
	server/rpc/errors
	server/internal/live/transport/(config|grpc_server|handshake|tls_identity|tls_reload)
	server/internal/view/web/(handler|health|http_server|lessons|options|origin|proxy|static_files)`), "|") + `)\.go$`)

// otherTexts are those that the collector cannot see.
var otherTexts = []string{
	// What joins other texts.
	"{s1}: {s2}", "{s1}; {s2}", "{s1}\n{s2}", "S{d1}, {s2}", "S{d1} and S{d2}", "{d1}, {s2}", "{d1} and {d2}",
	// A key and its value, which must not be taken for words.
	"{v1} = {q2}", "{v1} = {q2}…",
	// Single words in core/sim/recovery.go and core/check.
	"one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "down", "durability", "linearizability",
	// What internal/explain calls a member that has no name. Its findings have these as phrases, but its recordings do not.
	"a member", "the member", "the member in {v1}", "a store", "the store", "the store in {v1}", "node {v1}", "store {d1}",
	// What a replica lacks, as far as the gateway knows.
	"the data", "1 snapshot", "1 snapshot ({v1})", "{d1} snapshots", "{d1} snapshots ({v2})",
	// Durations of internal/text/words.
	"{d1} min {d2} s", "{d1} h {d2} min", "{d1} d {d2} h",
	// The health in recordings of 0.3.
	"S{d1} runs, but the other stores do not hear from it, so {s2}; check its log, its disk and its network",
	// The history in recordings of 0.3.
	"That ended at {v1}, after {s2}", "S{d1} was heard again", "{s1} started again",
	"Replicas were changed or copied for {s1} (membership changes: {d2}, snapshots: {d3})",
	"S{d1} cannot write its journal, so a restart would lose the newest events: {s2}",
	"The leadership of {d1} regions was handed over within {s2}",
	"They had probably crashed or been killed: their journals record no shutdown, and may have lost their last second",
	"It had probably crashed or been killed: its journal records no shutdown, and may have lost its last second",
	"They had probably crashed or been killed after {v1}: their journals record no shutdown",
	"It had probably crashed or been killed after {v1}: its journal records no shutdown",
	"The process was suspended, or its machine was asleep or overloaded",
	// etcd/raft.
	"raft proposal dropped", "raft: cannot step raft local message", "raft: cannot step as peer not found",
	"requested index is unavailable due to compaction", "requested entry at index is unavailable",
	"tocommit({d1}) is out of range [lastIndex({d2})]. Was the raft log corrupted, truncated, or lost?",
	// Go and the system.
	"context deadline exceeded", "context canceled", "unexpected EOF", "i/o timeout", "connection refused", "connection reset by peer",
	"no route to host", "network is unreachable", "no such host", "no space left on device", "input/output error", "permission denied",
	"cannot parse invalid wire-format data",
}

// otherTextsOfTests are single words, lists of nodes, and what the commands add to a recording.
var otherTextsOfTests = []string{
	"calm", "recovery", "n{d1}, {s2}", "n{d1} and n{d2}", "The test has ended early: {s1}.",
	"The test had not finished after {v1} s, and was ended.", "The test printed without end, and was ended.", "The test was interrupted.",
	"The nodes may have begun with the state of an earlier test, in files such as {v1}. With --bin, they begin in an empty folder.",
}

// lessonProblems are what internal/files/input can say about the file of a teacher's lesson, after its name.
var lessonProblems = []string{
	"is not a file", "is too large: it has more than {v2}", "is a binary file, not text", "is rich text (RTF): save it as plain text",
	"is a web page (HTML) that was saved instead of the file: download the file itself, such as with a Raw or Download button",
	"mixes UTF-8 and UTF-16, as after PowerShell's >>: write it again as UTF-8", "is truncated: it ends inside a character of {v2}",
	"has a zero byte in line {d2}, so it is damaged or mixes encodings: save it as UTF-8",
	"has an encoding that cannot be recognised, as line {d2} is not {v3}: " +
		"save it as UTF-8, or convert it with a command such as `iconv -f WINDOWS-1252 -t UTF-8`",
}

var (
	anyMark = regexp.MustCompile("\x00.")
	// A text is prose if it has a space next to a word. Single words are names, or are found as part of a sentence.
	prose = regexp.MustCompile(`(^|[ (])[A-Za-z][a-z]+[:,;]? | [a-z]{2,}($|[ :,;.)])`)
)

type entry struct{ context, text, plural string }

func TestTemplateHasTheSentencesOfGo(t *testing.T) {
	var order []entry
	places := map[entry][]string{}
	add := func(text entry, place string) {
		// A format such as "{v1} is paused" would also match other sentences that end so.
		if strings.HasPrefix(place, testsFolder) && strings.Contains(text.text, "{") {
			text.context = "test"
		}
		if places[text] == nil {
			order = append(order, text)
		}
		if !slices.Contains(places[text], place) {
			places[text] = append(places[text], place)
		}
	}
	for _, folder := range foldersWithTexts {
		names, _ := filepath.Glob(filepath.Join(folder, "*.go"))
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
		add(entry{text: text}, "server/internal/dev/repository/texts_test.go")
	}
	for _, text := range otherTextsOfTests {
		add(entry{text: text}, testsFolder)
	}
	for _, problem := range lessonProblems {
		add(entry{text: "{v1} " + problem + "."}, "server/internal/view/web/lessons.go")
	}
	add(entry{text: "cannot read {v1}: {s2}."}, "server/internal/view/web/lessons.go")
	add(entry{context: "name", text: "{adjective} {animal}"}, namesPath)
	for _, list := range regexp.MustCompile("(adjective|animal)s = strings.Fields\\(`([^`]*)`").FindAllStringSubmatch(sourceOf(t, namesPath), -1) {
		for word := range strings.FieldsSeq(list[2]) {
			add(entry{context: list[1], text: word}, namesPath)
		}
	}

	var template strings.Builder
	template.WriteString(templateHeader)
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\t", `\t`)
	for _, e := range order {
		fmt.Fprintf(&template, "\n#: %s\n", strings.Join(places[e], " "))
		if strings.Contains(e.text+e.plural, "{") {
			template.WriteString("#, python-brace-format\n")
		}
		if e.context != "" {
			fmt.Fprintf(&template, "msgctxt \"%s\"\n", e.context)
		}
		fmt.Fprintf(&template, "msgid \"%s\"\n", escape.Replace(e.text))
		if e.plural == "" {
			template.WriteString("msgstr \"\"\n")
		} else {
			fmt.Fprintf(&template, "msgid_plural \"%s\"\nmsgstr[0] \"\"\nmsgstr[1] \"\"\n", escape.Replace(e.plural))
		}
	}
	if *update {
		if err := os.WriteFile(templatePath, []byte(template.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if written, err := os.ReadFile(templatePath); err != nil || string(written) != template.String() {
		t.Errorf("ui/locales/core.pot is not current. Run `go test ./server/internal/dev/repository -run Template -update` and `npm --prefix ui run texts`, and translate what is new")
	}
}

func TestLessonProblemsAreThoseOfTheServer(t *testing.T) {
	source := sourceOf(t, "internal/files/input/text.go") + sourceOf(t, "server/internal/view/lessons/lessons.go")
	source = regexp.MustCompile(`"\s*\+\s*"`).ReplaceAllString(source, "")
	verbs := strings.NewReplacer("{d2}", "%d", "{v2}", "%s", "{v3}", "%s")
	for _, problem := range lessonProblems {
		if !strings.Contains(source, `"`+verbs.Replace(problem)+`"`) {
			t.Errorf("the server no longer says %q: change it in lessonProblems, too", problem)
		}
	}
}

func sourceOf(t *testing.T, file string) string {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(source)
}

const templateHeader = `# The sentences that Go makes for the page. Written by: go test ./server/internal/dev/repository -run Template -update
# {d1} is a number, {q1} a text in quotation marks, {v1} a name or value, and {s1} a quantity or another of these texts.
# The context "logs" has the findings about logs, and the answers about given ones. A text that begins or ends with a space or a comma is a part that others may have, such
# as {opening}, {when} and {often}. {reason} says what happened to the former leader, which is its subject.
# The context "test" is about a test of somebody's own Raft. Its nodes have names such as n1, and its clients such as c1.
# The contexts "name", "adjective" and "animal" make the friendly names of students, such as "calm otter".
msgid ""
msgstr ""
"Content-Type: text/plain; charset=utf-8\n"
`

// collectTexts reports the texts of one package, with numbered placeholders, and the file that each is in.
func collectTexts(t *testing.T, sources map[string]any, report func(text entry, file string)) {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		file, err := parser.ParseFile(positions, name, sources[name], parser.ParseComments)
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
		file := positions.Position(f.expression.Pos()).Filename
		if f.isTemplate {
			report(entry{"logs", f.texts[0], strings.Join(f.texts[1:], "")}, file)
			continue
		}
		for _, text := range f.texts {
			n := 0
			text = anyMark.ReplaceAllStringFunc(strings.TrimSpace(text), func(mark string) string { n++; return fmt.Sprintf("{%s%d}", mark[1:], n) })
			if !c.inlined[f.expression] && prose.MatchString(text) && !strings.HasPrefix(text, ",") {
				report(entry{text: text}, file)
			}
		}
	}
}

func TestWordsAreFollowedIntoWholeSentences(t *testing.T) {
	const source = `package p
import ("errors"; "fmt")
const check = "some check"
func within(what string, n int) error { return fmt.Errorf("%s is %d%% too long", what, n) }
func f(key string, n int, err error) []any {
	noun := "entries"
	if n == 1 { noun = "entry" }
	message := fmt.Sprintf("S%d lost %s", n, noun)
	message += "; " + key + " is gone"
	log.Info("only for the log")
	if key == "a comparison" { panic("a broken invariant") }
	return []any{message, within("the delay", n), errors.New("split " + "in two"), fmt.Errorf("key %q: %w", key, err), check}
}`
	var got []string
	collectTexts(t, map[string]any{"p.go": source}, func(e entry, _ string) { got = append(got, e.text) })
	want := []string{
		"the delay is {d1}% too long", "S{d1} lost entries", "S{d1} lost entries; {v2} is gone", "S{d1} lost entry", "S{d1} lost entry; {v2} is gone",
		"split in two", "key {q1}: {s2}", "some check",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
