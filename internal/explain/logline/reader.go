package logline

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// LineBytesMax is how much of a line is read.
const LineBytesMax = 1 << 20

// place is where rows are in the file.
type place struct {
	number, lines int
	offset        int64
}

// wholeRow is the row that is being read, with the time of its last line, and whether that is cut.
type wholeRow struct {
	text                 []byte
	time                 stamp
	cut, searchedForTime bool
}

// Reader turns text in UTF-8 into lines. Write accepts it in pieces of any size, and Close ends it.
//
// A row is what the file has between two line ends. A line may take several rows, and a row may have several lines.
type Reader struct {
	// AfterRow, if set, is called with the number of each row after its lines. It may call Row.
	AfterRow func(number int)
	// Overlong is how many lines were longer than LineBytesMax. Only their beginning was read.
	Overlong int

	calendar
	found func(*Line)

	// row is the place of the row that has not ended yet, rest is its text, and size is how much has been written.
	row  place
	rest []byte
	size int64
	// afterReturn means that the last byte was a carriage return.
	afterReturn bool
	// long is set while a row is read in windows, and skipping while the rest of it is ignored.
	long     *surroundings
	skipping bool

	joiner
	table table
	// file is what a heading says about the rows after it.
	file surroundings

	// place is that of the text that is being read, and credit is how many bytes may still be searched in vain in it.
	place  place
	credit int
	whole  wholeRow
	// entries and origins are the memory for each depth of wrapping, and trial that for a header which is only looked at.
	trial   entry
	entries [depthMax + 2]entry
	origins [depthMax + 2][]byte
	passed  int

	// While probing, nothing is passed on, and shape is what has been found.
	probing bool
	shape   shape

	writers map[string]*writer
	writer  *writer // of the last line
	held    *Line   // one that a stack trace may follow
}

// NewReader returns a reader that calls found for everything but blank lines, in order. now is the current time in microseconds since
// 1970; a time without a year gets the latest year in which it is not in the future.
//
// The first rows are only passed on when enough have been written to see whether they are wrapped, or by Close.
func NewReader(now int64, found func(*Line)) *Reader {
	return &Reader{calendar: calendar{now: now}, found: found, row: place{number: 1, lines: 1}, writers: map[string]*writer{}}
}

// Write implements io.Writer. It never fails.
func (r *Reader) Write(p []byte) (int, error) {
	// feed is the next line feed. It is remembered so that a text with only carriage returns is searched once.
	for i, feed := 0, -1; i < len(p); {
		if r.afterReturn && p[i] == '\n' {
			i, r.row.offset = i+1, r.row.offset+1
		}
		if r.afterReturn = false; feed < i {
			if feed = i + bytes.IndexByte(p[i:], '\n'); feed < i {
				feed = len(p)
			}
		}
		end := feed
		if n := bytes.IndexByte(p[i:feed], '\r'); n >= 0 {
			end, r.afterReturn = i+n, true
		}
		if end == len(p) {
			r.keep(p[i:])
			break
		}
		if len(r.rest) == 0 && r.long == nil && end-i < LineBytesMax {
			r.take(clean(p[i:end]), r.row)
		} else {
			r.keep(p[i:end])
			r.endRow()
		}
		i = end + 1
		r.row.number, r.row.offset = r.row.number+1, r.size+int64(i)
	}
	r.size += int64(len(p))
	return len(p), nil
}

// keep adds to the row that has not ended yet.
func (r *Reader) keep(p []byte) {
	const window = 3 * LineBytesMax
	for len(p) > 0 && !r.skipping {
		n := min(len(p), window-len(r.rest))
		if r.rest, p = append(r.rest, p[:n]...), p[n:]; len(r.rest) == window {
			r.rest = append(r.rest[:0], r.readLong(clean(r.rest), LineBytesMax)...)
		}
	}
}

func (r *Reader) endRow() {
	if row := clean(r.rest); r.long == nil && len(row) <= LineBytesMax {
		r.take(row, r.row)
	} else {
		r.readLong(row, 0)
	}
	r.rest, r.long, r.skipping = r.rest[:0], nil, false
}

// readLong reads the lines that are glued together in a long row until at most keep bytes are left, and returns those.
func (r *Reader) readLong(text []byte, keep int) []byte {
	if len(text) <= keep {
		return text
	}
	if r.long == nil {
		r.flush()
		r.long = new(r.file)
	}
	r.place, r.credit = r.row, creditPerByte*len(text)
	for s := r.long; len(text) > keep; s.optional, s.glued = true, true {
		s.cut = len(text) > LineBytesMax
		n := r.readFirst(text[:min(len(text), LineBytesMax)], s)
		if n == LineBytesMax && s.cut {
			r.Overlong++
			r.skipping = true
			return nil
		}
		text = text[n:]
	}
	return text
}

// creditPerByte is how many times a row may be searched.
const creditPerByte = 16

// readRow reads a row, or several that have been joined.
func (r *Reader) readRow(text []byte, where place) {
	if where.number != r.place.number {
		r.whole.time = stamp{}
	}
	r.place, r.credit = where, creditPerByte*len(text)+4*prefixBytesMax
	if at(text, 0) != '{' || at(text, 1) != '"' {
		if r.readHeading(text) || r.readTable(text) {
			return
		}
		if len(r.parts) == 0 {
			text = unescapeRow(text)
		}
	}
	r.whole = wholeRow{text: text, time: r.whole.time}
	r.read(text, r.file)
	if isPending := r.held != nil || r.open.len() > 0 || len(r.parts) > 0; r.AfterRow != nil && !r.probing && !isPending {
		r.AfterRow(where.number)
	}
	r.whole.text = nil
}

// Row returns the whole row as one bare line. What has been taken for a prefix or for junk may have been the message.
func (r *Reader) Row() *Line {
	r.trial.Line = Line{Origin: r.file.origin, Host: r.file.host, Message: r.whole.text, Text: r.whole.text, Cut: r.whole.cut}
	r.locate(&r.trial.Line, stamp{})
	return &r.trial.Line
}

// readHeading reads what head and tail write before each file: ==> NAME <==.
func (r *Reader) readHeading(text []byte) bool {
	if text = trim(text); !has(text, 0, "==> ") || !has(text, len(text)-4, " <==") || len(text) < 9 || len(text) > prefixBytesMax {
		return false
	}
	if r.shape.blank = true; !r.probing {
		name := bytes.Clone(text[4 : len(text)-4])
		r.file = surroundings{origin: name, host: name}
	}
	return true
}

// Close implements io.Closer.
func (r *Reader) Close() error {
	r.endRow()
	r.flush()
	for len(r.parts) > 0 {
		r.endParts(0)
	}
	r.release()
	return nil
}

// ones repeats a byte eight times, by multiplication.
const ones = 0x0101010101010101

// IsPlain reports whether text is printable ASCII without an ampersand. It looks at eight bytes at once.
func IsPlain(text []byte) bool {
	var found uint64
	for ; len(text) >= 8; text = text[8:] {
		word := binary.LittleEndian.Uint64(text)
		found |= word | (word + ones) | (word - ' '*ones) | (word ^ '&'*ones - ones)
	}
	return found&(0x80*ones) == 0 && !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c > '~' || c == '&' })
}

var (
	entities = strings.NewReplacer("&quot;", `"`, "&#34;", `"`, "&#x22;", `"`, "&#39;", "'", "&#039;", "'", "&#x27;", "'", "&apos;", "'",
		"&lt;", "<", "&gt;", ">", "&nbsp;", " ", "&amp;", "&")
	plainSpaces = strings.NewReplacer("\ufeff", "", "\u200b", "", "\u00a0", " ", "\u202f", " ")
	plainQuotes = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`, "″", `"`, "‘", "'", "’", "'")
	// link is an address that an editor has turned into Markdown, as it does with raft.rs:12.
	link = regexp.MustCompile(`\[([^][ ]+)\]\(https?://[^ )]*\)`)
	// colour is an escape sequence whose first character has been lost or spelled out.
	colour = regexp.MustCompile(`(\^\[|#033|\x{fffd}|␛|\\x1b)?\[[0-9][0-9;]*m`)
)

// clean undoes what terminals, editors and web pages do to a row. It returns a copy if anything changes.
func clean(row []byte) []byte {
	if IsPlain(row) {
		return row
	}
	if row = withoutControls(row); Contains(row, "\xe2\x80", "\u00a0", "\ufeff") { // The first is how Unicode's punctuation begins.
		row = withoutTypography(row)
	}
	if _, rest, _ := bytes.Cut(row, []byte("&")); Contains(rest, ";") {
		row = []byte(entities.Replace(string(row)))
	}
	return row
}

// tidy undoes rarer changes than clean does. Each makes the row shorter.
func tidy(row []byte) []byte {
	if Contains(row, "](http") {
		row = link.ReplaceAll(row, []byte("$1"))
	}
	if Contains(row, "[0m") && !Contains(row, `\u001b[`) {
		row = colour.ReplaceAll(row, nil)
	}
	return bytes.ReplaceAll(row, []byte("#011"), []byte("\t")) // rsyslog
}

// withoutTypography removes byte order marks, and replaces special spaces and quotes by those of ASCII.
func withoutTypography(row []byte) []byte {
	text := plainSpaces.Replace(string(row))
	// Typographic quotes are the program's own if they are few among straight ones, or inside a pair of those.
	before, after, _ := strings.Cut(text, "“")
	isInside := strings.Count(before, `"`)%2 == 1 && strings.Count(after, `"`)%2 == 1
	if !isInside && strings.Count(text, "“")+strings.Count(text, "”") > strings.Count(text, `"`)/2 {
		text = plainQuotes.Replace(text)
	}
	return []byte(text)
}

// withoutControls removes escape sequences and control characters other than white space.
func withoutControls(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c >= ' ' || isSpace(c):
			out = append(out, c)
		case has(text, i, "\x1b["): // parameters and a final letter
			i = skip(text, i+2, func(c byte) bool { return c >= ' ' && c < '@' })
		case has(text, i, "\x1b]"): // a title or a link, up to a bell or the next escape
			i = skip(text, i+2, func(c byte) bool { return c >= ' ' }) - 1
		case c == '\x1b':
			i = skip(text, i+1, func(c byte) bool { return c >= ' ' && c < '0' })
		}
	}
	return out
}

// unescapeRow decodes a row that was copied from between the quotes of a string. All its quotes have backslashes.
func unescapeRow(row []byte) []byte {
	for range 3 {
		if at(row, bytes.IndexByte(row, '"')-1) != '\\' || bytes.Count(row, []byte(`"`)) != bytes.Count(row, []byte(`\"`)) {
			break
		}
		row = unescape(nil, row)
	}
	return row
}

// table is the layout of CSV or TSV from a log service, as its header gives it.
type table struct {
	separator byte
	names     [][]byte
	roles     []role
	// line is the column that has the lines.
	line int
	// cells are those of the current row.
	cells [][]byte
}

// readHeader reports whether a row names columns, of which one has lines.
func (t *table) readHeader(row []byte) bool {
	i := bytes.IndexAny(row, ",;\t")
	if i < 0 || bytes.ContainsAny(row, "{[:=") {
		return false
	}
	header := table{separator: row[i], roles: make([]role, bytes.Count(row, row[i:i+1])+1), line: -1}
	header.split(bytes.Clone(row))
	header.names, header.roles, header.cells = header.cells, header.roles[:len(header.cells)], nil
	for column, name := range header.names {
		role := min(roleOf(trim(name)), roleOf(name[bytes.LastIndexByte(name, '.')+1:])) // such as _source.kubernetes.pod_name
		if header.roles[column] = role; role.isText() && (header.line < 0 || role > header.roles[header.line]) {
			header.line = column
		}
	}
	if header.line < 0 || !slices.ContainsFunc(header.roles, func(r role) bool { return r < messageRole || r > roles && r != noRole }) {
		return false
	}
	*t = header
	return true
}

// split finds the cells of a row, and reports whether the row ends inside the quotes of the last one.
func (t *table) split(row []byte) (open bool) {
	t.cells = t.cells[:0]
	for i := 0; i <= len(row) && len(t.cells) < len(t.roles) && !open; {
		end := i + bytes.IndexByte(row[i:], t.separator)
		if end < i || len(t.cells) == len(t.roles)-1 {
			end = len(row)
		}
		cell := row[i:end]
		if at(row, i) == '"' {
			cell, end = readCell(row, i)
			open = end == 0
		}
		t.cells, i = append(t.cells, cell), end+1
	}
	return open
}

// text returns the line in the cells. A column named msg means that the service has made a column of each field.
func (t *table) text(cut bool) []byte {
	if t.roles[t.line] != messageRole {
		return t.cells[t.line]
	}
	var fields [][]byte
	for column, cell := range t.cells {
		if len(cell) > 0 && t.roles[column] != podRole && (column != t.line || !cut) {
			fields = append(fields, fmt.Appendf(nil, "%q:%q", t.names[column], cell))
		}
	}
	return fmt.Appendf(nil, "{%s}", bytes.Join(fields, []byte(",")))
}

// readTable reads a row of a table, or its header. It reports false for other rows.
func (r *Reader) readTable(row []byte) bool {
	t := &r.table
	if (r.place.number <= 5 || t.roles != nil) && len(row) < prefixBytesMax && t.readHeader(row) {
		r.shape.blank = true
		return true
	}
	if t.roles == nil {
		return false
	}
	s := r.file.inner(false)
	if t.split(row) { // The cell may have a line end in it.
		if r.shape.started = true; r.keepOpen(row, -1, r.file) {
			return true
		}
		s.cut = len(t.cells)-1 == t.line
	}
	var cells [noRole + 1][]byte // the first one in each role that is not empty
	for column, cell := range slices.Backward(t.cells) {
		if len(cell) > 0 {
			cells[t.roles[column]] = cell
		}
	}
	s.time, s.level = r.value(cells[timeRole]), levelOf(cells[levelRole])
	if len(t.cells) <= t.line || s.time.at == 0 && at(row, 0) == '[' {
		return false
	}
	r.readInner(t.text(s.cut), r.labelled(s, (*labels)(cells[podRole:labelsRole])))
	return true
}
