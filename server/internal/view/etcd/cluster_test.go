//go:build unix

package etcd_test

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"

	"raftplay/core/event"
	etcdpb "raftplay/core/pb/etcdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/view/etcd"
	"raftplay/server/internal/view/etcd/etcdtest"
	"raftplay/server/internal/view/gateway"
)

func TestMain(m *testing.M) {
	flag.Parse()
	// The tests mostly wait for elections, so by default more of them run in parallel than there are processors.
	if parallel := flag.Lookup("test.parallel"); parallel.Value.String() == parallel.DefValue {
		_ = parallel.Value.Set("4")
	}
	m.Run()
}

// page keeps the state that a page would show.
type page struct {
	t       *testing.T
	source  *etcd.Cluster
	session *gateway.Session
	hello   *sessionpb.Hello
	cluster event.Cluster
	// explained are the explanations of changes of leader, and sentences the same in words.
	explained []*etcdpb.LeaderChange
	sentences []string
	metrics   *sessionpb.MetricsPoint
	// sent are the messages in flight, and arrived those that have arrived, with the time that took.
	sent    map[uint64]*sessionpb.Message
	arrived []*sessionpb.Message

	explanationsChecked int
}

func open(t *testing.T, cfg etcd.Config) *page {
	t.Helper()
	c, err := etcd.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	// The page requests no frames while the test waits for an election.
	limits := gateway.Limits{SilenceMax: time.Minute, SenderWait: 20 * time.Second, LostAfter: time.Minute, IdleMax: 10 * time.Minute}
	g, err := gateway.Open(gateway.Config{Cluster: c, Hidden: c.Hidden(), Limits: limits})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = g.Close() })
	session, err := g.Open(sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion})
	if err != nil {
		t.Fatal(err)
	}
	return &page{t: t, source: c, session: session, sent: map[uint64]*sessionpb.Message{}}
}

// await requests frames until a condition is true.
func (p *page) await(what string, isTrue func() bool) {
	p.t.Helper()
	for end := time.Now().Add(time.Minute); !isTrue(); {
		if time.Now().After(end) {
			p.t.Fatalf("the page does not show within a minute that %s: %v\nmetrics: %v", what, p.cluster.Stores, p.metrics)
		}
		own, shared := p.session.Handle(p.t.Context(), &sessionpb.Request{}).Append(nil)
		frame := &sessionpb.Frame{}
		if err := proto.Unmarshal(append(own, shared...), frame); err != nil {
			p.t.Fatal(err)
		}
		if frame.Hello != nil {
			p.hello = frame.Hello
		}
		for _, s := range frame.GetKeyframe().GetStores() {
			p.cluster.SetStore(s)
		}
		for _, e := range frame.Events {
			p.cluster.Apply(e)
			if found := e.GetFoundInLog(); len(found.GetLeaderChange()) > 0 {
				change := &etcdpb.LeaderChange{}
				if err := proto.Unmarshal(found.GetLeaderChange(), change); err != nil {
					p.t.Fatal(err)
				}
				p.explained, p.sentences = append(p.explained, change), append(p.sentences, found.GetText())
			}
			if m := e.GetMessageSent().GetMessage(); m != nil {
				p.sent[m.GetId()] = m
			}
			if m := p.sent[e.GetMessageDelivered().GetId()]; m != nil {
				p.arrived = append(p.arrived, m)
			}
		}
		if n := len(frame.Metrics); n > 0 {
			p.metrics = frame.Metrics[n-1]
		}
	}
}

func (p *page) peer(name string) *sessionpb.PeerState {
	for _, s := range p.cluster.Stores {
		if s.GetName() == name && s.GetUp() {
			return event.Peer(s, 1)
		}
	}
	return nil
}

// leads reports whether the page shows a member as the newest leader. A candidate that is cut off may have a higher term.
func (p *page) leads(name string) bool {
	leader := p.peer(name)
	for _, s := range p.cluster.Stores {
		if other := event.Peer(s, 1); other.GetRole() != sessionpb.Role_ROLE_CANDIDATE && other.GetTerm() > leader.GetTerm() {
			return false
		}
	}
	return leader.GetRole() == sessionpb.Role_ROLE_LEADER
}

func (p *page) awaitLeader(m *etcdtest.Member) { p.awaitNamed(m.Name+" leads", m, p.leads) }

func (p *page) awaitNamed(what string, m *etcdtest.Member, isTrue func(string) bool) {
	p.t.Helper()
	p.await(what, func() bool { return isTrue(m.Name) })
}

// awaitExplanation waits for the next explanation of a change of leader. It may have arrived with the change itself.
func (p *page) awaitExplanation(from, to *etcdtest.Member, cause string) {
	p.t.Helper()
	n := p.explanationsChecked
	p.explanationsChecked++
	p.await("the change of leader is explained", func() bool { return len(p.explained) > n })
	e, sentence := p.explained[n], p.sentences[n]
	if (cause == "transferred" || cause == "network") && (e.Causes[0] == "frozen" || e.Causes[0] == "disk") && p.wasOverloaded(from) {
		cause = e.Causes[0]
	}
	if !slices.Contains(e.Causes, cause) || !strings.Contains(sentence, to.Name+" took over from "+from.Name+", which ") {
		p.t.Errorf("from %s to %s, %s: the explanation is %q, %v", from.Name, to.Name, cause, sentence, e)
	}
}

// wasOverloaded reports whether a member has logged that a busy machine has held it up. That explains a change of leader, too.
func (p *page) wasOverloaded(m *etcdtest.Member) bool {
	log, err := os.ReadFile(m.LogFile)
	if err != nil {
		p.t.Fatal(err)
	}
	return regexp.MustCompile("failed to send out heartbeat on time|slow fdatasync").Match(log)
}

func TestThePageFollowsARealCluster(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.Start(t)
	p := open(t, etcd.Config{Endpoints: []string{c.Members[1].ClientURL}})
	first := c.AwaitLeader(nil)
	p.awaitLeader(first)
	if live := p.hello.GetLive(); live.GetHidden() == "" || slices.Contains(p.hello.Capabilities, sessionpb.Capability_CAPABILITY_READ) {
		t.Errorf("the page may send commands: %v", p.hello)
	}

	if raft := p.hello.GetConfigDefault().GetRaft(); raft.GetBaseTickMicros() != 300_000 || raft.GetElectionTicksMin() != 12 {
		t.Errorf("the page knows the timeouts %v", raft)
	}

	before := p.peer("m1").GetCommit()
	for range 20 {
		c.Put(first, "city", "Oslo")
	}
	p.await("all members have the new entries", func() bool {
		for _, m := range c.Members {
			peer := p.peer(m.Name)
			if peer.GetApplied() < before+20 || len(peer.GetEntries()) < 20 || peer.Entries[len(peer.Entries)-1].GetTerm() != peer.GetTerm() {
				return false
			}
		}
		progress := p.peer(first.Name).GetProgress()
		return len(progress) == 3 && progress[0].GetMatch() >= before+20
	})
	p.await("the members report their disks", func() bool {
		c.Put(first, "city", "Oslo") // Latencies cover only the last few measurements, so an idle member soon has none.
		return len(p.metrics.GetMembers()) == 3 && p.metrics.Members[0].GetDatabaseBytes() > 0 && p.metrics.Members[0].GetSyncP99Micros() > 0
	})

	// A leader that hands over its leadership keeps running.
	second := c.Members[(slices.Index(c.Members, first)+1)%3]
	c.MoveLeader(first, second)
	p.awaitLeader(second)
	p.awaitExplanation(first, second, "transferred")

	c.Kill(second)
	third := c.AwaitLeader(second)
	p.awaitLeader(third)
	p.awaitExplanation(second, third, "killed")
	c.Run(second)
	p.awaitNamed(second.Name+" is up again", second, func(name string) bool { return p.peer(name).GetTerm() == p.peer(third.Name).GetTerm() })

	c.CutOff(third)
	fourth := c.AwaitLeader(third)
	p.awaitLeader(fourth)
	p.awaitExplanation(third, fourth, "network")
	c.Heal()
	// Without pre-vote, as in etcd 3.4, the member that comes back causes another election.
	p.await("all members know the same leader", func() bool {
		leader := p.peer("m1").GetLeader()
		return leader != 0 && p.peer("m2").GetLeader() == leader && p.peer("m3").GetLeader() == leader
	})

	c.AddLearner(c.Members[0], "http://"+loopback.Addresses(t, 1)[0])
	p.await("there is a learner", func() bool {
		members := p.peer("m1").GetRegion().GetPeers()
		return len(members) == 4 && members[3].GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER
	})
}

func TestLogsShowAnElectionMessageByMessage(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.Start(t)
	first := c.AwaitLeader(nil)
	var logs []string
	for _, m := range c.Members {
		logs = append(logs, m.LogFile)
	}
	logs[0] = "tail -n 1000 -f " + logs[0] // a command
	p := open(t, etcd.Config{Endpoints: []string{first.ClientURL}, Logs: logs})
	p.awaitLeader(first)
	p.await("new lines of the logs are shown", p.source.ShowsLogs)
	c.Kill(first)
	second := c.AwaitLeader(first)
	p.awaitLeader(second)
	p.await("a vote for the new leader has arrived", func() bool {
		return slices.ContainsFunc(p.arrived, func(m *sessionpb.Message) bool {
			return m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE && !m.GetReject() && m.GetToStore() == p.peer(second.Name).GetPeerId()
		})
	})
	p.awaitExplanation(first, second, "killed")
	if e := p.explained[0]; len(e.Evidence) == 0 || len(e.Advice) == 0 || e.Evidence[0].GetFile() == "" || strings.Contains(e.String(), "tail -n") {
		t.Errorf("the explanation has no evidence from the logs: %v", e)
	}

	// The line that proves that a leader was frozen is written only when it runs again.
	c.Run(first)
	p.awaitNamed(first.Name+" is up again", first, func(name string) bool { return p.peer(name).GetLeader() == p.peer(second.Name).GetPeerId() })
	c.Freeze(second)
	third := c.AwaitLeader(second)
	p.awaitLeader(third)
	p.awaitExplanation(second, third, "frozen")
	c.Thaw(second)
	p.awaitExplanation(second, third, "frozen")
	if e := p.explained[len(p.explained)-1]; e.Causes[0] != "frozen" || len(e.Evidence) == 0 {
		t.Errorf("after the old leader runs again, the explanation is %v", e)
	}
}

func TestInvalidEndpointsAreRefused(t *testing.T) {
	for _, endpoints := range [][]string{nil, {"10.0.0.1"}, {"ftp://10.0.0.1:2379"}, {"http://10.0.0.1"}} {
		if _, err := etcd.Open(etcd.Config{Endpoints: endpoints}); err == nil {
			t.Errorf("%q is accepted", endpoints)
		}
	}
}
