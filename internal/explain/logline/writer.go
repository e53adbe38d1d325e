package logline

import (
	"bytes"
	"cmp"
)

// writersMax limits how many writers are remembered.
const writersMax = 4096

// writer is what is remembered about an origin.
type writer struct {
	origin, host []byte
	// lines counts those in a known format, and unsure means that its origin may be prose.
	lines  int
	unsure bool
	// shift converts the times of its surroundings to its own, if shifted. They may be in another zone or have a wrong year.
	shift   int64
	shifted bool
	// zone is how far its own times are ahead of UTC, if only the surroundings have a zone.
	zone int64
	// tracing means that a stack trace may follow its last line.
	tracing bool
}

// confirmKnown makes a prefix sure if its words name a writer of earlier lines.
func (r *Reader) confirmKnown(text []byte, p *prefixReader, s *surroundings) {
	if p.count <= p.sure.count || p.count > namesMax || p.journal {
		return
	}
	if w := r.writers[string(r.behind(*s, p, p.prefix).origin)]; w != nil && w.lines > 0 {
		p.confirm(past(text, p.end, ":"))
		p.learned = true
	}
}

// dropProse takes words that come before a single line for a remark, if other lines have none. It is called after the sample is probed.
func (r *Reader) dropProse() {
	plain := r.writers[""]
	for origin, w := range r.writers {
		if plain != nil && plain.lines > 0 && w.unsure && w.lines == 1 {
			r.writers[origin] = plain
		}
	}
}

func (r *Reader) writerOf(s *surroundings) *writer {
	if r.writer != nil && (s.glued || bytes.Equal(r.writer.origin, s.origin)) {
		return r.writer
	}
	w := r.writers[string(s.origin)]
	if w == nil {
		if len(r.writers) == writersMax {
			clear(r.writers)
		}
		w = &writer{origin: bytes.Clone(s.origin), host: bytes.Clone(s.host), unsure: s.unsure}
		r.writers[string(s.origin)] = w
	}
	r.writer = w
	return w
}

// better returns the more complete of two times around a line. If they are alike, the inner one was taken sooner.
func better(outer, inner stamp) stamp {
	if saysLess := inner.at == 0 || outer.fine && !inner.fine; saysLess || outer.zoned && !inner.zoned && outer.fine == inner.fine {
		return outer
	}
	return inner
}

// timeOf decides between a program's own time and that of the surroundings. Formats that one program mixes get their times from the same
// clock, so that its lines stay in order.
func (w *writer) timeOf(own, outer stamp) stamp {
	switch {
	case outer.at == 0:
		return own
	case own.at == 0:
		if w.shifted && !outer.zoned {
			outer.at, outer.noYear = outer.at+w.shift, false
		}
		return outer
	case outer.fine && outer.zoned && !(own.fine && own.zoned):
		return outer
	}
	// If the two are the same moment, they differ by quarters of an hour.
	const quarter = 15 * minute
	rest := ((own.at-outer.at)%quarter+quarter+quarter/2)%quarter - quarter/2
	shift := own.at - outer.at - rest
	alike := max(rest, -rest) <= minute
	switch {
	case outer.zoned && !own.zoned:
		if alike && (own.noYear || max(shift, -shift) <= 14*hour) {
			w.zone, own.noYear = shift, false
		}
		own.at -= w.zone
	case alike && !outer.zoned:
		if !own.noYear {
			w.shift, w.shifted = shift, true
		}
		if !own.noYear && outer.noYear && max(shift, -shift) > day { // The next prefix gets its year from this line, so only the zone is kept.
			w.shift = (shift%day+day+day/2)%day - day/2
		}
		if outer.fine && !(own.fine && own.zoned) {
			own.at, own.fine = outer.at+shift, true
		}
	}
	return own
}

// pass completes a line and passes it on. A line that a stack trace may follow is held until the next one.
func (r *Reader) pass(e *entry, s surroundings) {
	r.passed++
	w := r.writerOf(&s)
	if e.Format != Bare {
		w.lines++
	}
	time := w.timeOf(e.time, s.time)
	if r.probing {
		r.noteShape(e, time, &s)
		return
	}
	if e.Format == Bare && w.tracing && e.Level == NoLevel && isTrace(e.Message) {
		if r.held != nil {
			r.addTrace(e.Message)
		}
		return
	}
	r.release()
	r.locate(&e.Line, time)
	if s.cut {
		e.Text, r.whole.text = withoutLastWord(e.Text), withoutLastWord(r.whole.text)
	}
	e.Origin, e.Host, r.whole.cut = w.origin, w.host, e.Cut
	if w.tracing = e.Level == Fatal || e.Format == Console && e.Level >= Warning; !w.tracing {
		r.found(&e.Line)
		return
	}
	r.held = new(e.Line)
	for _, part := range [...]*[]byte{&r.held.Logger, &r.held.Caller, &r.held.Message, &r.held.Text, &r.held.fields} {
		*part = bytes.Clone(*part)
	}
}

// locate gives a line its place and time. One without a time gets any that its row has.
func (r *Reader) locate(l *Line, t stamp) {
	if t = cmp.Or(t, r.whole.time); t.at == 0 && !r.whole.searchedForTime {
		t, r.whole.searchedForTime = r.anywhere(r.whole.text), true
	}
	r.whole.time, r.latest = t, cmp.Or(t.at, r.latest)
	l.Number, l.Offset, l.Lines = r.place.number, r.place.offset, r.place.lines
	l.At, l.Coarse, l.NoYear, l.Local = t.at, t.at != 0 && !t.fine, t.noYear, t.local
}

// noteShape takes the place of passing a line on while a row is probed.
func (r *Reader) noteShape(e *entry, time stamp, s *surroundings) {
	if !r.sampled && time.at != 0 && !time.noYear {
		r.latest = time.at
	}
	r.shape.started = r.shape.started || e.time.at != 0 || e.Format == JSON || e.Level == Fatal
	r.shape.ended = e.Format == JSON && !e.Cut && e.time.at != 0
	if e.Format == Bare || r.shape.started {
		r.notePrefix(s)
	}
}

// addTrace adds a row to the line that is held. Its caller is the first function that is not Go's own, or the logger's.
func (r *Reader) addTrace(row []byte) {
	r.held.Lines = r.place.number + r.place.lines - r.held.Number
	if host, _, isModule := bytes.Cut(row, []byte("/")); len(r.held.Caller) == 0 && isModule && Contains(host, ".") && string(host) != "go.uber.org" {
		r.held.Caller = bytes.Clone(row)
	}
}

func (r *Reader) release() {
	if r.held != nil {
		r.found(r.held)
		r.held = nil
	}
}

// isTrace reports whether a bare line can be part of a stack trace of Go.
func isTrace(text []byte) bool {
	// A place is /src/raft.go:12 +0x1d, and a function is raft.(*log).commitTo(0xc0, {0x1, 0x2}).
	return hasAny(text, 0, "goroutine ", "created by ", "[signal ", "runtime stack:", "exit status ", "...", "panic(", "0x") ||
		wordEnd(text, 0) == len(text) || Contains(text, ".go:", " 0x", "(0x", "{0x", "+0x")
}
