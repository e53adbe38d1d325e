package explain

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// bundle returns the files of a support bundle, in which only m2.log.gz is a log.
func bundle(t *testing.T) map[string][]byte {
	log, err := os.ReadFile(incident("leader-killed", "m2"))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{"m2.log.gz": log, "\u202enotes.txt": []byte("no log\n"), "db": make([]byte, 100)}
	for i := range 50 {
		files[fmt.Sprintf("pod-%d.yaml", i)] = []byte("kind: Pod\n")
	}
	return files
}

func folderWith(t *testing.T, files map[string][]byte) string {
	folder := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestExplainFindsTheLogsInFoldersAndArchives(t *testing.T) {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for name, content := range bundle(t) {
		entry, err := w.Create("dir/" + name)
		if _, failed := entry.Write(content); cmp.Or(err, failed) != nil {
			t.Fatal(err, failed)
		}
	}
	_ = w.Close()
	archive := filepath.Join(folderWith(t, map[string][]byte{"bundle.zip": packed.Bytes()}), "bundle.zip")
	for path, want := range map[string]string{folderWith(t, bundle(t)): "m2.log.gz:", archive: "bundle.zip/dir/m2.log.gz:"} {
		code, stdout, stderr := program.Run(t, "explain", path)
		if code != cli.ExitFine || !strings.Contains(stdout, want) || !strings.HasSuffix(stderr, "and 49 more files\n") || strings.Contains(stderr, "\u202e") {
			t.Errorf("code %d, %s%s", code, stderr, stdout)
		}
		clitest.CheckOneSentence(t, path, stderr)
	}
}

func TestExplainSaysWhatItCouldNotRead(t *testing.T) {
	log, journal := bundle(t)["m2.log.gz"], []byte("LPKSHHRH\x00\x00\x00\x00")
	for _, c := range []struct {
		files map[string][]byte
		code  int
		want  string
	}{
		{nil, cli.ExitUsage, "no lines of etcd or TiKV in "},
		{map[string][]byte{"a": journal, "b": journal}, cli.ExitUsage, "a, like 1 more file, is a binary journal of systemd: turn it into text with `journalctl --file"},
		{map[string][]byte{"a": []byte("\xfd7zXZ\x00"), "b": log}, cli.ExitFine, "`xz -d`"},
		{map[string][]byte{"a": log[:len(log)-20]}, cli.ExitFine, "a could only be read in part, because it is a truncated gzip file"},
	} {
		code, _, stderr := program.Run(t, "explain", folderWith(t, c.files))
		if code != c.code || !strings.Contains(stderr, c.want) {
			t.Errorf("code %d, %swant %q", code, stderr, c.want)
		}
		clitest.CheckOneSentence(t, c.want, stderr)
	}
}
