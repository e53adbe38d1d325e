package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/swarm"
	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/runs"
)

// runStats counts the events of a run.
type runStats struct {
	simResult // only its counts and violations
	termsLed  map[regionTerm]bool
	writes    map[uint64]bool
}

// regionTerm is a term of one region. Regions have independent terms.
type regionTerm struct{ region, term uint64 }

var _ sim.Observer = (*runStats)(nil)

func newRunStats() *runStats {
	return &runStats{termsLed: map[regionTerm]bool{}, writes: map[uint64]bool{}}
}

func (t *runStats) Event(e *sessionpb.Event) {
	t.Events++
	switch body := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		t.MessagesSent++
	case *sessionpb.Event_MessageDelivered:
		t.MessagesDelivered++
	case *sessionpb.Event_MessageLost:
		t.MessagesLost++
	case *sessionpb.Event_StoreCrashed:
		t.Crashes++
	case *sessionpb.Event_StoreStarted:
		t.Restarts++
	case *sessionpb.Event_RoleChanged:
		t.Term = max(t.Term, body.RoleChanged.GetTerm())
		if body.RoleChanged.GetRole() == sessionpb.Role_ROLE_LEADER {
			t.termsLed[regionTerm{body.RoleChanged.GetRegionId(), body.RoleChanged.GetTerm()}] = true
		}
	case *sessionpb.Event_OperationStarted:
		if o := body.OperationStarted.GetOperation(); raftcmdpb.IsWrite(o.GetRequest()) {
			t.writes[o.GetId()] = true
		}
	case *sessionpb.Event_OperationEnded:
		answer := body.OperationEnded.GetResponse()
		if t.writes[body.OperationEnded.GetId()] && answer.GetHeader().GetError() == nil && answer.GetCompareFailed() == nil {
			t.WritesAcknowledged++
		}
		delete(t.writes, body.OperationEnded.GetId())
	case *sessionpb.Event_Violation:
		t.Violations = append(t.Violations, describeViolation(e))
	}
}

func describeViolation(e *sessionpb.Event) string {
	v := e.GetViolation()
	return fmt.Sprintf("%s, at event %d: %s", v.GetCheck(), e.GetSeq(), v.GetMessage())
}

// simResult is the output of `raftplay sim run`. The JSON names must not change.
type simResult struct {
	Seed               uint64   `json:"seed"`
	Stores             uint32   `json:"stores"`
	Revision           uint32   `json:"revision"`
	TimeMicros         int64    `json:"timeMicros"`
	Steps              uint64   `json:"steps"`
	Actions            int      `json:"actions"`
	ActionsRefused     int      `json:"actionsRefused"`
	Events             uint64   `json:"events"`
	MessagesSent       uint64   `json:"messagesSent"`
	MessagesDelivered  uint64   `json:"messagesDelivered"`
	MessagesLost       uint64   `json:"messagesLost"`
	Crashes            uint64   `json:"crashes"`
	Restarts           uint64   `json:"restarts"`
	Term               uint64   `json:"term"`     // highest term of any region
	TermsLed           int      `json:"termsLed"` // number of terms with a leader, over all regions
	Leader             uint64   `json:"leader"`
	WritesAcknowledged uint64   `json:"writesAcknowledged"`
	Violations         []string `json:"violations"`
	Checked            uint32   `json:"judged"`       // client operations whose linearizability was checked
	Linearizable       string   `json:"linearizable"` // yes, no or undecided
	LinearizableWhy    string   `json:"linearizableWhy"`
	Recovery           string   `json:"recovery,omitempty"` // set if recovery was checked
	Unserved           []string `json:"unserved,omitempty"`
	Unfinished         []string `json:"unfinished,omitempty"`
	Until              string   `json:"until,omitempty"`      // the condition at which the run was to end
	UntilEvent         uint64   `json:"untilEvent,omitempty"` // the last event when it was true; 0 if it never was
	Hash               string   `json:"hash"`

	Migration *migration `json:"migration,omitempty"`
}

// migration is in the output if the run was made in another revision.
type migration struct {
	FromRevision uint32           `json:"fromRevision"`
	Actions      []migratedAction `json:"actions"`
}

// migratedAction was skipped, or had only the number of its message.
type migratedAction struct {
	Number     uint32 `json:"number"`
	TimeMicros int64  `json:"timeMicros"`
	Skipped    bool   `json:"skipped"`
	Text       string `json:"text"`
}

func newMigration(m *sessionpb.Migration) *migration {
	if m == nil {
		return nil
	}
	out := &migration{FromRevision: m.GetFromRevision(), Actions: []migratedAction{}}
	for _, a := range m.GetActions() {
		out.Actions = append(out.Actions, migratedAction{
			Number: a.GetNumber(), TimeMicros: a.GetAction().GetAtMicros(), Skipped: a.GetFailure() != "", Text: runs.DescribeMigrated(a),
		})
	}
	return out
}

// result returns the summary of the run so far. Later events do not change it.
func (t *runStats) result(run *sessionpb.Run, player *sim.Player, hash string) *simResult {
	s, w := t.simResult, player.World
	s.Seed, s.Stores, s.Hash = run.GetConfig().GetSeed(), run.GetConfig().GetStores(), hash
	s.Revision, s.Migration = w.Config().GetRevision(), newMigration(player.Migration)
	s.TimeMicros, s.Steps, s.Leader = w.Now(), w.Steps(), w.Leader()
	s.Actions, s.ActionsRefused = len(run.GetActions()), len(player.Refused)
	s.TermsLed, s.Violations = len(t.termsLed), append([]string{}, t.Violations...)
	return &s
}

// recover heals a random quorum, and then the rest, and records which regions do not work again.
// It also records what the cluster would not finish by itself.
func (s *simResult) recover(ctx context.Context, played *sessionpb.Run, w *sim.World) error {
	endings, err := swarm.End(ctx, played, w)
	s.Recovery, s.Unserved, s.Unfinished = endings.Recovery.GetMessage(), endings.Unserved, endings.Unfinished
	if lagging := endings.Recovery.GetLagging(); len(lagging) > 0 {
		s.Recovery += "; after healing the rest, " + lagging[0]
	}
	if len(s.Unfinished) > 0 {
		s.Recovery += "; but without further commands, " + s.Unfinished[0]
	}
	return err
}

// setVerdict records whether the client history is linearizable.
func (s *simResult) setVerdict(v *sessionpb.Verdict) {
	s.Checked, s.LinearizableWhy = v.GetChecked(), v.GetMessage()
	switch v.GetKind() {
	case sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE:
		s.Linearizable = "yes"
	case sessionpb.VerdictKind_VERDICT_KIND_VIOLATED:
		s.Linearizable = "no"
	default:
		s.Linearizable = "undecided"
	}
}

// failure returns an error if the run violated an invariant, or did not do what was expected. An undecided history does not count as a violation.
func (s *simResult) failure() error {
	if n := len(s.Violations); n > 0 {
		return fmt.Errorf("the run violated invariants %d times, first: %s", n, s.Violations[0])
	}
	if len(s.Unserved) > 0 {
		return fmt.Errorf("the cluster did not recover: %s", s.Unserved[0])
	}
	if s.Linearizable == "no" {
		return fmt.Errorf("the history of the clients is not linearizable: %s", s.LinearizableWhy)
	}
	if len(s.Unfinished) > 0 {
		return fmt.Errorf("the cluster did not come to rest: %s", s.Unfinished[0])
	}
	if s.Until != "" && s.UntilEvent == 0 {
		return fmt.Errorf("this was not true within %v: %s", time.Duration(s.TimeMicros)*time.Microsecond, s.Until)
	}
	return nil
}

// print writes the result as readable lines, or as one line of JSON.
func (s *simResult) print(out io.Writer, asJSON bool) error {
	if asJSON {
		return usertext.WriteJSON(out, s)
	}
	leader := "none"
	if s.Leader != 0 {
		leader = fmt.Sprintf("S%d", s.Leader)
	}
	var text bytes.Buffer
	line := func(name, format string, values ...any) {
		fmt.Fprintf(&text, "%-20s "+format+"\n", append([]any{name}, values...)...)
	}
	line("seed", "%d", s.Seed)
	line("stores", "%d", s.Stores)
	line("revision", "%d", s.Revision)
	line("virtual time", "%v", time.Duration(s.TimeMicros)*time.Microsecond)
	line("steps", "%d", s.Steps)
	line("actions", "%d, of them %d refused", s.Actions, s.ActionsRefused)
	line("events", "%d", s.Events)
	line("messages", "%d sent, %d delivered, %d lost", s.MessagesSent, s.MessagesDelivered, s.MessagesLost)
	line("stores down", "%d crashes, %d restarts", s.Crashes, s.Restarts)
	line("terms", "newest %d, %d with a leader", s.Term, s.TermsLed)
	line("leader", "%s", leader)
	line("acknowledged writes", "%d", s.WritesAcknowledged)
	line("violations", "%d", len(s.Violations))
	for _, v := range s.Violations {
		line("", "%s", v)
	}
	line("linearizable", "%s: %s", s.Linearizable, s.LinearizableWhy)
	if s.Recovery != "" {
		line("recovery", "%s", s.Recovery)
	}
	if s.UntilEvent != 0 {
		line("until", "%s: true after event %d", s.Until, s.UntilEvent)
	}
	fmt.Fprintf(&text, "hash %s\n", s.Hash)
	_, err := io.WriteString(out, usertext.TerminalLines(text.String()))
	return err
}

// eventPrinter prints events as lines of JSON. Write errors are reported by the final flush.
type eventPrinter struct {
	out  io.Writer
	line bytes.Buffer
}

func (p *eventPrinter) Event(e *sessionpb.Event) {
	text, err := protojson.Marshal(e)
	if err != nil {
		panic(fmt.Sprintf("event %d does not encode: %v", e.GetSeq(), err))
	}
	// protojson varies its white space at random, but equal runs must print equal lines.
	p.line.Reset()
	if err := json.Compact(&p.line, text); err != nil {
		panic(fmt.Sprintf("event %d is not JSON: %v", e.GetSeq(), err))
	}
	p.line.WriteByte('\n')
	_, _ = p.out.Write(usertext.JSON(p.line.Bytes()))
}
