package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"raftplay/internal/ownraft/lab/standin"
	"raftplay/internal/ownraft/report"
)

// useFiles fails unless the files are as in the checkout, and then changes them in every way.
const useFiles = `func TestFiles(t *testing.T) {
	_, notCreated := os.OpenFile("raft.log", os.O_CREATE|os.O_EXCL, 0666)
	setting, _ := os.ReadFile("setting")
	errors := [4]error{notCreated, os.Mkdir("../logs", 0777), os.Remove("../once"), os.WriteFile("setting", []byte("b"), 0666)}
	if errors != [4]error{} || string(setting) != "a" {
		t.Fatal(errors, setting)
	}
	TestEverything3A(t)
}

func TestCommands3A(`

func TestEachRunFindsTheFilesOfTheCheckoutAndNoOthers(t *testing.T) {
	t.Parallel()
	dir := must(standin.Write(t.TempDir(), 2026, "func TestCommands3A(", useFiles))
	for _, name := range []string{"setting", "../once"} {
		must(0, os.WriteFile(filepath.Join(dir, name), []byte("a"), 0o600))
	}
	a, passed := build(t, dir, false), 0
	s := Series{Lab: a.Lab, Tests: []string{"TestFiles"}, Count: 5, Parallel: 2, Timeout: TimeoutDefault, Scratch: t.TempDir(), Began: func(Job) {}}
	s.Ended = func(e *Ended) error {
		if r := must(a.Check(e)).Report; r.Result != report.Passed {
			return fmt.Errorf("run %d: %s", e.Number, r.Text())
		}
		passed++
		return nil
	}
	if err := s.Run(t.Context()); err != nil || passed != s.Count {
		t.Error(passed, err)
	}
}
