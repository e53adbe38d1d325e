package etcd

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain"
	"raftplay/internal/files/platform"
	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// logDelay is how long events wait for what the members log at the same time, so that all of them can be put in order.
	logDelay = 700 * time.Millisecond
	// An election is read when no line of raft has come for quietMin, or after busyMax.
	quietMin = 100 * time.Millisecond
	busyMax  = 400 * time.Millisecond
	// restMax keeps a stall of the machine, which looks like a slow reading, from delaying the next.
	restMax = 3 * time.Second
	// recentBytesMax is how much of each log is kept, and read at first.
	recentBytesMax = 2 << 20
	// outputBytesMax is how much of a command's output a warning includes, and sentMax how many messages are remembered.
	outputBytesMax = 300
	sentMax        = 10_000
	// historyWait is how long it takes until what the logs already have is read. It is not shown.
	historyWait = 3 * time.Second
	// lateMax is by how much the line of a vote may be older than what the other logs have shown already.
	lateMax = 3 * time.Second
	// restartWait is the pause before a log that has ended is opened again.
	restartWait = 2 * time.Second
)

// logs follows the logs of the members, for elections message by message.
type logs struct {
	c       *Cluster
	log     *slog.Logger
	cancel  context.CancelFunc
	work    sync.WaitGroup
	changed wait.Signal // there are lines of raft

	mu      sync.Mutex
	sources []*logSource
	arrived time.Time // the last lines of raft

	// These are only used by follow. until is the time of the last event that was passed on, by the clock of the logs, and ahead how far
	// this machine's clock is ahead of that, or 0 if that is not known yet.
	opened       time.Time
	until, ahead int64
	sent         map[string]uint64 // IDs of recent messages, by what they are
	passed       map[messageEvent]bool
	messages     uint64
}

// messageEvent is the sending of a message, or its end: its arrival or loss.
type messageEvent struct {
	id    uint64
	isEnd bool
}

// messageEventOf has the ID 0 if an event is not about a message.
func messageEventOf(e *sessionpb.Event) messageEvent {
	if sent := e.GetMessageSent(); sent != nil {
		return messageEvent{id: sent.GetMessage().GetId()}
	}
	return messageEvent{cmp.Or(e.GetMessageDelivered().GetId(), e.GetMessageLost().GetId()), true}
}

// isVote reports whether a message is a request for a vote or its response. Two members exchange them once in a term, so they can be
// recognized even if a later line corrects their time.
func isVote(m *sessionpb.Message) bool {
	return m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE || m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE
}

// logSource is a file, or a command that prints a log and then what is added to it.
type logSource struct {
	name, command string
	recent        []byte
}

func followLogs(c *Cluster, sources []string, log *slog.Logger) *logs {
	ctx, cancel := context.WithCancel(context.Background())
	l := &logs{c: c, log: log, cancel: cancel, changed: make(chan struct{}, 1), opened: time.Now(), sent: map[string]uint64{}, passed: map[messageEvent]bool{}}
	for i, command := range sources {
		s := &logSource{name: fmt.Sprintf("log %d", i+1), command: command} // A command may contain secrets.
		if isLogFile(command) {
			s.name, s.command = filepath.Base(command), ""
		}
		l.sources = append(l.sources, s)
		l.work.Go(func() { l.run(ctx, s, command) })
	}
	l.work.Go(func() { l.follow(ctx) })
	return l
}

// isLogFile reports whether a source of a log is a file, which need not exist yet, and not a command.
func isLogFile(source string) bool {
	_, err := os.Stat(source)
	return err == nil || !strings.ContainsAny(source, " \t")
}

func (l *logs) close() {
	l.cancel()
	l.work.Wait()
}

// run reads a source until ctx ends.
func (l *logs) run(ctx context.Context, s *logSource, source string) {
	for warned := ""; ctx.Err() == nil; {
		if s.command != "" {
			l.runCommand(ctx, s)
		} else if err := followFile(ctx, source, recentBytesMax, writer{l, s}); ctx.Err() == nil && err.Error() != warned {
			warned = err.Error()
			l.log.Warn("a log cannot be read, and is tried again until it can", "log", s.name, "error", err)
		}
		wait.Sleep(ctx, restartWait)
	}
}

func (l *logs) runCommand(ctx context.Context, s *logSource) {
	command := platform.Shell(ctx, s.command)
	// `docker logs` writes to both.
	command.Stdout, command.Stderr, command.WaitDelay = writer{l, s}, writer{l, s}, time.Second
	err := command.Run()
	if ctx.Err() != nil {
		return
	}
	// `kubectl logs -f` ends when a container does.
	l.mu.Lock()
	end := string(s.recent[max(len(s.recent)-outputBytesMax, 0):])
	l.mu.Unlock()
	l.log.Warn("a log has ended and is opened again", "log", s.name, "error", err, "end", strings.TrimSpace(end))
}

// writer adds what was read to its source.
type writer struct {
	l *logs
	s *logSource
}

func (w writer) Write(p []byte) (int, error) {
	w.l.mu.Lock()
	defer w.l.mu.Unlock()
	w.s.recent = append(w.s.recent, p...)
	if n := len(w.s.recent); n > recentBytesMax {
		rest := w.s.recent[n-recentBytesMax/2:]
		w.s.recent = append([]byte{}, rest[bytes.IndexByte(rest, '\n')+1:]...)
	}
	if bytes.Contains(p, []byte("raft")) {
		w.l.arrived = time.Now()
		w.l.changed.Notify()
	}
	return len(p), nil
}

// follow passes on what the logs show of elections, each when it seems to be complete.
func (l *logs) follow(ctx context.Context) {
	for {
		select {
		case <-l.changed:
		case <-ctx.Done():
			return
		}
		for began, quiet := time.Now(), false; !quiet && time.Since(began) < busyMax; {
			select {
			case <-l.changed:
			case <-time.After(quietMin):
				quiet = true
			case <-ctx.Done():
				return
			}
		}
		began := time.Now()
		l.passOn()
		// A member in trouble may log many lines. This keeps reading them to about a fifth of a core.
		if !wait.Sleep(ctx, min(4*time.Since(began), restMax)) {
			return
		}
	}
}

// read returns what happened in the cluster according to the recent lines of all logs, or nil.
func (l *logs) read() (*sessionpb.Recording, time.Time) {
	l.mu.Lock()
	arrived, recent := l.arrived, make([][]byte, len(l.sources))
	for i, s := range l.sources {
		recent[i] = s.recent // What it holds now does not change.
	}
	l.mu.Unlock()
	logs := &explain.Logs{Now: time.Now().UnixMicro()}
	for i, s := range l.sources {
		f := logs.File(s.name)
		_, _ = f.Write(recent[i][:bytes.LastIndexByte(recent[i], '\n')+1]) // It never fails. The last line may not be complete yet.
		_ = f.Close()
	}
	recordings := logs.Recordings(logs.Changes())
	if len(recordings) == 0 {
		return nil, arrived
	}
	return recordings[0], arrived
}

// passOn gives the streams of the members the events since the last time.
func (l *logs) passOn() {
	recording, arrived := l.read()
	if recording == nil {
		return
	}
	stores := l.storesOf(recording)
	messages := map[uint64]*sessionpb.Message{}
	var events []*rpcpb.ObservedEvent
	before := l.until
	for _, segment := range recording.GetSegments() {
		for _, e := range segment.GetEvents() {
			at := recording.GetWallMicros() + e.GetTimeMicros()
			if m := e.GetMessageSent().GetMessage(); m != nil {
				m.SentMicros = at
				messages[m.GetId()] = m
			}
			vote := isVote(messages[messageEventOf(e).id])
			if len(e.GetFoundInLog().GetLeaderChange()) > 0 || at <= before && !vote || at <= before-lateMax.Microseconds() {
				continue
			}
			l.until = max(l.until, at)
			o := l.convert(e, messages, stores)
			if o == nil || l.passed[messageEventOf(o.Event)] {
				continue
			}
			if vote {
				l.passed[messageEventOf(o.Event)] = true
			}
			o.Event.TimeMicros = at
			events = append(events, o)
		}
	}
	if len(events) == 0 || time.Since(l.opened) < historyWait {
		return
	}
	// The lines that took the shortest time to get here tell the most about the clocks.
	if ahead := arrived.UnixMicro() - l.until; l.ahead == 0 || ahead < l.ahead {
		l.ahead = ahead
	}
	l.c.mu.Lock()
	defer l.c.mu.Unlock()
	for _, o := range events {
		o.Event.TimeMicros += l.ahead
		if s := l.c.streams[o.Event.StoreId]; s != nil {
			s.logged = append(s.logged, o)
		}
	}
}

// storesOf maps the stores of a recording to the members. Without a name in the logs, a member is called by its ID.
func (l *logs) storesOf(recording *sessionpb.Recording) map[uint64]uint64 {
	l.c.mu.Lock()
	defer l.c.mu.Unlock()
	stores := map[uint64]uint64{}
	for _, s := range recording.GetSegments()[0].GetKeyframe().GetStores() {
		for _, m := range l.c.members {
			if s.GetName() == m.name || s.GetName() == fmt.Sprintf("%x", m.id) {
				stores[s.GetId()] = m.storeID
			}
		}
	}
	return stores
}

// convert returns an event of a recording as the member's own, or nil if the member's answers show it as well, or if later lines
// may prove it wrong.
func (l *logs) convert(e *sessionpb.Event, messages map[uint64]*sessionpb.Message, stores map[uint64]uint64) *rpcpb.ObservedEvent {
	o := &rpcpb.ObservedEvent{Event: &sessionpb.Event{StoreId: stores[e.GetStoreId()], Body: e.GetBody()}}
	// identify finds the message that an event is about. Each reading of the logs numbers them anew.
	identify := func(id uint64) uint64 {
		m := messages[id]
		if m == nil {
			return 0
		}
		o.FromStore, o.FromIncarnation = stores[m.GetFromStore()], l.c.incarnation
		key := fmt.Sprint(m.GetType(), o.FromStore, stores[m.GetToStore()], m.GetTerm())
		if !isVote(m) {
			key = fmt.Sprint(key, " ", m.GetSentMicros())
		}
		if l.sent[key] == 0 {
			if len(l.sent) >= sentMax {
				clear(l.sent)
				clear(l.passed)
			}
			l.messages++
			l.sent[key] = l.messages
		}
		return l.sent[key]
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		m := b.MessageSent.GetMessage()
		id := identify(m.GetId())
		copied := &sessionpb.Message{
			Id: id, RegionId: regionID, Type: m.GetType(), Term: m.GetTerm(), LogTerm: m.GetLogTerm(), Index: m.GetIndex(), Reject: m.GetReject(),
			FromStore: o.FromStore, FromPeer: o.FromStore, ToStore: stores[m.GetToStore()], ToPeer: stores[m.GetToStore()],
		}
		o.FromStore, o.FromIncarnation = 0, 0
		o.Event.Body = &sessionpb.Event_MessageSent{MessageSent: &sessionpb.MessageSent{Message: copied}}
		if copied.FromStore == 0 || copied.ToStore == 0 {
			return nil
		}
	case *sessionpb.Event_MessageDelivered:
		o.Event.Body = &sessionpb.Event_MessageDelivered{MessageDelivered: &sessionpb.MessageDelivered{Id: identify(b.MessageDelivered.GetId())}}
	case *sessionpb.Event_MessageLost:
		// The line about its arrival may still come, for example after the voter's sync. The gateway gives up on it in time.
		if b.MessageLost.GetReason() == sessionpb.LossReason_LOSS_REASON_UNCONFIRMED {
			return nil
		}
		o.Event.Body = &sessionpb.Event_MessageLost{MessageLost: &sessionpb.MessageLost{
			Id: identify(b.MessageLost.GetId()), Reason: b.MessageLost.GetReason(), Detail: b.MessageLost.GetDetail(),
		}}
		o.Event.StoreId = o.FromStore // The receiver may be down.
	case *sessionpb.Event_RoleChanged:
		c := b.RoleChanged
		changed := &sessionpb.RoleChanged{RegionId: regionID, Role: c.GetRole(), Term: c.GetTerm(), Vote: stores[c.GetVote()], Leader: stores[c.GetLeader()]}
		for _, vote := range c.GetVotes() {
			changed.Votes = append(changed.Votes, stores[vote])
		}
		o.Event.Body = &sessionpb.Event_RoleChanged{RoleChanged: changed}
	case *sessionpb.Event_FoundInLog:
	default:
		return nil
	}
	if o.Event.StoreId == 0 {
		return nil
	}
	return o
}

// explain returns the explanation of the last change of leader that the logs show, if it is the one between these members.
func (l *logs) explain(from, to uint64) *sessionpb.Event {
	recording, _ := l.read()
	if recording == nil {
		return nil
	}
	var last *sessionpb.FoundInLog
	for _, segment := range recording.GetSegments() {
		for _, e := range segment.GetEvents() {
			if found := e.GetFoundInLog(); len(found.GetLeaderChange()) > 0 {
				last = found
			}
		}
	}
	stores, change := l.storesOf(recording), &etcdpb.LeaderChange{}
	if last == nil || proto.Unmarshal(last.GetLeaderChange(), change) != nil ||
		stores[change.GetFromStore()] != from || stores[change.GetToStore()] != to {
		return nil
	}
	change.FromStore, change.ToStore, change.BehindStores = from, to, nil
	names := l.names()
	for _, line := range change.Evidence {
		// Only the newest part of a log is kept, so the number of the line is not known.
		line.EventsAfter, line.Line, line.Offset, line.Text = 0, 0, 0, names.Replace(line.Text)
		// A line that begins with the member's ID needs no other name before it.
		if name, rest, ok := strings.Cut(line.Text, ": "); ok && strings.HasPrefix(rest, name+" ") {
			line.Text = rest
		}
	}
	change.HeadlineText = names.Replace(change.GetHeadlineText())
	rename(change.GetPhrase(), names)
	rename(change.GetHeadline(), names)
	return explanation(names.Replace(last.GetText()), change)
}

func rename(p *etcdpb.Phrase, names *strings.Replacer) {
	if name, ok := p.GetForm().(*etcdpb.Phrase_Verbatim); ok {
		name.Verbatim = names.Replace(name.Verbatim)
	}
	for _, part := range slices.Concat(p.GetTemplate().GetValues(), p.GetList().GetItems()) {
		rename(part, names)
	}
}

// names replaces the IDs of members by their names.
func (l *logs) names() *strings.Replacer {
	l.c.mu.Lock()
	defer l.c.mu.Unlock()
	var pairs []string
	for _, m := range l.c.members {
		if m.name != "" {
			pairs = append(pairs, fmt.Sprintf("%x", m.id), m.name)
		}
	}
	return strings.NewReplacer(pairs...)
}
