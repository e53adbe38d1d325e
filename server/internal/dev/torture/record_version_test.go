//go:build unix

package torture

import (
	"archive/zip"
	"bufio"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
)

var (
	recordFlag   = flag.String("record", "", "`program` of an earlier version, for TestRecordAnEarlierVersion; see testdata/README.md")
	recordFolder = flag.String("record-to", "", "`folder` for what -record writes")
)

// stopClock are arguments of a store that only reacts to messages and commands.
var stopClock = []string{"--tick", "10s"}

// TestRecordAnEarlierVersion writes the test data of a version: folders of its stores, and recordings of their connections.
func TestRecordAnEarlierVersion(t *testing.T) {
	skip.Long(t)
	if *recordFlag == "" {
		t.Skip("this writes test data; see testdata/README.md")
	}
	r := &callRecorder{}
	dir := *recordFolder
	must(t, os.MkdirAll(dir, 0o755))
	g := newProcessCluster(t, 3)
	g.Program = *recordFlag
	listen := freeAddresses(t, 3)
	for id := range g.Peers {
		g.Peers[id] = r.proxy(t, id, listen[id])
	}
	args := func(withoutClock ...uint64) func(uint64) []string {
		return func(id uint64) []string {
			if slices.Contains(withoutClock, id) {
				return append([]string{"--listen", listen[id]}, stopClock...)
			}
			return []string{"--listen", listen[id]}
		}
	}
	save := func(name string, messages []recordedMessage, want func(recordedMessage) bool) {
		messages = slices.DeleteFunc(slices.Clone(messages), func(m recordedMessage) bool { return !want(m) })
		writeRecording(t, filepath.Join(dir, name), messages)
		t.Logf("%s has %d messages", name, len(messages))
	}
	isWatch := func(m recordedMessage) bool { return strings.Contains(m.Method, "WatchService") }

	g.Args = args()
	g.fillFolders(t)
	written := g.Dir
	archive(t, filepath.Join(dir, "folders.zip"), written)

	t.Log("what the stores find in their folders")
	g.Dir = filepath.Join(written, "copy")
	must(t, os.CopyFS(g.Dir, openZip(t, filepath.Join(dir, "folders.zip"))))
	g.Args = args(1, 2, 3)
	g.startAll()
	r.take()
	g.view(t)()
	save("opened.gz", r.take(), isWatch)
	must(t, g.Each(g.Peers.IDs(), g.kill))

	t.Log("the stores continue")
	g.Dir, g.Args = written, args(3)
	r.take()
	g.startAll()
	leave := g.view(t)
	c := open(t, g.Endpoints())
	regions, err := c.Regions(within(t))
	must(t, err)
	for _, r := range regions {
		g.ctl(t, 0, "transfer", "1", "--region", fmt.Sprint(r.Region.GetId()))
	}
	awaitValue(t, c, 3, "key09", "last")
	awaitValue(t, c, 3, "key19", "last")
	must(t, c.Close())

	first := r.begin()
	for _, command := range []struct {
		text string
		code int
	}{
		{"put key05 changed", 0},
		{"put key05 twice --if changed", 0},
		{"put key05 never --if changed", 1},
		{"put new value --if-absent", 0},
		{"get key05", 0},
		{"get key05 --read log", 0},
		{"get nothing", 1},
		{"delete key06", 0},
		{"seek key06", 0},
		{"scan key", 0},
		{"scan --reverse --limit 3", 0},
		{fmt.Sprintf("peer add 3 --region %d", regions[1].Region.GetId()), 0},
		{fmt.Sprintf("compact --region %d", regions[0].Region.GetId()), 0},
		{"status", 0},
		{"split key05", 0}, // no later command is about the new region, because its id may differ in a replay
		{"put key00 last", 0},
	} {
		g.ctl(t, command.code, strings.Fields(command.text)...)
	}
	last := r.begin()

	c = open(t, g.Endpoints())
	awaitValue(t, c, 3, "key00", "last")
	must(t, c.Close())
	leave()
	before := r.begin()
	g.view(t)() // the last state of S3
	all := r.take()
	save("client.gz", all, func(m recordedMessage) bool {
		return strings.Contains(m.Method, "CommandService") && first < m.Call && m.Call < last
	})
	save("watch.gz", all, func(m recordedMessage) bool { return isWatch(m) && m.Call < before })
	save("stores.gz", all, func(m recordedMessage) bool {
		isBetweenStores := strings.Contains(m.Method, "PeerService") || strings.Contains(m.Method, "LinkService")
		return isBetweenStores || isWatch(m) && m.Call > before && m.Store == 3
	})
}

// fillFolders starts the stores, fills their folders and ends them. Three regions begin at "", key10 and key20. S3 lacks the latest entries
// of the first two, which the others have compacted. In the second one it is a learner, and from the third one it was removed. The third
// region has a joint configuration.
func (g *processCluster) fillFolders(t *testing.T) {
	g.startAll()
	c := open(t, g.Endpoints())
	for n := range 30 {
		mustPut(t, c, fmt.Sprintf("key%02d", n), fmt.Sprint("value ", n))
	}
	var ids []uint64
	for _, key := range []string{"key10", "key20"} {
		left, right, err := c.Split(within(t), []byte(key))
		must(t, err)
		ids = append(ids, left.GetId(), right.GetId())
	}
	first, second, third := ids[0], ids[1], ids[3]
	change := func(id uint64, transition raftcmdpb.ConfTransition, kind raftcmdpb.PeerChangeType, store uint64) {
		_, err := c.ChangePeers(within(t), id, &raftcmdpb.ChangePeersRequest{
			Transition: transition, Changes: []*raftcmdpb.PeerChange{{Type: kind, Peer: &metapb.Peer{StoreId: store}}}})
		must(t, err)
	}
	for _, id := range []uint64{first, second, third} {
		g.ctl(t, 0, "transfer", "1", "--region", fmt.Sprint(id))
	}
	change(second, 0, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, 3)
	awaitRegions := func(n uint32) {
		eventually(t, fmt.Sprintf("S3 has %d regions", n), func() bool {
			stats, err := c.StoreStats(within(t), 3)
			return err == nil && stats.GetRegions() == n
		})
	}
	awaitRegions(3)
	change(third, 0, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, 3)
	awaitRegions(2)
	mustPut(t, c, "key00", "synced") // and with it, on S3, what it had written before
	awaitValue(t, c, 3, "key00", "synced")
	change(third, raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, 2)
	for _, value := range []string{"snapshot", "last"} {
		must(t, g.kill(3))
		for _, key := range []string{"key09", "key19", "key29"} {
			mustPut(t, c, key, value)
		}
		if value == "last" { // S3 needs a snapshot of two chunks
			mustPut(t, c, "big1", strings.Repeat(".", 600_000))
			mustPut(t, c, "big2", strings.Repeat(".", 600_000))
		}
		for _, id := range []uint64{first, second} {
			_, err := c.CompactLog(within(t), id, 0)
			must(t, err)
		}
		if value == "snapshot" {
			must(t, g.Start(3))
			awaitValue(t, c, 3, "key09", value)
			awaitValue(t, c, 3, "key19", value)
		}
	}
	_, err := c.Delete(within(t), []byte("key01"))
	must(t, err)
	// Another client's commands, so that the deletion has been applied on every disk, and remains the last command of its client.
	other := open(t, g.Endpoints())
	mustPut(t, other, "key02", "after the deletion")
	mustPut(t, other, "key02", "after the deletion")
	must(t, g.stop(2))
	must(t, g.kill(1))
	for id := range g.Peers {
		must(t, os.Remove(g.Log(id)))
	}
}

// ctl runs `raftplay ctl` of the cluster's version.
func (g *processCluster) ctl(t *testing.T, wantCode int, args ...string) {
	t.Helper()
	command := exec.Command(g.Program, append(append([]string{"ctl"}, args...), "--endpoints", strings.Join(g.Endpoints(), ","))...)
	output, err := command.CombinedOutput()
	if command.ProcessState == nil || command.ProcessState.ExitCode() != wantCode {
		t.Fatalf("ctl %q: %v, %s", args, err, output)
	}
	t.Logf("ctl %s: %s", strings.Join(args, " "), output)
}

// view starts `raftplay serve` of the cluster's version with a viewer, and waits until it has the state of all stores. When the viewer
// leaves, it requests that state once more.
func (g *processCluster) view(t *testing.T) (leave func()) {
	t.Helper()
	command := exec.Command(g.Program, "serve", "--listen", "127.0.0.1:0", "--attach", strings.Join(g.Endpoints(), ","))
	stdout, err := command.StdoutPipe()
	must(t, err)
	must(t, command.Start())
	t.Cleanup(func() { _ = command.Process.Kill() })
	address := ""
	for lines := bufio.NewScanner(stdout); address == "" && lines.Scan(); {
		_, address, _ = strings.Cut(lines.Text(), "http://")
	}
	dialer := websocket.Dialer{Subprotocols: []string{"raftplay.v1"}}
	conn, _, err := dialer.Dial("ws://"+strings.TrimSpace(address)+"api/live", nil)
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	getKeyframe := &sessionpb.Request{
		Commands: []*sessionpb.Command{{Id: 1, Command: &sessionpb.Command_GetKeyframe{}}},
	}
	awaitKeyframe := func(request *sessionpb.Request) {
		for {
			data, err := proto.Marshal(request)
			must(t, err)
			must(t, conn.WriteMessage(websocket.BinaryMessage, data))
			_, data, err = conn.ReadMessage()
			must(t, err)
			// A keyframe also lists a store that has not answered yet, as down.
			stores := decode[sessionpb.Frame](t, data).GetKeyframe().GetStores()
			isDown := func(s *sessionpb.StoreState) bool { return !s.GetUp() }
			if len(stores) == len(g.Peers) && !slices.ContainsFunc(stores, isDown) {
				return
			}
			request = &sessionpb.Request{}
			if len(stores) > 0 {
				request = getKeyframe
			}
		}
	}
	awaitKeyframe(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1}})
	return func() {
		awaitKeyframe(getKeyframe)
		_ = command.Process.Kill()
		_ = command.Wait()
	}
}

// archive writes the stores' folders to a file.
func archive(t *testing.T, name, dir string) {
	t.Helper()
	file, err := os.Create(name)
	must(t, err)
	w := zip.NewWriter(file)
	must(t, w.AddFS(os.DirFS(dir)))
	must(t, errors.Join(w.Close(), file.Close()))
}
