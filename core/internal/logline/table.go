package logline

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
)

// table is the layout of CSV or TSV from a log service, as its header gives it.
type table struct {
	separator byte
	names     []string
	roles     []role
	// line is the column that has the lines.
	line int
}

// cellEnd returns the position after the quoted cell at text[i], in which quotes are doubled, or 0 if it does not end.
func cellEnd(text []byte, i int) int {
	for i++; ; i += 2 {
		n := bytes.IndexByte(text[i:], '"')
		if n < 0 {
			return 0
		}
		if i += n; at(text, i+1) != '"' {
			return i + 1
		}
	}
}

// readCell returns the content of the quoted cell at text[i] and where it ends, or 0 if it does not end.
func readCell(text []byte, i int) ([]byte, int) {
	end, content := cellEnd(text, i), text[i+1:]
	if end > 0 {
		content = text[i+1 : end-1]
	}
	return bytes.ReplaceAll(content, []byte(`""`), []byte(`"`)), end
}

// readHeader reports whether a row names columns, of which one has lines.
func (t *table) readHeader(row []byte) bool {
	i := bytes.IndexAny(row, ",;\t")
	if i < 0 || bytes.ContainsAny(row, "{[:=") {
		return false
	}
	reader := csv.NewReader(bytes.NewReader(row))
	reader.Comma = rune(row[i])
	names, err := reader.Read()
	if err != nil {
		return false
	}
	header := table{separator: row[i], names: names, line: -1}
	for column, name := range names {
		role := roleOf(trim([]byte(name)))
		if role == noRole { // such as _source.kubernetes.pod_name
			role = roleOf([]byte(name)[bytes.LastIndexByte([]byte(name), '.')+1:])
		}
		if role >= messageRole && role < roles && (header.line < 0 || role > header.roles[header.line]) {
			header.line = column
		}
		header.roles = append(header.roles, role)
	}
	if header.line < 0 || !slices.ContainsFunc(header.roles, func(r role) bool { return r < messageRole || r > roles && r != noRole }) {
		return false
	}
	*t = header
	return true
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
	var values [roles][]byte
	var labels labels
	// A column named msg means that the service has made a column of each field.
	var object []byte
	s, i := r.file.inner(false), 0
	for column, role := range t.roles {
		if i > len(row) {
			return false
		}
		end := i + bytes.IndexByte(row[i:], t.separator)
		if end < i || column == len(t.roles)-1 {
			end = len(row)
		}
		cell := row[i:end]
		if at(row, i) == '"' {
			if cell, end = readCell(row, i); end == 0 { // The cell may have a line end in it.
				if r.shape.started = true; r.keepOpen(row, -1, r.file) {
					return true
				}
				if column < t.line {
					return false
				}
				end, s.cut = len(row), column == t.line
			}
		}
		if t.roles[t.line] == messageRole && len(cell) > 0 && role != podRole && (column != t.line || !s.cut) {
			object = fmt.Appendf(object, ",%q:%q", t.names[column], cell)
		}
		if column == t.line {
			values[lineRole] = cell
		} else if role < messageRole && values[role] == nil {
			values[role] = cell
		}
		if labels.set(role, cell); end == len(row) && column >= t.line {
			break
		}
		i = end + 1
	}
	if s.time = r.value(values[timeRole]); s.time.at == 0 && at(row, 0) == '[' {
		return false
	}
	if object != nil {
		values[lineRole] = fmt.Appendf(nil, "{%s}", object[1:])
	}
	s.level = levelOf(values[levelRole])
	r.readInner(values[lineRole], r.within(s, nil, 0, &labels))
	return true
}
