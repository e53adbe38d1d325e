package session

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func getKeys(query *sessionpb.GetKeys) *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_GetKeys{GetKeys: query}}
}

func (v *viewer) firstKeys() *sessionpb.KeyPage {
	v.t.Helper()
	return v.must(getKeys(&sessionpb.GetKeys{KeysMax: 100, ValueBytesMax: 8})).GetKeys()
}

// rowsOf returns "key=value#region" for each row.
func rowsOf(page *sessionpb.KeyPage) string {
	var rows []string
	for _, row := range page.GetRows() {
		rows = append(rows, fmt.Sprintf("%s=%s#%d", row.GetKey(), row.GetValue(), row.GetRegionId()))
	}
	return strings.Join(rows, " ")
}

// pagesOf follows the pages of a prefix to their end.
func (v *viewer) pagesOf(prefix string, keysMax uint32) (pages []string) {
	v.t.Helper()
	query := &sessionpb.GetKeys{Prefix: []byte(prefix), KeysMax: keysMax, ValueBytesMax: 8}
	for {
		page := v.must(getKeys(query)).GetKeys()
		pages = append(pages, rowsOf(page))
		if len(page.GetNextKey()) == 0 {
			return pages
		}
		query.FromKey = page.GetNextKey()
	}
}

// complete carries out an action, and lets enough time pass for all stores to apply it.
func (v *viewer) complete(c *sessionpb.Command) {
	v.t.Helper()
	v.must(c)
	v.must(stepTo(v.status.GetNowMicros() + 1_000_000))
}

// splitKeysAt splits a region, and waits until both halves have leaders.
func (v *viewer) splitKeysAt(key string) {
	v.t.Helper()
	admin := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte(key)}}}
	propose := &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{Admin: admin}, Retry: true}
	v.complete(act(&sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: propose}}))
	v.must(stepTo(v.status.GetNowMicros() + 3_000_000))
}

func TestPagesOfKeysContinueAcrossRegionsAndKeepToTheirPrefix(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	for _, key := range []string{"a", "b1", "b2", "b3", "b\xff", "b\xff\x00", "c", "城市", "\xff\xff"} {
		v.complete(put(leader, key, "v"))
	}
	for _, key := range []string{"b2", "b4", "b5"} {
		v.splitKeysAt(key)
	}
	for _, c := range []struct {
		prefix  string
		keysMax uint32
		want    []string
	}{
		{"", 4, []string{"a=v#1 b1=v#1 b2=v#2 b3=v#2", "b\xff=v#4 b\xff\x00=v#4 c=v#4 城市=v#4", "\xff\xff=v#4"}},
		{"b", 1, []string{"b1=v#1", "b2=v#2", "b3=v#2", "b\xff=v#4", "b\xff\x00=v#4"}},
		{"b", 5, []string{"b1=v#1 b2=v#2 b3=v#2 b\xff=v#4 b\xff\x00=v#4"}},
		{"b\xff", 9, []string{"b\xff=v#4 b\xff\x00=v#4"}},
		{"\xff", 9, []string{"\xff\xff=v#4"}},
		{"城", 9, []string{"城市=v#4"}},
		{"b4", 9, []string{""}},
	} {
		if got := v.pagesOf(c.prefix, c.keysMax); !slices.Equal(got, c.want) {
			t.Errorf("the prefix %q has the pages %q, want %q", c.prefix, got, c.want)
		}
	}
}

func TestAPageOfKeysIsBoundedInBytes(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	for i := range 5 {
		v.complete(put(leader, fmt.Sprint(i), strings.Repeat("x", 70_000)))
	}
	page := v.must(getKeys(&sessionpb.GetKeys{KeysMax: 100, ValueBytesMax: 64 << 10})).GetKeys()
	if len(page.GetRows()) != 3 || string(page.GetNextKey()) != "3" {
		t.Fatalf("the page has %d rows, and the next begins at %q", len(page.GetRows()), page.GetNextKey())
	}
	if row := page.GetRows()[0]; len(row.GetValue()) != 64<<10 || row.GetValueSizeBytes() != 70_000 {
		t.Errorf("a row has %d of %d bytes", len(row.GetValue()), row.GetValueSizeBytes())
	}
}

func TestAQueryForKeysPastALimitIsRefused(t *testing.T) {
	v := newViewer(t)
	for want, query := range map[string]*sessionpb.GetKeys{
		"a page has 1 to 100 keys, not 0":                      nil,
		"a page has 1 to 100 keys, not 101":                    {KeysMax: 101},
		"a page has at most 65536 bytes of a value, not 65537": {KeysMax: 1, ValueBytesMax: 65_537},
		"the key has 4097 bytes; the limit is 4096":            {KeysMax: 1, Prefix: make([]byte, 4_097)},
	} {
		if got := v.try(getKeys(query)).GetFailure(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLookingAtKeysDoesNotChangeTheRun(t *testing.T) {
	play := func(look func(*viewer)) *viewer {
		v := newViewer(t)
		leader := v.elect()
		v.complete(put(leader, "city", "Kyoto"))
		v.must(crash(leader))
		for range 300 {
			look(v)
			v.must(step(sessionpb.StepUnit_STEP_UNIT_EVENT, 0))
		}
		v.must(seek(v.status.GetSeq() - 100))
		look(v)
		return v
	}
	unseen := play(func(*viewer) {})
	seen := play(func(v *viewer) {
		before := v.status
		v.firstKeys()
		if !proto.Equal(v.status, before) || len(v.frame.GetEvents()) > 0 || v.frame.GetBranchList() != nil {
			t.Fatalf("the status was %v, and the frame is %v", before, v.frame)
		}
	})
	if seen.hash() != unseen.hash() || !proto.Equal(seen.run(), unseen.run()) {
		t.Errorf("the run is %v, want %v", seen.run(), unseen.run())
	}
}

func TestKeysAreThoseOfTheShownInstant(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	v.complete(put(leader, "city", "Kyoto"))
	earlier := v.status.GetSeq()
	v.complete(put(leader, "city", "Oslo"))
	v.must(seek(earlier))
	if page := v.firstKeys(); rowsOf(page) != "city=Kyoto#1" || page.GetSeq() != earlier {
		t.Errorf("after event %d, the page is %v", earlier, page)
	}
}

func TestAPageOfKeysNamesTheReplicaThatWasRead(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	expect := func(when string, want *sessionpb.KeyReplica) {
		t.Helper()
		page := v.firstKeys()
		if rowsOf(page) != "city=Kyoto#1" || len(page.GetReplicas()) != 1 || !proto.Equal(page.GetReplicas()[0], want) {
			t.Errorf("%s, the page is %v, want the replica %v", when, page, want)
		}
	}
	if leader != 2 {
		t.Fatalf("S%d leads the default run", leader)
	}
	v.must(crash(1))
	v.complete(put(leader, "city", "Kyoto"))
	expect("with a leader", &sessionpb.KeyReplica{RegionId: 1, StoreId: 2, LeaderStore: 2})
	v.must(crash(2))
	expect("without a leader", &sessionpb.KeyReplica{RegionId: 1, StoreId: 3})
	for id := uint64(3); id <= 5; id++ {
		v.must(crash(id))
	}
	if replica := v.firstKeys().GetReplicas()[0]; !replica.GetIsDown() || replica.GetLeaderStore() != 0 {
		t.Errorf("with all stores down, the replica is %v", replica)
	}
}

func TestKeysWhoseDisksAreAllLostAreReportedAsUnreadable(t *testing.T) {
	v := newViewer(t)
	v.complete(put(v.elect(), "city", "Kyoto"))
	for id := uint64(1); id <= 5; id++ {
		v.must(crash(id))
		v.must(act(&sessionpb.Action{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: id, Wiped: true}}}))
	}
	page := v.firstKeys()
	if page.GetProblem() != "no store has a readable replica of their region" || len(page.GetRows()) > 0 || len(page.GetNextKey()) > 0 {
		t.Errorf("the page is %v", page)
	}
}
