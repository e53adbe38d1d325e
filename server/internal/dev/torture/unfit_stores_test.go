//go:build unix

package torture

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/cluster"
)

// These tests are about stores that run, but cannot do their job. Those with full disks are in full_disks_test.go.

func TestACutLinkBetweenTheFollowersMakesTheLeaderIndispensable(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g, x := startWithLinkProxy(t)
	ctl := "ctl --endpoints " + strings.Join(x.endpoints(), ",")
	c := open(t, x.endpoints())
	mustPut(t, c, "a", "1")
	g.awaitPrint(ctl+" ok-to-stop 1", 0, "can be stopped")
	g.awaitPrint(ctl+" transfer 1", 0, "")
	x.setFault(link{2, 3}, linkFault{kind: cut})
	// The results hold while S1 leads. A busy machine may cause an election, so each look first gives S1 the leadership.
	awaitUnderS1 := func(command string, wantCode int, part string) {
		t.Helper()
		eventually(t, fmt.Sprintf("%s ends with code %d and %q", command, wantCode, part), func() bool {
			if code, _ := g.runCommand(io.Discard, ctl+" transfer 1"); code != 0 {
				return false
			}
			var out strings.Builder
			code, stderr := g.runCommand(&out, ctl+" "+command)
			return code == wantCode && strings.Contains(out.String()+stderr, part)
		})
	}
	awaitUnderS1("health", 0, "S2 cannot reach S3; check the network between them")
	awaitUnderS1("ok-to-stop 1 --timeout 2s", exitFailed, "region 1 needs it for a majority, because S2 cannot reach S3")
	awaitUnderS1("ok-to-stop 3 --timeout 2s", 0, "can be stopped")
	mustPut(t, c, "a", "2")
	x.heal()
	g.awaitPrint(ctl+" status", 0, "the cluster is healthy")
	g.awaitPrint(ctl+" ok-to-stop 1", 0, "can be stopped")
}

// shortenCertificate lets the certificate that `raftplay cert issue` has written under a name end soon.
func shortenCertificate(t *testing.T, dir, name string, left time.Duration) {
	load := func(name string) tls.Certificate {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key"))
		must(t, err)
		return pair
	}
	authority, own := load("ca"), load(name).Leaf
	own.NotAfter = time.Now().Add(left)
	der, err := x509.CreateCertificate(rand.Reader, own, authority.Leaf, own.PublicKey, authority.PrivateKey)
	must(t, err)
	next := filepath.Join(dir, "next.pem")
	must(t, os.WriteFile(next, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	must(t, os.Rename(next, filepath.Join(dir, name+".pem")))
}

func TestALeaderWhoseCertificateExpiresHandsOver(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g, dir, web := newProcessCluster(t, 3), t.TempDir(), freeAddresses(t, 3)
	flags := func(name string) []string {
		return []string{"--tls-ca", dir + "/ca.pem", "--tls-cert", dir + "/" + name + ".pem", "--tls-key", dir + "/" + name + ".key"}
	}
	mustRun(t, "cert", "authority", dir)
	mustRun(t, "cert", "issue", dir, "admin")
	for id, address := range g.Peers {
		host, _, _ := net.SplitHostPort(address)
		mustRun(t, "cert", "issue", dir, fmt.Sprint("store", id), "--host", host)
	}
	g.Args = func(id uint64) []string { return append(flags(fmt.Sprint("store", id)), "--http", web[id]) }
	g.startAll()
	ctl := "ctl " + strings.Join(flags("admin"), " ")
	g.awaitPrint(ctl+" ok-to-stop 1", 0, "can be stopped")
	g.awaitPrint(ctl+" transfer 1", 0, "")

	// One that has expired already is not loaded, which happens on a busy machine.
	eventually(t, "S1 has a certificate that ends", func() bool {
		const left = 2 * time.Second
		shortenCertificate(t, dir, "store1", left)
		time.Sleep(left)
		var out strings.Builder
		g.runCommand(&out, ctl+" health")
		return strings.Contains(out.String(), "the certificate of S1 has expired")
	})
	g.awaitPrint(ctl+" put a 1", 0, "ok")
	g.awaitPrint(ctl+" health", 0, "the certificate of S1 has expired, so nobody can connect to it; renew it")
	g.awaitPrint(ctl+" ok-to-stop 2 --timeout 2s", exitFailed, "because the certificate of S1 has expired")
	ready, err := http.Get("http://" + web[1] + "/readyz")
	must(t, err)
	defer ready.Body.Close()
	if ready.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("/readyz has the status %s", ready.Status)
	}

	shortenCertificate(t, dir, "store1", 1000*24*time.Hour)
	g.awaitPrint(ctl+" status", 0, "the cluster is healthy")
}

func TestASlowDiskGetsNoLeadersFromABalance(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("a disk takes 10 s to count as slow: make torture runs this test")
	}
	t.Parallel()
	const regions, slowSync = 6, 120 * time.Millisecond
	g := newProcessCluster(t, 3)
	for _, id := range []uint64{2, 3} {
		_, err := g.Launch(id)
		must(t, err)
	}
	var isSlow atomic.Bool
	fs := errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if isSlow.Load() && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
			time.Sleep(slowSync)
		}
		return nil
	}))
	s1, err := cluster.Open(cluster.Config{StoreID: 1, Peers: g.Peers, DataDir: g.DataDir(1), FS: fs, Timing: cluster.Timing{BaseTick: 20 * time.Millisecond}})
	must(t, err)
	defer s1.Kill()
	c := open(t, g.Endpoints())
	for r := 1; r < regions; r++ {
		mustSplit(t, c, fmt.Sprint(r))
	}
	ledByS1 := func() uint32 {
		stats, err := c.StoreStats(within(t), 1)
		must(t, err)
		return stats.GetLeaders()
	}
	var last atomic.Pointer[sessionpb.BalanceProgress]
	var balancing sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer balancing.Wait()
	defer stop()
	balancing.Go(func() {
		if err := c.Balance(ctx, &sessionpb.Balance{Keep: true}, last.Store); err != nil {
			t.Error(err)
		}
	})
	eventually(t, "S1 has its share of the leaders", func() bool { return ledByS1() == regions/3 })

	isSlow.Store(true)
	eventually(t, "the balance has come to rest without leaders on S1", func() bool {
		mustPut(t, c, "0", "1")
		p := last.Load()
		return p.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_WATCHING && strings.Contains(p.String(), "the disk of S1 is slow") && ledByS1() == 0
	})
	g.awaitPrint("ctl health", 0, "S1: the disk is slow")

	isSlow.Store(false)
	eventually(t, "S1 has its share again", func() bool { return ledByS1() == regions/3 })
}

func TestARetiredStoreThatIsSilentIsNotAwaitedAndATimeoutIsCalledOne(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	g.join(4)
	eventually(t, "S4 answers", func() bool { return storesOf(t, c)[4] != "" })
	must(t, g.freeze(4))
	g.awaitPrint("ctl status --timeout 2s", 0, "the cluster is healthy")

	// The client reaches a follower, which cannot tell what has become of the others.
	leader := leaderOf(t, c)
	must(t, g.freeze(leader))
	must(t, g.freeze(leader%3+1))
	g.awaitPrint("ctl health --timeout 1s", exitFailed, "region 1 is in an unknown state: no leader answered before the timeout")
	g.awaitPrint("ctl ok-to-stop 4 --timeout 1s", exitFailed, "do not stop S4")
}

func TestACopyAtAnotherAddressDoesNotLeadClientsToItsOriginal(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	mustPut(t, c, "city", "Oslo")
	backup := g.copyStore(1)
	must(t, backup.Start(1))
	for range 3 {
		g.awaitPrint("ctl put city Kyoto --endpoints "+backup.Peers[1], exitFailed, "the other stores refuse S1 at "+backup.Peers[1])
	}
	mustGet(t, c, "city", "Oslo")
}

func TestTheAdviceForArchivesFromDifferentTimesWorks(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	archives := t.TempDir()
	archive := func(id uint64) string { return filepath.Join(archives, fmt.Sprint(id)) }
	for _, id := range g.Peers.IDs() {
		mustPut(t, c, "archived", fmt.Sprint(id))
		awaitValue(t, c, id, "archived", fmt.Sprint(id))
		must(t, g.stop(id))
		must(t, os.CopyFS(archive(id), os.DirFS(g.DataDir(id))))
		must(t, g.Start(id))
		g.awaitPrint(fmt.Sprint("ctl ok-to-stop ", id%3+1), 0, "can be stopped")
	}
	must(t, g.Each(g.Peers.IDs(), g.stop))
	for _, id := range g.Peers.IDs() {
		must(t, os.RemoveAll(g.DataDir(id)))
		must(t, os.Rename(archive(id), g.DataDir(id)))
	}
	g.startAll()
	g.awaitPrint("ctl health", exitFailed, "2 of 3 voters are refused (S1, S2); start them with their latest data folders, or if those are lost, "+
		"stop all stores and run `raftplay recover` on one that is not refused")

	// It also works while the refused stores run.
	must(t, g.stop(3))
	output := mustRun(t, "recover", "--data-dir", g.DataDir(3), "--peers", g.Peers.String(), "--confirm-store", "3")
	if !strings.Contains(output, "is running, but is refused") {
		t.Errorf("recover says:\n%s", output)
	}
	must(t, g.Each([]uint64{1, 2}, g.stop))
	must(t, g.Start(3))
	mustGet(t, open(t, []string{g.Peers[3]}), "archived", "3")
}
