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

// uiMayImport is the import table of the page: for each folder of ui/src and ui/tools, the others that it may import. A subfolder without
// a row has that of its folder. Files directly in ui/src may import everything in it.
var uiMayImport = map[string][]string{
	"pb": {},
	// Texts in the user's language.
	"i18n": {},

	// Events become state, state leads to decisions, and only then come words.
	"model/collections": {},
	"model/state":       {"pb", "model/collections"},
	"model/decisions":   {"pb", "model/collections", "model/state"},
	"model/history":     {"pb", "i18n", "model/collections", "model/state", "model/decisions", "model/navigation"},
	"model/navigation":  {},
	// The words, and the parts that use them.
	"model": {"pb", "i18n"},

	// Playback of live clusters and recordings needs the state at any event; see docs/decisions/build.md.
	"source": {"pb", "i18n", "model"},
	// Lessons: their files, and how they are played.
	"lesson": {"pb", "i18n", "source", "model"},

	// These get what they show as props; see TestPicturesCannotReachTheSession.
	"view/inside":          {"i18n", "lesson", "model", "view/stage/layout", "view/stage/messages", "view/widgets"},
	"view/logTable":        {"i18n", "lesson", "model", "pb", "view/widgets"},
	"view/regionMap":       {"i18n", "lesson", "model", "view/widgets"},
	"view/stage":           {"i18n", "lesson", "model", "pb", "view/widgets"},
	"view/stage/client":    {"i18n", "model", "view/stage/layout", "view/stage/links", "view/widgets"},
	"view/stage/labels":    {"model", "view/stage/layout", "view/widgets"},
	"view/stage/layout":    {"lesson", "model"},
	"view/stage/links":     {"i18n", "model", "pb", "view/stage/layout", "view/stage/messages", "view/widgets"},
	"view/stage/messages":  {"i18n", "model", "pb", "source", "view/stage/labels", "view/stage/layout", "view/widgets"},
	"view/stage/partition": {"i18n", "model", "pb", "view/stage/layout", "view/widgets"},
	"view/stage/stores":    {"i18n", "model", "pb", "view/stage/labels", "view/stage/layout", "view/stage/tooltip", "view/widgets"},
	"view/stage/tooltip":   {"i18n", "model", "pb", "view/stage/layout", "view/stage/links"},
	"view/widgets":         {"i18n", "model", "pb", "source"},

	// The other parts of the screen.
	"view/activities": {"i18n", "lesson", "model", "pb", "source", "view/findings", "view/learn", "view/live", "view/metrics",
		"view/navigation", "view/ownRaft", "view/past", "view/recording", "view/session", "view/session/playback", "view/session/runs", "view/shell", "view/widgets"},
	"view/checks": {"i18n", "model", "pb", "source", "view/session", "view/session/commands", "view/session/playback",
		"view/widgets"},
	"view/classroom": {"i18n", "lesson", "model", "pb", "source", "view/activities", "view/learn", "view/live",
		"view/navigation", "view/present", "view/recording", "view/session", "view/session/commands", "view/session/extensions",
		"view/session/playback", "view/session/runs", "view/shell", "view/timeline", "view/widgets"},
	"view/clients": {"i18n", "lesson", "model", "pb", "source", "view/rules", "view/session", "view/session/commands", "view/session/playback",
		"view/checks", "view/find", "view/shell", "view/timeline", "view/widgets"},
	"view/cluster": {"i18n", "model", "pb", "view/checks", "view/inspector", "view/session", "view/session/commands", "view/session/playback",
		"view/randomFaults", "view/stage", "view/widgets"},
	"view/compare": {"i18n", "lesson", "model", "pb", "source", "view/session", "view/session/commands", "view/session/extensions",
		"view/session/playback", "view/session/runs", "view/stage", "view/widgets"},
	"view/editor": {"i18n", "lesson", "model", "source", "view/activities", "view/learn", "view/navigation", "view/session",
		"view/session/extensions", "view/session/playback", "view/session/runs", "view/shell", "view/widgets"},
	"view/handIn": {"i18n", "lesson", "model", "source", "view/navigation", "view/session", "view/session/commands",
		"view/session/playback", "view/session/runs"},
	"view/export": {"i18n", "model", "pb", "source", "view/editor", "view/inside", "view/logTable", "view/navigation", "view/regionMap", "view/session",
		"view/session/playback", "view/session/runs", "view/shell", "view/stage", "view/stageArea", "view/timeline", "view/widgets"},
	"view/findings": {"i18n", "model", "pb", "source", "view/navigation", "view/recording", "view/session",
		"view/session/playback", "view/session/runs", "view/timeline", "view/widgets"},
	"view/inspector": {"i18n", "lesson", "model", "pb", "source", "view/checks", "view/recording", "view/session", "view/session/commands",
		"view/session/playback", "view/stage", "view/timeline", "view/widgets"},
	"view/find": {"i18n", "model", "pb", "source", "view/session", "view/session/extensions", "view/session/playback", "view/session/runs",
		"view/shell", "view/widgets"},
	"view/randomFaults": {"i18n", "model", "view/session", "view/session/commands", "view/session/extensions", "view/session/playback"},
	"view/givenLogs": {"i18n", "model", "pb", "source", "view/export", "view/logTable", "view/navigation", "view/session",
		"view/session/commands", "view/session/playback", "view/session/runs", "view/timeline", "view/widgets"},
	"view/keys": {"i18n", "model", "pb", "view/session", "view/session/commands", "view/session/playback", "view/widgets"},
	"view/layout": {"i18n", "model", "pb", "view/checks", "view/classroom", "view/clients", "view/cluster", "view/export", "view/inspector",
		"view/givenLogs", "view/keys", "view/logTable", "view/navigation", "view/newRun", "view/present", "view/recording", "view/rules",
		"view/session", "view/session/commands", "view/session/extensions", "view/shell", "view/stage", "view/stageArea", "view/step",
		"view/find", "view/learn", "view/timeline", "view/widgets"},
	"view/learn": {"i18n", "lesson", "model", "pb", "source", "view/compare", "view/navigation", "view/session",
		"view/session/commands", "view/session/playback", "view/session/runs", "view/shell", "view/widgets"},
	"view/live": {"i18n", "model", "pb", "source", "view/navigation", "view/past", "view/session", "view/session/commands",
		"view/session/runs", "view/widgets"},
	"view/metrics":    {"i18n", "model", "pb", "view/live", "view/past", "view/recording", "view/session"},
	"view/navigation": {"i18n", "model", "source", "view/session", "view/session/extensions", "view/session/showActivity"},
	"view/newRun": {"i18n", "lesson", "model", "pb", "source", "view/clients", "view/compare", "view/find", "view/navigation", "view/present",
		"view/session", "view/session/extensions", "view/session/runs", "view/timeline", "view/widgets"},
	"view/ownRaft": {"i18n", "lesson", "model", "pb", "source", "view/session", "view/session/playback", "view/stage", "view/timeline",
		"view/widgets"},
	"view/past": {"i18n", "model", "pb", "source", "view/session", "view/session/playback", "view/timeline", "view/widgets"},
	"view/present": {"i18n", "lesson", "model", "pb", "source", "view/checks", "view/learn", "view/live", "view/logTable",
		"view/navigation", "view/session", "view/session/commands", "view/session/extensions", "view/session/playback",
		"view/session/runs", "view/shell", "view/stage", "view/stageArea", "view/step", "view/widgets"},
	"view/recording": {"i18n", "model", "pb", "source", "view/live", "view/navigation", "view/past", "view/session", "view/widgets"},
	"view/rules": {"i18n", "model", "pb", "view/compare", "view/find", "view/present", "view/session", "view/session/commands",
		"view/session/runs", "view/step", "view/widgets"},
	"view/session": {"i18n", "lesson", "model", "pb", "source"},
	"view/shell": {"i18n", "model", "pb", "source", "view/navigation", "view/session", "view/session/commands",
		"view/session/extensions", "view/session/playback", "view/session/runs", "view/step", "view/widgets"},
	"view/stageArea": {"i18n", "model", "pb", "source", "view/inside", "view/regionMap", "view/session", "view/widgets"},
	"view/step": {"i18n", "lesson", "model", "pb", "source", "view/navigation", "view/session", "view/session/commands",
		"view/session/extensions", "view/session/playback", "view/session/runs"},
	"view/timeline": {"i18n", "model", "pb", "source", "view/checks", "view/compare", "view/session", "view/session/playback",
		"view/session/runs", "view/shell", "view/stage/messages", "view/widgets"},
	"view/topBar": {"i18n", "model", "pb", "source", "view/checks", "view/editor", "view/navigation", "view/session",
		"view/session/extensions", "view/shell", "view/widgets"},

	// Not part of the page.
	"tools/claims":    {"lesson", "model", "pb", "source", "tools/lessons", "view/logTable", "view/stage"},
	"tools/gettext":   {"i18n", "lesson", "model"},
	"tools/lessons":   {"lesson", "model", "pb", "source", "tools/testing/dice", "tools/testing/typedRun", "view/logTable", "view/session", "view/timeline"},
	"tools/lint":      {},
	"tools/reporters": {},
	"tools/testing": {"App.svelte", "i18n", "lesson", "model", "pb", "places", "source", "tools/lessons", "view/givenLogs", "view/navigation",
		"view/find", "view/randomFaults", "view/session", "view/session/current.svelte", "view/session/playback", "view/session/runs"},
	"tools/vite": {"i18n", "tools/gettext"},
}

// uiActing has the parts of the session that change the run or the activity. A row must name each one that it imports.
var uiActing = []string{
	"view/session/playback", "view/session/commands", "view/session/runs", "view/session/extensions", "view/session/showActivity",
	"view/session/current.svelte",
}

// uiBypasses has the ways in which a control could miss the run that the user has chosen.
var uiBypasses = []struct {
	pattern    *regexp.Regexp
	in, except []string
	instead    string
}{
	{
		pattern: regexp.MustCompile(`case: "act"|\bcomparison\.act\b|"otherRun"`),
		in:      []string{"view"},
		except:  []string{"view/session"},
		instead: "commands.act",
	},
	{
		pattern: regexp.MustCompile(`\bsendFromScript\b`),
		in:      []string{"view"},
		except:  []string{"view/session", "view/learn"},
		instead: "commands.act",
	},
	{
		pattern: regexp.MustCompile(`\bonScreen\.(cluster|config|regions)\b`),
		in:      []string{"view/cluster", "view/keys"},
		instead: "chosenRun",
	},
}

// uiRow returns the row of a path below ui/src, or below ui for a tool; "" if it has none.
func uiRow(name string) string {
	for ; name != "."; name = path.Dir(name) {
		if _, found := uiMayImport[name]; found {
			return name
		}
	}
	return ""
}

// Another layout can place these, because nothing that they may import, directly or through others, is the page's state.
func TestPicturesCannotReachTheSession(t *testing.T) {
	reached := []string{"view/stage", "view/logTable", "view/regionMap", "view/inside", "view/widgets"}
	for i := 0; i < len(reached); i++ {
		for row, may := range uiMayImport {
			if !within(row, reached[i]) {
				continue
			}
			for _, other := range may {
				if within(other, "view/session") {
					t.Errorf("%s may import %s: let its parent pass that in", row, other)
				} else if !slices.Contains(reached, other) {
					reached = append(reached, other)
				}
			}
		}
	}
}

func TestUIFilesFollowImportRules(t *testing.T) {
	root := os.DirFS(filepath.Join("..", "ui"))
	for _, folder := range []string{"src", "tools"} {
		visit(t, root, folder, []string{".ts", ".svelte", ".js"}, func(name string, source []byte) {
			for _, problem := range checkUI(name, string(source)) {
				t.Error(problem)
			}
		})
	}
}

var (
	uiImport  = regexp.MustCompile(`(?m)(?:\bfrom|\bimport)\s*\(?\s*["'](\.{1,2}/[^"']*)["']`)
	uiPackage = regexp.MustCompile(`(?m)(?:\bfrom|\bimport)\s*\(?\s*["'](svelte[^"']*)["']`)
	uiDOM     = regexp.MustCompile(`\b(document|window|navigator|localStorage|sessionStorage|requestAnimationFrame|` +
		`(?:HTML|SVG)[A-Z]\w*|performance\.now|Date\.now|Math\.random)\b`)
	uiWriter  = regexp.MustCompile(`\b(writableScreen|writeState)\b`)
	uiComment = regexp.MustCompile(`(?s)/\*.*?\*/|(?:^|[^:])//[^\n]*`)
	uiString  = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`)
)

// checkUI returns the problems of a file of the page, named relative to ui. It reads text, not syntax, so it can be evaded
// on purpose.
func checkUI(name, source string) []string {
	folder := uiRow(strings.TrimPrefix(name, "src/"))
	if path.Dir(name) == "src" {
		return nil
	}
	if path.Dir(name) == "src/model" {
		return []string{fmt.Sprintf("ui/%s: move it into a folder of the model, such as state, decisions or words", name)}
	}
	may, known := uiMayImport[folder]
	if !known {
		return []string{fmt.Sprintf("ui/%s: its folder is in no row of uiMayImport in server/internal/dev/repository/imports_ui_test.go: add a row", name)}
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
		if !inside && !(within(name, "tools") && within(target, "tools")) {
			// The model shares lists of names with Go.
			if folder != "source" && !(within(folder, "model") && strings.HasSuffix(imported, ".txt?raw")) {
				report(m[2], "imports "+imported, "only ui/src/source may import files outside ui/src")
			}
			continue
		}
		target = strings.TrimSuffix(target, ".ts")
		allowed := slices.Contains(may, target) || withinAny(target, may) && !slices.Contains(uiActing, target)
		if !allowed && !within(target, folder) {
			report(m[2], "imports "+imported, folder+" may import "+listed(may, "nothing")+": let App.svelte pass it in")
		}
	}
	for _, bypass := range uiBypasses {
		applies := withinAny(folder, bypass.in) && !withinAny(folder, bypass.except)
		if !applies || strings.HasSuffix(name, ".test.ts") {
			continue
		}
		if m := bypass.pattern.FindStringIndex(code); m != nil {
			report(m[0], "uses "+code[m[0]:m[1]], "this ignores the chosen run: use "+bypass.instead)
		}
	}
	if m := uiWriter.FindStringIndex(code); m != nil && folder != "view/session" {
		report(m[0], "uses "+code[m[0]:m[1]], "only view/session changes what is on the screen: use playback, commands or runs")
	}
	if within(folder, "model") {
		for _, m := range uiPackage.FindAllStringSubmatchIndex(code, -1) {
			report(m[2], "imports "+code[m[2]:m[3]], "the model is plain TypeScript: keep components and reactivity in ui/src/view")
		}
		for _, m := range uiDOM.FindAllStringIndex(uiString.ReplaceAllStringFunc(code, blank), -1) {
			report(m[0], "uses "+code[m[0]:m[1]], "the model only depends on events, not on the DOM, time or randomness: keep this in ui/src/view")
		}
	}
	return problems
}
