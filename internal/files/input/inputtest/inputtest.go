// Package inputtest saves files in random ways, for tests of what reads them.
package inputtest

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Saver makes the choices of one seed.
type Saver struct {
	*rand.Rand
	t *testing.T
}

// Seeds runs a test for each of n seeds. One that fails prints what was chosen, and the command that replays it.
func Seeds(t *testing.T, pkg string, n int, test func(*testing.T, *Saver)) {
	for seed := range uint64(n) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Logf("replay: go test %s -run '^%s$'", pkg, strings.ReplaceAll(t.Name(), "/", "$/^"))
			test(t, &Saver{rand.New(rand.NewPCG(seed, 0)), t})
		})
	}
}

var encodings = []encoding.Encoding{
	unicode.UTF8,
	unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
	utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
}

// Encode returns a text in some encoding, with some line end, and with or without a byte order mark.
func (s *Saver) Encode(text string) []byte {
	e, mark, lineEnd := encodings[s.IntN(len(encodings))], []string{"", "\ufeff"}[s.IntN(2)], []string{"\n", "\r\n", "\r"}[s.IntN(3)]
	s.t.Logf("%v with the mark %+q and the line end %q", e, mark, lineEnd)
	encoded, err := e.NewEncoder().Bytes([]byte(mark + strings.ReplaceAll(text, "\n", lineEnd)))
	s.must(err)
	return encoded
}

// Pack packs a file up to three times.
func (s *Saver) Pack(file []byte) []byte {
	for range s.IntN(4) {
		var out bytes.Buffer
		[]func(io.Writer, []byte){s.gzip, s.zip, s.tar}[s.IntN(3)](&out, file)
		file = out.Bytes()
	}
	return file
}

func (s *Saver) gzip(out io.Writer, file []byte) {
	cut := s.IntN(len(file) + 1)
	s.t.Logf("gzip with a second member from byte %d", cut)
	for _, part := range [][]byte{file[:cut], file[cut:]} {
		w, err := gzip.NewWriterLevel(out, s.IntN(2))
		s.must(err)
		s.write(w, part)
		s.must(w.Close())
	}
}

// entries calls add for a file, and for some of what surrounds it in archives.
func (s *Saver) entries(file []byte, add func(name string, content []byte)) {
	for _, name := range []string{"saved/", "saved/._file", "saved/file", "saved/.DS_Store", "__MACOSX/saved/._file"} {
		switch {
		case name == "saved/file":
			add(name, file)
		case s.IntN(2) == 0:
		case name == "saved/":
			add(name, nil)
		default:
			add(name, []byte("\x00\x05\x16\x07"))
		}
	}
}

func (s *Saver) zip(out io.Writer, file []byte) {
	w, method := zip.NewWriter(out), []uint16{zip.Store, zip.Deflate}[s.IntN(2)]
	s.t.Logf("zip with method %d", method)
	s.entries(file, func(name string, content []byte) {
		entry, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: method})
		s.must(err)
		s.write(entry, content)
	})
	s.must(w.Close())
}

func (s *Saver) tar(out io.Writer, file []byte) {
	w, format := tar.NewWriter(out), []tar.Format{tar.FormatPAX, tar.FormatGNU}[s.IntN(2)]
	s.t.Logf("tar in the format %v", format)
	s.entries(file, func(name string, content []byte) {
		s.must(w.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Format: format}))
		s.write(w, content)
	})
	s.must(w.Close())
}

func (s *Saver) write(w io.Writer, content []byte) {
	_, err := w.Write(content)
	s.must(err)
}

func (s *Saver) must(err error) {
	if err != nil {
		s.t.Fatal(err)
	}
}
