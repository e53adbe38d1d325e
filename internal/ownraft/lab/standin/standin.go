// Package standin writes small checkouts for tests. They have the names and shapes of each year's lab, and none of its code.
package standin

import (
	"cmp"
	_ "embed"
	"os"
	"path/filepath"
	"strings"
	"text/template"
)

//go:embed checkout.txt
var files string

// Years has one for each layout.
var Years = []int{2018, 2020, 2021, 2022, 2024, 2025, 2026}

// Write writes the checkout of a year into dir, and returns the folder of its Raft. Pairs of an old and a new text are a student's edits,
// which also apply to the names of files.
func Write(dir string, year int, edits ...string) (raft string, err error) {
	layout := struct {
		Year                      int
		Module, Raft, API, Tester string
	}{Year: year, Module: "6.5840/", Raft: "raft"}
	switch {
	case year < 2020:
		layout.Module = ""
	case year == 2020:
		layout.Module = "../"
	case year >= 2025:
		layout.Raft, layout.API, layout.Tester = "raft1", "raftapi.", "tester."
	}
	var text strings.Builder
	err = template.Must(template.New("").Parse(files)).Execute(&text, layout)
	for _, file := range strings.Split(strings.NewReplacer(edits...).Replace(text.String()), "\n-- ")[1:] {
		name, content, _ := strings.Cut(file, " --\n")
		if name = filepath.Join(dir, name); filepath.Base(name) == "raft.go" {
			raft = filepath.Dir(name)
		}
		err = cmp.Or(err, os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(content), 0o666))
	}
	return raft, err
}
