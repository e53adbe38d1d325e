//go:build unix

package torture

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
)

// serveHTTP restarts the stores with --http, and returns a function that gets a path of one.
func (g *slowCluster) serveHTTP() func(id uint64, path string) string {
	addresses, args := freeAddresses(g.t, 3), g.Args
	g.Args = func(id uint64) []string { return append(args(id), "--http", addresses[id]) }
	must(g.t, g.Each(g.Peers.IDs(), g.stop))
	g.startAll()
	return func(id uint64, path string) string {
		response, err := http.Get("http://" + addresses[id] + path)
		must(g.t, err)
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		must(g.t, err)
		return string(body)
	}
}

func TestAStoreThatLacksDataIsNotReadyAndMakesTheClusterDegraded(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		regions       int
		compact, long bool
		lacks         string
	}{
		"a snapshot":                        {1, true, false, `1 snapshot \(.* MiB\)`},
		"a few large entries":               {1, false, true, `\d+ log entries \(.* MiB\)`},
		"regions that were split meanwhile": {8, true, true, `\d snapshots`},
	} {
		if c.long && testing.Short() {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startSlowCluster(t, 1)
			get := g.serveHTTP()
			isReady := func(id uint64) bool { return get(id, "/readyz") == "ready\n" }
			g.mustPrint("ctl ok-to-stop 3 --timeout 1m", 0, "S3 can be stopped")
			must(t, g.stop(3))
			for r := c.regions - 1; r > 0; r-- {
				mustSplit(t, g.client, fmt.Sprintf("%d/", r))
			}
			values := 16 / c.regions
			if !c.compact {
				values-- // or the log would exceed its limit, and be compacted once the leader has missed S3
			}
			g.fill(c.regions, values, 1<<20, c.compact)
			g.link.Set(1e6, 20*time.Millisecond) // which takes longer than the test may
			must(t, g.Start(3))
			await := func(line string, wantCode int, want string) {
				eventually(t, line+" prints "+want, func() bool {
					var out strings.Builder
					code, _ := g.runCommand(&out, line)
					if t.Log(out.String()); isReady(3) || strings.Contains(out.String(), `"healthy","summary"`) || strings.Contains(out.String(), `"ok":true`) {
						t.Fatal("S3 is taken to have caught up")
					}
					return code == wantCode && regexp.MustCompile(want).MatchString(out.String())
				})
			}
			await("ctl health --json", 0, `"degraded".*until S3 has received `+c.lacks)
			await("ctl ok-to-stop 1 --json --timeout 3s", 1, `needs it for a majority, because S3 `)
			eventually(t, "the others are ready, and their metrics agree", func() bool {
				counted := regexp.MustCompile(`raftplay_replicas_behind\S* [1-9]`).MatchString(get(1, "/metrics") + get(2, "/metrics"))
				return isReady(1) && isReady(2) && counted
			})

			g.link.Set(0, 0)
			eventually(t, "S3 is ready", func() bool { return isReady(3) })
			g.mustHaveOnS3()
			g.mustPrint("ctl ok-to-stop 1 --timeout 1m", 0, "S1 can be stopped")
		})
	}
}

// mustHaveOnS3 checks that S3 has all values now.
func (g *slowCluster) mustHaveOnS3() {
	for key, value := range g.values {
		var response *raftcmdpb.RaftCommandResponse
		eventually(g.t, "S3 answers", func() bool {
			response, _ = g.client.DoOnStore(within(g.t), 3, get(key, raftcmdpb.ReadMode_READ_MODE_STALE))
			return response != nil
		})
		if e := response.GetHeader().GetError(); e != nil || string(response.GetResponses()[0].GetGet().GetValue()) != value {
			g.t.Fatalf("S3 lacks %s: %v", key, e)
		}
	}
}

func TestReplaceCountsBytesAndFinishesUnderWritesOnASlowLink(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const regions, values, valueBytes = 8, 10, 100_000
	g := startSlowCluster(t, regions)
	for _, r := range awaitRegions(t, g.client, regions) {
		eventually(t, "S3 is removed", func() bool {
			_, _ = g.runCommand(io.Discard, fmt.Sprint("ctl transfer 1 --region ", r.Region.GetId()))
			_, _ = g.runCommand(io.Discard, fmt.Sprint("ctl peer remove 3 --region ", r.Region.GetId()))
			status, err := g.client.Status(within(t), r.Region.GetId())
			return err == nil && memberOn(status.GetDetail().GetRegion(), 3) == nil
		})
	}
	g.fill(regions, values, valueBytes, true)
	g.link.Set(20e6, 100*time.Millisecond)
	defer g.keepWriting()()
	began, midway := time.Now(), false
	out := g.mustPrint("ctl replace 2 --with 3 --json --timeout 1m", 0, `{"replaced":2,"with":3,"moved":8}`)
	t.Logf("after %v:\n%s", time.Since(began), out)
	var last struct{ BytesDone, BytesLeft int }
	for line := range strings.Lines(out) {
		must(t, json.Unmarshal([]byte(line), &last))
		midway = midway || last.BytesDone > 0 && last.BytesLeft > 0
	}
	if all := regions * values * valueBytes; !midway || last.BytesLeft != 0 || last.BytesDone < all || last.BytesDone > all*11/10 {
		t.Errorf("the bytes do not count up to %d", all)
	}
	g.link.Set(0, 0)
	g.mustHaveOnS3()
}

func TestExportAndImportCrossASlowLinkOnce(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("the link takes long: make torture runs this test")
	}
	t.Parallel()
	g := startSlowCluster(t, 1)
	g.mustPrint("ctl ok-to-stop 1 --timeout 1m", 0, "")
	for _, line := range []string{"transfer 3", "peer remove 1", "peer remove 2"} {
		g.mustPrint("ctl --timeout 1m "+line, 0, "")
	}
	g.fill(1, 100, 10_000, false)
	mustPut(t, g.client, "large", strings.Repeat("x", 1<<20))
	g.link.Set(2e6, 100*time.Millisecond)
	file := filepath.Join(g.Dir, "backup.gz")
	for _, command := range []string{"export", "import --overwrite"} {
		before := g.link.Bytes()
		g.mustPrint("ctl "+command+" "+file, 0, "ported 101 keys")
		if sent := g.link.Bytes() - before; sent > 2_400_000 {
			t.Errorf("%s: %d bytes were sent for 2 MB", command, sent)
		}
	}
}

func TestAnExportOfSmallValuesFinishesOnAVerySlowLink(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("the link takes long: make torture runs this test")
	}
	t.Parallel()
	const values, valueBytes = 3000, 1000
	g := startSlowCluster(t, 1)
	g.mustPrint("ctl ok-to-stop 1 --timeout 1m", 0, "")
	for _, line := range []string{"transfer 3", "peer remove 1", "peer remove 2"} {
		g.mustPrint("ctl --timeout 1m "+line, 0, "")
	}
	g.fill(1, values, valueBytes, false)
	g.link.Set(8*100_000, 20*time.Millisecond)
	before, began := g.link.Bytes(), time.Now()
	g.mustPrint("ctl export "+filepath.Join(g.Dir, "backup.gz"), 0, fmt.Sprintf("exported %d keys", values))
	t.Logf("it took %v", time.Since(began).Round(time.Second))
	if sent := g.link.Bytes() - before; sent > values*valueBytes*12/10 {
		t.Errorf("%d bytes were sent for 3 MB", sent)
	}
}
