package logtext

import (
	"cmp"
	"slices"
	"strings"

	"raftplay/core/givenlogs"
)

// Some rows have the form of a server, and are something else: a title, a sentence about a server, or
// indexes without a heading. The other rows show which.

// serverLikeMax allows a row of indexes and a caption for each server. More are not compared with each other.
const serverLikeMax = 3 * givenlogs.ServersMax

// removeStrays leaves only the listings that are servers.
func (r *reader) removeStrays(q *question) *ParseError {
	serverLike := 0
	for _, l := range q.listings {
		if l.isServerLike = l.err == nil && l.hasLog() && !l.readsAsSentence(); !l.isServerLike {
			continue
		}
		if serverLike++; serverLike > serverLikeMax {
			return tooManyServers(q.withLogs(nil)[givenlogs.ServersMax].line())
		}
	}
	kinds := []func(*question, *listing) (bool, *ParseError){r.isProse, r.isAboutListed, r.isIndexRow, r.isCaption}
	for _, isStray := range kinds {
		for _, l := range slices.Clone(q.listings) {
			found, err := isStray(q, l)
			if err != nil {
				return err
			}
			if found {
				q.listings = q.others(l)
			}
		}
	}
	return nil
}

func (q *question) others(l *listing) []*listing {
	return slices.DeleteFunc(slices.Clone(q.listings), func(other *listing) bool { return other == l })
}

// isAbove reports whether a listing comes before all of some others.
func (q *question) isAbove(l *listing, others []*listing) bool {
	return len(others) > 0 && slices.Index(q.listings, l) < slices.Index(q.listings, others[0])
}

// withLogs returns the other listings that are servers as far as their own rows show.
func (q *question) withLogs(l *listing) []*listing {
	return slices.DeleteFunc(q.others(l), func(other *listing) bool { return !other.isServerLike })
}

// sentenceWordsMin is where words are more likely a sentence than a name.
const sentenceWordsMin = 3

// isWordy reports whether a row has the words of a sentence, and no numbers that follow each other as in a log.
func isWordy(r row) bool {
	numbers := r.without(token.isSeparator)
	for at, t := range numbers {
		if numbers.isFreeNumber(at) && numbers.isFreeNumber(at+1) || isList(t) && t.text == "[" && len(t.inner) != 1 {
			return false
		}
	}
	return countWordsIn(r.without(isOfGrammar)) >= sentenceWordsMin
}

func isOfGrammar(t token) bool {
	return t.meaning.isKey() || t.meaning.isStatus() || t.means(emptyWord, unknownWord)
}

// readsAsSentence reports whether a row is wordy, and has nothing that marks it as a server's.
func (l *listing) readsAsSentence() bool {
	hasWordsInLog := l.body.without(isOfGrammar).has(token.isWord)
	isClear := l.hasColon && l.hasLog() && l.err == nil && (l.names[0].isEvident || !hasWordsInLog)
	isOnlyMarks := !l.hasLog() && l.err == nil && l.names[0].isEvident && !l.hasLeftovers()
	return !isClear && !isOnlyMarks && !l.isBlock && isWordy(l.row)
}

func (l *listing) hasLeftovers() bool {
	return slices.ContainsFunc(l.names, func(n named) bool { return len(n.ignored) > 0 })
}

// isProse ignores sentences, and refuses other rows that cannot be read.
func (r *reader) isProse(q *question, l *listing) (bool, *ParseError) {
	hasNumbers := l.body.countFreeNumbers() > 0 || l.body.has(isList)
	isOtherOutput := l.isStamped && !l.body.has(token.isSquare) && (l.err != nil || !l.hasColon || !l.hasLog())
	if !l.readsAsSentence() && !isOtherOutput && !q.isStory(l) && (l.err == nil || hasNumbers) {
		return false, l.err
	}
	// A row that begins like the others, but with a name of its own, is meant as a server.
	servers := q.withLogs(l)
	id, isName := identifierAt(l.tokens.trimLeft(token.isSeparator), 0)
	name := id.String()
	if !isName && l.hasColon {
		name = l.name()
	}
	isLike := func(other *listing) bool { return other.name() != "" && shapeOf(other.name()) == shapeOf(name) }
	_, isListed := findName(servers, name)
	fitsIn := slices.ContainsFunc(servers, isLike) || len(servers) == 0 && l.hasColon && isName
	if name != "" && fitsIn && !isListed && !isOtherOutput {
		if l.err != nil {
			return false, l.err
		}
		return false, hasNoTerms(l)
	}
	for at := range l.tokens {
		if id, isName := identifierAt(l.tokens, at); isName && givenlogs.CanBeShown(id.String()) {
			r.mentioned = append(r.mentioned, id.String())
		}
	}
	r.ignore(l.part())
	return true, nil
}

// isStory reports whether a row tells something about servers or entries, although it is too short to read as a sentence.
func (q *question) isStory(l *listing) bool {
	hasOwnRow := func(other *listing) bool {
		return other.name() == l.name() && (other.hasColon || !other.hasLeftovers())
	}
	switch {
	case l.hasColon:
		return false
	case !l.hasLog():
		// "S1 steps down" says something else than its one known word.
		return l.hasLeftovers() && !l.has(isMarkGroup) && !l.has(isSymbol("|", "\t"))
	case !l.isNamed():
		return false
	case l.hasLeftovers() && slices.ContainsFunc(q.withLogs(l), hasOwnRow):
		// Such as "S1 needs 3, 4".
		return true
	}
	// No name is like "Missing entries".
	return !l.names[0].isEvident && l.label.last().means(entryKey, indexKey)
}

func hasNoTerms(l *listing) *ParseError {
	return fail(l.line(), "{text} has no terms: write them as in S1: 1 1 2, or - for an empty log", values{"text": quote(l.String())})
}

// endOfName returns the number or the last word of a name.
func endOfName(name string) string {
	fields := strings.FieldsFunc(name, func(c rune) bool { return strings.ContainsRune(" ()[]", c) })
	if len(fields) == 0 {
		return ""
	}
	last := fields[len(fields)-1]
	return cmp.Or(last[len(strings.TrimRightFunc(last, isDigit)):], strings.ToLower(last))
}

// findName also finds "S1" by "Server 1" or by "1", if no other server has that number.
func findName(listings []*listing, name string) (found *named, ok bool) {
	var similar []*named
	for _, l := range listings {
		for i, n := range l.names {
			if strings.EqualFold(n.name, name) {
				return &l.names[i], true
			}
			if endOfName(n.name) == endOfName(name) && n.name != "" {
				similar = append(similar, &l.names[i])
			}
		}
	}
	if len(similar) != 1 {
		return nil, false
	}
	return similar[0], true
}

// isAboutListed gives the marks of a row without a log, such as "S1 is down", to the servers that other rows list.
func (r *reader) isAboutListed(q *question, l *listing) (bool, *ParseError) {
	if l.hasLog() {
		return r.hasNumbersOfServers(q, l), nil
	}
	servers := slices.DeleteFunc(q.others(l), func(other *listing) bool { return !other.isServerLike && !other.hasColon })
	if !slices.ContainsFunc(servers, func(other *listing) bool { return other.name() != "" }) {
		for i, other := range servers {
			other.names[0].name = "S" + itoa(uint64(i+1))
		}
		defer func() {
			for _, other := range servers {
				other.names[0].name = ""
			}
		}()
	}
	l.names = slices.DeleteFunc(l.names, func(n named) bool {
		n.add(l.log.marks)
		listed, isListed := findName(servers, n.name)
		if n.isRole && n.leads && n.isDown && !isListed {
			listed, isListed = findLeader(servers)
		}
		if !isListed || n.isEmpty() {
			return false
		}
		listed.leadsBySentence = listed.leadsBySentence || n.leads && !listed.leads && len(listed.terms) == 0
		listed.add(n.marks)
		return true
	})
	return len(l.names) == 0, nil
}

func findLeader(listings []*listing) (leader *named, ok bool) {
	for _, l := range listings {
		for i, n := range l.names {
			if n.leads || l.log.leads {
				return &l.names[i], true
			}
		}
	}
	return nil, false
}

// hasNumbersOfServers reads "leader: 2" and "down: 4, 5" as statements about servers, if that is meant.
func (r *reader) hasNumbersOfServers(q *question, l *listing) bool {
	servers := q.withLogs(l)
	n := l.names[0]
	hasRole := slices.ContainsFunc(servers, func(other *listing) bool { return shapeOf(other.name()) == shapeOf(l.name()) })
	namesLeader := n.isRole && n.leads && len(l.log.entries) == 1 && !l.label.has(isMarkGroup)
	namesDown := !l.isNamed() && n.isDown && l.hasColon && len(l.log.entries) > 0
	if !namesLeader && !namesDown || l.log.isBracketed || hasRole {
		return false
	}
	var meant []*named
	var names []string
	for _, e := range l.log.entries {
		listed, isListed := findName(servers, e.source.String())
		if !isListed || slices.Contains(meant, listed) {
			return false
		}
		meant, names = append(meant, listed), append(names, listed.name)
	}
	v := values{"text": quote(l.String()), "servers": names}
	cause := fail(l.line(), "the numbers in {text} may be terms, or name servers", v)
	meanings := either("{text} is a server.", "{text} is about {servers}.", v)
	if !r.takesSecond(cause, meanings, tolerated) {
		return false
	}
	for _, listed := range meant {
		listed.add(n.marks)
		n.ignored = nil
	}
	return true
}

// isUnlike reports whether the other names follow a pattern that a listing's does not.
func isUnlike(l *listing, others []*listing) bool {
	inPattern := 0
	for _, other := range others {
		switch name := other.name(); {
		case shapeOf(name) == shapeOf(l.name()) && (name == "") == (l.name() == ""):
			return false
		case name == "" || strings.ContainsFunc(name, isDigit):
			// One such name is a pattern by itself.
			inPattern += 2
		case other.names[0].isEvident:
			inPattern++
		}
	}
	return inPattern > 1
}

// isCaption finds titles and page numbers, and settles what a row without a log is.
func (r *reader) isCaption(q *question, l *listing) (bool, *ParseError) {
	servers := q.withLogs(l)
	n := l.names[0]
	n.add(l.log.marks)
	isUnusual := isUnlike(l, servers) && !n.isRole && !n.hasStatus && len(n.terms) == 0
	switch {
	case !l.hasLog():
		return r.isTitle(q, l, n, isUnusual)
	case !l.isNamed():
		return r.continuesLog(q, l, servers), nil
	case namesNoLeader(l, servers) && r.isNoServer(l):
		r.ignore(l.part())
		return true, nil
	}
	hasOtherName := func(other *listing) bool { return !other.names[0].isEvident }
	isAmongEvident := len(servers) > 1 && !slices.ContainsFunc(servers, hasOtherName)
	hasMarks := n.leads || n.isDown || len(n.terms) > 0
	standsOut := isUnusual || isAmongEvident && !hasMarks
	isPlainlyServer := n.isEvident || l.log.isBracketed || l.log.isUnknown || len(l.names) > 1
	if !standsOut || isPlainlyServer {
		return false, nil
	}
	isOneNumber := len(l.log.entries) == 1
	// Such as "Page 5".
	isNumbered := isOneNumber && l.label.at(0).means(captionWord)
	isPhrase := !l.hasColon && countWordsIn(l.label) > 1
	// Such as "Answer: 1 2". The first server often has a name of its own kind, as the leader in Figure 7 has.
	isInDoubt := isOneNumber || !q.isAbove(l, servers) || isPhrase
	if isNumbered || isInDoubt && r.isNoServer(l) {
		r.ignore(l.part())
		return true, nil
	}
	return false, nil
}

// namesNoLeader reports whether a row is like "Leader: none", among servers that have names of their own.
func namesNoLeader(l *listing, servers []*listing) bool {
	isOnlyRole := l.names[0].isRole && l.names[0].leads && !l.label.has(isMarkGroup)
	isNobody := l.log.isUnknown || l.body.at(0).means(emptyWord)
	return isOnlyRole && isNobody && isUnlike(l, servers)
}

// isTitle settles whether a row without a log is a server with an empty one. n has all its marks.
func (r *reader) isTitle(q *question, l *listing, n named, isUnusual bool) (bool, *ParseError) {
	if !l.isNamed() && !n.hasStatus {
		// It is a heading such as "Logs:".
		r.ignore(n.ignored...)
		return true, nil
	}
	// A colon or an empty cell shows where a log would be.
	hasPlace := l.hasColon || l.has(token.isSeparator) || l.has(token.isEmptyMark)
	isAsLabel := hasPlace || l.has(isMarkGroup)
	isMarkedServer := n.hasStatus && !n.isRole && (n.isEvident || isAsLabel)
	if isMarkedServer || n.isRole && n.isDown && isAsLabel {
		v := values{"text": quote(l.String())}
		cause := fail(l.line(), "{text} has no log: write - for an empty one, or ? for an unknown one", v)
		meanings := either("Each missing log is empty.", "Each missing log is unknown.", nil)
		l.log.isUnknown = r.takesSecond(cause, meanings, isAsLabel)
		return false, nil
	}
	servers := q.withLogs(l)
	hasAsManyWords := func(other *listing) bool {
		return !other.names[0].isEvident && strings.Count(other.name(), " ") == strings.Count(l.name(), " ")
	}
	isPhrase := strings.Contains(l.name(), " ") && !slices.ContainsFunc(servers, hasAsManyWords)
	isHeading := n.isPlural || isUnusual && q.isAbove(l, servers) || !n.isEvident && (isPhrase || q.hasRowsUnder(l))
	// Such as "Initially, term = 0".
	isAboutTerm := !l.hasColon && !n.isEvident && len(n.terms) > 0 && !l.has(isMarkGroup)
	isLooseWord := !hasPlace && (isUnusual || !n.isEvident || n.isRole) || isAboutTerm
	switch {
	case isHeading || isLooseWord:
	case !hasPlace:
		return false, hasNoTerms(l)
	case !isUnusual || n.isEvident || !r.isNoServer(l):
		return false, nil
	}
	r.ignore(l.part())
	return true, nil
}

// isNoServer asks about a row that has the form of a server, but not the name of one.
func (r *reader) isNoServer(l *listing) bool {
	v := values{"text": quote(l.String())}
	cause := fail(l.line(), "{text} may be a server or something else: put its log in brackets, or delete it", v)
	meanings := either("{text} is a server.", "{text} is no server.", v)
	return r.takesSecond(cause, meanings, l.hasColon || len(l.log.entries) != 1)
}

// hasRowsUnder reports whether the next listing is indented further, as below a heading.
func (q *question) hasRowsUnder(l *listing) bool {
	next := slices.Index(q.listings, l) + 1
	return next < len(q.listings) && q.listings[next].indent() > l.indent() && q.listings[next].line() > l.line()
}

// continuesLog joins a row without a name to the log above it, if that has a name and this is meant.
func (r *reader) continuesLog(q *question, l *listing, servers []*listing) bool {
	at := slices.Index(q.listings, l)
	if at == 0 || l.names[0].hasStatus && l.hasColon || len(servers) < 2 || len(l.log.entries) == 0 {
		return false
	}
	above := q.listings[at-1]
	if !above.isNamed() || above.line() == l.line() {
		return false
	}
	v := values{"line": l.line(), "server": above.name()}
	cause := fail(l.line(), "these terms have no name before them, so they may belong to the line above", nil)
	meanings := either("Line {line} is the log of a server.", "Line {line} continues the log of {server}.", v)
	if !r.takesSecond(cause, meanings, tolerated) {
		return false
	}
	above.log.entries = slices.Concat(above.log.entries, l.log.entries)
	above.log.add(l.log.marks)
	return true
}
