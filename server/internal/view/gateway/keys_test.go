package gateway

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/client"
)

// getKeys returns the reply to a query.
func (w *testViewer) getKeys(query *sessionpb.GetKeys) *sessionpb.Reply {
	w.t.Helper()
	id := uint64(len(w.replies) + 1)
	w.request(&sessionpb.Command{Id: id, Command: &sessionpb.Command_GetKeys{GetKeys: query}})
	w.until("a page of keys", func() bool { return w.replies[id] != nil })
	return w.replies[id]
}

// keyPages follows the pages of a prefix to their end.
func (w *testViewer) keyPages(prefix string, keysMax uint32) (pages []*sessionpb.KeyPage) {
	w.t.Helper()
	for from := []byte(nil); len(pages) == 0 || len(from) > 0; {
		reply := w.getKeys(&sessionpb.GetKeys{Prefix: []byte(prefix), FromKey: from, KeysMax: keysMax, ValueBytesMax: 4})
		if reply.GetFailure() != "" {
			w.t.Fatal(reply.GetFailure())
		}
		pages = append(pages, reply.GetKeys())
		from = reply.GetKeys().GetNextKey()
	}
	return pages
}

// describeKeyPages returns "key#region" for each row of each page.
func describeKeyPages(pages []*sessionpb.KeyPage) (described []string) {
	for _, page := range pages {
		var rows []string
		for _, row := range page.GetRows() {
			rows = append(rows, fmt.Sprintf("%s#%d", row.GetKey(), row.GetRegionId()))
		}
		described = append(described, strings.Join(rows, " "))
	}
	return described
}

func putKeys(t *testing.T, cl *client.Client, value []byte, keys ...string) {
	t.Helper()
	for _, key := range keys {
		if err := cl.Put(t.Context(), []byte(key), value); err != nil {
			t.Fatal(err)
		}
	}
}

// splitRegionAt returns the id of the new region.
func splitRegionAt(t *testing.T, cl *client.Client, key string) uint64 {
	t.Helper()
	_, right, err := cl.Split(t.Context(), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	return right.GetId()
}

func TestAViewerPagesThroughTheKeysOfAllRegions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startLiveStores(t)
		g, _ := c.open()
		v := attach(t, g, viewer, nil)
		v.until("a leader", func() bool { return v.leader(1) != 0 })
		// The gateway's own client does not learn of these splits.
		_, other := c.open()
		putKeys(t, other, []byte("\x00\xff"), "a", "b1", "b2", "b\xff", "b\xff\x00", "c", "\xff")
		middle := splitRegionAt(t, other, "b2")
		splitRegionAt(t, other, "b3")
		last := splitRegionAt(t, other, "b4")
		for prefix, want := range map[string][]string{
			"":      {"a#1 b1#1 b2#M", "b\xff#L b\xff\x00#L c#L", "\xff#L"},
			"b":     {"b1#1 b2#M b\xff#L", "b\xff\x00#L"},
			"b\xff": {"b\xff#L b\xff\x00#L"},
			"\xff":  {"\xff#L"},
			"b3":    {""},
		} {
			for i := range want {
				want[i] = strings.NewReplacer("M", fmt.Sprint(middle), "L", fmt.Sprint(last)).Replace(want[i])
			}
			if got := describeKeyPages(v.keyPages(prefix, 3)); !slices.Equal(got, want) {
				t.Errorf("the prefix %q has the pages %q, want %q", prefix, got, want)
			}
		}
		if value := v.keyPages("a", 1)[0].GetRows()[0].GetValue(); string(value) != "\x00\xff" {
			t.Errorf("the value is %q", value)
		}
	})
}

func TestTheScansOfAPageAreNotTheUsersCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := startLiveStores(t).open()
		v := attach(t, g, operator, nil)
		v.until("a leader", func() bool { return v.leader(1) != 0 })
		commands := []*sessionpb.Command{{Id: 1, Command: &sessionpb.Command_GetKeys{GetKeys: &sessionpb.GetKeys{KeysMax: 1}}}}
		var scan *sessionpb.Operation
		for end := time.Now().Add(time.Minute); scan == nil && time.Now().Before(end); commands = nil {
			for _, e := range v.request(commands...).GetEvents() {
				scan = cmp.Or(scan, e.GetOperationStarted().GetOperation())
			}
		}
		if scan.GetWorkloadClient() == 0 {
			t.Errorf("the scan is %v", scan)
		}
	})
}

func TestLargeValuesAreCutAndEndAPageEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, cl := startLiveStores(t).open()
		// A scan must continue after the longest keys, to which no byte can be added.
		var keys []string
		for i := range 10 {
			keys = append(keys, strings.Repeat(fmt.Sprint(i), 4<<10))
		}
		putKeys(t, cl, bytes.Repeat([]byte("x"), 1<<20), keys...)
		pages := attach(t, g, viewer, nil).keyPages("", 100)
		var listed []string
		for _, page := range pages {
			for _, row := range page.GetRows() {
				listed = append(listed, string(row.GetKey()))
				if string(row.GetValue()) != "xxxx" || row.GetValueSizeBytes() != 1<<20 {
					t.Errorf("a row has %d of %d bytes", len(row.GetValue()), row.GetValueSizeBytes())
				}
			}
		}
		if len(pages) != 2 || !slices.Equal(listed, keys) {
			t.Errorf("%d pages have %d keys", len(pages), len(listed))
		}
	})
}

func TestARegionWithoutALeaderIsReportedSoonAndCanBeSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startLiveStores(t)
		g, cl := c.open()
		putKeys(t, cl, []byte("v"), "a", "z")
		right := splitRegionAt(t, cl, "m")
		v := attach(t, g, viewer, nil)
		v.until("a leader", func() bool { return v.leader(right) != 0 })
		for _, down := range [][]uint64{{1, 2}, {3}} {
			for _, id := range down {
				c.stop(id)
			}
			began := time.Now()
			pages := v.keyPages("", 10)
			if waited := time.Since(began); len(pages) != 2 || waited > 2*keyScanWait+time.Second {
				t.Fatalf("after %v, the pages are %v", waited, pages)
			}
			for i, id := range []uint64{1, right} {
				t.Log(pages[i].GetProblem())
				if !strings.HasPrefix(pages[i].GetProblem(), fmt.Sprintf("region %d ", id)) || len(pages[i].GetRows()) > 0 {
					t.Errorf("page %d is %v", i+1, pages[i])
				}
			}
		}
	})
}

func TestOnlyThoseWhoMayReadGetKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startLiveStores(t)
		g, cl := c.open()
		putKeys(t, cl, []byte("v"), "a")
		foreign, _ := c.openWith(Config{Hidden: "its keys are not known"})
		student, err := g.Watch(&sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion})
		if err != nil {
			t.Fatal(err)
		}
		for _, each := range []struct {
			who     string
			v       *testViewer
			failure string
		}{
			{"an operator", attach(t, g, operator, nil), ""},
			{"a viewer", attach(t, g, viewer, nil), ""},
			{"a student", &testViewer{t: t, s: student, replies: map[uint64]*sessionpb.Reply{}}, "you can only watch this cluster"},
			{"an operator of another program", attach(t, foreign, operator, nil), "the keys of this cluster cannot be listed"},
		} {
			reply := each.v.getKeys(&sessionpb.GetKeys{KeysMax: 1})
			isOffered := slices.Contains(each.v.hello.GetCapabilities(), sessionpb.Capability_CAPABILITY_GET_KEYS)
			offersRead := slices.Contains(each.v.hello.GetCapabilities(), sessionpb.Capability_CAPABILITY_READ)
			if offersRead != (each.who == "a viewer") { // An operator's PROPOSE includes it.
				t.Errorf("%s has the capabilities %v", each.who, each.v.hello.GetCapabilities())
			}
			hasKeys := len(reply.GetKeys().GetRows()) > 0
			if mayRead := each.failure == ""; reply.GetFailure() != each.failure || isOffered != mayRead || hasKeys != mayRead {
				t.Errorf("%s gets %v, with the capabilities %v", each.who, reply, each.v.hello.GetCapabilities())
			}
		}
	})
}

func TestAListedValueIsDeletedOnlyIfItIsUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, cl := startLiveStores(t).open()
		v := attach(t, g, operator, nil)
		wantDeletion := func(row *sessionpb.KeyRow, failure string, remains bool) {
			t.Helper()
			deletion := &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: row.GetKey()}}
			propose := &sessionpb.Propose{
				Request:     &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{{Request: deletion}}},
				IfUnchanged: &sessionpb.ListedValue{Key: row.GetKey(), ValueDigest: row.GetValueDigest()},
			}
			id := uint64(len(v.replies) + 1)
			v.request(actCommand(id, &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: propose}}))
			v.until("the reply", func() bool { return v.replies[id] != nil })
			_, found, err := cl.Get(t.Context(), row.GetKey(), 0)
			if got := v.replies[id].GetFailure(); got != failure || found != remains || err != nil {
				t.Errorf("the failure is %q, want %q; the key remains: %v, %v", got, failure, found, err)
			}
		}
		value := make([]byte, sizes.ValueBytesMax)
		changed := bytes.Clone(value)
		changed[len(changed)-1]++
		keys := []string{"k", "k\x00", strings.Repeat("\xff", sizes.KeyBytesMax)}
		putKeys(t, cl, value, keys...)
		rows := v.keyPages("", 10)[0].GetRows()
		for i, key := range keys {
			putKeys(t, cl, changed, key)
			wantDeletion(rows[i], "the value has changed since it was listed", true)
			putKeys(t, cl, value, key)
			wantDeletion(rows[i], "", false)
			wantDeletion(rows[i], "the key has been deleted since it was listed", false)
		}
	})
}
