package reload

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestFilesAreReadAgainWhenTheyChange has one step per change. Each is followed by three calls, of which at most one may report something.
func TestFilesAreReadAgainWhenTheyChange(t *testing.T) {
	folder := t.TempDir()
	a, b := filepath.Join(folder, "a"), filepath.Join(folder, "b")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(path, text string) error { return os.WriteFile(path, []byte(text), 0o600) }
	reads, notYet := 0, false
	read := func() (string, error) {
		reads++
		first, err := os.ReadFile(a)
		second, err2 := os.ReadFile(b)
		switch all := string(first) + string(second); {
		case err != nil || err2 != nil:
			return "", errors.New("missing")
		case strings.Contains(all, "bad") || notYet:
			return "", fmt.Errorf("invalid %s", all)
		default:
			return all, nil
		}
	}
	var reports []string
	report := func(content string, err error) { reports = append(reports, fmt.Sprintf("%s, %v", content, err)) }

	if c, err := Read(read, report, a, b); c != nil || err == nil || err.Error() != "missing" {
		t.Errorf("without files: %v, %v", c, err)
	}
	must(write(a, "1"))
	must(write(b, "2"))
	c, err := Read(read, report, a, b)
	must(err)
	for _, step := range []struct {
		what            string
		do              func() error
		want, isInvalid string
		report          string // "" for none
	}{
		{"nothing", func() error { return nil }, "12", "", ""},
		{"a file grows", func() error { return write(b, "23") }, "123", "", "123, <nil>"},
		{"a file is invalid", func() error { return write(a, "bad") }, "123", "invalid bad23", ", invalid bad23"},
		{"it is written again", func() error { return os.Chtimes(a, time.Time{}, time.Unix(1, 0)) }, "123", "invalid bad23", ""},
		{"it is missing", func() error { return os.Remove(a) }, "123", "missing", ", missing"},
		{"it is back", func() error { return write(a, "1") }, "123", "", "123, <nil>"},
		{"another file takes its place, of the same size and time", func() error {
			info, err := os.Stat(a)
			return errors.Join(err, write(a+".new", "4"), os.Chtimes(a+".new", time.Time{}, info.ModTime()), os.Rename(a+".new", a))
		}, "423", "", "423, <nil>"},
		{"the time of a new file has not come", func() error { notYet = true; return write(a, "56") }, "423", "invalid 5623", ", invalid 5623"},
		{"its time has come", func() error { notYet = false; return nil }, "5623", "", "5623, <nil>"},
	} {
		reports = nil
		must(step.do())
		for range 3 {
			current, err := c.Check()
			if current != step.want || c.Current() != step.want || (err == nil) != (step.isInvalid == "") || err != nil && err.Error() != step.isInvalid {
				t.Errorf("%s: %s, %v; want %s, %s", step.what, current, err, step.want, step.isInvalid)
			}
		}
		if want := slices.DeleteFunc([]string{step.report}, func(s string) bool { return s == "" }); !slices.Equal(reports, want) {
			t.Errorf("%s: reports %q, want %q", step.what, reports, want)
		}
	}
	reads = 0
	if c.Current(); reads != 0 {
		t.Error("valid files are read again although they have not changed")
	}
}
