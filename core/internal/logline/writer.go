package logline

import "bytes"

// writersMax limits how many writers are remembered.
const writersMax = 4096

// writer is what is remembered about an origin.
type writer struct {
	origin, host []byte
	// known means that it has written a line in a known format.
	known bool
	// shift converts the times of its surroundings to its own, if shifted. They may be in another zone or have a wrong year.
	shift   int64
	shifted bool
	// tracing means that a stack trace may follow its last line.
	tracing bool
}

// isKnown reports whether the words of a prefix name a writer of earlier lines.
func (r *Reader) isKnown(s surroundings, p *prefixReader) bool {
	if p.count > namesMax || len(r.writers) == 0 {
		return false
	}
	w := r.writers[string(r.behind(s, p, p.prefix).origin)]
	return w != nil && w.known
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
		w = &writer{origin: bytes.Clone(s.origin), host: bytes.Clone(s.host)}
		r.writers[string(s.origin)] = w
	}
	r.writer = w
	return w
}

// better returns the more complete of two times around a line. If they are alike, the inner one was taken sooner.
func better(outer, inner stamp) stamp {
	if inner.at == 0 || outer.fine && !inner.fine || outer.zoned && !inner.zoned && outer.fine == inner.fine {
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
	if max(rest, -rest) > minute {
		return own
	}
	if !outer.zoned && !own.noYear {
		w.shift, w.shifted = shift, true
	}
	if outer.zoned && !own.zoned && (own.noYear || max(shift, -shift) <= 14*hour) {
		own.at, own.noYear = own.at-shift, false
	} else if outer.fine && !(own.fine && own.zoned) {
		own.at, own.fine = outer.at+shift, true
	}
	return own
}

// pass completes a line and passes it on. A line that a stack trace may follow is held until the next one.
func (r *Reader) pass(e *entry, s surroundings) {
	r.passed++
	w := r.writerOf(&s)
	// What is left of a line whose beginning is cut off has no time.
	w.known = w.known || e.Format != Bare && (e.time.at != 0 || s.time.at != 0 || e.Format == Capnslog)
	time := w.timeOf(e.time, s.time)
	if r.probing {
		r.started = r.started || e.time.at != 0 || e.Format == JSON || e.Level == Fatal
		r.ended = e.Format == JSON && !e.Cut && e.time.at != 0
		r.prefixed = s.time.at != 0 || len(s.origin) > len(r.file.origin) && (e.Format == Bare || r.started)
		return
	}
	if e.Format == Bare && w.tracing && isTrace(e.Message, e.indented, e.Level) {
		if r.holding {
			r.held.Lines = r.place.number + r.place.lines - r.held.Number
		}
		return
	}
	if r.holding {
		r.release()
	}
	if time.at != 0 {
		r.latest = time.at
	}
	e.Number, e.Offset, e.Lines = r.place.number, r.place.offset, r.place.lines
	e.Origin, e.Host = w.origin, w.host
	e.At, e.Coarse, e.NoYear = time.at, time.at != 0 && !time.fine, time.noYear
	if w.tracing = e.Level == Fatal || e.Format == Console && e.Level >= Warning; !w.tracing {
		r.found(&e.Line)
		return
	}
	r.held, r.holding, r.heldText = e.Line, true, r.heldText[:0]
	for _, part := range [...]*[]byte{&r.held.Logger, &r.held.Caller, &r.held.Message, &r.held.fields} {
		r.heldText = append(r.heldText, *part...)
		*part = r.heldText[len(r.heldText)-len(*part):]
	}
}

func (r *Reader) release() {
	r.holding = false
	r.found(&r.held)
}

// isTrace reports whether a bare line can be part of a stack trace of Go.
func isTrace(text []byte, indented bool, level Level) bool {
	if level == Fatal {
		return indented // a panic during a panic
	}
	for _, start := range [...]string{"goroutine ", "created by ", "[signal ", "runtime stack:", "exit status ", "...", "panic("} {
		if has(text, 0, start) {
			return true
		}
	}
	// A place is /src/raft.go:12 +0x1d, and a function is raft.(*log).commitTo(0xc0, {0x1, 0x2}).
	word := text[:wordEnd(text, 0)]
	if dot := bytes.IndexByte(word, '.'); dot < 0 || dot == len(word)-1 {
		return false
	}
	return len(word) == len(text) || has(text, len(word), " +0x") || has(text, len(word), " fp=") ||
		bytes.IndexByte(word, '(') > 0 && text[len(text)-1] == ')'
}
