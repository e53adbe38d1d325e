package export

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/text/usertext"
)

const (
	// mermaidStepsMax is how many messages and notes a diagram may have: more than that is hard to read.
	mermaidStepsMax = 400
	// mermaidBytesMax is Mermaid's own limit, beyond which it draws nothing.
	mermaidBytesMax = 50_000
	// mermaidPauseMicros is how long nothing must have happened for a note that shows the time.
	mermaidPauseMicros = 50_000
)

// mermaid writes a sequence diagram. A message is drawn when it arrives or is lost, so that everything above an arrow happened
// before its arrival. Heartbeats are only drawn if their type is selected.
type mermaid struct {
	x          *Exporter
	steps      int
	body       strings.Builder
	client     bool
	stores     []uint64 // that appear in the diagram
	lastMicros int64    // when the last step happened
}

func newMermaid(x *Exporter) writer { return &mermaid{x: x, lastMicros: -mermaidPauseMicros} }

func (m *mermaid) begin(b *beginning) {
	if b.gap != nil {
		m.noteForAll(b.micros, fmt.Sprintf("%d events are missing: %s", b.gap.GetEvents(), b.gap.GetReason()))
	}
}

func (m *mermaid) event(e *observed) {
	if !e.selected {
		return
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageDelivered:
		m.message(e, "")
	case *sessionpb.Event_MessageLost:
		m.message(e, m.x.describeLoss(b.MessageLost, e.message))
	case *sessionpb.Event_OperationStarted:
		m.request(e, e.operation.GetToStore())
	case *sessionpb.Event_OperationSent:
		if e.operation != nil {
			m.request(e, b.OperationSent.GetToStore())
		}
	case *sessionpb.Event_OperationEnded:
		if e.operation != nil {
			m.response(e, b.OperationEnded)
		}
	case *sessionpb.Event_SettingsChanged:
		m.linksChanged(e, b.SettingsChanged.GetLinks())
	case *sessionpb.Event_FoundInLog:
		if e.GetStoreId() == 0 {
			m.noteForAll(e.micros, b.FoundInLog.GetText())
		}
	case *sessionpb.Event_Violation:
		m.noteForAll(e.micros, "Violation of "+b.Violation.GetCheck()+": "+b.Violation.GetMessage())
	default:
		if regionID, text := m.x.describeChange(e); text != "" {
			m.use(e.GetStoreId())
			m.step(e.micros, "Note over %s: %s", numberedStore(e.GetStoreId()), escapeMermaid(m.x.inRegion(regionID, text)))
		}
	}
}

// message draws an arrow. lost is why it did not arrive, or "".
func (m *mermaid) message(e *observed, lost string) {
	if e.message == nil || isHeartbeat(e.message.GetType()) && len(m.x.selection.Types) == 0 {
		return
	}
	from, to := e.message.GetFromStore(), e.message.GetToStore()
	arrow, text := "->>", describeMessage(e.message)
	if isResponse(e.message.GetType()) {
		arrow = "-->>"
	}
	if lost != "" {
		arrow, text = strings.TrimSuffix(arrow, ">>")+"x", text+" ("+lost+")"
	}
	m.use(from, to)
	m.step(e.micros, "%s%s%s: %s", numberedStore(from), arrow, numberedStore(to), escapeMermaid(m.x.inRegion(e.message.GetRegionId(), text)))
}

// request draws a command that a client sends to a store.
func (m *mermaid) request(e *observed, storeID uint64) {
	text := describeRequest(e.operation.GetRequest())
	if e.operation.GetWorkloadClient() != 0 {
		text = clientName(e.operation) + ": " + text
	}
	m.client = true
	if storeID == 0 {
		m.step(e.micros, "Note over Client: %s", escapeMermaid("waits for a leader: "+text))
		return
	}
	m.use(storeID)
	m.step(e.micros, "Client->>%s: %s", numberedStore(storeID), escapeMermaid(text))
}

func (m *mermaid) response(e *observed, ended *sessionpb.OperationEnded) {
	m.client = true
	text := describeResponse(ended.GetResponse())
	if e.operation.GetWorkloadClient() != 0 {
		text = clientName(e.operation) + ": " + text
	}
	if answeredByStore(e) {
		m.use(e.GetStoreId())
		m.step(e.micros, "%s-->>Client: %s", numberedStore(e.GetStoreId()), escapeMermaid(text))
		return
	}
	m.step(e.micros, "Note over Client: %s", escapeMermaid(text))
}

// linksChanged notes which links are cut, if that has changed.
func (m *mermaid) linksChanged(e *observed, links []*sessionpb.Link) {
	before, now := m.x.describeCuts(m.x.cluster.Links), m.x.describeCuts(links)
	switch {
	case now == before:
	case now == "":
		m.noteForAll(e.micros, "All links are restored")
	default:
		m.noteForAll(e.micros, "Links cut: "+now)
	}
}

// describeCuts lists the links that are cut: "S1 ↔ S2, S1 → S3".
func (x *Exporter) describeCuts(links []*sessionpb.Link) string {
	cut := map[[2]uint64]bool{}
	for _, l := range links {
		if l.GetCut() {
			cut[[2]uint64{l.GetFromStore(), l.GetToStore()}] = true
		}
	}
	var parts []string
	for _, l := range links {
		from, to := l.GetFromStore(), l.GetToStore()
		both := cut[[2]uint64{to, from}]
		switch {
		case !l.GetCut() || both && from > to:
		case both:
			parts = append(parts, x.storeName(from)+" ↔ "+x.storeName(to))
		default:
			parts = append(parts, x.storeName(from)+" → "+x.storeName(to))
		}
	}
	return strings.Join(parts, ", ")
}

// allStores stands for the first and the last participant, which are known at the end.
const allStores = "\x00"

func (m *mermaid) noteForAll(micros int64, text string) {
	m.step(micros, "Note over %s: %s", allStores, escapeMermaid(text))
}

func (m *mermaid) use(stores ...uint64) {
	for _, id := range stores {
		if i, found := slices.BinarySearch(m.stores, id); !found {
			m.stores = slices.Insert(m.stores, i, id)
		}
	}
}

// step adds a line, after one with the time if nothing has happened for a while.
func (m *mermaid) step(micros int64, format string, values ...any) {
	if m.steps >= mermaidStepsMax || m.body.Len() > mermaidBytesMax {
		m.x.fail(&TooLongError{FitsMicros: m.lastMicros, Steps: m.steps})
		return
	}
	if micros-m.lastMicros >= mermaidPauseMicros {
		fmt.Fprintf(&m.body, "  Note over %s: %s\n", allStores, seconds(micros))
	}
	m.steps, m.lastMicros = m.steps+1, micros
	fmt.Fprintf(&m.body, "  "+format+"\n", values...)
}

func (m *mermaid) end() {
	if m.steps == 0 {
		m.x.fail(ErrNothing)
		return
	}
	if len(m.stores) == 0 {
		for _, s := range m.x.cluster.Stores {
			m.use(s.GetId())
		}
	}
	var head strings.Builder
	head.WriteString("sequenceDiagram\n")
	var participants []string
	if m.client {
		participants = append(participants, "Client")
		head.WriteString("  participant Client\n")
	}
	for _, id := range m.stores {
		participant := numberedStore(id)
		participants = append(participants, participant)
		head.WriteString("  participant " + participant)
		if name := m.x.storeName(id); name != participant {
			head.WriteString(" as " + escapeMermaid(name))
		}
		head.WriteByte('\n')
	}
	all := participants[0]
	if len(participants) > 1 {
		all += "," + participants[len(participants)-1]
	}
	text := head.String() + strings.ReplaceAll(m.body.String(), allStores, all)
	if len(text) > mermaidBytesMax {
		m.x.fail(&TooLongError{FitsMicros: m.lastMicros, Steps: m.steps})
		return
	}
	m.x.write([]byte(text))
}

// escapeMermaid escapes what could have a meaning in a diagram. Mermaid's escapes are like those of HTML, with # for &. It takes
// a colon without a space after it for the end of a name, and sometimes for a part of a style. After "wrap" at the beginning, it is a setting.
func escapeMermaid(text string) string {
	var b strings.Builder
	for i, r := range text {
		plain := unicode.IsLetter(r) || unicode.IsDigit(r) || r >= utf8.RuneSelf || strings.ContainsRune(` .,()='"/_+-`, r) ||
			r == ':' && strings.HasPrefix(text[i:], ": ") && !strings.HasSuffix(strings.ToLower(text[max(i-4, 0):i]), "wrap")
		switch {
		case !usertext.IsVisible(r):
			b.WriteByte('?')
		case plain:
			b.WriteRune(r)
		default:
			fmt.Fprintf(&b, "#%d;", r)
		}
	}
	return b.String()
}
