package etcd

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestALogFileIsFollowedThroughRotations(t *testing.T) {
	name := filepath.Join(t.TempDir(), "etcd.log")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	add := func(name, text string) {
		t.Helper()
		file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		must(err)
		_, err = file.WriteString(text)
		must(errors.Join(err, file.Close()))
	}
	add(name, "recent\n")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	followed, out := io.Pipe()
	go func() { out.CloseWithError(followFile(ctx, name, 1000, out)) }()
	lines := bufio.NewScanner(followed)
	expect := func(want string) {
		t.Helper()
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("got %q, %v; want %q", lines.Text(), lines.Err(), want)
		}
	}

	expect("recent")
	add(name, "added\n")
	expect("added")
	must(os.Rename(name, name+".1"))
	add(name+".1", "last of the old\n")
	add(name, "first of the new\n")
	expect("last of the old")
	expect("first of the new")
	must(os.WriteFile(name, []byte("truncated\n"), 0o600))
	expect("truncated")
	cancel()
	if lines.Scan() {
		t.Errorf("got %q after the end", lines.Text())
	}
}

func TestOnlyTheLastWholeLinesOfALongLogFileAreRead(t *testing.T) {
	name := filepath.Join(t.TempDir(), "etcd.log")
	if err := followFile(t.Context(), name, 1, io.Discard); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if err := os.WriteFile(name, []byte("cut in two\nrecent\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	followed, out := io.Pipe()
	go func() { out.CloseWithError(followFile(ctx, name, int64(len("two\nrecent\n")), out)) }()
	if first, err := bufio.NewReader(followed).ReadString('\n'); first != "recent\n" {
		t.Errorf("the first line is %q, %v", first, err)
	}
	cancel()
	_, _ = io.Copy(io.Discard, followed)
}

func TestALogIsAFileIfItHasNoSpacesOrExists(t *testing.T) {
	spaced := filepath.Join(t.TempDir(), "my etcd.log")
	if err := os.WriteFile(spaced, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for source, want := range map[string]bool{spaced: true, "not-there-yet.log": true, "kubectl logs -f etcd": false, "tail -f " + spaced: false} {
		if got := isLogFile(source); got != want {
			t.Errorf("%s is a file: %v", source, got)
		}
	}
}
