// Package recording turns an account into events that the page can play.
package recording

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/finding"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/report"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
	"raftplay/internal/recording"
)

const (
	// flightMicros is how long a message travels if only one log shows it.
	flightMicros = 500
	// togetherMicros is how far apart lines about one change of a member's state can be.
	togetherMicros = 2_000
)

// item is an event of a recording before the events of all members are merged.
type item struct {
	at    int64
	event *sessionpb.Event
	// after must come first, whatever the clocks say; or nil.
	after  *item
	placed bool
}

// recorder turns the logs of one cluster into events. A member's ID as a store and as a peer is its position among the names.
type recorder struct {
	*account.Cluster
	stores map[uint64]uint64
	// start is the time of the first line.
	start int64
	// queues have what each member's log shows, in the order of its lines, and queues[0] what is only concluded, by time.
	queues [][]*item
	// arrivals and departures are the messages that a line shows. An arrival is the cause of what the line reports.
	arrivals, departures map[*fact.Fact][]*item
	shown                map[*fact.Fact]*item
	// pauses has when each member was frozen, in order.
	pauses        map[uint64][]period
	lastMessageID uint64
	// explanations are those of the changes, by the new leadership. segments are what the recording has of all events.
	explanations map[*account.Election]*item
	segments     []*sessionpb.RecordingSegment
}

type period struct{ from, to int64 }

// regionID is the region's ID in the recording. A cluster of etcd is region 1.
func (r *recorder) regionID() uint64 { return max(r.Region, 1) }

func record(l *account.Account, c *account.Cluster, changes []*cause.Change) *recorder {
	r := &recorder{
		Cluster: c, stores: map[uint64]uint64{}, queues: make([][]*item, len(c.ByName)+1), shown: map[*fact.Fact]*item{},
		pauses:   map[uint64][]period{},
		arrivals: map[*fact.Fact][]*item{}, departures: map[*fact.Fact][]*item{}, explanations: map[*account.Election]*item{},
	}
	for i, m := range c.ByName {
		if r.stores[m.ID] = uint64(i + 1); m.First != 0 {
			r.start = min(cmp.Or(r.start, m.First), m.First)
		}
	}
	for _, change := range changes {
		r.pause(change)
	}
	r.sendVotes()
	r.sendOthers()
	r.cutLinks()
	keyframe := &sessionpb.Keyframe{Seq: 1, Config: configOf(l, c)}
	keyframe.Stores = lists.Filter(lists.Map(c.ByName, r.replay), func(s *sessionpb.StoreState) bool { return s != nil })
	for _, change := range changes {
		after := r.shown[cmp.Or(change.Next, &account.Election{}).Won]
		found := &sessionpb.FoundInLog{Text: finding.Describe(change, l.Clock).String()}
		r.explanations[change.Next] = r.conclude(change.End, after, recording.Event(0, "", found))
	}
	built := recording.NewBuilder(keyframe, r.start)
	r.merge(built)
	for _, change := range changes {
		e := r.explanations[change.Next].event
		e.GetFoundInLog().LeaderChange = r.explain(change, l.Clock, e.Seq)
	}
	r.segments = built.Shortened()
	return r
}

// hidden is shown in the place of what logs lack.
const hidden = "Logs show every vote, but no other messages, and not what is in the log of raft"

// seqOf returns the number of an event, or 0 if it is nil or has been left out of the recording.
func (r *recorder) seqOf(i *item) uint64 {
	for _, s := range r.segments {
		if before := s.Keyframe.Seq; i != nil && i.event.Seq > before && i.event.Seq <= before+uint64(len(s.Events)) {
			return i.event.Seq
		}
	}
	return 0
}

// configOf has the timeouts of the logs, or etcd's defaults.
func configOf(l *account.Account, c *account.Cluster) *sessionpb.Config {
	beat := cmp.Or(l.Beat.Microseconds(), logtime.Second/10)
	if c.Program == trouble.TiKV {
		beat = logtime.Second
	}
	return &sessionpb.Config{Stores: uint32(len(c.Members)), Raft: &sessionpb.RaftOptions{
		BaseTickMicros: beat, HeartbeatTicks: 1, ElectionTicksMin: uint32(max(c.Timeout/beat, 2)), PreVote: c.PreVote, CheckQuorum: true,
	}}
}

// conclude adds an event that no line shows by itself.
func (r *recorder) conclude(at int64, after *item, e *sessionpb.Event) *item {
	i := &item{at: at, event: e, after: after}
	r.queues[0] = append(r.queues[0], i)
	return i
}

// pause shows when an old leader was frozen, if that is certain.
func (r *recorder) pause(c *cause.Change) {
	if len(c.Causes) != 1 || c.Causes[0] != trouble.Frozen || c.Old == nil {
		return
	}
	begin, store := max(c.End-c.WithoutLeader.Microseconds(), c.Old.At+1), r.stores[c.Old.Leader]
	next := lists.Find(fact.Since(c.From().Facts, begin), func(line *fact.Fact) bool { return line != c.Old.Won && line.Kind != wording.LateBeat })
	paused := r.conclude(begin, nil, recording.Event(store, "", &sessionpb.StorePaused{}))
	if next != nil && next.At > begin {
		r.pauses[c.Old.Leader] = append(r.pauses[c.Old.Leader], period{begin, next.At})
		r.conclude(next.At-1, paused, recording.Event(store, "", &sessionpb.StoreResumed{}))
	}
}

// cutLinks shows connections that timed out.
func (r *recorder) cutLinks() {
	var cut []*sessionpb.Link // in order
	for _, line := range r.Facts {
		from, to := r.stores[line.Peer], r.stores[line.Member]
		i, isCut := sort.Find(len(cut), func(i int) int { return cmp.Or(cmp.Compare(from, cut[i].FromStore), cmp.Compare(to, cut[i].ToStore)) })
		switch {
		case line.Kind == wording.Disconnected && line.Failure.IsSilence() && !isCut:
			cut = slices.Insert(cut, i, &sessionpb.Link{FromStore: from, ToStore: to, Cut: true})
		case line.Kind == wording.Connected && isCut:
			cut = slices.Delete(cut, i, i+1)
		default:
			continue
		}
		settings := &sessionpb.SettingsChanged{Links: slices.Clone(cut)}
		r.conclude(line.At, nil, recording.Event(0, "", settings))
	}
}

// explain returns an encoded explanation. seq is the number of the event that has it.
func (r *recorder) explain(c *cause.Change, clock logtime.Clock, seq uint64) []byte {
	x := &etcdpb.LeaderChange{WithoutLeaderMicros: max(c.WithoutLeader.Microseconds(), 0)}
	headline := finding.Headline(c)
	x.Phrase, x.Headline, x.HeadlineText = prose.Encode(finding.Describe(c, clock)), prose.Encode(headline), headline.String()
	if c.Old != nil {
		x.FromStore = r.stores[c.Old.Leader]
	}
	if c.Next != nil {
		x.ToStore, x.BehindStores = r.stores[c.Next.Leader], r.behind(c.Next.Won.At)
	}
	x.Causes = lists.Map(c.Causes, func(cause trouble.Cause) string { return string(cause) })
	for _, e := range c.Evidence {
		line := e.Encode()
		if shown := r.shown[e.Fact]; shown != nil {
			line.EventsAfter = int64(shown.event.Seq - seq)
		}
		x.Evidence = append(x.Evidence, line)
	}
	x.Advice = finding.AdviceAfter(c).Sentences()
	return marshal(x)
}

// behind returns the members whose log lacked entries during the election, as far as their votes show it.
func (r *recorder) behind(won int64) []uint64 {
	last, newest := map[uint64][2]uint64{}, [2]uint64{}
	for _, line := range account.Around(r.Facts, won-2*r.Timeout, won, won) {
		if line.Is(wording.Requested, wording.Granted, wording.Refused) {
			if last[r.stores[line.Member]] = line.OwnLog; slices.Compare(line.OwnLog[:], newest[:]) > 0 {
				newest = line.OwnLog
			}
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(last)), func(store uint64) bool { return last[store] == newest })
}

func listsVoters(line *fact.Fact) bool {
	return line.Kind == wording.Configured && len(line.Config.Voters) > 0
}

// configuration returns the members in the last of some lines that lists them. Without one, all members are voters.
func (r *recorder) configuration(lines ...*fact.Fact) *metapb.Region {
	voters, learners := slices.Collect(maps.Keys(r.Members)), []uint64(nil)
	if line := lists.Last(lists.Filter(lines, listsVoters)); line != nil {
		voters, learners = line.Config.Voters, line.Config.Learners
	}
	region := &metapb.Region{Id: r.regionID(), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for _, m := range r.ByName {
		if id := r.stores[m.ID]; slices.Contains(voters, m.ID) {
			region.Peers = append(region.Peers, &metapb.Peer{Id: id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
		} else if slices.Contains(learners, m.ID) {
			region.Peers = append(region.Peers, &metapb.Peer{Id: id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_LEARNER})
		}
	}
	return region
}

// merge adds the events of all members, in an order in which no message arrives before it was sent.
func (r *recorder) merge(built *recording.Builder) {
	slices.SortStableFunc(r.queues[0], func(a, b *item) int { return cmp.Compare(a.at, b.at) })
	down := map[uint64]bool{}
	var place func(next *item)
	place = func(next *item) {
		if next == nil || next.placed {
			return
		}
		place(next.after) // If times contradict each other, it has not come yet.
		next.placed = true
		built.AdvanceTo(next.at)
		built.Add(next.event)
		switch b := next.event.Body.(type) {
		case *sessionpb.Event_StoreStopped:
			down[next.event.StoreId] = true
		case *sessionpb.Event_StoreStarted, *sessionpb.Event_StoreStateReported:
			delete(down, next.event.StoreId)
		case *sessionpb.Event_MessageSent:
			b.MessageSent.Message.SentMicros = next.event.TimeMicros
		case *sessionpb.Event_MessageLost:
			if down[next.event.StoreId] {
				b.MessageLost.Reason, b.MessageLost.Detail = sessionpb.LossReason_LOSS_REASON_STORE_DOWN, ""
			}
		}
	}
	for {
		best := -1
		for i, q := range r.queues {
			if len(q) > 0 && (best < 0 || q[0].precedes(r.queues[best][0])) {
				best = i
			}
		}
		if best < 0 {
			return
		}
		place(r.queues[best][0])
		r.queues[best] = r.queues[best][1:]
	}
}

// precedes prefers an item that does not wait for another one, and then the earlier one.
func (i *item) precedes(other *item) bool {
	waits := func(i *item) int { return lists.OneIf(i.after != nil && !i.after.placed) }
	return cmp.Or(waits(i)-waits(other), cmp.Compare(i.at, other.at)) < 0
}

// recordingsMax is how many clusters or regions get a recording.
const recordingsMax = 30

// Recordings implements explain.Logs.Recordings.
func Recordings(l *account.Account, changes []*cause.Change) []*sessionpb.Recording {
	findings := finding.Find(l, changes, false)
	if len(findings) == 0 {
		return nil
	}
	notes := report.Notes(l, findings)
	answer := &etcdpb.Answer{Names: privateNames(l), Times: l.Clock.Times()}
	answer.Notes, answer.NotePhrases = lists.Map(notes, phrase.Phrase.String), lists.Map(notes, prose.Encode)
	clusters, byCluster := recordedClusters(l, findings, changes), cause.ChangesByCluster(changes)
	var recordings []*sessionpb.Recording
	recorders := map[*account.Cluster]*recorder{}
	for _, c := range clusters {
		r := record(l, c, byCluster[c])
		recorders[c], recordings = r, append(recordings, recording.New(r.start, hidden, r.segments...))
	}
	if len(recordings) == 0 {
		empty := &sessionpb.Keyframe{Seq: 1, Config: &sessionpb.Config{}}
		recordings = append(recordings, recording.New(l.Clock.First, hidden, &sessionpb.RecordingSegment{Keyframe: empty}))
	}
	for _, f := range finding.Paragraphs(findings) {
		r := cmp.Or(recorders[f.Cluster], &recorder{})
		answer.Findings = append(answer.Findings, r.encodeFinding(f, l.Clock, max(slices.Index(clusters, f.Cluster), 0)))
	}
	for i, each := range recordings {
		if answer.Recording = uint32(i); i < len(clusters) {
			title := titleOf(clusters[i])
			answer.Title, answer.TitlePhrase, answer.Region = title.String(), prose.Encode(title), clusters[i].Region
		}
		each.Notes, each.Answer = answer.GetNotes(), marshal(answer)
	}
	return recordings
}

// recordedClusters returns those of the findings, and then others in which something has happened.
func recordedClusters(l *account.Account, findings []finding.Finding, changes []*cause.Change) (clusters []*account.Cluster) {
	changed := lists.Map(changes, func(c *cause.Change) *account.Cluster { return c.Cluster })
	slices.Reverse(changed)
	for _, c := range slices.Concat(lists.Map(findings, func(f finding.Finding) *account.Cluster { return f.Cluster }), changed, l.Clusters) {
		hasRoom := len(clusters) < recordingsMax && c != nil && len(c.Members) <= wording.MembersMax
		if hasRoom && !slices.Contains(clusters, c) && slices.ContainsFunc(c.ByName, (*account.Member).HasRaftsLines) {
			clusters = append(clusters, c)
		}
	}
	return clusters
}

func titleOf(c *account.Cluster) phrase.Phrase {
	if c.Region != 0 {
		return account.RegionCalled(c.Region)
	}
	return phrase.Joined(phrase.ListInSeries, ", ", ", ", lists.Map(c.ByName, (*account.Member).Phrase))
}

// encodeFinding links a finding to the events of its recording. r is empty if there is none.
func (r *recorder) encodeFinding(f finding.Finding, clock logtime.Clock, position int) *etcdpb.Finding {
	encoded := &etcdpb.Finding{Kind: f.Kind, Text: f.Text, Phrase: prose.Encode(f.Words), Advice: f.Advice, Recording: uint32(position)}
	for _, e := range f.Evidence {
		line := e.Encode()
		line.Time, line.Seq = e.Time(clock), r.seqOf(r.shown[e.Fact])
		encoded.Evidence, encoded.Seq = append(encoded.Evidence, line), max(encoded.GetSeq(), line.GetSeq())
	}
	if f.Change != nil {
		encoded.Seq = cmp.Or(r.seqOf(r.explanations[f.Change.Next]), encoded.Seq)
	}
	return encoded
}

// privateNames returns the names of members, hosts and files, which somebody may want to remove from a report.
func privateNames(l *account.Account) []string {
	names := slices.Collect(maps.Values(l.Names))
	for _, s := range l.Sources {
		if names = append(names, s.Host); !s.IsTiKV {
			names = append(names, s.Name)
		}
		names = slices.AppendSeq(names, maps.Values(s.URLNames))
	}
	for _, f := range l.All {
		if f.IsLog() || f.IsHashicorp {
			names = append(names, prose.PlainName([]byte(f.Name)))
		}
	}
	return lists.Distinct(names)
}

func marshal(m proto.Message) []byte {
	encoded, err := proto.Marshal(m)
	if err != nil {
		panic(err) // All text is valid UTF-8.
	}
	return encoded
}
