package logtext

import (
	"cmp"
	"slices"
)

// listing is a row about servers, together with the rows that continue it.
type listing struct {
	statement
	names []named
	log   writtenLog
	// err says why the row is no server, unless it is prose.
	err *ParseError
	// isServerLike means that nothing in its own row speaks against a server with a log.
	isServerLike bool
	// isBlock means that its name has a line of its own.
	isBlock  bool
	commands *statement
}

func (l *listing) name() string { return l.names[0].name }

func (l *listing) isNamed() bool { return l.name() != "" }

// hasLog reports whether it has entries, or a mark for an empty or an unknown log.
func (l *listing) hasLog() bool {
	var ignored marks
	return len(ignored.takeFromBody(l.body).without(token.isSeparator)) > 0
}

// hasOnlyTerm reports whether it is like "S1: term 3", which may give a current term or an entry.
func (l *listing) hasOnlyTerm() bool {
	var found marks
	return found.take(l.body, besideLog).all(token.isSeparator) && len(found.terms) == 1
}

// addMarks gives marks to all its servers. What they ignore is named only once.
func (l *listing) addMarks(m marks) {
	for i := range l.names {
		l.names[i].add(m)
		m.ignored = nil
	}
}

// question is what the rows of a text say together.
type question struct {
	listings []*listing
	facts    marks
	// indexRow is the first one, if there is any.
	indexRow *statement
	// hasOneLineServers means that some row has both a name and a log.
	hasOneLineServers bool
}

func (r *reader) read(doc document) *ParseError {
	r.ignore(doc.ignored...)
	q, err := r.collect(doc.rows)
	if err != nil {
		return err
	}
	r.numberRoles(q)
	r.parseLogs(q)
	if err := r.removeStrays(q); err != nil {
		return err
	}
	if len(q.listings) == 0 {
		return noLogs()
	}
	logs, offset, err := r.readTerms(q, doc.legend)
	if err != nil {
		return err
	}
	if err := r.makeServers(q, logs, offset); err != nil {
		return err
	}
	if err := r.doubtCountingTerms(q, doc.legend); err != nil {
		return err
	}
	slices.SortStableFunc(r.Ignored, func(a, b Part) int { return cmp.Compare(a.Line, b.Line) })
	return nil
}

// collect gives each row to the server that it continues, or to a new one.
func (r *reader) collect(rows []row) (*question, *ParseError) {
	statements := make([]statement, len(rows))
	for i := range rows {
		statements[i] = parseStatement(rows[i])
	}
	q := &question{hasOneLineServers: slices.ContainsFunc(statements, statement.hasNameAndLog)}
	for i, s := range statements {
		// Indexes begin at 0 about as often as servers do.
		if isFirstOfNumbered(s, statements) && (s.body[0].value() > 0 || !r.hasIndexes(s.line(), tolerated)) {
			s = statement{row: s.row, label: slices.Concat(s.label, s.body[:1]), body: s.body[1:]}
		}
		isBeforeLog := isUnnamedLogNext(statements[i+1:])
		if i > 0 && q.isSingleEntry(s, statements[i-1], isBeforeLog) {
			s = statement{row: s.row, body: s.tokens[1:].trimLeft(token.isAssignment), hasColon: true}
		}
		if s.kind == factStatement && q.continuesWithFacts(s, isBeforeLog) {
			q.last().addMarks(s.facts)
			continue
		}
		if err := q.add(s); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// isFirstOfNumbered reports whether a row such as "Server 1 2 3" is no heading, because "Server 2" has a row and "Server 1" has no other.
func isFirstOfNumbered(s statement, all []statement) bool {
	if s.kind != indexStatement || !isNameHeading(s.label) || s.hasColon || !s.body.at(0).isNumber() {
		return false
	}
	hasNumber := func(number uint64) bool {
		return slices.ContainsFunc(all, func(other statement) bool {
			isAlike := other.kind == serverStatement && other.label.at(0).text == s.label[0].text
			return isAlike && other.label.at(1).isNumber() && other.label[1].value() == number
		})
	}
	own := s.body[0].value()
	return !hasNumber(own) && hasNumber(own+1)
}

func (s statement) hasNameAndLog() bool {
	return s.kind == serverStatement && mentionsServer(s.label) && findLogStart(s.body) < len(s.body)
}

// last returns the latest listing, or nil.
func (q *question) last() *listing {
	if len(q.listings) == 0 {
		return nil
	}
	return q.listings[len(q.listings)-1]
}

// waitsForLog reports whether the latest listing has a name, but no log yet.
func (q *question) waitsForLog() bool {
	return q.last() != nil && q.last().name() != "" && !q.last().hasLog()
}

// isSingleEntry reports whether a row such as "term 3" is a log, and no current term.
func (q *question) isSingleEntry(s, previous statement, isBeforeLog bool) bool {
	_, indexes := countUp(previous.body)
	isBelowOneIndex := previous.kind == indexStatement && indexes == 1
	isBelowName := q.waitsForLog() && q.last().hasColon && s.at(1).kind == number && !isBeforeLog
	return s.at(0).means(termKey) && s.count(hasMeaning(termKey)) == 1 && (isBelowOneIndex || isBelowName)
}

// continuesWithFacts reports whether a row of marks is about the latest server, and not about all.
func (q *question) continuesWithFacts(s statement, isBeforeLog bool) bool {
	if q.last() == nil || len(s.facts.sizes) > 0 {
		return false
	}
	isBetweenNameAndLog := q.waitsForLog() && q.last().names[0].isEvident && isBeforeLog
	return isBetweenNameAndLog || s.indent() > q.last().indent()
}

// continuesWithLog reports whether a row without a name has the log of the name above it.
func (q *question) continuesWithLog(s statement) bool {
	last := q.last()
	hasLogKey := s.hasColon && len(s.label) == 0
	if !q.waitsForLog() {
		if last == nil || !last.isNamed() || !last.hasOnlyTerm() {
			return false
		}
		isAnotherEntry := s.body.has(isTermGroup) || s.body.has(hasMeaning(termKey))
		return hasLogKey || s.indent() > last.indent() && !isAnotherEntry
	}
	if hasLogKey {
		return true
	}
	// Where servers have one line each, a title and a row of indexes are more likely.
	if _, count := countUp(s.body); q.hasOneLineServers && (count > 1 || !last.names[0].isEvident) {
		return false
	}
	isIndented := s.indent() > last.indent() && last.hasColon
	return last.names[0].isEvident || isIndented && !isWordy(last.row) && !last.label.has(hasMeaning(captionWord))
}

func (q *question) add(s statement) *ParseError {
	q.facts.add(s.facts)
	if s.facts.hasStatus {
		// It is not said of any server.
		isOther := func(t token) bool { return !t.meaning.isStatus() && !isMarkGroup(t) && t.kind != remark }
		q.facts.ignored = append(q.facts.ignored, s.without(isOther).part())
	}
	switch {
	case s.kind == indexStatement:
		return q.addIndexes(s)
	case s.kind == serverStatement:
		return q.addServer(s)
	case s.kind == commandStatement && q.addCommands(s):
	case s.kind != factStatement:
		q.facts.ignored = append(q.facts.ignored, s.part())
	}
	return nil
}

// addCommands reports whether a row of commands has found its log: that of the server which it names, or else the latest.
func (q *question) addCommands(s statement) bool {
	owner := q.last()
	if id, isName := identifierAt(s.label, 0); isName && !s.at(0).means(commandKey) {
		at := slices.IndexFunc(q.listings, func(l *listing) bool { return l.name() == id.String() })
		if at < 0 {
			return false
		}
		owner = q.listings[at]
	}
	if owner == nil || owner.commands != nil {
		return false
	}
	owner.commands = &s
	return true
}

func (q *question) addServer(s statement) *ParseError {
	if len(s.label) == 1 && s.label[0].means(firstIndexKey, sizeKey, currentTermKey) {
		return fail(s.line(), "{key} must be followed by one whole number", values{"key": quote(s.label.String())})
	}
	l := &listing{statement: s}
	if l.names, l.err = readLabel(s.label, s.hasColon); l.err != nil {
		l.names = []named{{}}
	}
	if l.name() != "" || l.err != nil || !q.continuesWithLog(s) {
		q.listings = append(q.listings, l)
		return nil
	}
	last := q.last()
	// Marks may stand where the log would have been, as in "S1: (down)".
	added := l.names[0].marks
	added.take(last.body, besideLog)
	last.addMarks(added)
	last.body, last.hasColon, last.isBlock = s.body, true, true
	return nil
}

// isUnnamedLogNext reports whether the first of some rows that is about a server has no name.
func isUnnamedLogNext(statements []statement) bool {
	at := slices.IndexFunc(statements, func(s statement) bool { return s.kind == serverStatement })
	return at >= 0 && len(statements[at].label) == 0
}

func (q *question) addIndexes(s statement) *ParseError {
	if !isHeading(s.label) {
		isLogAbove := func(l *listing) bool { return l.line() < s.line() && l.hasLog() && !isWordy(l.row) }
		if from, _ := countUp(s.body); from > 1 && slices.ContainsFunc(q.listings, isLogAbove) {
			// It is as likely a remark, such as "missing entries 3, 4, 5".
			q.facts.ignored = append(q.facts.ignored, s.part())
			return nil
		}
		q.facts.ignored = append(q.facts.ignored, s.label.part())
	}
	// Headings of further columns may follow the indexes.
	indexes := s.body.trimRight(func(t token) bool { return t.isWord() || t.isSeparator() })
	if headings := s.body[len(indexes):].trimLeft(token.isSeparator); len(indexes) > 0 && !isHeading(headings) {
		q.facts.ignored = append(q.facts.ignored, headings.part())
	}
	from, count := countUp(indexes)
	if count == 0 && !s.body.has(token.isNumber) {
		// It is only a heading.
		q.facts.ignored = append(q.facts.ignored, s.part())
		return nil
	}
	if count == 0 {
		return fail(s.line(), "the indexes do not count up one by one, but a log has no gaps", nil)
	}
	q.facts.firstIndexes = append(q.facts.firstIndexes, firstIndex{line: s.line(), index: from})
	if q.indexRow == nil {
		q.indexRow = &s
	}
	return nil
}

// numberRoles asks about rows such as "Follower 1 1 1" and "Follower 2 1", whose first numbers count up.
func (r *reader) numberRoles(q *question) {
	var roles []*listing
	var numbers tokens
	word := ""
	for _, l := range q.listings {
		first := l.label.at(0)
		if !first.means(followerWord) || word != "" && first.text != word {
			continue
		}
		word = first.text
		switch {
		case l.label.at(1).isNumber():
			numbers = append(numbers, l.label[1])
		case l.name() == word && !l.hasColon:
			roles, numbers = append(roles, l), append(numbers, l.body.at(0))
		}
	}
	if _, count := countUp(numbers); count < 2 || len(roles) == 0 || !numbers.all(token.isNumber) {
		return
	}
	v := values{"name": quote(roles[0].name())}
	cause := fail(roles[0].line(), "the number after {name} may be a term or a part of the name: put a colon after each name", v)
	meanings := either("The number after {name} is a term.", "The number after {name} is a part of the name.", v)
	// No stored lesson has a name that repeats.
	if !r.takesSecond(cause, meanings, len(roles) == 1) {
		return
	}
	for _, l := range roles {
		l.names[0].name += " " + l.body[0].text
		l.names[0].isRole, l.body = false, l.body[1:]
	}
}

func (r *reader) parseLogs(q *question) {
	var bodies []tokens
	for _, l := range q.listings {
		bodies = append(bodies, l.body)
	}
	n := findNotation(bodies)
	startsWithIndexes := false
	if len(q.listings) > 0 {
		_, count := countUp(q.listings[0].body)
		startsWithIndexes = q.listings[0].name() == "" && count > 0
	}
	for _, l := range q.listings {
		n.hasColumns = (q.indexRow != nil || startsWithIndexes) && !l.hasColon && l.name() != ""
		if l.err == nil {
			l.log, l.err = n.parseLog(l.body, l.line())
		}
	}
}
