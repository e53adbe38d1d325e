//go:build unix

package etcd_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/view/etcd"
	"raftplay/server/internal/view/etcd/etcdtest"
)

func (p *page) store(name string) *sessionpb.StoreState {
	for _, s := range p.cluster.Stores {
		if s.GetName() == name {
			return s
		}
	}
	return nil
}

func (p *page) hasProblem(text string) bool {
	return slices.ContainsFunc(p.metrics.GetMembers(), func(m *sessionpb.MemberMetrics) bool {
		return strings.Contains(strings.Join(m.GetProblems(), "\n"), text)
	})
}

func (p *page) awaitProblem(text string) {
	p.t.Helper()
	p.await(text, func() bool { return p.hasProblem(text) })
}

func TestAlarmsAreShownWhicheverMemberTheyName(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.StartWith(t, etcdtest.Options{Members: 1})
	m := c.Members[0]
	c.RaiseAlarm(m, etcdserverpb.AlarmType_NOSPACE, m.ID)
	c.RaiseAlarm(m, etcdserverpb.AlarmType_NOSPACE, 0xabc)
	c.RaiseAlarm(m, etcdserverpb.AlarmType_CORRUPT, 0)
	p := open(t, etcd.Config{Endpoints: []string{m.ClientURL}})
	p.awaitProblem("The database of m1 is full")
	p.awaitProblem("The database of the former member abc is full")
	p.awaitProblem("The data of a member differs from that of the others, so etcd accepts no writes")
}

func TestMetricsComeFromTheURLOfTheirMember(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c, other := etcdtest.StartWith(t, etcdtest.Options{Members: 1}), etcdtest.StartWith(t, etcdtest.Options{Members: 1})
	m := c.Members[0]
	for _, own := range []bool{false, true} {
		cfg := etcd.Config{Endpoints: []string{c.GRPCOnly(m)}, Metrics: []string{other.Members[0].MetricsURL}}
		if own {
			cfg.Metrics = append(cfg.Metrics, m.MetricsURL+"/metrics")
		}
		p := open(t, cfg)
		p.await("the member reports its database, and its syncs if it has their URL", func() bool {
			c.Put(m, "k", "v") // Later reports have only the syncs since an earlier one.
			return len(p.metrics.GetMembers()) == 1 && (!own || p.metrics.Members[0].GetSyncP99Micros() > 0)
		})
		if got := p.metrics.Members[0]; got.GetDatabaseBytes() == 0 || got.GetSyncP99Micros() > 0 != own {
			t.Errorf("with the URL of its own metrics (%v), it reports %v", own, got)
		}
	}
}

func TestAMemberIsReachedAtTheFirstAttemptAfterItsReturn(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.StartWith(t, etcdtest.Options{Members: 1})
	m := c.Members[0]
	source, err := etcd.Open(etcd.Config{Endpoints: []string{m.ClientURL}})
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	attempt := func() error {
		_, listed := source.Stores(t.Context())
		stream, err := source.Watch(t.Context(), 1)
		if err == nil {
			_, err = stream.Recv()
			stream.Close()
		}
		return errors.Join(listed, err)
	}
	if err := attempt(); err != nil {
		t.Fatal(err)
	}
	c.Kill(m)
	for range 3 {
		if attempt() == nil {
			t.Fatal("a member answers that is not running")
		}
	}
	c.Run(m)
	c.AwaitLeader(nil)
	if err := attempt(); err != nil {
		t.Errorf("after its return: %v", err)
	}
}

func TestMembersOutOfReachAreShownAsTheOneThatAnswersReportsThem(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.StartWith(t, etcdtest.Options{Members: 3, WrongClientURLs: true})
	first := c.AwaitLeader(nil)
	i := slices.Index(c.Members, first)
	reached, second := c.Members[(i+1)%3], c.Members[(i+2)%3]
	p := open(t, etcd.Config{Endpoints: []string{reached.ClientURL}})
	p.awaitLeader(first)
	p.awaitProblem(first.Name + " cannot be reached from here")
	p.awaitProblem(second.Name + " cannot be reached from here")
	for _, m := range c.Members {
		if s := p.store(m.Name); !s.GetUp() || s.GetOutOfReach() != (m != reached) {
			t.Errorf("%s is shown as %v", m.Name, s)
		}
	}

	c.MoveLeader(first, second)
	p.awaitLeader(second)
	p.awaitExplanation(first, second, "unknown")
	c.Kill(second)
	third := c.AwaitLeader(second)
	p.await("the second change is explained, and its leader is gone", func() bool { return len(p.sentences) > 1 && !p.store(second.Name).GetUp() })
	p.awaitLeader(third)
	for _, sentence := range p.sentences {
		if !strings.Contains(sentence, "which cannot be reached from here") {
			t.Errorf("the explanation is %q", sentence)
		}
	}
}

func TestALearnerShowsWhatItKnows(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.StartWith(t, etcdtest.Options{Members: 1})
	learner := c.RunLearner(c.Members[0])
	p := open(t, etcd.Config{Endpoints: []string{learner.ClientURL}})
	leader := fmt.Sprintf("%x", c.Members[0].ID)
	p.await("the leader is shown by its ID", func() bool { return p.leads(leader) && p.peer(learner.Name) != nil })
	p.awaitProblem("add the client URL of a voter to --etcd")
	own := p.peer(learner.Name)
	if !slices.ContainsFunc(own.GetRegion().GetPeers(), func(m *metapb.Peer) bool {
		return m.GetId() == own.GetPeerId() && m.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER
	}) {
		t.Errorf("the learner is shown as %v", own)
	}

	p = open(t, etcd.Config{Endpoints: []string{learner.ClientURL, c.Members[0].ClientURL}})
	p.await("with a voter, both answer", func() bool { return p.leads("m1") && len(p.metrics.GetMembers()) == 2 })
	if p.hasProblem("learner") || p.store("m1").GetOutOfReach() {
		t.Errorf("with a voter, the page shows %v and %v", p.cluster.Stores, p.metrics)
	}
}

// Older versions show their status to everybody, so this test reads a key to see whether it is logged in.
func TestLoginsAreRepeatedWhenTheTokenIsNoLongerValid(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	c := etcdtest.StartWith(t, etcdtest.Options{Members: 1})
	m := c.Members[0]
	var password atomic.Value
	var logins atomic.Int32
	connect := func(user string) *etcd.Cluster {
		cfg := etcd.Config{Endpoints: []string{m.ClientURL}, User: user}
		if user != "" {
			cfg.Password = func() (string, error) { logins.Add(1); return password.Load().(string), nil }
		}
		return open(t, cfg).source
	}
	password.Store("open sesame")
	early := connect("root")
	if err := early.ReadKey(t.Context()); err != nil {
		t.Errorf("with a user that is not needed: %v", err)
	}
	c.EnableAuth(m, "open sesame")
	if err := early.ReadKey(t.Context()); err != nil {
		t.Errorf("after authentication was turned on: %v", err)
	}
	if err := connect("").ReadKey(t.Context()); !errors.Is(err, etcd.ErrLogin) || !strings.Contains(err.Error(), "--etcd-user") {
		t.Errorf("without a user: %v", err)
	}

	password.Store("open barley")
	source := connect("root")
	if err := source.ReadKey(t.Context()); err == nil || err.Error() != "raftplay cannot log in to etcd: the user name or the password is wrong" {
		t.Errorf("with a wrong password: %v", err)
	}
	password.Store("open sesame")
	if err := source.ReadKey(t.Context()); err != nil {
		t.Errorf("after the password was corrected: %v", err)
	}

	before := logins.Load()
	source.SetToken("expired.1")
	if err := source.ReadKey(t.Context()); err != nil || logins.Load() == before {
		t.Errorf("with a token that etcd does not know any more: %v", err)
	}
}
