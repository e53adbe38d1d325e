package fact

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logline"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Files are the logs of one or more members, in any order.
type Files struct {
	// Now is the current time in microseconds since 1970. It gives the year of lines that have none, such as those of journalctl.
	Now int64

	All      []*File
	Kept     int64 // about how many bytes the facts, tallies and sources take
	Overlong int   // how many lines were only read in part
}

// File reads one file of text in UTF-8. Write accepts it in pieces of any size, and Close ends it.
type File struct {
	logs    *Files
	Name    string
	reader  *logline.Reader
	sources map[sourceKey]*Source
	Ordered []*Source
	current *Source
	match   wording.Match
	lines   int
	// foreign is how many bytes have been read since the last line of etcd or TiKV.
	foreign int64
	// keptAt is where the line before begins if it changed the leader or the process, or 0.
	keptAt int64
	// knownRow is the last row with a known sentence, and skippedRow the last one with a line of no source.
	knownRow, skippedRow int
	// isCode is set for source code, which may quote lines but is no log.
	isCode, IsHashicorp bool
	// user is the program that its first lines show, if they are not understood.
	user     wording.User
	lastLine lastLine
}

// lastLine is the latest line of etcd in a journal, unless its wording is known. The journal drops the level, so only a later line of
// systemd shows that the process has ended with it.
type lastLine struct {
	host, text []byte
	number     int
	offset, at int64
}

func (l *lastLine) note(m *wording.Match) {
	if l.number = 0; !m.IsKnown && m.Level == logline.NoLevel && m.Trouble == nil {
		text := m.Message[:min(len(m.Message), prose.TextBytesMax+1)]
		*l = lastLine{host: append(l.host[:0], m.Host...), text: append(l.text[:0], text...), number: m.Line.Number, offset: m.Offset, at: m.At}
	}
}

// before returns the line as a fact if it is from the same machine as an exit, and from just before it. Otherwise, it returns nil.
func (l *lastLine) before(exit *Fact, m *wording.Match) *Fact {
	const lagMicrosMax = 5 * logtime.Second
	if l.number == 0 || !bytes.Equal(l.host, m.Host) || max(m.At-l.at, l.at-m.At) > lagMicrosMax {
		return nil
	}
	line := *exit
	line.Line, line.Offset, line.At = l.number, l.offset, exit.At+l.at-m.At
	line.Text = prose.Shortened(prose.Printable(string(l.text)), prose.TextBytesMax)
	return &line
}

const (
	// foreignBytesMax limits how much may follow each other that is no log, so that a file of zeros ends soon however large it is. A
	// shorter line counts as lineBytesMin, because it takes as long.
	foreignBytesMax = 256 << 20
	lineBytesMin    = 32
	// keptBytesMax limits the memory for the lines that matter. Each takes about factBytes besides its text. What one has beyond
	// longLineBytes counts as well, although it is not kept, so that the limit also bounds the time.
	keptBytesMax  = 256 << 20
	factBytes     = 170
	longLineBytes = 8 << 10
	// hashicorpLinesMax is in how many lines of a file HashiCorp's raft is looked for.
	hashicorpLinesMax = 20_000
	// userLinesMax is the same for the programs that can be read. Most of their lines show them.
	userLinesMax = 200
)

// ErrNoLines is wrapped by the error of a file that is no log for too long. Other files can still be read.
var ErrNoLines = errors.New("it goes on without a line of etcd")

// File begins a file. The name is only used to say where a line is.
func (l *Files) File(name string) *File {
	f := &File{logs: l, Name: name, sources: map[sourceKey]*Source{}}
	f.reader = logline.NewReader(l.Now, f.line)
	f.reader.AfterRow, l.All = f.row, append(l.All, f)
	return f
}

// Write implements io.Writer. It reads all of p, and returns an error if the logs are past a limit then.
func (f *File) Write(p []byte) (int, error) {
	if f.reader == nil {
		return 0, errors.New("it has been closed")
	}
	f.foreign += int64(max(len(p), lineBytesMin*max(bytes.Count(p, []byte("\n")), bytes.Count(p, []byte("\r")))))
	_, _ = f.reader.Write(p) // It never fails.
	switch {
	case f.foreign > foreignBytesMax:
		return len(p), fmt.Errorf("%w for more than the limit of %d MiB or %d million lines",
			ErrNoLines, foreignBytesMax>>20, foreignBytesMax/lineBytesMin>>20)
	case f.logs.Kept > keptBytesMax:
		return len(p), fmt.Errorf("the lines about elections and failures take more than the limit of %d MiB: choose a shorter time",
			keptBytesMax>>20)
	}
	return len(p), nil
}

// Close implements io.Closer.
func (f *File) Close() error {
	if f.reader == nil {
		return nil
	}
	err := f.reader.Close()
	f.logs.Overlong += f.reader.Overlong * lists.OneIf(f.IsLog())
	f.reader, f.match, f.sources = nil, wording.Match{}, nil
	return err
}

var packageClause = regexp.MustCompile(`^package \w+$`)

// line passes a line on to the source that has written it.
func (f *File) line(line *logline.Line) {
	f.isCode = f.isCode || f.lines == 0 && packageClause.Match(line.Message)
	f.lines++
	if f.keptAt > 0 {
		f.logs.Kept, f.keptAt = f.logs.Kept+max(line.Offset-f.keptAt-longLineBytes, 0), 0
	}
	if f.isCode {
		return
	}
	s, m := f.current, &f.match
	if m.Read(line); m.IsKnown {
		f.knownRow = line.Number + line.Lines - 1
	}
	if wording.HasEtcdsUnit(line) {
		f.lastLine.note(m)
	}
	isTiKV := m.Program == trouble.TiKV
	if isSame := s != nil && s.origin == string(line.Origin) && s.IsTiKV == isTiKV && s.Group == m.Group; !isSame && !s.endsWithCrash(m) {
		s = f.sources[sourceKey{string(line.Origin), m.Group, isTiKV}]
	}
	if !m.IsKnown && !m.IsCertain && !s.mayHaveWritten(m) {
		f.skippedRow = line.Number
		f.IsHashicorp = f.IsHashicorp || f.lines < hashicorpLinesMax && wording.IsHashicorp(line)
		if f.user == 0 && f.lines < userLinesMax {
			f.user = wording.UserOf(line)
		}
		return
	}
	if f.current = f.sourceAfter(s, m); m.IsCertain {
		f.foreign = 0
	}
	f.current.read(m)
}

// row looks for a sentence of raft in all of a row whose lines have none that is known.
func (f *File) row(number int) {
	if f.knownRow < number && f.match.HasRaftSentence(f.reader.Row()) {
		f.lines -= lists.OneIf(f.skippedRow == number)
		f.line(f.reader.Row())
	}
}

// endsWithCrash reports whether a line prints the panic of a source. TiKV's shows nothing of the program, and follows its other lines.
// Go's repeats what the source has just logged, and may bear the name of a start script.
func (s *Source) endsWithCrash(m *wording.Match) bool {
	if s != nil && s.IsTiKV && s.origin == string(m.Origin) && m.IsRustsPanic() {
		return true
	}
	hasCrashed := s != nil && lists.Last(s.Own.Facts).Is(wording.Crashed)
	return hasCrashed && s.Host == string(m.Host) && bytes.Contains(m.Text, append([]byte("panic: "), lists.Last(s.Own.Facts).Text...))
}

// mayHaveWritten reports whether a line that does not show whose it is belongs to a source with its origin, which may be nil.
func (s *Source) mayHaveWritten(m *wording.Match) bool {
	hasFormat := s != nil && s.Certain && m.Format == s.format
	if m.Kind == wording.Crashed { // It ends the whole process. Without an origin, one in klog's format is probably that of another.
		return hasFormat || m.Format != logline.Glog || len(m.Origin) > 0
	}
	isJournal := m.Format == logline.Bare && bytes.HasSuffix(m.Origin, []byte(" etcd"))
	return hasFormat && (isJournal || slices.Contains([]logline.Format{logline.JSON, logline.Console, logline.Bracketed, logline.Capnslog}, m.Format))
}

// sourceAfter returns the source of a line, given the last one with its origin, or nil. A new one begins with each process, which may be
// another member, and where time goes back: several logs may have been put one after the other.
func (f *File) sourceAfter(last *Source, m *wording.Match) *Source {
	const partsMax = 32
	var s *Source
	switch {
	case last == nil:
		s = &Source{}
	case m.At != 0 && m.At < last.last-3*logtime.Second/2 && last.rising > 0 && last.part < partsMax:
		s = &Source{Certain: last.Certain, format: last.format, part: last.part + 1}
	case (m.Kind == wording.Started || m.Kind == wording.Launched) && last.Member != 0:
		s = &Source{Certain: last.Certain, format: last.format, part: last.part, last: last.last, paused: last.paused, rising: last.rising}
	default:
		return last
	}
	s.File, s.Before, s.Host, s.Program = f, last, prose.Printable(string(m.Host)), m.Program
	s.sourceKey = sourceKey{string(m.Origin), m.Group, m.Program == trouble.TiKV}
	f.sources[s.sourceKey], f.Ordered = s, append(f.Ordered, s)
	f.logs.Kept += 3*factBytes + int64(2*len(s.origin))
	return s
}

// IsLog reports whether the file has lines of etcd or TiKV.
func (f *File) IsLog() bool {
	return slices.ContainsFunc(f.Ordered, func(s *Source) bool { return s.Certain })
}

// Unsupported says in a sentence, without its period, why the logs of a program that is recognised cannot be read. It is empty if
// there are none.
func (l *Files) Unsupported() string {
	unread := lists.Filter(l.All, func(f *File) bool { return !f.IsLog() })
	if theirs := lists.Filter(unread, func(f *File) bool { return f.IsHashicorp }); len(theirs) > 0 {
		files := namesOf(theirs)
		return "the logs in " + files + " are from HashiCorp's raft (Consul, Vault, Nomad), which is not supported: " +
			"raftplay reads those of etcd, TiKV and other programs on their raft libraries"
	}
	first := lists.Find(unread, func(f *File) bool { return f.user != 0 })
	if first == nil || len(unread) < len(l.All) { // Beside logs that can be read, they may be anything that a bundle has.
		return ""
	}
	return neededLines(first.user, namesOf(lists.Filter(unread, func(f *File) bool { return f.user == first.user })))
}

func namesOf(files []*File) string {
	return prose.ListOfNames(lists.Map(files, func(f *File) string { return prose.Printable(f.Name) })).String()
}

// neededLines says which lines of a program can be read, and how to get them.
func neededLines(user wording.User, files string) string {
	switch user {
	case wording.Qdrant:
		return "the logs in " + files + " look like Qdrant's. raftplay needs its lines from raft::raft, such as \"became candidate at term 3\", " +
			"which Qdrant leaves out by default: set QDRANT__LOG_LEVEL=INFO,raft=info"
	case wording.Swarm:
		return "the logs in " + files + " look like Docker's. raftplay needs the lines of a swarm's manager with module=raft, " +
			"such as \"became candidate at term 3\": take them at level info, from before the trouble"
	case wording.K3sServer:
		return "the logs in " + files + " look like those of k3s or RKE2. raftplay needs the lines of its etcd, " +
			"such as \"became candidate at term 3\": take them from a server that runs etcd, from before the trouble"
	}
	name := map[wording.User]string{wording.Dgraph: "Dgraph", wording.Fabric: "Fabric", wording.Cockroach: "CockroachDB"}[user]
	return "the logs in " + files + " look like those of " + name + ". raftplay needs the lines of its raft library, " +
		"such as \"became candidate at term 3\": take them at level info, from before the trouble"
}

// Lines returns how many lines the logs have, and how many of them were not understood. Blank lines and files that are no logs do not count.
func (l *Files) Lines() (all, notUnderstood int) {
	for _, f := range lists.Filter(l.All, (*File).IsLog) {
		all, notUnderstood = all+f.lines, notUnderstood+f.lines
		for _, s := range f.Ordered {
			notUnderstood -= s.Lines * lists.OneIf(s.Certain)
		}
	}
	return all, notUnderstood
}
