package etcdlog

import (
	"bytes"
	"cmp"
	"time"

	"raftplay/core/internal/logline"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// source is what one process wrote into a file. Files of several pods or hosts have a source for each.
type source struct {
	file         *File
	origin, host string
	// before is the source with the same origin that ended where time went back: several logs may have been put one after the other.
	before *source
	part   int
	// certain is set if a line shows that this is a log of etcd or TiKV, and format is that of such a line.
	certain bool
	format  logline.Format
	// isServer is set if there are lines of etcd besides raft's.
	isTiKV, isServer bool
	// info is set if there are lines of level info, such as those about elections. hasYear is set if a line states its year.
	info, hasYear bool
	lines, starts int

	// own has the events, except that those of TiKV's peers are in peers.
	own     stream
	peers   map[[2]uint64]*stream // by region and peer
	tallies map[tallyKey]*tally
	// member is the ID in the lines, unless they are mixed: they have several. name is the last name in them.
	member uint64
	mixed  bool
	// owner has written all of it, if that is known.
	owner *member
	name  string
	// peerURLs belong to members, and urlNames are the names that a cluster was started with.
	peerURLs      map[uint64]string
	urlNames      map[string]string
	timeout, beat time.Duration

	// last is the time of the last line, which need not be the newest one. rising counts how often time has gone forward in a row.
	last, first, newest int64
	rising              int
	// lastSilence is the last one that a line other than a routine one has ended, as when it has been frozen.
	quiet, lastSilence silence
	// paused is the time of the last line before the latest pause, or 0. The first lines of a process follow each other at once.
	paused int64
	// launch is the event of a process that has not said yet that it is starting.
	launch *event
	// lastError and what it means: errors repeat.
	lastError   []byte
	lastTrouble trouble
	lastFailure failure
}

// sourceKey keeps the lines of TiKV apart from those of PD, also if nothing around them does.
type sourceKey struct {
	origin string
	isTiKV bool
}

// partsMax is how many logs may follow each other in a file without anything that tells them apart.
const partsMax = 32

// endsBefore reports whether a line is so much older than those before it that another log begins with it.
func (s *source) endsBefore(line *logline.Line) bool {
	return line.At != 0 && line.At < s.last-3*second/2 && s.rising > 0 && s.part < partsMax
}

// restarted begins the source of the next process, which may be another member.
func (s *source) restarted(line *logline.Line) *source {
	next := s.file.newSource(line, s)
	next.part, next.last, next.paused, next.rising = s.part, s.last, s.paused, s.rising
	return next
}

func (f *File) newSource(line *logline.Line, before *source) *source {
	s := &source{file: f, origin: string(line.Origin), host: printable(string(line.Host)), before: before, isTiKV: f.fact.program == tikv}
	if before != nil {
		s.part, s.certain, s.format = before.part+1, before.certain, before.format
	}
	f.sources[sourceKey{s.origin, s.isTiKV}] = s
	f.ordered = append(f.ordered, s)
	f.logs.kept += 3*eventBytes + int64(2*len(s.origin))
	return s
}

// read keeps what matters of a line. f has no wording if the line's is not known.
func (s *source) read(line *logline.Line, f *fact) {
	s.lines++
	s.info = s.info || line.Level == logline.Info || line.Level == logline.Debug || f.wording != nil && f.kind > 0 && f.kind < missing
	// raft's own logger has whole seconds. A finer time around it may only repeat those, or the time of the line before.
	line.Coarse = line.Coarse || line.Format == logline.Standard && (line.At%second == 0 || line.At == s.last)
	isRoutine := line.Level == logline.Info && (f.wording == nil || f.kind == 0 && f.trouble == 0 && !bytes.HasPrefix(line.Message, []byte("trace[")))
	e := event{at: s.tick(line, isRoutine), coarse: line.Coarse, source: s, line: line.Number, offset: line.Offset}
	if f.wording == nil {
		if line.Level < logline.Warning || line.Level != logline.Fatal && (line.Cut || etcdTable.hasBeginning(line.Message)) {
			return
		}
		f.wording = &unknownWarning
	}
	if line.Level == logline.Fatal && f.kind != crashed {
		f.wording = &unknownCrash
	}
	if f.wording != &unknownWarning && f.wording != &unknownCrash && f.values[memberSlot] == nil && !f.weak {
		s.isServer = true
	}
	e.kind = f.kind
	if f.program != tikv && f.values[memberSlot] == nil && f.trouble != slowRequests {
		f.values[memberSlot] = line.Field("local-member-id")
	}
	if f.trouble != 0 {
		e.trouble, e.failure = s.errorOf(line, f)
	}
	e.member, e.peer, e.took = f.id(memberSlot), f.id(peerSlot), f.duration(tookSlot)
	renamed := s.learn(&e, f)
	if f.trouble != 0 && line.Level != logline.Debug { // At that level, etcd logs each request as it does a slow one.
		s.count(&e, line, f)
	}
	if e.kind > missing && e.kind <= launched || e.kind != 0 && e.kind < missing && e.member != 0 {
		s.keep(e, line, f)
	}
	if renamed && f.program != tikv {
		s.add(&s.own, &event{kind: named, at: e.at, member: e.member, source: s, text: s.name})
	}
}

var (
	unknownWarning = wording{trouble: otherWarnings}
	unknownCrash   = wording{kind: crashed, trouble: crash}
)

// errorOf says what the error in a line means. Where the wording has no place for one, the message may be one.
func (s *source) errorOf(line *logline.Line, f *fact) (trouble, failure) {
	if f.values[errorSlot] == nil {
		f.setField(part{slot: errorSlot}, line.Field("error"))
	}
	if f.values[errorSlot] == nil && f.trouble != slowRequests {
		f.setField(part{slot: errorSlot}, line.Field("err"))
	}
	text := f.values[errorSlot]
	if f.text == "" {
		if t, _ := s.understandError(line.Message); t != 0 {
			return t, otherFailure
		}
	}
	t, failure := s.understandError(text)
	if t == 0 && f.kind == crashed && (bytes.Contains(text, []byte("ermission denied")) || bytes.Contains(line.Message, []byte("ermission denied"))) {
		t = noPermission
	}
	return t, failure
}

func (s *source) understandError(text []byte) (trouble, failure) {
	if len(text) == 0 {
		return 0, otherFailure
	}
	if !bytes.Equal(text, s.lastError) {
		s.lastTrouble, s.lastFailure = understandError(text)
		s.lastError = append(s.lastError[:0], text[:min(len(text), textBytesMax)]...)
	}
	return s.lastTrouble, s.lastFailure
}

// tick notes the time of a line and returns it. A line without one is as old as the line before it.
func (s *source) tick(line *logline.Line, isRoutine bool) int64 {
	at := line.At
	switch {
	case !isTime(at) && isTime(s.last):
		return s.last
	case !isTime(at):
		at = max(s.last, second) + untimedMicros
	case s.last != 0 && !isTime(s.last): // The first lines had none.
		s.eachEvent(func(e *event) { e.at, e.quiet = at, silence{} })
		for _, t := range s.tallies {
			t.first, t.last = at, at
		}
		s.first, s.last = 0, 0
	case line.Coarse && s.last > at && s.last < at+second: // Without a fraction of a second, it is not older than the line before it.
		at = s.last
	}
	s.hasYear = s.hasYear || isTime(at) && !line.NoYear
	if s.first == 0 || at < s.first {
		s.first = at
	}
	if s.last == 0 || at-s.last > second/10 {
		s.paused = s.last
	}
	switch {
	case s.last == 0:
	case at < s.last-second/10:
		s.rising = -2
	case at > s.last:
		s.rising++
		if at-s.last > s.quiet.length() {
			s.quiet = silence{s.last, at}
		}
		if at-s.last > second && !isRoutine {
			s.lastSilence = silence{s.last, at}
		}
	}
	s.last, s.newest = at, max(s.newest, at)
	return at
}

// eachEvent visits the events and the samples of the tallies.
func (s *source) eachEvent(visit func(*event)) {
	for _, e := range s.own.events {
		visit(e)
	}
	for _, peer := range s.peers {
		for _, e := range peer.events {
			visit(e)
		}
	}
	for _, t := range s.tallies {
		for _, e := range t.samples() {
			visit(e)
		}
	}
}

// learn notes what a line says about the member and its cluster, and reports whether it has the member's name.
func (s *source) learn(e *event, f *fact) (isNamed bool) {
	if e.member != 0 && f.program != tikv {
		s.mixed = s.mixed || s.member != 0 && s.member != e.member
		s.member = e.member
	}
	s.timeout, s.beat = max(s.timeout, f.duration(timeoutSlot)), max(s.beat, f.duration(heartbeatSlot))
	if name := f.values[nameSlot]; len(name) > 0 {
		if attributes := after(name, "Name:"); attributes != nil {
			name, _, _ = bytes.Cut(attributes, []byte(" ClientURLs"))
		}
		if string(name) != s.name {
			s.name = plainName(name)
		}
		isNamed = s.name != ""
	}
	switch f.kind {
	case located:
		if url := bytes.Trim(f.values[listSlot], `["] `); e.peer != 0 && len(s.peerURLs) < 4*membersMax {
			url, _, _ = bytes.Cut(url, []byte(`"`))
			s.peerURLs = put(s.peerURLs, e.peer, plainName(url))
		}
	case started, listed:
		for pair := range bytes.SplitSeq(f.values[listSlot], []byte(",")) {
			if name, url, ok := bytes.Cut(pair, []byte("=")); ok && len(s.urlNames) < 4*membersMax {
				s.urlNames = put(s.urlNames, plainName(url), plainName(name))
			}
		}
	}
	return isNamed
}

func (s *source) isPD() bool { return s.format == logline.Bracketed && !s.isTiKV }

// hasForeignLogger reports whether the lines are in a format that etcd does not write.
func (s *source) hasForeignLogger() bool {
	return s.format == logline.Glog || s.format == logline.Logfmt
}

func put[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	if m == nil {
		m = map[K]V{}
	}
	m[key] = value
	return m
}

// keep adds the events of a line.
func (s *source) keep(e event, line *logline.Line, f *fact) {
	to := &s.own
	if f.program == tikv && (e.kind < missing || e.kind == closed) {
		key := [2]uint64{f.region, e.member}
		if e.member == 0 {
			return
		}
		if to = s.peers[key]; to == nil {
			to = &stream{}
			s.peers = put(s.peers, key, to)
			s.file.logs.kept += 2 * eventBytes // with its cluster
		}
	} else if f.program == tikv {
		e.member = 0
	}
	e.term, e.before, e.message = f.number(termSlot), cmp.Or(f.id(beforeSlot), f.number(ownTermSlot)), messageTypes[string(f.values[typeSlot])]
	e.lastLog, e.ownLog = [2]uint64{f.number(logTermSlot), f.number(logIndexSlot)}, [2]uint64{f.number(ownLogTermSlot), f.number(ownLogIndexSlot)}
	e.preVote = e.kind != higherTerm &&
		(e.message == sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE || e.message == sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE)
	if !complete(&e, line, f) || to.repeats(&e) {
		return
	}
	e.text = quote(line, f)
	switch {
	case e.kind == launched || e.kind == started:
		e.kind, e.took = started, duration(s.last-s.paused)
		if launch := s.launch; f.kind == started && launch != nil && e.at-launch.at < 10*second {
			launch.line, launch.offset, launch.text, s.launch = e.line, e.offset, e.text, nil
			return
		}
		start := e
		s.starts++
		if s.add(to, &start); f.kind == launched {
			s.launch = &start
		}
	case e.kind == requested && e.peer == 0:
		for _, peer := range numbers(f.values[listSlot]) {
			request := e
			request.peer = peer
			s.add(to, &request)
		}
	default:
		kept := e
		s.add(to, &kept)
	}
}

// complete sets what is special about the kind of an event, and reports whether the line says enough for one.
func complete(e *event, line *logline.Line, f *fact) bool {
	switch e.kind {
	case restored:
		const splitTerm = 5 // A region that a split has made begins with this term.
		e.empty = e.term == 0 && e.ownLog[1] == 0 || f.program == tikv && e.term == splitTerm
	case campaigned:
		e.campaigns = 1
	case requested:
		e.ownLog = e.lastLog
	case answered:
		e.rejected = string(f.values[voteSlot]) == "false" || bytes.Contains(line.Message, []byte(" rejection "))
		return e.peer != 0
	case configured:
		list := f.values[listSlot]
		if f.program == tikv { // Configuration { voters: Configuration { incoming: Configuration { voters: {11, 12} }, …
			e.config = &configuration{numbers(between(list, "voters: {", "}")), numbers(between(list, "learners: {", "}"))}
		} else { // (1 2) learners=(3)
			e.config = &configuration{memberIDs(between(list, "(", ")"), f), memberIDs(between(list, "learners=(", ")"), f)}
		}
	case disconnected:
		return e.peer != 0 && (f.fields == "" || f.values[errorSlot] != nil)
	case found, lost, granted, refused, ignored, higherTerm, toldToCampaign, connected, unreachable, removed:
		return e.peer != 0
	}
	return true
}
