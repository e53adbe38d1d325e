// Package export writes what happened in a cluster in the formats of other tools: as a diagram, a trace, or a client history.
package export

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// formats are all formats, in the order in which they are listed.
var formats = []struct {
	name  string
	write func(*Exporter) writer
}{
	{"json", newJSONLines},
	{"mermaid", newMermaid},
	{"shiviz", newShiViz},
	{"perfetto", newPerfetto},
	{"porcupine", newPorcupinePage},
	{"jepsen", newJepsen(plain)},
	{"elle", newJepsen(elle)},
	{"knossos", newJepsen(knossos)},
}

// Formats returns the names of all formats.
func Formats() []string {
	var names []string
	for _, f := range formats {
		names = append(names, f.name)
	}
	return names
}

// writer writes one format.
type writer interface {
	// begin is called before the first event and after each gap, with the state at that moment.
	begin(b *beginning)
	// event is called for every event of the stretch, selected or not, and before the state changes.
	event(e *observed)
	// end is called once, after the last event.
	end()
}

// beginning is where a stretch without gaps begins.
type beginning struct {
	moment
	// keyframe is nil if the stretch begins between two keyframes. gap is what is missing before the keyframe, or nil.
	keyframe *sessionpb.Keyframe
	gap      *sessionpb.Gap
}

// Exporter receives a recording in order, as keyframes and events, or the events of a simulated run, which it observes. It
// writes while it receives, and stops at the first error.
type Exporter struct {
	selection  Selection
	out        *bufio.Writer
	writer     writer
	references *references
	// cluster is the state before the event that is being written.
	cluster *event.Cluster
	names
	// start is the time of the first event, and now that of the latest one.
	start, now     int64
	seq            uint64 // of the latest event
	started, begun bool
	err            error
}

// New returns an exporter, or an error if the format or a type of events does not exist.
func New(format string, s Selection, out io.Writer) (*Exporter, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	x := &Exporter{selection: s, out: bufio.NewWriter(out), references: newReferences(), cluster: &event.Cluster{}, names: newNames()}
	for _, f := range formats {
		if f.name == format {
			x.writer = f.write(x)
			return x, nil
		}
	}
	return nil, fmt.Errorf("there is no format %q: use %s", format, strings.Join(Formats(), ", "))
}

// Keyframe begins a segment of a recording. gap is what is missing before it, or nil.
func (x *Exporter) Keyframe(k *sessionpb.Keyframe, gap *sessionpb.Gap) {
	if !x.advance(k.GetTimeMicros()) {
		return
	}
	x.seq = k.GetSeq()
	x.references.addKeyframe(k)
	x.cluster = &event.Cluster{Links: k.GetConfig().GetLinks()}
	for _, s := range k.GetStores() {
		x.learnName(s)
		x.cluster.SetStore(s)
	}
	if x.inStretch() {
		x.begun = true
		x.writer.begin(&beginning{moment: x.moment(), keyframe: k, gap: gap})
	}
}

// Event writes an event if it is selected.
func (x *Exporter) Event(e *sessionpb.Event) {
	if !x.advance(e.GetTimeMicros()) {
		return
	}
	if started := e.GetRunStarted(); started != nil {
		x.cluster.Links = started.GetConfig().GetLinks()
		for _, s := range started.GetStores() {
			x.cluster.SetStore(s)
		}
	}
	x.learnName(e.GetStoreAdded().GetStore())
	x.learnName(e.GetStoreStateReported().GetStore())
	if x.inStretch() && !x.begun {
		x.begun = true
		x.writer.begin(&beginning{moment: x.moment()})
	}
	x.seq = e.GetSeq()
	o := x.references.resolve(e)
	if x.begun {
		o.moment, o.selected = x.moment(), x.selection.selects(o)
		x.writer.event(o)
	}
	x.cluster.Apply(e)
}

// Frame writes an encoded sessionpb.Frame: its keyframe, if it has one, and its events.
func (x *Exporter) Frame(encoded []byte) {
	frame := &sessionpb.Frame{}
	if err := proto.Unmarshal(encoded, frame); err != nil {
		x.fail(fmt.Errorf("the events cannot be decoded: %w", err))
		return
	}
	if frame.GetKeyframe() != nil {
		x.Keyframe(frame.GetKeyframe(), frame.GetGap())
	}
	for _, e := range frame.GetEvents() {
		x.Event(e)
	}
}

func (x *Exporter) moment() moment { return moment{micros: x.now - x.start, seq: x.seq} }

// advance returns whether an event or keyframe at this time can matter.
func (x *Exporter) advance(micros int64) bool {
	if !x.started {
		x.started, x.start = true, micros
	}
	if x.Done() {
		return false
	}
	x.now = micros
	return !x.Done()
}

func (x *Exporter) inStretch() bool { return x.now-x.start >= x.selection.FromMicros }

// Done reports whether the exporter needs no more events, because of an error or because the selected stretch is over.
func (x *Exporter) Done() bool {
	return x.err != nil || x.selection.ToMicros != 0 && x.now-x.start > x.selection.ToMicros
}

// Close writes the rest and returns the first error. Without an error, the output is complete.
func (x *Exporter) Close() error {
	if x.err == nil {
		x.writer.end()
	}
	if x.err != nil {
		return x.err
	}
	return x.out.Flush()
}

// fail ends the export. Errors of the output are also those of Close.
func (x *Exporter) fail(err error) {
	if x.err == nil {
		x.err = err
	}
}

// write writes to the output.
func (x *Exporter) write(b []byte) {
	if _, err := x.out.Write(b); err != nil {
		x.fail(err)
	}
}

// ErrNothing is the error of formats that need at least one event.
var ErrNothing = errors.New("nothing that was selected can be shown in this format")

// TooLongError is the error of a diagram that would be too long to read, or for Mermaid.
type TooLongError struct {
	// FitsMicros is how far from the beginning of the recording or run the diagram could have gone.
	FitsMicros int64
	Steps      int
}

func (e *TooLongError) Error() string {
	return fmt.Sprintf("this is too long for a diagram: it is full after %d messages and notes, at %s", e.Steps, seconds(e.FitsMicros))
}
