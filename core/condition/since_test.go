package condition_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	"raftplay/core/condition"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// cluster is a simulated cluster that runs until conditions are met.
type cluster struct {
	t *testing.T
	*sim.World
	state condition.State
	waits *condition.Condition
	// since are the events since the last condition, up to the one that met it.
	since []*sessionpb.Event
	met   bool
}

func (c *cluster) Event(e *sessionpb.Event) {
	c.state.Event(e)
	if c.waits != nil && !c.met {
		c.since = append(c.since, e)
		c.met = c.waits.Holds(&c.state)
	}
}

// newCluster returns a cluster of five stores, of which S1 leads and has written its first entry everywhere.
func newCluster(t *testing.T, change func(*sessionpb.Config)) *cluster {
	t.Helper()
	config := sim.DefaultConfig()
	config.Seed = 68
	if change != nil {
		change(config)
	}
	c := &cluster{t: t}
	world, err := sim.New(config, c, check.New(func(v *sessionpb.Violation) { c.World.Report(v) }))
	if err != nil {
		t.Fatal(err)
	}
	c.World = world
	c.until("S1 leads", &sessionpb.TimeOutStore{StoreId: 1})
	c.until("all stores have applied entry 1")
	return c
}

// until carries out actions, and then runs the cluster until a condition is met, which must be false before. It returns the events until
// then.
func (c *cluster) until(text string, actions ...proto.Message) []*sessionpb.Event {
	c.t.Helper()
	waits := parse(c.t, text)
	c.state.AdvanceTo(c.Now())
	waits.Start(&c.state)
	if waits.Holds(&c.state) {
		c.t.Fatalf("at %d µs, %q is true already", c.Now(), text)
	}
	c.waits, c.since, c.met = waits, nil, false
	for _, a := range actions {
		c.act(a)
	}
	for deadline := c.Now() + 30_000_000; !c.met; c.Step() {
		if c.Now() > deadline {
			c.t.Fatalf("%q is not met within 30 s", text)
		}
	}
	return c.since
}

func (c *cluster) act(body proto.Message) {
	c.t.Helper()
	if _, err := c.Act(sim.NewAction(body)); err != nil {
		c.t.Fatal(err)
	}
}

func put(storeID uint64, key, value string) *sessionpb.Propose {
	return &sessionpb.Propose{StoreId: storeID, Request: &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{{
		Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}}}}
}

func get(storeID uint64, key string, mode raftcmdpb.ReadMode) *sessionpb.Propose {
	return &sessionpb.Propose{StoreId: storeID, Request: &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{ReadMode: mode},
		Requests: []*raftcmdpb.Request{{
			Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}}}}
}

func admin(a *raftcmdpb.AdminRequest) *sessionpb.Propose {
	return &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{Admin: a}}
}

// split separates the first stores from the others.
func split(first ...uint64) *sessionpb.Partition {
	p := &sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: []*sessionpb.PartitionGroup{{StoreIds: first}, {}}}
	for id := uint64(1); id <= 5; id++ {
		if !contains(first, id) {
			p.Groups[1].StoreIds = append(p.Groups[1].StoreIds, id)
		}
	}
	return p
}

func contains(ids []uint64, id uint64) bool {
	for _, other := range ids {
		if other == id {
			return true
		}
	}
	return false
}

func plainRaft(c *sessionpb.Config) {
	c.Raft.PreVote, c.Raft.CheckQuorum, c.Raft.LeaseReads = false, false, false
}

func becomesLeader(e *sessionpb.Event) bool {
	r := e.GetRoleChanged()
	return r.GetRole() == sessionpb.Role_ROLE_LEADER && r.GetRoleBefore() != sessionpb.Role_ROLE_LEADER
}

func ended(e *sessionpb.Event) bool { return e.GetOperationEnded() != nil }

func isCrash(e *sessionpb.Event) bool { return e.GetStoreCrashed() != nil }

// happenings are conditions about what has happened since they were started.
var happenings = []struct {
	condition string
	config    func(*sessionpb.Config)
	before    func(c *cluster)
	actions   []proto.Message
	// The condition is met by the event for which this is true for the nth time.
	is func(e *sessionpb.Event) bool
	n  int
}{
	{condition: "another store leads", actions: []proto.Message{split(1, 2)}, is: becomesLeader, n: 1},
	{condition: "S1 steps down", actions: []proto.Message{split(1, 2)}, n: 1, is: func(e *sessionpb.Event) bool {
		return e.StoreId == 1 && e.GetRoleChanged().GetRoleBefore() == sessionpb.Role_ROLE_LEADER && !becomesLeader(e) && e.GetRoleChanged().GetRole() != sessionpb.Role_ROLE_LEADER
	}},
	{condition: "two leaders have been elected", n: 2, is: becomesLeader, actions: []proto.Message{&sessionpb.SetFilters{Filters: []*sessionpb.Filter{
		{Type: sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT, Action: sessionpb.FilterAction_FILTER_ACTION_DROP}}}}},
	{condition: "two stores have crashed", n: 2, is: isCrash,
		before: func(c *cluster) { c.act(&sessionpb.CrashStore{StoreId: 2}) }, actions: []proto.Message{&sessionpb.CrashStore{StoreId: 3}, &sessionpb.CrashStore{StoreId: 4}}},
	{condition: "a leader has crashed", n: 2, is: isCrash, actions: []proto.Message{&sessionpb.CrashStore{StoreId: 3}, &sessionpb.CrashStore{StoreId: 1}}},
	{condition: "a store has crashed before the sync", n: 2, is: isCrash, actions: []proto.Message{
		&sessionpb.CrashStore{StoreId: 3}, &sessionpb.CrashStore{StoreId: 2, Moment: sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC}, put(1, "city", "Kyoto")}},
	{condition: "the client is answered", actions: []proto.Message{put(1, "city", "Kyoto")}, is: ended, n: 1},
	{condition: "two puts succeed", actions: []proto.Message{put(3, "city", "Kyoto"), put(1, "city", "Kyoto"), put(1, "city", "Oslo")}, is: ended, n: 3},
	{condition: "the answer is an error", actions: []proto.Message{put(3, "city", "Kyoto")}, is: ended, n: 1},
	{condition: "the answer is nothing", actions: []proto.Message{get(1, "city", 0)}, is: ended, n: 1},
	{condition: "the answer is Kyoto", before: func(c *cluster) { c.until("the client is answered", put(1, "city", "Kyoto")) },
		actions: []proto.Message{get(1, "river", 0), get(1, "city", 0)}, is: ended, n: 2},
	{condition: "the answer is a stale epoch", n: 3, is: ended, actions: []proto.Message{
		put(3, "city", "Kyoto"),
		admin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte("m")}}}),
		put(1, "city", "Oslo")}},
	{condition: "the client gives up", actions: []proto.Message{split(1, 2), &sessionpb.PauseStore{StoreId: 1}, put(1, "city", "Kyoto")}, is: ended, n: 1},
	{condition: "the answer is outdated", n: 1, is: ended,
		before: func(c *cluster) {
			c.act(split(5))
			c.until("a put succeeds", put(1, "city", "Kyoto"))
		},
		actions: []proto.Message{get(5, "city", raftcmdpb.ReadMode_READ_MODE_STALE)}},
	{condition: "two reads within 1 s disagree", n: 2, is: ended, actions: []proto.Message{
		get(5, "city", raftcmdpb.ReadMode_READ_MODE_STALE), get(1, "city", 0)},
		before: func(c *cluster) {
			c.act(split(5))
			c.until("a put succeeds", put(1, "city", "Kyoto"))
		}},
	{condition: "a put without an ok is on no disk", n: 2, before: uncommittedOnS1AndS2, actions: []proto.Message{&sessionpb.Heal{}}, is: s1Syncs},
	{condition: "an entry was on two disks and is now on none", n: 2, before: uncommittedOnS1AndS2, actions: []proto.Message{&sessionpb.Heal{}}, is: s1Syncs},
	{condition: "an uncommitted entry is on two disks", n: 1, actions: []proto.Message{split(1, 2), put(1, "city", "Oslo")},
		is: func(e *sessionpb.Event) bool { return e.StoreId == 2 && e.GetSynced() != nil }},
	{condition: "an uncommitted entry is on the leader's disk", n: 1, actions: []proto.Message{put(1, "city", "Oslo")}, is: s1Syncs},
	{condition: "a leader has committed no entry of its term", n: 1, actions: []proto.Message{split(1, 2)}, is: becomesLeader},
	{condition: "a leader has committed an entry before its own sync", n: 1,
		actions: []proto.Message{
			&sessionpb.SetDisk{StoreId: 1, Disk: &sessionpb.Disk{WriteMicros: 1_000, FsyncMicros: 300_000}}, put(1, "city", "Oslo")},
		is: func(e *sessionpb.Event) bool { return e.GetCommitted() != nil }},
	{condition: "S1's log is S3's", n: 2, before: uncommittedOnS1AndS2, actions: []proto.Message{&sessionpb.Heal{}},
		is: func(e *sessionpb.Event) bool { return replaces(e, 2) }},
	{condition: "S5's next is 4 ahead of its match", n: 3, is: func(e *sessionpb.Event) bool { return e.GetProgressChanged() != nil },
		actions: []proto.Message{split(5), put(1, "a", "1"), put(1, "b", "2"), put(1, "c", "3")}},

	{condition: "a term ended without a leader", config: plainRaft, n: 1,
		actions: []proto.Message{&sessionpb.CrashStore{StoreId: 1}, &sessionpb.TimeOutStore{StoreId: 2}, &sessionpb.TimeOutStore{StoreId: 3}},
		is:      func(e *sessionpb.Event) bool { return e.GetRoleChanged().GetTerm() == 3 }},
	{condition: "three terms have begun", config: plainRaft, n: 1, actions: []proto.Message{split(5)},
		is: func(e *sessionpb.Event) bool { return e.GetRoleChanged().GetTerm() == 4 }},
	{condition: "two stores have replaced an entry", n: 2, before: uncommittedOnS1AndS2, actions: []proto.Message{&sessionpb.Heal{}},
		is: func(e *sessionpb.Event) bool { return replaces(e, 2) }},
	{condition: "the store with the longest log is refused", n: 1, before: uncommittedOnS1AndS2, config: plainRaft,
		actions: []proto.Message{&sessionpb.Heal{}, &sessionpb.TimeOutStore{StoreId: 2}, &sessionpb.TimeOutStore{StoreId: 2}},
		is: func(e *sessionpb.Event) bool {
			m := e.GetMessageSent().GetMessage()
			return m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE && m.GetReject() && m.GetToStore() == 2 && m.GetFromStore() != 1
		}},

	{condition: "the log is compacted", actions: []proto.Message{compact}, n: 1, is: func(e *sessionpb.Event) bool { return e.GetLogCompacted() != nil }},
	{condition: "a snapshot begins", before: s5MissesTheLog, actions: []proto.Message{&sessionpb.Heal{}}, n: 1,
		is: func(e *sessionpb.Event) bool { return e.GetSnapshotProgress() != nil }},
	{condition: "S5 takes a snapshot", before: s5MissesTheLog, actions: []proto.Message{&sessionpb.Heal{}}, n: 1,
		is: func(e *sessionpb.Event) bool { return e.StoreId == 5 && e.GetSnapshotRestored() != nil }},
	{condition: "the configuration is joint", n: 1, is: func(e *sessionpb.Event) bool { return e.GetRegionChanged().GetRegion().GetJoint() },
		actions: []proto.Message{admin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: &raftcmdpb.ChangePeersRequest{
			Transition: raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT, Changes: []*raftcmdpb.PeerChange{
				{Type: raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, Peer: &metapb.Peer{StoreId: 5}}}}}})}},

	{condition: "S1 sends S4 a heartbeat", n: 1, is: func(e *sessionpb.Event) bool {
		m := e.GetMessageSent().GetMessage()
		return m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT && m.GetFromStore() == 1 && m.GetToStore() == 4
	}},
	{condition: "three messages are lost", actions: []proto.Message{split(5)}, n: 3, is: func(e *sessionpb.Event) bool { return e.GetMessageLost() != nil }},
	{condition: "a check fails", n: 1, is: func(e *sessionpb.Event) bool { return e.GetViolation() != nil },
		config:  func(c *sessionpb.Config) { c.Bugs = []sessionpb.Bug{sessionpb.Bug_BUG_APPLY_BEFORE_COMMIT} },
		actions: []proto.Message{split(1), put(1, "city", "Kyoto")}},
}

var compact = admin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}})

// s5MissesTheLog cuts S5 off, and compacts what it misses.
func s5MissesTheLog(c *cluster) {
	c.act(split(5))
	c.until("a put succeeds", put(1, "city", "Kyoto"))
	c.until("S1's log is compacted", compact)
}

// uncommittedOnS1AndS2 leaves entry 2 of S1 on two disks, while another leader commits its own.
func uncommittedOnS1AndS2(c *cluster) {
	c.until("entry 3 is on two disks", split(1, 2), put(1, "city", "Oslo"), put(1, "city", "Rome"))
	c.until("another store leads", &sessionpb.TimeOutStore{StoreId: 3})
	c.until("entry 2 is committed")
}

// s1Syncs is true for S1's new term first, and then for the entries of the new leader. S2 has them by then.
func s1Syncs(e *sessionpb.Event) bool { return e.StoreId == 1 && e.GetSynced() != nil }

// replaces reports whether a store begins to write an entry of a later term.
func replaces(e *sessionpb.Event, index uint64) bool {
	for _, p := range e.GetWriteStarted().GetPeers() {
		if p.GetFirstIndex() == index && p.GetEntries()[0].GetTerm() > 1 {
			return true
		}
	}
	return false
}

func TestConditionsAboutThePastAreMetByTheRightEvent(t *testing.T) {
	for _, h := range happenings {
		t.Run(h.condition, func(t *testing.T) {
			c := newCluster(t, h.config)
			if h.before != nil {
				h.before(c)
			}
			events, n := c.until(h.condition, h.actions...), 0
			for _, e := range events {
				if h.is(e) {
					n++
				}
			}
			if last := events[len(events)-1]; n != h.n || !h.is(last) {
				t.Errorf("after %d of these events, it is met by %v", n, last)
			}
		})
	}
}
