package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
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
		code, stdout, stderr := runProgram(t, "explain", path)
		if code != exitFine || !strings.Contains(stdout, want) || !strings.HasSuffix(stderr, "and 49 more files\n") || strings.Contains(stderr, "\u202e") {
			t.Errorf("code %d, %s%s", code, stderr, stdout)
		}
		checkOneSentence(t, path, stderr)
	}
}

func TestExplainSaysWhatItCouldNotRead(t *testing.T) {
	log, journal := bundle(t)["m2.log.gz"], []byte("LPKSHHRH\x00\x00\x00\x00")
	for _, c := range []struct {
		files map[string][]byte
		code  int
		want  string
	}{
		{nil, exitUsage, "no lines of etcd or TiKV in "},
		{map[string][]byte{"a": journal, "b": journal}, exitUsage, "a, like 1 more file, is a binary journal of systemd: turn it into text with `journalctl --file"},
		{map[string][]byte{"a": []byte("\xfd7zXZ\x00"), "b": log}, exitFine, "`xz -d`"},
		{map[string][]byte{"a": log[:len(log)-20]}, exitFine, "a could only be read in part, because it is a truncated gzip file"},
	} {
		code, _, stderr := runProgram(t, "explain", folderWith(t, c.files))
		if code != c.code || !strings.Contains(stderr, c.want) {
			t.Errorf("code %d, %swant %q", code, stderr, c.want)
		}
		checkOneSentence(t, c.want, stderr)
	}
}
