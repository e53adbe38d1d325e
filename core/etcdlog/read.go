// Package etcdlog reads the logs of etcd members and explains why their leader changed.
//
// A Log keeps only the lines that can matter, so that memory grows with what happened and not with the size of the files.
package etcdlog

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Logs are the logs of one or more members, in any order.
type Logs struct {
	// Now is the current time in microseconds since 1970. It gives the year of lines that have none, such as those of journalctl.
	Now int64

	files   []*File
	found   []*cluster
	names   map[uint64]string
	timeout time.Duration // the longest election timeout in the logs, or 0
	beat    time.Duration // the heartbeat interval in the logs, or 0
	info    bool          // there are lines of level info, such as those about elections
	kept    int64         // about how many bytes the events and sources take
}

// File reads one file. Write accepts its content in pieces of any size, and Close ends it.
type File struct {
	logs    *Logs
	name    string
	sources map[string]*source
	ordered []*source
	// rest is the beginning of a line that has not ended yet.
	rest  []byte
	lines int
	known int // lines that etcd wrote
	// read is how much has been read, and offset where the current line begins.
	read, offset int64
	// foreign is how many bytes have been read since the last line of etcd.
	foreign int64
}

// source is what one process wrote into a file. Files of several pods or hosts have a source for each.
type source struct {
	file   *File
	events []*event
	// last is the time of the last line, which need not be the newest one.
	last, first, newest int64
	quiet               silence
	// paused is the time of the last line before the latest pause, or 0. The first lines of a process follow each other at once.
	paused int64
	// peerURLs belong to members, and urlNames are the names that a cluster was started with.
	peerURLs map[uint64]string
	urlNames map[string]string
}

// longestLine is how much of a line is kept. What matters is at its beginning.
const longestLine = 64 << 10

const (
	// foreignBytesMax limits how much may follow each other that etcd has not written, so that a file of zeros ends soon however large it
	// is. A shorter line counts as lineBytesMin, because it takes as long.
	foreignBytesMax = 256 << 20
	lineBytesMin    = 32
	// keptBytesMax limits the memory for the lines that matter. Each takes about eventBytes besides its text.
	keptBytesMax = 256 << 20
	eventBytes   = 200
)

// ErrNoLines is wrapped by the error of a file that is no log for too long. Other files can still be read.
var ErrNoLines = errors.New("it goes on without a line of etcd")

// File begins a file. The name is only used to say where a line is.
func (l *Logs) File(name string) *File {
	f := &File{logs: l, name: name, sources: map[string]*source{}}
	l.files = append(l.files, f)
	return f
}

// Write implements io.Writer. It reads all of p, and returns an error if the logs are past a limit then.
func (f *File) Write(p []byte) (int, error) {
	written := len(p)
	for len(p) > 0 {
		end := bytes.IndexByte(p, '\n')
		if end < 0 {
			f.keep(p)
			f.read += int64(len(p))
			f.foreign += int64(len(p))
			break
		}
		f.foreign += int64(max(end+1, lineBytesMin))
		if len(f.rest) > 0 {
			f.keep(p[:end])
			f.line(f.rest)
			f.rest = f.rest[:0]
		} else {
			f.line(p[:end])
		}
		f.read += int64(end + 1)
		f.offset = f.read
		p = p[end+1:]
	}
	switch {
	case f.foreign > foreignBytesMax:
		return written, fmt.Errorf("%w for more than the limit of %d MiB or %d million lines",
			ErrNoLines, foreignBytesMax>>20, foreignBytesMax/lineBytesMin>>20)
	case f.logs.kept > keptBytesMax:
		return written, fmt.Errorf("the lines about elections and failures take more than the limit of %d MiB: choose a shorter time", keptBytesMax>>20)
	}
	return written, nil
}

func (f *File) keep(p []byte) { f.rest = append(f.rest, p[:min(len(p), longestLine-len(f.rest))]...) }

// Close implements io.Closer. A last line without an end may have been cut in the middle of a number, so only a complete JSON object
// counts.
func (f *File) Close() error {
	if bytes.HasSuffix(f.rest, []byte("}")) {
		f.line(f.rest)
	}
	f.rest = nil
	return nil
}

func (f *File) source(name []byte) *source {
	s := f.sources[string(name)]
	if s == nil {
		s = &source{file: f, peerURLs: map[uint64]string{}, urlNames: map[string]string{}}
		f.sources[string(name)] = s
		f.logs.kept += 2*eventBytes + int64(len(name))
		f.ordered = append(f.ordered, s)
	}
	return s
}

var (
	jsonStart   = []byte(`{"level":"`)
	messageKey  = []byte(`"msg":"`)
	timeKey     = []byte(`"ts":`)
	podStart    = []byte("[pod/")
	raftStart   = []byte("raft")
	panicStart  = []byte("panic: ")
	fatalStart  = []byte("fatal error: ")
	severeStart = []byte(`{"level":"fatal"`)
	panicLevel  = []byte(`{"level":"panic"`)
)

// line reads one line. It looks at the message first, because most lines do not matter.
func (f *File) line(line []byte) {
	f.lines++
	var name []byte
	var at int64
	if len(line) == 0 || line[0] != '{' {
		line, name, at = f.logs.cutPrefix(line)
	}
	if bytes.HasPrefix(line, jsonStart) {
		f.json(name, line, at)
	} else {
		f.text(name, line, at)
	}
}

// cutPrefix removes what kubectl logs, container runtimes and journalctl write before a line. It returns the pod or host, and the time.
func (l *Logs) cutPrefix(line []byte) (rest, name []byte, at int64) {
	if bytes.HasPrefix(line, podStart) {
		if end := bytes.Index(line, []byte("] ")); end > 0 {
			name, line = line[:end], line[end+2:]
		}
	}
	if len(line) > 20 && line[10] == 'T' { // kubectl --timestamps, journalctl -o short-iso, files of containerd
		if micros, length := parseTime(line); length > 0 && length < len(line) && line[length] == ' ' {
			at, line = micros, line[length+1:]
			if bytes.HasPrefix(line, []byte("stderr ")) || bytes.HasPrefix(line, []byte("stdout ")) {
				return line[min(9, len(line)):], name, at
			}
		}
	} else if len(line) > 16 && line[3] == ' ' && line[9] == ':' && line[12] == ':' { // journalctl: Dec 17 16:52:11
		at, line = l.timeWithoutYear(line), line[16:]
	} else {
		return line, name, at
	}
	// HOST PROCESS[PID]: LINE
	if end := bytes.Index(line[:min(len(line), 200)], []byte("]: ")); end > 0 && line[0] != '{' && bytes.Count(line[:end], []byte(" ")) == 1 && bytes.IndexByte(line[:end], '[') > 0 {
		name, line = line[:bytes.LastIndexByte(line[:end], '[')], line[end+3:]
	}
	return line, name, at
}

func (f *File) json(name, line []byte, at int64) {
	start := bytes.Index(line, messageKey)
	if start < 0 {
		return
	}
	f.known, f.foreign = f.known+1, 0
	head, message := line[:start], line[start+len(messageKey):]
	end := bytes.IndexByte(message, '"')
	if end < 0 {
		return // the line is cut
	}
	message, fields := message[:end], message[end+1:]
	if i := bytes.Index(head, timeKey); i >= 0 {
		if value := head[i+len(timeKey):]; len(value) > 0 && value[0] == '"' {
			at, _ = parseTime(value[1:])
		} else { // seconds since 1970
			whole, fraction, _ := bytes.Cut(value[:max(bytes.IndexByte(value, ','), 0)], []byte("."))
			at = int64(number(whole)) * second
			if len(fraction) >= 6 {
				at += digits(fraction, 6)
			}
		}
	}
	if at == 0 {
		return
	}
	f.logs.info = f.logs.info || line[len(jsonStart)] == 'i'
	s := f.source(name)
	s.tick(at)
	e := raftEvent(message, etcdIDDigits)
	if e == nil {
		e = s.serverEvent(message, fields)
	}
	if e == nil && (bytes.HasPrefix(line, severeStart) || bytes.HasPrefix(line, panicLevel)) {
		e = &event{kind: crashed}
	}
	if e == nil {
		return
	}
	e.at = at
	if e.member == 0 {
		e.member = hex(field(fields, "local-member-id"))
	}
	if e.text == "" {
		e.text = string(message) + details(fields)
	}
	s.add(e)
}

// text reads a line of etcd 3.4 and older, such as
//
//	2026-12-17 16:58:41.689499 I | rafthttp: peer 5c1726035c5fa1ec became active
//	raft2026/12/17 16:58:42 INFO: 238d4100ce51272a became follower at term 0
func (f *File) text(name, line []byte, at int64) {
	if bytes.HasPrefix(line, panicStart) || bytes.HasPrefix(line, fatalStart) {
		if s := f.sources[string(name)]; s != nil { // only after lines of etcd
			s.add(&event{kind: crashed, at: max(at, s.last), text: string(raftcmdpb.Cut(line, 200))})
		}
		return
	}
	raft := bytes.HasPrefix(line, raftStart)
	body := line
	if raft {
		body = line[len(raftStart):]
	}
	own, length := parseTime(body)
	if length > 0 {
		body = bytes.TrimPrefix(body[length:], []byte(" "))
		if at == 0 { // else the prefix has the time of every line, and its time zone
			at = own
		}
	}
	// INFO: MESSAGE or I | PACKAGE: MESSAGE
	_, message, ok := bytes.Cut(body, []byte(": "))
	if length == 0 && at != 0 && bytes.HasSuffix(name, []byte(" etcd")) { // under systemd, the journal has the time, level and package
		message = body
	} else if !ok || !raft && (len(body) < 4 || body[1] != ' ' || body[2] != '|') {
		return
	}
	f.known, f.foreign = f.known+1, 0
	s := f.source(name)
	if at == 0 {
		at = s.last
	}
	if at == 0 {
		return
	}
	// Without a fraction of a second, a line is not older than the line before it.
	coarse := at%second == 0
	if coarse && s.last > at && s.last < at+second {
		at = s.last
	}
	s.tick(at)
	f.logs.info = true
	shortest := etcdIDDigits
	if raft { // Other programs that keep raft's default logger may have IDs such as 1.
		shortest = 1
	}
	e := raftEvent(message, shortest)
	if e == nil {
		e = s.textEvent(message)
	}
	if e == nil {
		return
	}
	e.at, e.coarse = at, coarse
	if e.text == "" {
		e.text = string(message)
	}
	s.add(e)
}

// tick notes the time of a line.
func (s *source) tick(at int64) {
	if s.first == 0 || at < s.first {
		s.first = at
	}
	if s.last == 0 || at-s.last > second/10 {
		s.paused = s.last
	}
	if s.last != 0 && at-s.last > s.quiet.length() {
		s.quiet = silence{s.last, at}
	}
	s.last, s.newest = at, max(s.newest, at)
}

// add keeps an event. Warnings that repeat within a second are one event.
func (s *source) add(e *event) {
	if n := len(s.events); n > 0 && (e.kind == lateBeat || e.kind == slowSync || e.kind == unreachable || e.kind == ignored) {
		for _, old := range s.events[max(n-4, 0):] {
			if old.kind == e.kind && old.peer == e.peer && old.took >= e.took && old.failure == e.failure && e.at-old.at < second && e.at >= old.at {
				return
			}
		}
	}
	e.source, e.line, e.offset = s, s.file.lines, s.file.offset
	e.quiet, s.quiet = s.quiet, silence{}
	s.events = append(s.events, e)
	s.file.logs.kept += eventBytes + int64(len(e.text)+8*len(e.voters))
}

// etcdIDDigits is about how many digits the ID of a member of etcd has at least. Words of other messages are shorter.
const etcdIDDigits = 8

// raftEvent reads a message of raft, which begins with the member's ID. It returns nil for other messages.
func raftEvent(message []byte, idDigitsMin int) *event {
	if rest, ok := bytes.CutPrefix(message, []byte("raft.node: ")); ok {
		message = rest
	} else if rest, ok := bytes.CutPrefix(message, []byte("newRaft ")); ok {
		message = rest
	}
	space := bytes.IndexByte(message[:min(len(message), 17)], ' ')
	if space < idDigitsMin {
		return nil
	}
	id := hex(message[:space])
	if id == 0 {
		return nil
	}
	text := message[space+1:]
	e := &event{member: id}
	if bytes.HasPrefix(text, []byte("[peers: ")) {
		e.kind, e.term, e.empty = restored, number(after(text, "term: ")), number(after(text, "lastindex: ")) == 0
		return e
	}
	if bytes.HasPrefix(text, []byte("[")) { // [logterm: 2, index: 68, vote: 0] or [term: 2] or [term 2]
		end := bytes.Index(text, []byte("] "))
		if end < 0 {
			return nil
		}
		e.lastLog = lastLog(text[:end])
		e.term = number(bytes.TrimPrefix(after(text[:end], "[term"), []byte(": ")))
		text = text[end+2:]
	}
	verb, rest, _ := bytes.Cut(text, []byte(" "))
	if term := after(rest, "at term "); term != nil {
		e.term = number(term)
	}
	e.preVote = bytes.HasPrefix(rest, []byte("MsgPreVote"))
	switch string(verb) {
	case "is":
		if bytes.HasPrefix(rest, []byte("starting a new election")) {
			e.kind = campaigned
		}
	case "became":
		switch {
		case bytes.HasPrefix(rest, []byte("leader")):
			e.kind = becameLeader
		case bytes.HasPrefix(rest, []byte("pre-candidate")):
			e.kind = becamePre
		default:
			e.kind = becameOther
		}
	case "elected":
		e.kind, e.peer = found, hex(after(rest, "leader "))
	case "changed": // changed leader from A to B at term 3
		e.kind, e.peer, e.before = found, hex(after(rest, " to ")), hex(after(rest, " from "))
	case "lost":
		e.kind, e.peer = lost, hex(after(rest, "leader "))
	case "sent":
		if e.peer = hex(after(rest, "request to ")); e.peer != 0 {
			e.kind = requested
		}
	case "cast", "rejected", "ignored":
		if !bytes.HasPrefix(rest, []byte("Msg")) {
			if bytes.HasPrefix(rest, []byte("entry appends")) {
				e.kind = staleWrite
			}
			break
		}
		from := after(rest, " from ")
		if verb[0] == 'c' {
			from = after(rest, " for ")
		}
		e.kind = map[byte]kind{'c': granted, 'r': refused, 'i': ignored}[verb[0]]
		e.peer, e.lastLog = hex(from), lastLog(from)
	case "received":
		switch {
		case bytes.HasPrefix(rest, []byte("MsgTimeoutNow")):
			e.kind, e.peer = toldToCampaign, hex(after(rest, "from "))
		case bytes.HasPrefix(rest, []byte("a ")):
			e.kind, e.peer, e.term = higherTerm, hex(after(rest, "from ")), number(after(rest, "[term: "))
			e.response = bytes.HasPrefix(rest, []byte("a MsgAppResp")) || bytes.HasPrefix(rest, []byte("a MsgHeartbeatResp"))
		case bytes.HasPrefix(rest, []byte("Msg")):
			e.kind, e.peer = answered, hex(after(rest, " from "))
		}
	case "stepped":
		e.kind = steppedDown
	case "starts":
		e.kind, e.peer = transferring, hex(after(rest, "leadership to "))
		if from := after(rest, "transfer from "); from != nil { // etcd 3.4: starts leadership transfer from A to B
			e.peer = hex(after(from, " to "))
		}
	case "switched":
		if voters := after(rest, "voters=("); voters != nil {
			e.kind = configured
			voters, _, _ = bytes.Cut(voters, []byte(")"))
			for id := range bytes.FieldsSeq(voters) {
				e.voters = append(e.voters, number(id))
			}
		}
	}
	if e.kind == 0 {
		return nil
	}
	return e
}

func lastLog(text []byte) [2]uint64 {
	return [2]uint64{number(after(text, "[logterm: ")), number(after(text, ", index: "))}
}

// serverEvent reads a line of JSON that is not raft's.
func (s *source) serverEvent(message, line []byte) *event {
	switch string(message) {
	case "starting an etcd server":
		s.file.logs.timeout = max(s.file.logs.timeout, parseDuration(field(line, "election-timeout")))
		s.file.logs.beat = max(s.file.logs.beat, parseDuration(field(line, "heartbeat-interval")))
		s.nameURLs(field(line, "initial-cluster"))
		s.add(&event{kind: started, at: s.last, took: duration(s.last - s.paused), text: string(message)})
		return &event{kind: named, text: string(field(line, "name"))}
	case "published local member to cluster through raft":
		name, _, _ := bytes.Cut(after(field(line, "local-member-attributes"), "{Name:"), []byte(" ClientURLs"))
		return &event{kind: named, text: string(name)}
	case "added member", "recovered/added member from store":
		id, urls := hex(field(line, "added-peer-id")), after(line, `-peer-urls":["`)
		if id == 0 {
			id = hex(field(line, "recovered-remote-peer-id"))
		}
		s.peerURLs[id] = string(untilQuote(urls))
	case "received signal; shutting down":
		return &event{kind: signaled}
	case "closing etcd server", "closed etcd server":
		return &event{kind: closed}
	case "leadership transfer starting":
		return &event{kind: transferring, peer: hex(field(line, "transferee-member-id"))}
	case "removed member":
		return &event{kind: removed, peer: hex(field(line, "removed-remote-peer-id"))}
	case "lost TCP streaming connection with remote peer":
		if reason := field(line, "error"); reason != nil {
			return &event{kind: disconnected, peer: hex(field(line, "remote-peer-id")), failure: failureOf(reason)}
		}
	case "established TCP streaming connection with remote peer":
		return &event{kind: connected, peer: hex(field(line, "remote-peer-id"))}
	case "failed to reach the peer URL":
		return &event{kind: unreachable, peer: hex(field(line, "remote-member-id")), failure: failureOf(after(line, `"error":"`))}
	case "prober detected unhealthy status":
		return &event{kind: unreachable, peer: hex(field(line, "remote-peer-id")), failure: failureOf(after(line, `"error":"`))}
	case "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk":
		return &event{kind: lateBeat, peer: hex(field(line, "to")), took: parseDuration(field(line, "exceeded-duration"))}
	case "slow fdatasync":
		return &event{kind: slowSync, took: parseDuration(field(line, "took"))}
	}
	return nil
}

// textEvent reads a line of etcd 3.4 that is not raft's.
func (s *source) textEvent(message []byte) *event {
	peer := func(word string) uint64 { return hex(after(message, word)) }
	verb, rest, _ := bytes.Cut(message, []byte(" "))
	switch string(verb) {
	case "election": // election = 1000ms
		s.file.logs.timeout = max(s.file.logs.timeout, parseDuration(after(rest, "= ")))
	case "heartbeat": // heartbeat = 100ms
		s.file.logs.beat = max(s.file.logs.beat, parseDuration(after(rest, "= ")))
	case "initial":
		s.nameURLs(after(rest, "cluster = "))
	case "name":
		if name := after(rest, "= "); name != nil {
			return &event{kind: named, text: string(name)}
		}
	case "published":
		name, _, _ := bytes.Cut(after(rest, "{Name:"), []byte(" ClientURLs"))
		return &event{kind: named, text: string(name)}
	case "etcd":
		if bytes.HasPrefix(rest, []byte("Version")) {
			return &event{kind: started, took: duration(s.last - s.paused)}
		}
	case "added":
		if id := peer("member "); id != 0 {
			url, _, _ := bytes.Cut(after(rest, "["), []byte("]"))
			s.peerURLs[id] = string(url)
		}
	case "removed":
		if id := peer("member "); id != 0 {
			return &event{kind: removed, peer: id}
		}
	case "received":
		if bytes.Contains(rest, []byte("signal, shutting down")) {
			return &event{kind: signaled}
		}
	case "lost":
		if bytes.HasSuffix(rest, []byte("reader)")) {
			return &event{kind: disconnected, peer: peer("peer ")}
		}
	case "established":
		return &event{kind: connected, peer: peer("peer ")}
	case "health": // health check for peer X could not connect: …
		return &event{kind: unreachable, peer: peer("peer "), failure: failureOf(rest)}
	case "failed":
		switch {
		case bytes.HasPrefix(rest, []byte("to read ")): // to read X on stream Message (unexpected EOF)
			if id := peer("read "); id != 0 {
				return &event{kind: disconnected, peer: id, failure: failureOf(rest)}
			}
		case bytes.HasPrefix(rest, []byte("to reach the peerURL")):
			return &event{kind: unreachable, peer: peer("of member "), failure: failureOf(rest)}
		case bytes.HasPrefix(rest, []byte("to send out heartbeat")): // (exceeded the 100ms timeout for 1.2s, to X)
			return &event{kind: lateBeat, peer: peer(", to "), took: parseDuration(after(rest, " for "))}
		}
	case "sync": // sync duration of 1.2s, expected less than 1s
		return &event{kind: slowSync, took: parseDuration(after(rest, "duration of "))}
	default:
		if id := hex(verb); id != 0 && bytes.HasPrefix(rest, []byte("starts leadership transfer")) {
			return &event{kind: transferring, member: id, peer: peer(" to ")}
		}
	}
	return nil
}

// nameURLs reads m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380.
func (s *source) nameURLs(list []byte) {
	for pair := range bytes.SplitSeq(list, []byte(",")) {
		if name, url, ok := bytes.Cut(pair, []byte("=")); ok {
			s.urlNames[string(url)] = string(name)
		}
	}
}

func failureOf(reason []byte) failure {
	for _, f := range []struct {
		text    string
		failure failure
	}{
		{"unexpected EOF", endedAbruptly}, {"EOF", endedInOrder}, {"reset by peer", wasReset}, {"refused", connectRefused},
		{"timeout", timedOut}, {"deadline exceeded", timedOut}, {"no route", timedOut}, {"canceled", localStop}, {"closed network", localStop},
	} {
		if bytes.Contains(reason, []byte(f.text)) {
			return f.failure
		}
	}
	return otherFailure
}

// details returns the fields of a line that explain its message.
func details(line []byte) string {
	text := ""
	if len(line) < len(`,"to":""`) {
		return text
	}
	for _, name := range []string{"signal", "to", "took", "exceeded-duration", "remote-peer-id", "transferee-member-id", "removed-remote-peer-id", "error"} {
		if value := field(line, name); len(value) > 0 {
			text += " " + name + "=" + string(value)
		}
	}
	return text
}

// field returns the text of a field of a JSON object, or nil.
func field(line []byte, name string) []byte {
	return untilQuote(after(line, `"`+name+`":"`))
}

func untilQuote(text []byte) []byte {
	for i, c := range text {
		if c == '"' && text[i-min(i, 1)] != '\\' {
			return text[:i]
		}
	}
	return nil
}

// after returns what follows the first occurrence of word, or nil.
func after(text []byte, word string) []byte {
	if i := bytes.Index(text, []byte(word)); i >= 0 {
		return text[i+len(word):]
	}
	return nil
}

// hex and number read a number at the beginning of text. They return 0 if there is none.
func hex(text []byte) uint64 { return leadingNumber(text, 16) }

func number(text []byte) uint64 { return leadingNumber(text, 10) }

func leadingNumber(text []byte, base int) uint64 {
	end := 0
	for end < len(text) && (text[end] >= '0' && text[end] <= '9' || base == 16 && text[end] >= 'a' && text[end] <= 'f') {
		end++
	}
	if base == 16 && end < len(text) && text[end] >= 'g' && text[end] <= 'z' { // a word
		return 0
	}
	value, _ := strconv.ParseUint(string(text[:end]), base, 64)
	return value
}
