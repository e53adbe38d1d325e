package input

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"raftplay/internal/files/input/inputtest"
	"raftplay/internal/testing/skip"
)

func TestErrorsNameTheFileAndTheCause(t *testing.T) {
	folder := t.TempDir()
	file := func(content string) string {
		name := filepath.Join(t.TempDir(), "store.yaml")
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for _, c := range []struct {
		name string
		kind error
		says string
	}{
		{folder, ErrFolder, "is a directory"},
		{filepath.Join(folder, "missing"), fs.ErrNotExist, "cannot read"},
		{file(""), ErrEmpty, "is empty"},
		{file("\xff\xfe\r\x00\n\x00"), ErrEmpty, "is empty"},
		{file(strings.Repeat("a", 1025)), ErrTooLarge, "more than 1 KiB"},
		{file("id: 1\n# Gr\xfc\xdfe\n"), ErrEncoding, "line 2 is not UTF-8"},
	} {
		_, err := ReadText(c.name, 1<<10)
		if !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.says) || strings.Count(err.Error(), c.name) != 1 {
			t.Errorf("got %v, want %q", err, c.says)
		}
	}
	if text, err := ReadTextLossy(file("\xef\xbb\xbfid: 1\r\n# Gr\xfcn\r"), 1<<10); string(text) != "id: 1\n# Gr\ufffdn\n" {
		t.Errorf("got %q, %v", text, err)
	}
}

const pkg = "./internal/files/input"

func randomText(s *inputtest.Saver) string {
	words := []string{"id: 1", "\n", "\n", "  - ", "Köln", "東京", "😀", "\ufffd", "mustard", "\t"}
	text := "# "
	for range s.IntN(1 << s.IntN(13)) {
		text += words[s.IntN(len(words))]
	}
	return text
}

func TestTextIsTheSameHoweverItWasSaved(t *testing.T) {
	skip.UnderRace(t)
	inputtest.Seeds(t, pkg, 300, func(t *testing.T, s *inputtest.Saver) {
		want := randomText(s)
		var in io.Reader = bytes.NewReader(s.Pack(s.Encode(want)))
		if s.IntN(2) == 0 {
			in = iotest.OneByteReader(in)
		}
		if got, err := ReadTextFrom(in, "the file", int64(len(want))); string(got) != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	})
}

func TestATruncatedArchiveIsNeverTakenForAShorterText(t *testing.T) {
	skip.UnderRace(t)
	inputtest.Seeds(t, pkg, 200, func(t *testing.T, s *inputtest.Saver) {
		want := randomText(s)
		file := s.Pack([]byte(want))
		// The members of gzip are complete files.
		if string(file) == want || bytes.HasPrefix(file, []byte(gzipMagic)) {
			return
		}
		cut := 4 + s.IntN(len(file)-4)
		if got, err := ReadTextFrom(bytes.NewReader(file[:cut]), "the file", 1<<20); err == nil && string(got) != want {
			t.Errorf("its first %d bytes are read as %q", cut, got)
		}
	})
}

// endless repeats bytes after a start.
func endless(start, repeated string) io.Reader {
	block, at := []byte(strings.Repeat(repeated, 4096)), 0
	return io.MultiReader(strings.NewReader(start), readerFunc(func(p []byte) (int, error) {
		n := copy(p, block[at:])
		at = (at + n) % len(block)
		return n, nil
	}))
}

func TestEndlessInputIsRefusedWithTheLimit(t *testing.T) {
	skip.UnderRace(t)
	const gzipHeader, padding = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03", "more than 4 MiB of padding"
	emptyMember := gzipHeader + "\x03\x00" + strings.Repeat("\x00", 8)
	zipFolder := zipFileMagic + strings.Repeat("\x00", 22) + "\x02\x00\x00\x00a/"
	for name, c := range map[string]struct {
		in   io.Reader
		says string
	}{
		"zeros":                {endless("", "\x00"), "more than 1 MiB"},
		"blank lines":          {endless("", "\r\n"), "more than 1 MiB"},
		"byte order marks":     {endless("", "\ufeff"), padding},
		"empty gzip members":   {endless("", emptyMember), padding},
		"empty deflate blocks": {endless(gzipHeader, "\x00\x00\x00\xff\xff"), padding},
		"zeros after gzip":     {endless(emptyMember, "\x00"), padding},
		"folders in a zip":     {endless("", zipFolder), "more than 1000 entries"},
	} {
		if _, err := ReadTextFrom(c.in, "the file", 1<<20); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want %q", name, err, c.says)
		}
	}
}
