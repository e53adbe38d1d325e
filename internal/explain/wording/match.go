package wording

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logline"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
)

// Match is what a line says. It is only valid as long as the line is. One Match reads all lines of a file, in order.
type Match struct {
	*logline.Line
	// Kind and Trouble are what the line reports, if anything.
	Kind    Kind
	Trouble *trouble.Trouble
	Values  [slotCount][]byte
	// Program is OtherProgram unless the line shows more. Group tells apart the raft groups of such a program.
	Program trouble.Program
	Group   string
	// IsKnown: it has a known sentence. IsCertain: no unrelated program would write it. IsRust: its IDs are decimal.
	IsKnown, IsCertain, IsRust bool
	// IsEmbedders: it shows a program that only uses etcd's libraries. IsEtcds: it shows etcd's server, and not only a library.
	IsEmbedders, IsEtcds bool
	// MayBeCut means that the line ends too early, and with a value.
	MayBeCut bool

	wording  *wording
	sentence []byte
	// fieldOf has for each value which of the wording's fields it is, from 1.
	fieldOf [slotCount]uint8
	// heading is the ID that slog's compact format has written above the lines of a member.
	heading []byte
}

const (
	// EtcdIDDigits is about how many digits the ID of a member of etcd has at least.
	EtcdIDDigits, idDigitsMax = 8, 16
	// MembersMax is how many members a line can list.
	MembersMax = 32
	// distinctBytesMin is the length from which words are unlikely to occur by chance.
	distinctBytesMin = 18
	// These limit how far into a line a sentence may begin, and how many are tried.
	searchBytesMax, triesMax = 2048, 32
)

// These stand for lines without a known sentence.
var (
	unknownLine    = &wording{}
	unknownWarning = wording{Trouble: trouble.OtherWarnings}.compile(anybody)
	unknownCrash   = wording{Fields: "=path", Kind: Crashed, Trouble: trouble.Crash}.compile(anybody)
	clientError    = wording{Trouble: trouble.ClientErrors}.compile(etcd)
)

// Read finds out what a line says. The first sentence in its message counts, or else the first one in the rest of it.
func (m *Match) Read(line *logline.Line) {
	*m = Match{Line: line, heading: m.heading}
	hasRest := line.Format != logline.Bare && (line.Cut || len(line.Caller) == 0)
	if m.IsKnown = m.find(line.Message, false) || hasRest && m.find(line.Text, !line.Cut); !m.IsKnown {
		m.readUnknown()
	}
	m.Kind, m.Trouble = m.wording.Kind, m.wording.Trouble
	m.identify()
	if line.Level == logline.Fatal && m.Kind != Crashed {
		m.Kind, m.Trouble = Crashed, trouble.Crash
	} else if m.Kind.IsRafts() && m.lacksValues() {
		m.Kind = 0
	}
}

// HasRaftSentence reports whether Read would find a sentence of raft in a bare line.
func (m *Match) HasRaftSentence(line *logline.Line) bool {
	*m = Match{Line: line, heading: m.heading}
	return m.find(line.Text, true)
}

// find tries the wordings at each byte of a text, and reports whether one fits.
func (m *Match) find(text []byte, onlyRafts bool) bool {
	i := digits(text, true) // No sentence begins inside an ID.
	if i < EtcdIDDigits {
		i = 0
	}
	for tries := 0; i+hashedBytes <= min(len(text), searchBytesMax) && tries < triesMax; i++ {
		for _, w := range table[hash(text[i:])] {
			if !bytes.HasPrefix(text[i:], []byte(w.parts[0].text)) || onlyRafts && !w.isRafts() {
				continue
			}
			m.wording, m.sentence = w, text[i:]
			if rest, fits := w.match(text[i:], &m.Values); fits && m.accept(text, i) {
				m.MayBeCut = m.Cut && len(rest) == 0 && bytes.HasSuffix(m.Text, m.sentence)
				m.endSentence(text, rest)
				return true
			}
			*m, tries = Match{Line: m.Line, heading: m.heading}, tries+1
		}
	}
	return false
}

// accept reads what is around the sentence at text[i:], and reports whether it is the program's, and not the same words by chance.
func (m *Match) accept(text []byte, i int) bool {
	w, before := m.wording, text[:i]
	if w.isRafts() || w.by == tikv {
		return m.acceptAfterTag(text, i)
	}
	if m.readFields(i > 0); i == 0 {
		return w.by == etcd || !hasTiKVsFormat(m.Line)
	}
	// In a known format, it may be part of another sentence, or an error that a client passes on.
	isPart := m.Format != logline.Bare && (endsInWord(before) || bytes.HasSuffix(before, []byte(etcdsErrors)))
	isPart = isPart || strings.HasPrefix(w.Text, etcdsService) && beginsOtherName.Match(before)
	isDistinct := len(w.Text) >= distinctBytesMin && w.by != anybody || m.hasOwnField()
	return isDistinct && !isPart && !hasTiKVsFormat(m.Line)
}

// etcdsService begins the sentences of systemd about etcd. It also ends the names of other units, such as backup-etcd.service.
const etcdsService = "etcd.service"

// acceptAfterTag is accept for raft and TiKV. They name the member before the sentence, or in a field, or not at all.
func (m *Match) acceptAfterTag(text []byte, i int) bool {
	w, before := m.wording, text[:i]
	if w.by != raftLog {
		m.Values[Member], m.sentence = idBefore(text, i)
	}
	if m.Values[Member] == nil && string(m.Values[Type]) == "vote" { // raft-rs says in a field which kind of vote.
		m.Values[Type] = nil
	}
	if w.by == raft && len(m.Values[Member]) >= EtcdIDDigits && slices.ContainsFunc(m.Values[Member], isLower) {
		return true // Only Go writes such an ID, and it has no fields.
	}
	if m.readFields(true); m.Values[Member] == nil && w.by != raftLog {
		m.Values[Member] = m.heading
		if tag := m.FindField("tag"); tag != nil { // "[region 10] 11" or "peer_1"
			before = append(slices.Clip(tag), ' ')
			m.Values[Member], _ = idBefore(before, len(before))
		}
	}
	if m.Values[Region] == nil {
		m.Values[Region] = between(before, "[region ", "]")
	}
	return m.isCredible(before)
}

// isCredible reports whether enough speaks for a sentence of raft or TiKV.
func (m *Match) isCredible(before []byte) bool {
	switch w := m.wording; w.by {
	case tikv:
		hasSign := hasTiKVsFormat(m.Line) || logline.Contains(m.Text, "region_id", "store_id", "[region ", "[store ", "TiKV", "] [] [")
		return hasSign && !endsInWord(before) && !logline.Contains(m.Caller, ".go:") && (len(before) == 0 || len(w.Text) >= distinctBytesMin || m.Level == 0)
	case raftRs:
		return w.Fields == "" || m.hasOwnField() && (w.Kind != Restored || m.Values[OwnLogIndex] != nil) // Go's newRaft has a term, too.
	default:
		return m.Values[Member] != nil || w.by == raftLog || !endsInWord(before) && (w.Kind != 0 || w.Trouble != nil)
	}
}

// idBefore returns the ID before the sentence at text[i:], or nil, and the sentence with it. Anything may be glued to the front of a long
// ID. A short one must not be the end of a word, a time or a caller.
func idBefore(text []byte, i int) (id, sentence []byte) {
	end := len(bytes.TrimRight(text[:i], " *`"))
	start := end
	for start > 0 && isHex(text[start-1]) {
		start--
	}
	if mayBeTail := start > 0 && end-start <= len("123456789"); start == end || end == i || mayBeTail && goesOn.Match(text[max(start-4, 0):start]) {
		return nil, text[i:]
	}
	if end-start > idDigitsMax && digits(text[start:], false) < end-start {
		start = end - idDigitsMax
	}
	before := bytes.TrimSuffix(bytes.TrimSuffix(text[:start], []byte("raft.node: ")), []byte("newRaft "))
	return text[start:end], text[len(before):]
}

var goesOn = regexp.MustCompile(`([^\\][A-Za-wyz]|^[A-Za-z]|[^0]x|\d[.,]|[:+]\d\d:|\.go:|\.rs:)$`)

// endsInWord reports whether a text ends with a word of prose, so that what follows it is the rest of another sentence.
func endsInWord(text []byte) bool {
	text = bytes.TrimRight(text, " ")
	word := text[bytes.LastIndexAny(text, " \t")+1:]
	return len(word) > 0 && proseWord.Match(word) && !slices.Contains([]string{"info", "warn", "raft"}, string(word))
}

var proseWord = regexp.MustCompile(`^[A-Z]?[a-z][-a-z0-9]*$`)

// endSentence leaves out what a logger or a quotation has put after a sentence that is not a whole message. rest follows its wording.
func (m *Match) endSentence(text, rest []byte) {
	isMessage := len(text) == len(m.Message) && m.Format != logline.Bare
	switch {
	case isMessage && (m.Level == logline.Fatal || m.Format == logline.OldTiKV):
		m.sentence = text
	case !isMessage || len(m.sentence) < len(text) || m.fieldOf[Member] > 0 && m.Format != logline.Bracketed:
		end := len(between(rest, "", "\"`*|{}\\\t”"))
		if end > 0 && (m.wording.by == raft || m.wording.by == raftRs) {
			end = len(fieldsAtEnd.ReplaceAll(rest[:end], nil))
		}
		m.sentence = bytes.TrimSpace(m.sentence[:len(m.sentence)-len(rest)+end])
	}
}

var fieldsAtEnd = regexp.MustCompile(`(,|( msg| last)? \w+=).*`)

// readFields sets the values that the sentence does not have. If isLoose, the line's format may not have found the fields.
func (m *Match) readFields(isLoose bool) {
	fields := m.wording.fields
	set := func(i int, value []byte) {
		if slot := fields[i].slot; value != nil && (len(m.Values[slot]) == 0 || fields[i].text == "raft_id") {
			m.Values[slot], m.fieldOf[slot] = value, uint8(i+1)
		}
	}
	if m.Format == logline.Bracketed && bytes.HasSuffix(m.Text, []byte("]")) { // Most of TiKV's fields are needed, so one pass is faster.
		for name, value := range m.Fields() {
			if i := slices.IndexFunc(fields, func(p part) bool { return p.text == string(name) }); i >= 0 {
				set(i, value)
			}
		}
		return
	}
	isLoose = isLoose || m.Cut || m.Format == logline.Bare || m.Format == logline.Bracketed
	for i, p := range fields {
		if set(i, m.Field(p.text)); isLoose && m.fieldOf[p.slot] == 0 {
			set(i, m.FindField(p.text))
		}
	}
}

// hasOwnField reports whether the line has one of the Fields of its wording.
func (m *Match) hasOwnField() bool {
	return slices.ContainsFunc(m.fieldOf[:], func(n uint8) bool { return n > 0 && int(n) <= strings.Count(m.wording.Fields, "=") })
}

// lacksValues reports whether a line of raft has lost something without which it would be misunderstood.
func (m *Match) lacksValues() bool {
	last := m.wording.parts[len(m.wording.parts)-1].slot
	if last == List {
		return !logline.Contains(m.Values[List], ")")
	}
	return m.MayBeCut && last != Term && last != noSlot || // Package fact judges a term.
		slices.ContainsFunc(m.wording.fields, func(p part) bool { return (p.slot == Term || p.slot == Type) && m.Values[p.slot] == nil })
}

// etcdsErrors is how the errors begin that clients of etcd get.
const etcdsErrors = "etcdserver: "

// readUnknown reads a line without a known sentence.
func (m *Match) readUnknown() {
	if m.wording, m.sentence = unknownLine, m.Message; len(m.sentence) == 0 {
		m.sentence = m.Text
	}
	switch {
	case bytes.HasPrefix(m.Message, []byte("raft_id: ")):
		m.heading, m.IsKnown = bytes.Clone(between(m.Message, " ", ",")), true
	case m.Level == logline.Fatal || m.IsRustsPanic():
		m.wording = unknownCrash
	case m.Level != logline.Info && logline.Contains(m.Text, etcdsErrors) && m.readClientError():
		m.wording, m.IsKnown = clientError, true
	case m.Level >= logline.Warning && !m.Cut && len(m.Message) > 0 && !beginsLikeWording(m.Message),
		m.Level == logline.NoLevel && (HasEtcdsUnit(m.Line) || hasEtcdsLogger(m.Line)) && m.troubleOfError() != nil: // The journal drops the level.
		m.wording = unknownWarning
	}
	m.readFields(false)
}

// IsRustsPanic reports whether the line is a panic as Rust prints it, or as an old TiKV logs it. Such lines are long, and often cut.
func (m *Match) IsRustsPanic() bool {
	const words = "' panicked "
	if m.Format != logline.Bare && m.Level != logline.Error {
		return false
	}
	return logline.Contains(m.Message, words) || m.Cut && logline.Contains(m.Text, words)
}

// readClientError reports whether another program passes on an error of etcd.
func (m *Match) readClientError() bool {
	if hasEtcdsLogger(m.Line) || hasTiKVsFormat(m.Line) {
		return false
	} else if i := bytes.Index(m.Message, []byte(etcdsErrors)); i > 0 {
		m.Values[Error] = m.Message[i:]
	}
	return m.Values[Error] != nil || logline.Contains(m.Field("error"), etcdsErrors) || logline.Contains(m.Field("err"), etcdsErrors)
}

// beginsLikeWording reports whether a message that fits no wording begins like one, as it does when it has been cut.
func beginsLikeWording(message []byte) bool {
	return len(message) >= distinctBytesMin && slices.ContainsFunc(table[hash(message)], func(w *wording) bool {
		text := w.parts[0].text
		return w.by == etcd && len(text) >= distinctBytesMin && bytes.HasPrefix(message, []byte(text[:min(len(text), len(message))]))
	})
}

// IsRafts reports whether a raft library has written the line.
func (m *Match) IsRafts() bool { return m.wording.isRafts() }

// Number returns an ID or another number, or 0.
func (m *Match) Number(s Slot) uint64 {
	if m.Values[s] == nil {
		return 0
	}
	return number(m.Values[s], s < Term && !m.IsRust)
}

func number(text []byte, isHex bool) (value uint64) {
	if text = text[:digits(text, isHex)]; isHex && len(text) > idDigitsMax {
		return 0
	}
	base := [...]uint64{10, 16}[lists.OneIf(isHex)]
	for _, c := range text {
		value = base*value + uint64(c&15+9*(c>>6))
	}
	return value
}

// IDs returns the members in the List, from a word on to the next closing bracket. Go's are decimal until raft 3.6, and hexadecimal since.
// Those that may be either are left out.
func (m *Match) IDs(after string) []uint64 {
	split := func(list []byte) [][]byte {
		return bytes.FieldsFunc(list[:min(len(list), 22*MembersMax)], func(r rune) bool { return r < '0' || r == '[' })
	}
	has := func(fits func(id []byte) bool) bool {
		return !m.IsRust && slices.ContainsFunc(split(m.Values[List]), fits)
	}
	isHex := has(func(id []byte) bool { return bytes.Equal(id, m.Values[Member]) || digits(id, true) > digits(id, false) })
	isDecimal := m.IsRust || has(func(id []byte) bool {
		return digits(id, false) >= EtcdIDDigits || number(id, false) == m.Number(Member)
	})
	ids := lists.Map(split(between(m.Values[List], after, ")]}")), func(id []byte) uint64 { return number(id, isHex) })
	return slices.DeleteFunc(ids[:min(len(ids), MembersMax)], func(id uint64) bool { return id == 0 || id > 9 && !isHex && !isDecimal })
}

// Duration reads a time as Go and Rust print it. Without a unit, it is in milliseconds in TiKV, and else in seconds, as zap may write it.
func (m *Match) Duration(s Slot) time.Duration {
	if len(m.Values[s]) == 0 || len(m.Values[s]) > 40 {
		return 0
	}
	if text := m.Values[s]; isDigit(text[0]) && bytes.HasSuffix(text, []byte("ms")) { // Most are, and this is much faster than package time.
		whole, fraction, _ := bytes.Cut(text[:len(text)-2], []byte("."))
		nanos := []byte("000000")
		copy(nanos, fraction)
		return time.Duration(number(whole, false)*1_000_000 + number(nanos, false)).Abs()
	}
	text := string(m.Values[s])
	if isDigit(text[len(text)-1]) {
		text += [...]string{"s", "ms"}[lists.OneIf(m.IsRust)]
	}
	d, _ := time.ParseDuration(text)
	return d.Abs()
}

// Quote returns the line as evidence: its sentence, and the fields that its wording uses.
func (m *Match) Quote() string {
	text := append(make([]byte, 0, 160), m.sentence[:min(len(m.sentence), prose.TextBytesMax+1)]...)
	for i, p := range m.wording.fields {
		if int(m.fieldOf[p.slot]) != i+1 || p.slot == Member || p.slot == Region {
			continue
		} else if p.slot == Error {
			p.text = "error"
		}
		if value := m.Values[p.slot]; len(value) > 0 && (p.slot < List || m.Kind == Requested) {
			text = append(append(append(append(text, ' '), p.text...), '='), value[:min(len(value), prose.TextBytesMax)]...)
		}
	}
	if len(text) <= prose.TextBytesMax && logline.IsPlain(text) {
		return string(text)
	}
	return prose.Shortened(prose.Printable(string(text)), prose.TextBytesMax)
}
