package platform

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestATemporaryFileKeepsItsContentUntilItIsClosed(t *testing.T) {
	folder := t.TempDir()
	file, err := TempFile(folder)
	must(t, err)
	_, err = file.WriteString("Oslo")
	must(t, err)
	if got, err := io.ReadAll(io.NewSectionReader(file, 0, 10)); err != nil || string(got) != "Oslo" {
		t.Errorf("read %q, %v", got, err)
	}
	must(t, file.Close())
	must(t, SyncFolder(folder))
	if left, err := os.ReadDir(folder); err != nil || len(left) > 0 {
		t.Errorf("the folder has %v, %v", left, err)
	}
}

func TestASharedFileCanBeRenamedWhileItIsRead(t *testing.T) {
	name := filepath.Join(t.TempDir(), "etcd.log")
	must(t, os.WriteFile(name, []byte("line"), 0o600))
	file, err := OpenShared(name)
	must(t, err)
	defer file.Close()
	must(t, os.Rename(name, name+".1"))
	if got, err := io.ReadAll(file); err != nil || string(got) != "line" {
		t.Errorf("read %q, %v", got, err)
	}
}

func TestTheShellGetsALineWithItsQuotes(t *testing.T) {
	name := filepath.Join(t.TempDir(), "with a space.txt")
	must(t, Shell(t.Context(), `echo one && echo two> "`+name+`"`).Run())
	if got, err := os.ReadFile(name); err != nil || strings.TrimSpace(string(got)) != "two" {
		t.Errorf("the file has %q, %v", got, err)
	}
}
