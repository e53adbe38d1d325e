package input

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"raftplay/internal/testing/skip"
)

// transcribed returns a walk that notes what it finds. Of a problem, it notes what comes before the advice.
func transcribed(found *[]string) *Walk {
	return &Walk{
		Text: func(name string, text io.Reader) error {
			all, err := io.ReadAll(text)
			*found = append(*found, name+": "+string(all))
			return err
		},
		Ignored: func(name string) { *found = append(*found, name+" is ignored") },
		Failed:  func(name string, err error) { *found = append(*found, withoutAdvice(Named(name, err))) },
		Reading: func(string) error { return nil },
	}
}

func discard(_ string, text io.Reader) error {
	_, err := io.Copy(io.Discard, text)
	return err
}

func withoutAdvice(err error) string {
	text, _, _ := strings.Cut(err.Error(), ":")
	return text
}

type walkCase struct {
	Name string
	File []byte
	Want []string
}

func walkCases(t testing.TB) (cases []walkCase) {
	text, err := os.ReadFile("testdata/walks.json")
	if err := cmp.Or(err, json.Unmarshal(text, &cases)); err != nil {
		t.Fatal(err)
	}
	return cases
}

// ui/src/source/files/walkFiles.test.ts has the same test.
func TestAWalkFindsWhatThePageFinds(t *testing.T) {
	for _, c := range walkCases(t) {
		for _, in := range []io.Reader{bytes.NewReader(c.File), iotest.OneByteReader(bytes.NewReader(c.File))} {
			var got []string
			if err := transcribed(&got).Stream("f", in); err != nil {
				got = append(got, "refused: "+withoutAdvice(err))
			}
			if !slices.Equal(got, c.Want) {
				t.Errorf("%s:\n got %q\nwant %q", c.Name, got, c.Want)
			}
		}
	}
}

func FuzzWalk(f *testing.F) {
	for _, c := range walkCases(f) {
		f.Add(c.File)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		var got []string
		_ = transcribed(&got).Stream("f", bytes.NewReader(file))
		if all := strings.Join(got, ""); strings.ToValidUTF8(all, "") != all || strings.Contains(all, "\r") {
			t.Errorf("got %q", got)
		}
	})
}

func TestAFolderIsReadInOrderAndEachFileOnce(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"log/pods/b/0.log", "log/pods/a/0.log", "log/pods/a/pod.yaml", "log/.DS_Store", "log/containers/z", "outside"} {
		if err := cmp.Or(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(name), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{"b": "../pods/b/0.log", "c": "../../outside", "gone": "none", "null": os.DevNull, "up": ".."} {
		if err := os.Symlink(target, "log/containers/"+link); err != nil {
			t.Skip(err)
		}
	}
	var got []string
	want := []string{"log/containers/b: log/pods/b/0.log", "log/containers/c: outside", "cannot read log/containers/gone",
		"log/containers/z: log/containers/z", "log/pods/a/0.log: log/pods/a/0.log", "log/pods/a/pod.yaml is ignored"}
	if err := transcribed(&got).Path("log"); err != nil || filepath.ToSlash(strings.Join(got, "\n")) != strings.Join(want, "\n") {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestAWalkRefusesEndlessArchives(t *testing.T) {
	skip.UnderRace(t)
	gzipped := func(content []byte) []byte {
		var packed bytes.Buffer
		w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression) // The default level packs zeros less than 800 times.
		_, _ = w.Write(content)
		_ = w.Close()
		return packed.Bytes()
	}
	var folder bytes.Buffer
	_ = tar.NewWriter(&folder).WriteHeader(&tar.Header{Name: "d/", Typeflag: tar.TypeDir})
	for want, repeated := range map[string][]byte{"800 times its size": gzipped(make([]byte, 8<<20)), "limit of 500000": folder.Bytes()} {
		w := transcribed(new([]string))
		w.Text = discard
		if err := w.Stream("f", endless("", string(repeated))); !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func BenchmarkWalk(b *testing.B) {
	log := bytes.Repeat([]byte(`{"level":"info","ts":"2026-12-17T16:54:44.6Z","msg":"`+strings.Repeat("words ", 25)+"\"}\n"), 100_000)
	b.SetBytes(int64(len(log)))
	for b.Loop() {
		w := transcribed(nil)
		w.Text = discard
		if err := w.Stream("f", bytes.NewReader(log)); err != nil {
			b.Fatal(err)
		}
	}
}
