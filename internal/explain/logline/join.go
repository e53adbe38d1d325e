package logline

import (
	"bytes"
	"slices"
	"unicode/utf8"
)

const (
	// The sample is the beginning of a file. It shows whether the file is wrapped, and at which width.
	sampleRowsMax  = 400
	sampleBytesMax = 64 << 10
	// partsMax limits the writers whose lines are in parts at the same time.
	partsMax = 16
)

// joiner joins rows that belong together. There are three reasons why they do.
type joiner struct {
	// The whole file is wrapped. sample has its first rows until sampled, and wrapped has the rows of the current line.
	sample, wrapped rows
	sampled         bool
	wrapping        wrapping
	line            beginning

	// untidy means that tidy has changed the sample. Otherwise, it is not worth its time.
	untidy bool

	// A row ends inside JSON, quotes or brackets. open has the rows since, and nesting follows them.
	open    rows
	nesting nesting
	kind    openKind
	// joined means that the text that is being read cannot be continued.
	joined bool

	// A container runtime has split lines.
	parts []parts
}

// rows keeps copies of rows.
type rows struct {
	texts  [][]byte
	places []place
	bytes  int
}

func (q *rows) add(text []byte, where place) {
	q.texts, q.places, q.bytes = append(q.texts, bytes.Clone(text)), append(q.places, where), q.bytes+len(text)
}

func (q *rows) len() int { return len(q.texts) }

// place returns the place of all rows together.
func (q *rows) place() place {
	first, last := q.places[0], q.places[q.len()-1]
	first.lines = last.number + last.lines - first.number
	return first
}

// shape is what a row looks like on its own.
type shape struct {
	// started means that it begins a line in a known format, and ended that this line is visibly complete.
	started, ended bool
	// late means that something other than a sure prefix comes before the line, such as the end of another.
	late bool
	// named and timed mean that its prefix names a writer and has a time. blank means that it has nothing else.
	named, timed, blank bool
}

func (s shape) prefixed() bool { return s.named || s.timed }

func (r *Reader) notePrefix(s *surroundings) {
	r.shape.timed, r.shape.named = s.time.at != 0, len(s.origin) > len(r.file.origin)
}

// probe returns the shape of a row, without passing anything on.
func (r *Reader) probe(row []byte) shape {
	writer := r.writer
	r.probing, r.shape = true, shape{blank: len(trim(row)) == 0}
	r.readRow(row, r.place)
	r.probing, r.writer = false, writer
	return r.shape
}

// beginning is the first row of a line that more rows may continue.
type beginning struct {
	first []byte
	shape shape
}

// continues reports whether a row can continue a line. If it cannot, the shape is the row's.
func (r *Reader) continues(l *beginning, row []byte) (shape, bool) {
	text := trim(row[margin(l.first, row):])
	// In the middle of an object, even a whole line is only a value.
	if has(l.first, margin(l.first, l.first), `{"`) && bytes.IndexByte(row, '{') < 0 && !has(text, 0, "[20") && Contains(row, `":"`, `","`) {
		return shape{}, true
	}
	switch s := r.probe(row); {
	case l.shape.prefixed() && s.prefixed() && (s.named || !l.shape.named):
		return s, false
	case s.blank:
		return s, len(text) > 0 && isOneOf(text[0], `[]{},-">`) && string(text) != "--"
	case l.shape.blank: // The first word of the line did not fit after its prefix.
		l.shape.blank = false
		return s, true
	default:
		return s, !s.started || s.late && !l.shape.late
	}
}

// take accepts the next row of the file.
func (r *Reader) take(row []byte, where place) {
	if !r.sampled || r.untidy {
		tidied := tidy(row)
		row, r.untidy = tidied, r.untidy || len(tidied) < len(row)
	}
	switch {
	case !r.sampled:
		if r.sample.add(row, where); r.sample.len() == sampleRowsMax || r.sample.bytes > sampleBytesMax {
			r.endSample()
		}
	case r.wrapping.width == 0:
		r.takeUnwrapped(row, where)
	case r.wrapping.clipped:
		r.file.cut = utf8.RuneCount(row) == r.wrapping.width
		r.takeUnwrapped(row, where)
	default:
		var s shape
		if n := r.wrapped.len(); n > 0 && r.wrapped.bytes < LineBytesMax && r.wrapping.isFull(r.wrapped.texts[n-1], row[margin(r.line.first, row):]) {
			var continues bool
			if s, continues = r.continues(&r.line, row); continues {
				r.wrapped.add(row, where)
				return
			}
		} else {
			s = r.probe(row)
		}
		r.endWrapped()
		r.wrapped.add(row, where)
		if r.line = (beginning{r.wrapped.texts[0], s}); s.ended {
			r.endWrapped()
		}
	}
}

// flush reads all rows that have been kept.
func (r *Reader) flush() {
	if !r.sampled {
		r.endSample()
	}
	r.endWrapped()
	if r.open.len() > 0 {
		r.endOpen(false)
	}
}

func (r *Reader) endSample() {
	sample := r.sample
	r.wrapping = r.measure(&sample)
	r.dropProse()
	r.sampled, r.sample, r.table = true, rows{}, table{}
	for i := range sample.len() {
		r.take(sample.texts[i], sample.places[i])
	}
}

func (r *Reader) endWrapped() {
	if r.wrapped.len() > 0 {
		r.takeUnwrapped(r.wrapping.join(r.wrapped.texts), r.wrapped.place())
		r.wrapped = rows{}
	}
}

// openKind is what a row has left open.
type openKind uint8

const (
	openLine    openKind = iota // a line that may be wrapped
	openCell                    // a cell of CSV
	openPretty                  // JSON with a member in each row
	openMessage                 // the same, after a member that is a message
)

// keepOpen keeps a text that ends inside JSON, quotes or brackets, if the next rows can continue it. These begin at text[i] or later. i
// is negative for a cell of CSV.
func (r *Reader) keepOpen(text []byte, i int, s surroundings) bool {
	if isWholeRow := s.depth == 0 && !s.cut && r.long == nil; !isWholeRow || r.joined || r.probing && at(text, i) != '{' {
		return false
	}
	if r.probing {
		r.notePrefix(&s)
		return true
	}
	r.nesting, r.kind = nesting{}, openCell
	if i >= 0 {
		if r.nesting.readAll(text[min(i, len(text)):]) {
			return false
		}
		r.kind = openLine
		if line := trimEnd(text); !r.nesting.quoted && at(text, i) == '{' && isOneOf(line[len(line)-1], "{[") {
			r.kind = openPretty
		}
	}
	r.open.add(text, r.place)
	return true
}

// takeUnwrapped accepts the next row after those of a wrapped file have been joined.
func (r *Reader) takeUnwrapped(row []byte, where place) {
	if r.open.len() > 0 {
		if r.open.bytes+len(row)+r.open.len() < LineBytesMax && r.continueOpen(row, where) {
			return
		}
		r.endOpen(false)
	}
	r.readRow(row, where)
}

// continueOpen reports whether a row belongs to those that are open.
func (r *Reader) continueOpen(row []byte, where place) bool {
	complete := false
	switch r.kind {
	case openCell:
		complete = bytes.Count(row, []byte(`"`))%2 == 1
		if first := r.open.texts[0]; !complete && len(row) > 12 && len(first) > 12 && isLike(first[:12], row[:12]) {
			return false
		}
	case openLine:
		if _, continues := r.continues(&beginning{r.open.texts[0], shape{late: true}}, row); !continues {
			return false
		}
		complete = r.nesting.readAll(row)
	default:
		// Each row may have the prefix of the first.
		first := r.open.texts[0]
		if n := len(bytes.TrimRight(first, "{[ ")); n <= len(row) && isLike(first[:n], row[:n]) {
			row = row[n:]
		}
		if row = trim(row); !r.isMember(row) {
			return false
		}
		complete = r.nesting.read(row, 0) > 0
	}
	if r.open.add(row, where); complete {
		r.endOpen(true)
	}
	return true
}

// isMember reports whether a row continues indented JSON. An object in a list begins anew, unless it is a field of a line.
func (r *Reader) isMember(row []byte) bool {
	switch c := at(row, 0); {
	case c == '{':
		return r.kind == openMessage && len(row) <= len("{},")
	case c == '"':
		if roleOf(unquote(row[:stringEnd(row, 0)])).isText() {
			r.kind = openMessage
		}
		return true
	case c == '[':
		return !isLetter(at(row, 1)) && !has(row, 5, "/")
	}
	return wordEnd(row, 0) == len(row) && !has(row, 0, "```") || row[0] == '}' || row[0] == ']'
}

// endOpen reads the rows that are open. If they are not complete and may not belong together, it reads each alone.
func (r *Reader) endOpen(complete bool) {
	q := r.open
	r.open, r.joined = rows{}, true
	switch {
	case r.kind == openCell && complete:
		r.readRow(bytes.Join(q.texts, []byte("\n")), q.place())
	case r.kind >= openPretty:
		r.file.optional = !complete && r.kind == openPretty // the beginning of a document
		r.readRow(bytes.Join(q.texts, nil), q.place())
	case complete:
		r.readRow(wrappingOf(q.texts, r.wrapping.examples).join(q.texts), q.place())
	default:
		for i, row := range q.texts {
			r.readRow(row, q.places[i])
		}
	}
	r.joined, r.file.optional = false, false
}

// parts is the beginning of a line that a container runtime has split.
type parts struct {
	text         []byte
	place        place
	surroundings surroundings
}

// joinParts accepts a part of a line, which is the last one unless partial. It reports false for a line that is whole.
func (r *Reader) joinParts(text []byte, s surroundings, partial bool) bool {
	if r.probing {
		r.shape.started = true
		return false
	}
	if !partial && len(r.parts) == 0 || s.depth > 1 {
		return false
	}
	i := slices.IndexFunc(r.parts, func(p parts) bool { return bytes.Equal(p.surroundings.origin, s.origin) })
	if i >= 0 && r.beginsLine(text) && (text[0] != '{' || r.isLine(text[1:])) { // Some collectors remove all line ends.
		r.endParts(i)
		i = -1
	}
	if i < 0 {
		if !partial {
			return false
		}
		if len(r.parts) == partsMax {
			r.endParts(0)
		}
		s.origin, s.host, s.depth = bytes.Clone(s.origin), bytes.Clone(s.host), 2
		i, r.parts = len(r.parts), append(r.parts, parts{place: r.place, surroundings: s})
		r.parts[i].place.lines = 0
	}
	p := &r.parts[i]
	room := LineBytesMax - len(p.text)
	p.text = append(p.text, text[:min(len(text), room)]...)
	if p.place.lines += r.place.lines; len(text) > room && !p.surroundings.cut {
		p.surroundings.cut = true
		r.Overlong++
	}
	if r.passed++; !partial {
		r.endParts(i)
	}
	return true
}

func (r *Reader) endParts(i int) {
	p, place, credit := r.parts[i], r.place, r.credit
	r.parts = slices.Delete(r.parts, i, i+1)
	r.place, r.credit = p.place, creditPerByte*len(p.text)+4*prefixBytesMax
	r.readInner(p.text, p.surroundings)
	r.place, r.credit = place, credit
}
