// Package mutation breaks the store on purpose, without touching its source: the Go tool builds with changed copies of some files.
// `make mutate` checks that tests notice such changes, and `make hunt` that the swarm does.
//
// A list has mutations with blank lines between them. Each consists of these lines:
//
//	# a comment
//	bug NAME               only for a real bug
//	test [PACKAGE] NAME    a test that must fail, by default of ./core/sim; there may be several
//	file PATH              the file of the edits that follow
//	-LINE                  a line that the file has exactly once, apart from white space around it
//	+LINE                  what replaces it; there may be several, or none
package mutation

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The lists, from the root of the repository.
const (
	// Behaviours has a changed line for each behaviour that a scenario tests.
	Behaviours = ".ci/mutations"
	// RealBugs has the bugs that the store once had.
	RealBugs = ".ci/real-bugs"
)

// Mutation is a set of edits that together make one mistake.
type Mutation struct {
	Bug   string
	Tests []Test
	Edits []Edit
}

// Test names a test or a subtest.
type Test struct{ Package, Name string }

// Edit replaces one line of a file.
type Edit struct {
	File, Old string
	New       []string
}

// Read returns the mutations of a list.
func Read(list string) ([]Mutation, error) {
	text, err := os.ReadFile(list)
	if err != nil {
		return nil, err
	}
	var all []Mutation
	for block := range strings.SplitSeq(string(text), "\n\n") {
		m, err := parse(block)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", list, err)
		}
		if len(m.Edits) > 0 {
			all = append(all, m)
		}
	}
	return all, nil
}

func parse(block string) (m Mutation, err error) {
	var file string
	for line := range strings.Lines(block) {
		switch words := strings.Fields(line); {
		case len(words) == 0 || line[0] == '#':
		case line[0] == '-' && file != "":
			m.Edits = append(m.Edits, Edit{File: file, Old: strings.TrimSpace(line[1:])})
		case line[0] == '+' && len(m.Edits) > 0 && m.Edits[len(m.Edits)-1].File == file:
			last := &m.Edits[len(m.Edits)-1]
			last.New = append(last.New, strings.TrimSpace(line[1:]))
		case words[0] == "bug" && len(words) == 2:
			m.Bug = words[1]
		case words[0] == "file" && len(words) == 2:
			file = words[1]
		case words[0] == "test" && len(words) == 2:
			m.Tests = append(m.Tests, Test{"./core/sim", words[1]})
		case words[0] == "test" && len(words) == 3:
			m.Tests = append(m.Tests, Test{words[1], words[2]})
		default:
			return m, fmt.Errorf("this line is no part of a mutation: %s", strings.TrimSpace(line))
		}
	}
	if (len(m.Edits) == 0) != (len(m.Tests) == 0) {
		return m, fmt.Errorf("a mutation needs both a test and an edit:\n%s", block)
	}
	return m, nil
}

// WriteOverlay writes the changed files into a folder, and returns the flag with which the Go tool uses them in place of the real ones.
// The working directory must be the root of the repository.
func (m Mutation) WriteOverlay(folder string) (flag string, err error) {
	replace := map[string]string{}
	for _, e := range m.Edits {
		source, isChanged := replace[e.File]
		if !isChanged {
			source = e.File
			replace[e.File] = filepath.Join(folder, fmt.Sprint(len(replace), ".go"))
		}
		if err := e.apply(source, replace[e.File]); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	name := filepath.Join(folder, "overlay.json")
	return "-overlay=" + name, os.WriteFile(name, overlay, 0o600)
}

func (e Edit) apply(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	lines := strings.Split(string(text), "\n")
	isOld := func(line string) bool { return strings.TrimSpace(line) == e.Old }
	at := slices.IndexFunc(lines, isOld)
	if at < 0 || slices.ContainsFunc(lines[at+1:], isOld) {
		return fmt.Errorf("%s does not have this line exactly once: %s", e.File, e.Old)
	}
	return os.WriteFile(to, []byte(strings.Join(slices.Replace(lines, at, at+1, e.New...), "\n")), 0o600)
}
