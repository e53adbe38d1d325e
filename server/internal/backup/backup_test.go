package backup_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/files/input/inputtest"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/backup"
)

func split(t *testing.T, c *client.Client, key []byte) {
	t.Helper()
	_, _, err := c.Split(within(t), key)
	must(t, err)
}

// three starts a cluster of three live stores, and a client.
func three(t *testing.T) (*cluster.Embedded, *client.Client) {
	t.Helper()
	e, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{
		Stores: 3, DataDir: t.TempDir(), Timing: cluster.Timing{BaseTick: 10 * time.Millisecond, HeartbeatTicks: 3, ElectionTicks: 15},
	})
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	c, err := client.Open(client.Config{Endpoints: e.Endpoints()})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	return e, c
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func within(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func put(t *testing.T, c *client.Client, pairs map[string]string) {
	t.Helper()
	for key, value := range pairs {
		must(t, c.Put(within(t), []byte(key), []byte(value)))
	}
}

// export exports a cluster, and calls during once the first keys have arrived.
func export(t *testing.T, c *client.Client, during func()) []byte {
	t.Helper()
	scratch, err := os.Create(t.TempDir() + "/scratch")
	must(t, err)
	defer scratch.Close()
	var out bytes.Buffer
	called := false
	_, err = backup.Export(within(t), c, "test", nil, &out, scratch, func(backup.Totals) {
		if !called {
			called = true
			during()
		}
	})
	must(t, err)
	return out.Bytes()
}

// contents returns the pairs of a file in order, as text.
func contents(t *testing.T, file []byte) string {
	t.Helper()
	var all strings.Builder
	_, _, err := backup.Read(bytes.NewReader(file), func(key, value []byte) error {
		fmt.Fprintf(&all, "%x=%x\n", key, value)
		return nil
	})
	must(t, err)
	return all.String()
}

// scan returns the pairs of a cluster in the same form.
func scan(t *testing.T, c *client.Client) string {
	t.Helper()
	pairs, _, err := c.Scan(within(t), client.Range{Limit: 1 << 20}, raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
	must(t, err)
	var all strings.Builder
	for _, pair := range pairs {
		fmt.Fprintf(&all, "%x=%x\n", pair.GetKey(), pair.GetValue())
	}
	return all.String()
}

func importAll(t *testing.T, c *client.Client, file []byte, overwrite bool) backup.Imported {
	t.Helper()
	done, err := backup.Import(within(t), c, bytes.NewReader(file), overwrite, func(backup.Imported) {})
	must(t, err)
	return done
}

func randomBytes(n int) string {
	out := make([]byte, n)
	for i := range out {
		out[i] = byte(rand.Uint32())
	}
	return string(out)
}

func TestAnExportReadsBackIntoAnotherClusterByteForByte(t *testing.T) {
	skip.UnderRace(t)
	_, from := three(t)
	_, to := three(t)
	pairs := map[string]string{
		"empty": "", "\x00": "\x00", "\xff\xff": "last", "text": "a \"quoted\"\nline <&> \u2028", "newline\n": "\r\n",
		strings.Repeat("k", 4<<10): "longest key", "large": randomBytes(1 << 20), strings.Repeat("\xfe", 4<<10): randomBytes(1 << 20),
	}
	for i := range 300 {
		pairs[fmt.Sprintf("many/%03d", i)] = randomBytes(i % 40)
	}
	put(t, from, pairs)
	for _, key := range []string{"many/100", "\x01"} {
		split(t, from, []byte(key))
	}
	split(t, to, []byte("many/250"))

	file := export(t, from, func() {})
	if contents(t, file) != scan(t, from) {
		t.Error("the file does not have the pairs of the cluster")
	}
	if done := importAll(t, to, file, false); done.Written != uint64(len(pairs)) || done.Total() != done.Written {
		t.Errorf("%d pairs: imported %+v", len(pairs), done)
	}
	if scan(t, to) != scan(t, from) {
		t.Error("the clusters differ")
	}
}

func TestImportKeepsExistingValuesUnlessToldToOverwrite(t *testing.T) {
	_, c := three(t)
	put(t, c, map[string]string{"a": "1", "b": "2", "c": "", "d": "4"})
	file := export(t, c, func() {})
	if done := importAll(t, c, file, false); done.Unchanged != 4 || done.Total() != 4 {
		t.Errorf("a repeated import: %+v", done)
	}
	put(t, c, map[string]string{"b": "new", "c": "new", "e": "new"})
	_, err := c.Delete(within(t), []byte("d"))
	must(t, err)
	if done := importAll(t, c, file, false); done.Written != 1 || done.Unchanged != 1 || done.Kept != 2 || len(done.FirstKept) != 1 {
		t.Errorf("a partial import: %+v", done)
	}
	if got, want := scan(t, c), "61=31\n62=6e6577\n63=6e6577\n64=34\n65=6e6577\n"; got != want {
		t.Errorf("the cluster has %s, want %s", got, want)
	}
	if done := importAll(t, c, file, true); done.Written != 4 || done.Total() != 4 {
		t.Errorf("an import that overwrites: %+v", done)
	}
	if got, want := scan(t, c), "61=31\n62=32\n63=\n64=34\n65=6e6577\n"; got != want {
		t.Errorf("the cluster has %s, want %s", got, want)
	}
}

func TestImportSortsOutAnyMixtureOfMissingSameAndOtherValues(t *testing.T) {
	_, c := three(t)
	const keys = 300
	// write puts the keys with a remainder of a division by 3, or deletes them if there is no value.
	write := func(remainder int, value string) {
		request := &raftcmdpb.RaftCommandRequest{}
		for i := remainder; i < keys; i += 3 {
			key := fmt.Appendf(nil, "%03d", i)
			r := &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: []byte(value)}}}
			if value == "" {
				r.Request = &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: key}}
			}
			request.Requests = append(request.Requests, r)
		}
		_, err := c.Do(within(t), request)
		must(t, err)
	}
	for remainder := range 3 {
		write(remainder, "saved")
	}
	file := export(t, c, func() {})
	write(1, "newer")
	want := scan(t, c)
	write(0, "")
	for _, key := range []string{"005", "200"} {
		split(t, c, []byte(key))
	}
	if done := importAll(t, c, file, false); done.Written != keys/3 || done.Unchanged != keys/3 || done.Kept != keys/3 {
		t.Errorf("imported %+v", done)
	}
	if got := scan(t, c); got != want {
		t.Errorf("the cluster has %s, want %s", got, want)
	}
}

// Two keys are always written in one command. In a consistent copy of their region, they are equal.
func TestAnExportIsConsistentPerRegionWhileRegionsSplitAndLeadersCrash(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	e, c := three(t)
	pairs := map[string]string{}
	for i := range 40 {
		pairs[fmt.Sprintf("k%02d", i)] = strings.Repeat("x", 200_000)
	}
	put(t, c, pairs)
	var written atomic.Uint64
	writing, stop := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for i := uint64(1); writing.Err() == nil; i++ {
			value := fmt.Appendf(nil, "%020d", i)
			request := &raftcmdpb.RaftCommandRequest{}
			for _, key := range []string{"a", "j"} { // before and after the other keys
				request.Requests = append(request.Requests, &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{
					Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: value}}})
			}
			if _, err := c.Do(writing, request); err == nil {
				written.Store(i)
			}
		}
	}()
	defer func() { stop(); <-stopped }()
	for round := range 3 {
		for written.Load() == 0 {
			time.Sleep(time.Millisecond)
		}
		before := written.Load()
		file := export(t, c, func() {
			status, err := c.Status(within(t), 1)
			must(t, err)
			split(t, c, fmt.Appendf(nil, "k%d5", round+1))
			leader := status.GetLeader().GetStoreId()
			must(t, e.Crash(leader))
			must(t, e.Restart(leader))
		})
		seen := map[string]string{}
		_, totals, err := backup.Read(bytes.NewReader(file), func(key, value []byte) error {
			if _, twice := seen[string(key)]; twice {
				t.Errorf("%s is there twice", key)
			}
			seen[string(key)] = string(value)
			return nil
		})
		must(t, err)
		if len(seen) != len(pairs)+2 || totals.Keys != uint64(len(seen)) {
			t.Errorf("round %d: %d keys, and totals %+v", round, len(seen), totals)
		}
		for key, value := range pairs {
			if seen[key] != value {
				t.Errorf("round %d: %s is wrong", round, key)
			}
		}
		if seen["a"] != seen["j"] || seen["a"] < fmt.Sprintf("%020d", before) {
			t.Errorf("round %d: a=%s and j=%s, after %d was written", round, seen["a"], seen["j"], before)
		}
	}
}

// sample returns a small export.
func sample(t testing.TB) []byte {
	file, err := os.ReadFile("testdata/format-1.gz")
	must(t, err)
	return file
}

func read(file []byte) (keys int, err error) {
	_, _, err = backup.Read(bytes.NewReader(file), func(_, _ []byte) error { keys++; return nil })
	return keys, err
}

func TestEveryTruncatedOrChangedFileIsRefused(t *testing.T) {
	file := sample(t)
	if keys, err := read(file); err != nil || keys != 3 {
		t.Fatalf("the intact file: %d keys, %v", keys, err)
	}
	for n := range file {
		if _, err := read(file[:n]); err == nil {
			t.Errorf("its first %d bytes are accepted", n)
		}
	}
	want := contents(t, file)
	for i := range file {
		for _, flip := range []byte{1, 0x80} {
			changed := bytes.Clone(file)
			changed[i] ^= flip
			// Some bytes of gzip's header have no meaning.
			if _, err := read(changed); err == nil && contents(t, changed) != want {
				t.Errorf("a change of byte %d is accepted", i)
			}
		}
	}
	if _, err := read(append(bytes.Clone(file), file...)); err == nil {
		t.Error("two files in one are accepted")
	}
	if _, err := read(nil); err == nil {
		t.Error("an empty file is accepted")
	}
}

func unzippedSample(t testing.TB) []byte {
	unzipped, err := gzip.NewReader(bytes.NewReader(sample(t)))
	must(t, err)
	text, err := io.ReadAll(unzipped)
	must(t, err)
	return text
}

func TestABackupIsReadHoweverItWasSaved(t *testing.T) {
	text, want := string(unzippedSample(t)), contents(t, sample(t))
	inputtest.Seeds(t, "./server/internal/backup", 100, func(t *testing.T, s *inputtest.Saver) {
		edited := []string{text, strings.TrimSpace(text), "\n" + text + "\n\n", strings.ReplaceAll(text, "\n", " \n\t\n  ")}[s.IntN(4)]
		if got := contents(t, s.Pack(s.Encode(edited))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestEveryTruncationOrChangeOfAnUnpackedBackupIsNoticed(t *testing.T) {
	text, want := bytes.TrimSpace(unzippedSample(t)), contents(t, sample(t))
	for n := len(`{"raftplayExport"`); n < len(text); n++ {
		if _, err := read(text[:n]); !errors.Is(err, backup.ErrIncomplete) {
			t.Errorf("its first %d bytes: %v", n, err)
		}
		changed := bytes.Clone(text)
		changed[n] ^= 1
		// The header has no checksum.
		if _, err := read(changed); err == nil && contents(t, changed) != want {
			t.Errorf("a change of byte %d is accepted", n)
		}
	}
}

// zip compresses a text as exports are compressed.
func zip(text []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(text) // never fails
	_ = w.Close()
	return out.Bytes()
}

func FuzzRead(f *testing.F) {
	f.Add(unzippedSample(f))
	f.Add([]byte(`{"raftplayExport":{"format":1}}` + "\n" + `{"region":{"start":"","end":""}}` + "\n" + `{"key":"YQ==","value":""}` + "\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		last := ""
		_, totals, err := backup.Read(bytes.NewReader(zip(text)), func(key, _ []byte) error {
			if string(key) <= last {
				t.Errorf("%q follows %q", key, last)
			}
			last = string(key)
			return nil
		})
		if err == nil && (totals.Regions == 0 || !strings.Contains(string(text), `"end"`)) {
			t.Errorf("a file without regions or end is accepted: %q", text)
		}
	})
}
