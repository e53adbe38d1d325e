package logline

import (
	"bytes"
	"cmp"
)

// role is what a key of an object, a label or a column of a table stands for.
type role uint8

const (
	timeRole role = iota
	levelRole
	loggerRole
	callerRole
	messageRole // the program's message
	textRole    // the program's message, or a whole line
	lineRole    // a whole line that a collector has wrapped
	roles       // the number of roles that a Line takes from its fields

	// These say who wrote a line, the most exact first.
	podRole
	containerRole
	hostRole
	programRole
	fileRole
	labelsRole // an object that may have these
	noRole
)

// isText reports whether a role is that of a message or of a whole line.
func (r role) isText() bool { return r >= messageRole && r < roles }

func roleOf(key []byte) role {
	switch string(key) { // The keys of zap come first, for speed.
	case "level", "L":
		return levelRole
	case "ts", "T":
		return timeRole
	case "msg", "M":
		return messageRole
	case "caller", "C":
		return callerRole
	case "logger", "N":
		return loggerRole
	case "MESSAGE":
		return lineRole
	}
	if at(key, 5) == '-' || at(key, 6) == '-' || at(key, 8) == '-' || hasAny(key, 0, "req", "resp") { // most of etcd's fields
		return noRole
	}
	return roleInAnyCase(key)
}

func roleInAnyCase(key []byte) role {
	var buffer [len("resource.labels.container_name") + 1]byte
	switch string(lower(buffer[:], key)) {
	case "ts", "t", "time", "timestamp", "@timestamp", "@t", "_time", "date", "datetime", "__realtime_timestamp", "timegenerated":
		return timeRole
	case "level", "severity", "lvl", "@level", "@l", "log.level", "loglevel", "levelname", "severity_text":
		return levelRole
	case "logger", "module", "@module", "logger_name", "log.logger":
		return loggerRole
	case "caller", "@caller":
		return callerRole
	case "msg", "@m":
		return messageRole
	case "message", "@message":
		return textRole
	case "log", "line", "textpayload", "jsonpayload", "_raw", "_msg", "logentry", "logmessage", "content", "body":
		return lineRole
	case "pod", "pod_name", "podname", "kubernetes.pod_name", "kubernetes.pod.name", "k8s.pod.name", "resource.labels.pod_name":
		return podRole
	case "container", "container_name", "containername", "kubernetes.container_name", "resource.labels.container_name":
		return containerRole
	case "host", "hostname", "_hostname", "host.name", "node", "node_name", "nodename", "instance", "instance_id", "computer":
		return hostRole
	case "syslog_identifier", "ident", "program", "appname", "service", "unit":
		return programRole
	case "filename", "logstreamname", "@logstream", "logstream":
		return fileRole
	case "kubernetes", "resource", "labels", "stream", "attrs":
		return labelsRole
	}
	return noRole
}

// record is what the fields of a JSON object or of a line of logfmt say.
type record struct {
	// values has the first value in each role, as it was written.
	values  [roles][]byte
	taken   [roles]int32
	leading int
	keyBits uint64
	// labelled means that it has a field that only a collector would add.
	labelled bool
	// end is where the last complete field ends.
	end int
	// The last field is the one in which the text ends, and scanned is how much of the text has been looked at.
	lastKey, lastValue []byte
	scanned            int
}

func (o *record) add(key, value []byte, end int) {
	switch role := roleOf(key); {
	case len(value) == 0:
	case role < roles && o.values[role] == nil, role == timeRole && string(key) == "ts": // A collector may add its time before zap's.
		o.values[role], o.taken[role] = value, int32(end)
		if o.leading == o.end && role <= messageRole {
			o.leading = end
		}
	case role == podRole || role == labelsRole && at(value, 0) == '{':
		o.labelled = true
	}
	if o.end = end; len(key) > 0 && end > o.leading {
		o.keyBits |= keyBit(key)
	}
}

// beginsLine reports whether an object whose end is missing has keys of a line.
func (o *record) beginsLine() bool {
	return o.values[timeRole] != nil || o.values[levelRole] != nil || roleOf(unquote(o.lastKey)) < roles
}

// ending is how a JSON object ends.
type ending uint8

const (
	closed ending = iota
	short         // the text ends first
	broken        // something that is no JSON follows
)

// readObject reads the members of an object. text begins after the opening brace.
func (o *record) readObject(text []byte) ending {
	for {
		key, value, end := nextMember(text, o.end)
		switch {
		case end > 0:
			o.add(key[1:len(key)-1], value, end)
		case key != nil:
			o.lastKey, o.lastValue, o.scanned = key, value, len(text)
			return short
		case at(text, skip(text, o.end, isSpace)) == '}':
			o.scanned = o.end
			return closed
		default:
			o.scanned = o.end + len(value)
			return broken
		}
	}
}

// readPairs reads a line of logfmt, up to the next one if they are glued.
func (o *record) readPairs(text []byte) ending {
	for {
		key, value, end := nextPair(text, o.end)
		if end == 0 {
			if o.scanned = o.end; key != nil {
				o.lastKey, o.lastValue, o.scanned = key, value, len(text)
				return short
			}
			return closed
		}
		if o.values[messageRole] != nil && has(text, 0, string(key)) && at(text, len(key)) == '=' {
			if next, _, _ := nextPair(text, end); roleOf(next) < roles {
				return closed
			}
		}
		o.add(key, value, end)
	}
}

// labels has the values in the roles from podRole to fileRole.
type labels [labelsRole - podRole][]byte

// names returns the name by which people would call a writer, and another that tells it from others of that name. Both may be empty.
func (l *labels) names() (first, second []byte) {
	for i, name := range l[:programRole-podRole] {
		if len(name) > 0 {
			return name, l[i+1]
		}
	}
	return l[fileRole-podRole], nil
}

func (l *labels) set(role role, value []byte) {
	if role >= podRole && role < labelsRole && len(l[role-podRole]) == 0 {
		l[role-podRole] = value
	}
}

// read takes the labels from fields, and from the objects in them that have labels or a name.
func (l *labels) read(s syntax, text []byte, parent role, depth int) {
	for key, value, end := s.next(text, 0); end > 0; key, value, end = s.next(text, end) {
		key = unquote(key)
		role := roleOf(key)
		if string(key) == "name" {
			role = parent
		}
		switch c := at(value, 0); {
		case role < podRole || role == noRole || c == '[':
		case c != '{':
			l.set(role, unquote(value))
		case depth < 2:
			l.read(members, value[1:], role, depth+1)
		}
	}
}

// readJSON reads an object at text[i], like readLineAt.
func (r *Reader) readJSON(text []byte, i int, s *surroundings) int {
	if has(text, i, `{\`) && r.spend(len(text)-i) && r.readInner(unescape(nil, text[i:]), s.inner(true)) {
		return len(text)
	}
	var o record
	body := text[i+1:]
	ending := o.readObject(body)
	if isOpen := ending == short && !s.document; isOpen && (len(trim(body)) > 0 || !s.optional) && r.keepOpen(text, i, *s) {
		r.shape.started = r.shape.started || o.beginsLine() || at(body, 1) == '_' // as journalctl's keys do
		return len(text)
	}
	end := len(text)
	if ending == closed {
		end = skip(text, i+1+o.end, isSpace) + 1
	} else if o.end > 0 && (ending == broken || at(o.lastValue, 0) == '[') { // Another line may begin where this one was cut.
		end, _ = r.nextLine(text, i+1+o.end)
		o.scanned = max(o.scanned, end-i)
	}
	if r.passRecord(&o, members, text[i+1:end], ending, *s) {
		return end
	}
	if r.spend(o.scanned); s.document || o.end == 0 && o.lastKey == nil {
		return 0
	}
	inside := *s
	inside.time = better(s.time, r.value(unquote(o.values[timeRole])))
	if n, found := r.readDocument(text, i+1, &inside); found {
		*s = inside
		return n
	}
	return 0
}

// readDocument passes on the next line in a JSON document such as the response of a log service, from text[i] on. The lines are objects
// or strings at any depth. An object of labels applies to the strings after it, and a time to the next one.
func (r *Reader) readDocument(text []byte, start int, s *surroundings) (end int, found bool) {
	s.document, s.glued = true, false
	var time stamp
	for i := start; i < len(text); i = max(i+1, end) {
		if text[i] == '{' {
			if n := r.readLineAt(text, i, s); n > 0 {
				return n, true
			}
		}
		if text[i] != '"' {
			continue
		} else if end = stringEnd(text, i); end == 0 {
			break
		}
		value, next := unquote(text[i:end]), skip(text, end, isSpace)
		inner, object := s.inner(time.at == 0 || at(text, next) != ']'), skip(text, next+1, isSpace)
		inner.time = time
		switch t, n := epoch(value, 0); {
		case string(value) == "stream" && at(text, object) == '{' && r.spend(prefixBytesMax):
			var l labels
			l.read(members, text[object+1:min(len(text), object+prefixBytesMax)], noRole, 0)
			named := r.labelled(surroundings{depth: depthMax + 1}, &l)
			s.origin, s.host = bytes.Clone(named.origin), bytes.Clone(named.host)
		case n == len(value):
			time = t
		case at(text, next) != ':' && len(value) > 20 && r.readInner(value, inner):
			return end, true
		}
	}
	r.spend(len(text) - start)
	return len(text), false
}

// readHeadless reads the members of an object whose beginning is missing, from a key at text[i] on.
func (r *Reader) readHeadless(text []byte, i int, s surroundings) int {
	isKey := text[i] == '"' && (i == 0 || text[i-1] == ',' || has(text, i-2, ", "))
	if !isKey || s.depth > 0 || s.glued || !r.spend(0) {
		return 0
	}
	var o record
	ending := o.readObject(text[i:])
	if r.spend(o.scanned); ending == broken || o.values[messageRole] == nil && o.values[textRole] == nil {
		return 0
	}
	if ending == closed {
		text = text[:skip(text, i+o.end, isSpace)+1]
	}
	started := r.shape.started
	r.passRecord(&o, members, text[i:], ending, s)
	r.shape.started = started
	return len(text)
}

func (r *Reader) readLogfmt(text []byte, i int, s surroundings) int {
	var o record
	ending := o.readPairs(text[i:])
	if s.cut && ending == closed && i+o.end == len(text) && text[len(text)-1] != '"' {
		text, o = text[:i+len(withoutLastWord(text[i:]))], record{}
		o.readPairs(text[i:])
	}
	if ending == closed {
		text = text[:i+o.end]
	}
	switch isLine := o.values[timeRole] != nil || o.values[levelRole] != nil; {
	case isLine && ending == short && r.keepOpen(text, i, s):
		r.shape.started = r.shape.started || o.values[timeRole] != nil
	case !isLine || !r.passRecord(&o, pairs, text[i:], ending, s):
		r.spend(o.scanned)
		return 0
	}
	return len(text)
}

// passRecord passes on the line that a record is, or the lines that it wraps. It reports whether it is or has any.
func (r *Reader) passRecord(o *record, syntax syntax, text []byte, ending ending, s surroundings) bool {
	e := &r.entries[s.depth]
	*e = entry{Line: Line{
		Format: JSON, Level: levelOf(unquote(o.values[levelRole])), Logger: unquote(o.values[loggerRole]), Caller: unquote(o.values[callerRole]),
		Cut: ending != closed || s.cut && syntax == pairs, Text: text,
		fields: text[:o.end], syntax: syntax, taken: o.taken, leading: o.leading, absent: ^o.keyBits,
	}, time: r.value(unquote(o.values[timeRole]))}
	if syntax == pairs {
		e.Format = Logfmt
	} else {
		e.fields = text[:min(o.end+1, len(text))] // Only what follows a number shows that it is complete.
	}
	role := messageRole
	for role < lineRole && o.values[role] == nil {
		role++
	}
	clear(e.taken[role+1:])
	value := o.values[role]
	e.Message = unquote(value)
	switch {
	case value == nil:
		return ending != closed && r.passCut(e, o, s)
	case value[0] == '[' && isDigit(at(value, skip(value, 1, isSpace))):
		r.readInner(byteList(value), r.around(e, s, false))
	case value[0] == '{' && syntax == members:
		return s.depth < depthMax && r.spend(len(value)) && r.read(value, r.around(e, s, true))
	case role == lineRole && value[0] != '"':
		return false
	case !r.readWrapped(e, role, s):
		r.passOwn(e, o.labelled, s)
	}
	return true
}

// passCut passes on a record that ends before its message does. A wrapped line may still have its message.
func (r *Reader) passCut(e *entry, o *record, s surroundings) bool {
	if roleOf(unquote(o.lastKey)).isText() && at(o.lastValue, 0) == '"' {
		inner := r.around(e, s, true)
		if inner.cut = true; r.readInner(unescape(nil, o.lastValue[1:]), inner) {
			return true
		}
	}
	if e.Level == NoLevel || e.time.at == 0 && s.time.at == 0 {
		return false
	}
	r.pass(e, s)
	return true
}

// readWrapped reads the message of a record as lines, if the record is a collector's or the message has any. It reports whether it has.
func (r *Reader) readWrapped(e *entry, role role, s surroundings) bool {
	isK0s := e.syntax == pairs && e.Field("stream") != nil && e.Field("component") != nil
	if isCollectors := role == lineRole || role == textRole && e.Level == NoLevel || isK0s; !isCollectors {
		isOwn := role == messageRole || e.Caller != nil
		return (!isOwn || r.beginsLine(e.Message)) && r.readInner(e.Message, r.around(e, s, true))
	}
	// Docker ends each line with a line end, and writes a long one in parts.
	inner, isDocker := r.around(e, s, false), has(e.fields, 0, `"log"`) && Contains(e.fields[e.taken[role]:], `"stream"`)
	if !isDocker || !r.joinParts(e.Message, inner, !bytes.HasSuffix(e.Message, []byte("\n"))) {
		r.readInner(e.Message, inner)
	}
	return true
}

// passOwn passes on a record that the program has written. If it is labelled, a collector has added fields.
func (r *Reader) passOwn(e *entry, labelled bool, s surroundings) {
	if labelled {
		var l labels
		if l.read(e.syntax, e.fields, noRole, 0); l[0] != nil {
			s = r.labelled(s.inner(false), &l)
		}
	}
	e.Level, e.Message = cmp.Or(e.Level, s.level), trimEnd(e.Message)
	if bytes.IndexByte(e.Message, '\x1b') >= 0 {
		e.Message = withoutControls(e.Message)
	}
	r.pass(e, s)
}

// beginsLine reports whether a message may be another program's line.
func (r *Reader) beginsLine(message []byte) bool {
	return len(message) > 0 && (message[0] == '{' || has(message, 0, "time=") || r.header(&r.trial, message, 0))
}

// around returns the surroundings of a line that is wrapped in the record e.
func (r *Reader) around(e *entry, s surroundings, optional bool) surroundings {
	var l labels
	l.read(e.syntax, e.fields, noRole, 0)
	s.time, s.level = better(s.time, e.time), e.Level
	if name, _ := l.names(); e.syntax == pairs && name == nil { // k0s
		return r.within(s.inner(optional), -1, e.Field("component"))
	}
	return r.labelled(s.inner(optional), &l)
}
