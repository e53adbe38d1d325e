package logtext

import (
	"slices"
	"strings"
)

// A row that counts up, and has no known heading, may be a log or have the indexes of the others.

// ambiguousIndexesMin is the length from which "1 2 3" is as likely a row of indexes as a log.
const ambiguousIndexesMin = 3

// isIndexRow finds indexes that have no heading, or one that is not in the vocabulary.
func (r *reader) isIndexRow(q *question, l *listing) (bool, *ParseError) {
	servers := q.withLogs(l)
	// Each log may have its own indexes.
	logs := slices.DeleteFunc(slices.Clone(servers), isUnnamedCount)
	if slices.ContainsFunc(logs, (*listing).isNamed) && !q.hasUnnamedNeighbours() {
		servers = logs
	}
	_, count := countUp(l.body)
	isEvidentLog := !l.isNamed() && (l.log.isBracketed || l.hasColon) || !l.names[0].isEmpty() || l.log.hasStatus
	if count == 0 || len(servers) == 0 || isEvidentLog {
		return false, nil
	}
	isCertain, isLikely := q.rateAsIndexes(l, servers)
	if !isCertain && isLikely {
		isHeading := !l.isNamed() && q.isAbove(l, servers)
		isCertain = r.hasIndexes(l.line(), !isHeading)
	}
	if !isCertain {
		return false, nil
	}
	r.ignore(l.log.ignored...)
	return true, q.addIndexes(l.statement)
}

// hasIndexes asks whether a line has indexes instead of a log.
func (r *reader) hasIndexes(line int, isTolerated bool) bool {
	cause := fail(line, "these numbers may be indexes or a log: write index: before them, or give the servers names", nil)
	meanings := either("Line {line} is the log of a server.", "Line {line} has the indexes.", values{"line": line})
	return r.takesSecond(cause, meanings, isTolerated)
}

// hasUnnamedNeighbours reports whether two rows without a name follow each other.
func (q *question) hasUnnamedNeighbours() bool {
	for at := 1; at < len(q.listings); at++ {
		if !q.listings[at-1].isNamed() && !q.listings[at].isNamed() {
			return true
		}
	}
	return false
}

// rateAsIndexes says how sure it is that a row which counts up has the indexes of some servers.
func (q *question) rateAsIndexes(l *listing, servers []*listing) (isCertain, isLikely bool) {
	from, count := countUp(l.body)
	coversAll := !slices.ContainsFunc(servers, func(other *listing) bool { return len(other.log.entries) > count })
	isUsualRange := coversAll && count >= ambiguousIndexesMin && from <= 1
	// No log has a term 0 before others.
	isFromZero := from == 0 && count > 1
	next := servers[0].name()
	switch {
	case strings.EqualFold(l.name(), "i"):
		// One letter is a name among others of one letter.
		return shapeOf(next) != shapeOf(l.name()) && !l.log.isBracketed, false
	case l.isNamed():
		isUnusual := isUnlike(l, servers) && !l.names[0].isRole && !l.log.isBracketed
		isHeading := q.isAbove(l, servers) && coversAll && len(l.log.entries) > 1 && (!l.hasColon || count >= ambiguousIndexesMin)
		beginsAlike := func(other *listing) bool {
			return len(other.log.entries) > 0 && other.log.entries[0].source.String() == l.log.entries[0].source.String()
		}
		isCertain = isHeading && !l.hasColon && (from <= 1 || !slices.ContainsFunc(servers, beginsAlike))
		return isUnusual && isCertain, isUnusual && (isUsualRange || isHeading) && !l.names[0].isEvident
	case !q.isAbove(l, servers):
		areAllNamed := !slices.ContainsFunc(servers, func(other *listing) bool { return !other.isNamed() })
		return areAllNamed && isFromZero, areAllNamed && coversAll && count > 1
	case next == "":
		isCertain = isFromZero && !slices.ContainsFunc(servers, isUnnamedCount)
		return isCertain, isUsualRange && !areAllPrefixes(servers) && q.indexRow == nil
	}
	// Above S2, it may be the log of S1.
	return coversAll && !strings.EqualFold(next, "S2"), true
}

func isUnnamedCount(l *listing) bool {
	_, count := countUp(l.body)
	return l.name() == "" && count > 1
}

// areAllPrefixes reports whether all logs count from 1. A row above them that does so, too, is then one more log.
func areAllPrefixes(listings []*listing) bool {
	return !slices.ContainsFunc(listings, func(l *listing) bool {
		from, count := countUp(l.body)
		return len(l.log.entries) > 0 && (from != 1 || count == 0)
	})
}
