package logtext

import (
	"slices"
	"strconv"
	"strings"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
)

// makeServers gives each name its log and its marks.
func (r *reader) makeServers(q *question, logs []givenlogs.Server, offset int) *ParseError {
	size, err := onlyNumber(q.facts.sizes, "the size of the cluster is given as {first} and as {second}")
	if err != nil {
		return err
	}
	if _, err := onlyNumber(q.facts.terms, "the current term is given as {first} and as {second}"); err != nil {
		return err
	}
	r.ignore(q.facts.ignored...)
	if err := r.expandPlural(q, size); err != nil {
		return err
	}
	var lines []int
	var all []named
	for i, l := range q.listings {
		for _, n := range l.names {
			if len(r.Servers) == givenlogs.ServersMax {
				return tooManyServers(l.line())
			}
			n.add(l.log.marks)
			r.ignore(n.ignored...)
			if _, err := onlyNumber(n.terms, "the current term is given as {first} and as {second}"); err != nil {
				return err
			}
			s := logs[i]
			s.Name, s.Down, s.IndexOffset = n.name, n.isDown, offset
			// In a run, a server keeps the name Leader when it steps down.
			s.Leads = n.leads && !(n.follows && leaderName.MatchString(n.name))
			setTerm(&s, q.facts.terms)
			setTerm(&s, n.terms)
			if s.Term > givenlogs.TermMax {
				return termTooHigh(l.line())
			}
			r.Servers, lines, all = append(r.Servers, s), append(lines, l.line()), append(all, n)
		}
	}
	if err := nameServers(r.Servers, all, lines); err != nil {
		return err
	}
	r.dropPastLeaders(all)
	r.dropUnclearLeaders()
	r.noteUnlisted()
	return r.fillCluster(q, size)
}

// setTerm takes the current term from numbers that agree, if there are any.
func setTerm(s *givenlogs.Server, numbers tokens) {
	if len(numbers) > 0 {
		s.Term = numbers[0].value()
		s.InTermZero = s.Term == 0
	}
}

func tooManyServers(line int) *ParseError {
	return fail(line, "there can be at most {max} servers, and this is one more", values{"max": givenlogs.ServersMax})
}

// onlyNumber returns the value that some numbers agree on, or 0 if there is none.
func onlyNumber(numbers tokens, conflict phrase.Template) (uint64, *ParseError) {
	for _, other := range numbers {
		if other.value() != numbers[0].value() {
			return 0, fail(other.line, conflict, values{"first": numbers[0].value(), "second": other.value()})
		}
	}
	return numbers.at(0).value(), nil
}

// expandPlural gives a name such as "Followers" as many servers as the size of the cluster leaves.
func (r *reader) expandPlural(q *question, size uint64) *ParseError {
	at := slices.IndexFunc(q.listings, func(l *listing) bool { return l.names[0].isPlural })
	if at < 0 {
		return nil
	}
	l := q.listings[at]
	others := uint64(len(l.names) - 1)
	for _, other := range q.listings {
		if other != l {
			others += uint64(len(other.names))
		}
	}
	count := size - min(size, others)
	if size == 0 {
		// The smallest cluster that has a majority without a tie.
		count = 2 + (others+1)%2
		v := values{"name": quote(l.name()), "count": count}
		cause := fail(l.line(), "{name} may be one server or several: name each, or add a line such as cluster size: 5", v)
		meanings := either("{name} is one server.", "{name} are {count} servers.", v)
		if !r.takesSecond(cause, meanings, tolerated) {
			return nil
		}
	}
	if count == 1 {
		return nil
	}
	member := l.names[0]
	member.name, member.isRole = "", false
	if strings.EqualFold(l.name(), "followers") {
		member.name, member.isRole = strings.TrimSuffix(l.name(), "s"), true
	}
	members, err := repeat(member, count, l.line())
	l.names = append(members, l.names[1:]...)
	return err
}

// nameServers numbers the servers that have no name, or only a role that others have too.
func nameServers(servers []givenlogs.Server, labels []named, lines []int) *ParseError {
	for i, n := range labels {
		hasSameName := func(other named) bool { return other.name == n.name }
		before := slices.DeleteFunc(slices.Clone(labels[:i]), func(other named) bool { return !hasSameName(other) })
		switch {
		case n.name == "":
			servers[i].Name = freeName(i, labels, servers[:i])
		// Two lines for the leader are more likely two situations than two servers.
		case n.isRole && !n.leads && (len(before) > 0 || slices.ContainsFunc(labels[i+1:], hasSameName)):
			servers[i].Name = n.name + " " + strconv.Itoa(len(before)+1)
		}
		if cause, ok := givenlogs.CheckName(servers[i].Name, servers[:i]); !ok {
			return &ParseError{Line: lines[i], Cause: cause}
		}
	}
	return nil
}

// freeName returns the default name of a server, or the next one that no other has.
func freeName(server int, labels []named, before []givenlogs.Server) string {
	for ; ; server++ {
		name := givenlogs.DefaultName(server)
		isLabel := slices.ContainsFunc(labels, func(n named) bool { return n.name == name })
		if !isLabel && !slices.ContainsFunc(before, func(s givenlogs.Server) bool { return s.Name == name }) {
			return name
		}
	}
}

// dropPastLeaders takes a sentence about the leader of an earlier term for a part of the logs' history.
func (r *reader) dropPastLeaders(labels []named) {
	for i, s := range r.Servers {
		hasLaterEntry := func(other givenlogs.Server) bool { return other.Log.LastTerm() > s.Term }
		if labels[i].leadsBySentence && s.Term > 0 && slices.ContainsFunc(r.Servers, hasLaterEntry) {
			v := values{"server": s.Name, "term": s.Term, "label": Label(s)}
			r.note("The sentence about {server} as the leader of term {term} is taken to be about the past. "+
				"If it still leads, write {label} before its log.", v)
			r.Servers[i].Leads, r.Servers[i].Term = false, 0
		}
	}
}

// noteUnlisted names the servers that only ignored sentences mention, because they would change the majority.
func (r *reader) noteUnlisted() {
	var unlisted []string
	for _, name := range r.mentioned {
		isLike := func(s givenlogs.Server) bool { return shapeOf(s.Name) == shapeOf(name) }
		isSame := func(s givenlogs.Server) bool { return endOfName(s.Name) == endOfName(name) }
		isMissing := slices.ContainsFunc(r.Servers, isLike) && !slices.ContainsFunc(r.Servers, isSame)
		if isMissing && !slices.Contains(unlisted, name) {
			unlisted = append(unlisted, name)
		}
	}
	if len(unlisted) > 0 && len(unlisted) <= givenlogs.ServersMax {
		v := values{"servers": unlisted, "example": unlisted[0]}
		r.note("The text also mentions {servers}, but gives no log. To count a server, add a line such as {example}: ?", v)
	}
}

// dropUnclearLeaders keeps a leader without a term only if it must be the latest one.
func (r *reader) dropUnclearLeaders() {
	var down, running []string
	for _, s := range r.Servers {
		switch {
		case !s.Leads || s.HasTerm():
		case s.Down:
			down = append(down, s.Name)
		default:
			running = append(running, s.Name)
		}
	}
	if len(running) > 1 {
		r.note("{servers} do not count as leaders, because their terms are not given.", values{"servers": running})
	} else {
		running = nil
	}
	if len(down) > 0 {
		v := values{"servers": down}
		r.note("A leader that is down counts as one only if its term is given, which is not so for {servers}.", v)
	}
	for i, s := range r.Servers {
		r.Servers[i].Leads = s.Leads && !slices.Contains(down, s.Name) && !slices.Contains(running, s.Name)
	}
}

// fillCluster adds the servers whose logs the question does not show.
func (r *reader) fillCluster(q *question, size uint64) *ParseError {
	if len(q.facts.sizes) == 0 {
		return nil
	}
	line, shown := q.facts.sizes[0].line, len(r.Servers)
	v := values{"count": size, "shown": shown}
	switch {
	case size > givenlogs.ServersMax || size == 0:
		return badServerCount(line, size)
	case int(size) < shown:
		return fail(line, "the size of the cluster is given as {count}, but the text has {shown} servers", v)
	}
	r.Servers = givenlogs.WithUnknownServers(r.Servers, int(size))
	for i := shown; i < len(r.Servers); i++ {
		setTerm(&r.Servers[i], q.facts.terms)
	}
	return nil
}

func itoa(n uint64) string { return strconv.FormatUint(n, 10) }
