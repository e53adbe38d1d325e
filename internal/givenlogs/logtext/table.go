package logtext

import "slices"

// A table's headings say what its cells mean. Its rows are rewritten so that each says that by itself.

// column is what a heading announces.
type column int

const (
	unknownColumn column = iota
	nameColumn
	logColumn
	// entryColumn has one entry of each log, and indexColumn the indexes of a table with a row for each entry.
	entryColumn
	indexColumn
	// markColumn has the values of the key in its heading.
	markColumn
	serverColumn
)

type table struct {
	head row
	// separator is "" if only spaces stand between cells.
	separator string
	headings  []tokens
	columns   []column
}

func (doc *document) readTables() *ParseError {
	var rows []row
	for at := 0; at < len(doc.rows); at++ {
		t, isTable := findTable(doc.rows[at:])
		if !isTable {
			rows = append(rows, doc.rows[at])
			continue
		}
		end := at + 1
		for end < len(doc.rows) && t.includes(doc.rows[end]) {
			end++
		}
		rewrite := t.rewriteRows
		if t.columns[0] == indexColumn || t.columns[0] == serverColumn {
			rewrite = t.turn
		}
		rewritten, err := rewrite(doc.rows[at+1 : end])
		if err != nil {
			return err
		}
		rows = append(rows, rewritten...)
		at = end - 1
	}
	doc.rows = rows
	return nil
}

// findTable reports whether the first of some rows has headings.
func findTable(rows []row) (t table, ok bool) {
	t.head = rows[0]
	for _, separator := range []string{"|", "\t", ";", ","} {
		if t.separator == "" && t.head.trimLeft(isSymbol("\t")).has(isSymbol(separator)) {
			t.separator = separator
		}
	}
	t.headings = t.cells(t.head)
	if len(rows) < 2 || len(t.headings) < 2 || !t.includes(rows[1]) {
		return t, false
	}
	for _, heading := range t.headings {
		t.columns = append(t.columns, columnOf(heading))
	}
	first, others := t.headings[0], t.columns[1:]
	hasEntries := t.has(entryColumn)
	switch {
	case t.columns[0] == indexColumn && !hasEntries:
		// The cells below the first heading are indexes.
		_, isIndex := indexIn(t.cells(rows[1])[0])
		return t, isIndex
	case t.hasOnlyNames():
		return t, findLogStart(rows[1].trimLeft(token.isSeparator)) == 0 && len(t.cells(rows[1])) <= len(t.headings)
	case t.columns[0] == entryColumn:
		return t, t.head.isTableHead && t.countsUp()
	case t.columns[0] == serverColumn || t.head.has(isSymbol(":")) || first.countFreeNumbers() > 0:
		return t, false
	case t.separator == "" && (len(t.indexes()) == 1 || hasEntries && t.columns[0] == indexColumn):
		// "Server 1 down" is a server, and the rows below "index 1 2 3" need not have a name.
		return t, false
	case hasEntries && (!t.countsUp() || t.separator == "" && !t.has(markColumn) || first.has(hasMeaning(termKey, commandKey))):
		return t, false
	case t.head.isTableHead:
		// One letter is a name among others of one letter.
		ok = len(first) == 0 || shapeOf(first.String()) != shapeOf(t.cells(rows[1])[0].String()) || !hasEntries
	default:
		isKnown := !slices.Contains(others, unknownColumn) || t.separator != "" && (t.has(logColumn) || hasEntries)
		ok = isKnown && (t.columns[0] == nameColumn || t.columns[0] == indexColumn) && !t.has(serverColumn)
		ok = ok && (len(first) > 0 || !hasEntries || t.has(markColumn))
	}
	if t.columns[0] != logColumn || hasEntries {
		t.columns[0] = nameColumn
	}
	if len(t.columns) == 2 && !hasEntries && (t.columns[1] == unknownColumn || t.headings[1].has(hasMeaning(termKey))) {
		t.columns[1] = logColumn
	}
	return t, ok
}

func (t table) has(c column) bool { return slices.Contains(t.columns, c) }

// hasOnlyNames reports whether each heading is a server's name, with or without marks.
func (t table) hasOnlyNames() bool {
	return !slices.ContainsFunc(t.headings, func(heading tokens) bool {
		name := nameAt(heading, 0)
		return len(name) == 0 || !heading[len(name):].all(isMarkGroup)
	})
}

func columnOf(heading tokens) column {
	_, isIndex := indexIn(heading)
	_, isName := identifierAt(heading, 0)
	// What is in brackets explains the heading, as in "Log (terms)".
	words := heading.without(func(t token) bool { return !t.isWord() || t.means(fillerWord) })
	namesServers := words.has(hasMeaning(serverWord, serversWord, nameKey))
	switch {
	case isIndex:
		return entryColumn
	case heading.countFreeNumbers() > 0 || heading.has(isList):
		return serverColumn
	case isName || len(words) == 1 && words[0].meaning.isRole():
		return serverColumn
	case len(heading) == 0 || namesServers && !words.has(hasMeaning(statusKey, termKey)):
		return nameColumn
	case words.has(hasMeaning(indexKey)) || heading.at(0).is("#") || heading.String() == "entry" || heading.String() == "Entry":
		return indexColumn
	case words.has(hasMeaning(logKey, entryKey)):
		return logColumn
	case len(words) > 0 && (words.last().meaning.isKey() || words.last().meaning.isStatus()):
		return markColumn
	}
	return unknownColumn
}

// indexIn reads a cell such as "3", "Index 3" or "log[3]".
func indexIn(cell tokens) (index token, ok bool) {
	cell = cell.trimLeft(func(t token) bool { return t.means(indexKey, entryKey, logKey) || t.is("#", "=") })
	if len(cell) == 1 && cell[0].isGroup() {
		cell = cell[0].inner
	}
	return cell.at(0), len(cell) == 1 && cell[0].kind == number
}

func (t table) indexes() tokens {
	var indexes tokens
	for at, c := range t.columns {
		if index, _ := indexIn(t.headings[at]); c == entryColumn {
			index.isSpaced, index.isApart = true, true
			indexes = append(indexes, index)
		}
	}
	return indexes
}

func (t table) countsUp() bool {
	_, count := countUp(t.indexes())
	return count > 0
}

func (t table) includes(r row) bool {
	if t.separator != "" {
		return !r.isTableHead && r.trimLeft(isSymbol("\t")).has(isSymbol(t.separator))
	}
	return r.countFreeNumbers() > 0 || r.has(isList)
}

func (t table) cells(r row) []tokens {
	ts := r.without(func(t token) bool { return t.kind == remark })
	if t.separator == "" {
		var cells []tokens
		for len(ts) > 0 {
			length := ts.chunkLength()
			if id, isName := identifierAt(ts, 0); isName && len(cells) == 0 && r.line() != t.head.line() {
				length = max(length, id.length)
			}
			cells = append(cells, ts[:length:length])
			ts = ts[length:]
		}
		return cells
	}
	if t.separator == "|" {
		ts = ts.trimLeft(isSymbol("\t"))
	}
	cells := ts.split(isSymbol(t.separator))
	if t.separator == "|" && ts.at(0).is("|") {
		cells = cells[1:]
	}
	for len(cells) > 1 && len(cells[len(cells)-1]) == 0 {
		cells = cells[:len(cells)-1]
	}
	for at := range cells {
		cells[at] = cells[at].trim(isSymbol("\t")).unquoted()
	}
	return cells
}

// rewriteRows turns each row into a label with marks, and a log.
func (t table) rewriteRows(body []row) ([]row, *ParseError) {
	if !t.has(logColumn) && !t.has(entryColumn) || t.has(indexColumn) {
		return nil, t.lacksLogs()
	}
	start := t.head.at(0)
	var rows []row
	if indexes := t.indexes(); len(indexes) > 0 {
		rows = append(rows, row{tokens: slices.Concat(tokens{made(word, "index", start), made(symbol, ":", start)}, indexes)})
	}
	for _, r := range body {
		rows = append(rows, t.rewriteRow(r))
	}
	return rows, nil
}

func (t table) lacksLogs() *ParseError {
	return fail(t.head.line(), "a table needs a column with the whole log of each server, or a column for each index", nil)
}

func (t table) rewriteRow(r row) row {
	start := r.at(0)
	cells := t.cells(r)
	// A log may have more cells than headings.
	last := slices.IndexFunc(t.columns, func(c column) bool { return c == logColumn || c == entryColumn })
	for last+1 < len(t.columns) && t.columns[last+1] == entryColumn {
		last++
	}
	surplus := max(0, len(cells)-len(t.columns))
	var label, log tokens
	for at, cell := range cells {
		heading := at
		if at > last {
			heading = max(last, at-surplus)
		}
		switch c := t.columns[heading]; {
		case c == nameColumn:
			label = append(label, cell.trimRight(isSymbol(":"))...)
		case c == logColumn || c == entryColumn:
			log = slices.Concat(log, cell, tokens{made(symbol, "|", start)})
		case len(cell) > 0:
			cell = slices.Clone(cell)
			cell[0].isSpaced = true
			mark := made(remark, "", start)
			mark.inner = slices.Concat(t.headings[heading], tokens{made(symbol, ":", start)}, cell)
			label = append(label, mark)
		}
	}
	remarks := r.without(func(t token) bool { return t.kind != remark })
	colon := made(symbol, ":", start)
	if len(log) == 0 {
		log = tokens{made(symbol, "|", start)}
	}
	// The first bar ends the label's cell.
	return row{tokens: slices.Concat(label, tokens{colon, made(symbol, "|", start)}, log, remarks)}
}

// turn makes a row of each column.
func (t table) turn(body []row) ([]row, *ParseError) {
	if t.has(nameColumn) {
		return nil, t.lacksLogs()
	}
	rows := make([]row, len(t.headings))
	for at, heading := range t.headings {
		rows[at].tokens = append(heading, made(symbol, ":", t.head.at(0)), made(symbol, "|", t.head.at(0)))
	}
	for _, r := range body {
		cells := t.cells(r)
		if len(cells) > len(t.headings) {
			return nil, fail(r.line(), "this row has more cells than the table has headings", nil)
		}
		placed := make([]tokens, len(t.headings))
		for at, cell := range cells {
			if t.separator == "" && len(cells) < len(t.headings) {
				at = t.nearestHeading(cell[0])
			}
			placed[at] = append(placed[at], cell...)
		}
		for at, cell := range placed {
			rows[at].tokens = slices.Concat(rows[at].tokens, cell, tokens{made(symbol, "|", r.at(0))})
		}
		if remarks := r.without(func(t token) bool { return t.kind != remark }); len(remarks) > 0 {
			rows = append(rows, row{tokens: remarks})
		}
	}
	return rows, nil
}

// nearestHeading finds the column of a cell by its place, because spaces do not show which cells are empty.
func (t table) nearestHeading(cell token) int {
	distance := func(at int) int {
		return max(t.headings[at][0].column-cell.column, cell.column-t.headings[at][0].column)
	}
	nearest := 0
	for at := range t.headings {
		if distance(at) < distance(nearest) {
			nearest = at
		}
	}
	return nearest
}
