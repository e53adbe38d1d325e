package platform

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

var creators = map[string]func(string) (*NewFile, error){"best": CreateFile, "named": createNamed}

// TestWriterProcess is the process that the test below kills.
func TestWriterProcess(t *testing.T) {
	create := creators[os.Getenv("WRITER_KIND")]
	if create == nil {
		t.Skip("only for a child process")
	}
	file := begin(t, create, os.Getenv("WRITER_FILE"))
	fmt.Println("written")
	_, _ = io.Copy(io.Discard, os.Stdin)
	file.Discard()
}

func begin(t *testing.T, create func(string) (*NewFile, error), name string) *NewFile {
	t.Helper()
	file, err := create(name)
	if err == nil {
		_, err = file.WriteString("content")
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestNothingOfAKilledWriterStaysAndOtherFilesAreLeftAlone(t *testing.T) {
	for kind, create := range creators {
		folder := t.TempDir()
		want := []string{".backup.gz.20261225", ".raftplay-notes.partial", "backup.gz", "running.gz"}
		for _, name := range want[:3] {
			if err := os.WriteFile(filepath.Join(folder, name), []byte("the user's"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		writer := exec.Command(os.Args[0], "-test.run=TestWriterProcess")
		writer.Env = append(os.Environ(), "WRITER_KIND="+kind, "WRITER_FILE="+filepath.Join(folder, "backup.gz"))
		_, _ = writer.StdinPipe()
		out, _ := writer.StdoutPipe()
		if err := writer.Start(); err != nil {
			t.Fatal(err)
		}
		if line, err := bufio.NewReader(out).ReadString('\n'); line != "written\n" {
			t.Fatalf("%q, %v", line, err)
		}
		running := begin(t, create, filepath.Join(folder, "running.gz"))
		_, _ = writer.Process.Kill(), writer.Wait()
		all, _ := filepath.Glob(filepath.Join(folder, "*"))
		for _, name := range all {
			_ = os.Chtimes(name, time.Time{}, time.Now().Add(-time.Hour))
		}

		begin(t, CreateFile, filepath.Join(folder, "discarded")).Discard()
		if err := running.Commit(); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		running.Discard()
		all, _ = filepath.Glob(filepath.Join(folder, "*"))
		for i := range all {
			all[i] = filepath.Base(all[i])
		}
		old, _ := os.ReadFile(filepath.Join(folder, "backup.gz"))
		committed, _ := os.ReadFile(filepath.Join(folder, "running.gz"))
		if !slices.Equal(all, want) || string(old) != "the user's" || string(committed) != "content" {
			t.Errorf("%s: the folder has %q, with %q and %q", kind, all, old, committed)
		}
	}
}
