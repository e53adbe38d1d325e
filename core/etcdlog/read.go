// Package etcdlog reads the logs of etcd, of TiKV and of other programs on their raft libraries, and says what they show: whether there
// is a leader, why it changed, and which other troubles there are.
//
// It has three stages. Package logline turns text into lines. The tables in wording_*.go turn lines into facts, of which source.go keeps
// those that can matter, so that memory grows with what happened and not with the size of the files. The other files turn these into
// changes of leader (explain.go), findings (findings.go) and recordings (recording.go).
package etcdlog

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"time"

	"raftplay/core/internal/logline"
)

// Logs are the logs of one or more members, in any order.
type Logs struct {
	// Now is the current time in microseconds since 1970. It gives the year of lines that have none, such as those of journalctl.
	Now int64

	files []*File
	kept  int64 // about how many bytes the events, tallies and sources take

	// Changes sets these.
	sources []*source // those of etcd and TiKV
	found   []*cluster
	stores  []*member // of TiKV
	names   map[uint64]string
	clock   clock
	timeout time.Duration // the longest election timeout in the logs, or 0
	beat    time.Duration // the heartbeat interval in the logs, or 0
}

// File reads one file of text in UTF-8. Write accepts it in pieces of any size, and Close ends it.
type File struct {
	logs    *Logs
	name    string
	reader  *logline.Reader
	sources map[sourceKey]*source
	ordered []*source
	current *source
	fact    fact
	// lines is how many it has, and overlong how many of them were only read in part.
	lines, overlong int
	// foreign is how many bytes have been read since the last line of etcd or TiKV.
	foreign int64
	// keptAt is where the line before begins if it was a landmark, or 0.
	keptAt int64
	// isCode is set for source code, which may quote lines but is no log.
	isCode, isHashicorp bool
}

const (
	// foreignBytesMax limits how much may follow each other that is no log, so that a file of zeros ends soon however large it is. A
	// shorter line counts as lineBytesMin, because it takes as long.
	foreignBytesMax = 256 << 20
	lineBytesMin    = 32
	// keptBytesMax limits the memory for the lines that matter. Each takes about eventBytes besides its text. What one has beyond
	// longLineBytes counts as well, although it is not kept, so that the limit also bounds the time.
	keptBytesMax  = 256 << 20
	eventBytes    = 170
	longLineBytes = 8 << 10
	// membersMax is how many members a line can list.
	membersMax = 32
)

// ErrNoLines is wrapped by the error of a file that is no log for too long. Other files can still be read.
var ErrNoLines = errors.New("it goes on without a line of etcd")

// File begins a file. The name is only used to say where a line is.
func (l *Logs) File(name string) *File {
	f := &File{logs: l, name: name, sources: map[sourceKey]*source{}}
	f.reader = logline.NewReader(l.Now, f.line)
	l.files = append(l.files, f)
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
	case f.logs.kept > keptBytesMax:
		return len(p), fmt.Errorf("the lines about elections and failures take more than the limit of %d MiB: choose a shorter time", keptBytesMax>>20)
	}
	return len(p), nil
}

// Close implements io.Closer.
func (f *File) Close() error {
	if f.reader == nil {
		return nil
	}
	err := f.reader.Close()
	f.overlong = f.reader.Overlong()
	f.reader, f.fact, f.sources = nil, fact{}, nil
	return err
}

var packageClause = regexp.MustCompile(`^package \w+$`)

// line passes a line on to the source that has written it.
func (f *File) line(line *logline.Line) {
	if f.lines == 0 && packageClause.Match(line.Message) {
		f.isCode = true
	}
	f.lines++
	if f.keptAt > 0 {
		f.logs.kept, f.keptAt = f.logs.kept+max(line.Offset-f.keptAt-longLineBytes, 0), 0
	}
	if f.isCode {
		return
	}
	s, known := f.current, understand(line, &f.fact)
	if isTiKV := f.fact.program == tikv; s == nil || s.origin != string(line.Origin) || s.isTiKV != isTiKV {
		s = f.sources[sourceKey{string(line.Origin), isTiKV}]
	}
	certain := known && (!f.fact.weak || len(f.fact.values[peerSlot]) >= etcdIDDigits) || f.fact.program == tikv || isEtcd(line)
	// Many lines have nothing but their format to show whose they are.
	likely := s != nil && s.certain && line.Format == s.format && hasFields(line.Format)
	// A crash ends the whole process. Without an origin, one in klog's format is probably that of another.
	isCrash := line.Level == logline.Fatal && (line.Format != logline.Glog || len(line.Origin) > 0 || s != nil && s.format == logline.Glog)
	if !known && !certain && !likely && !isCrash {
		f.isHashicorp = f.isHashicorp || f.lines < hashicorpLinesMax && isHashicorp(line)
		return
	}
	if s == nil || s.endsBefore(line) {
		s = f.newSource(line, s)
	} else if known && (f.fact.kind == started || f.fact.kind == launched) && s.member != 0 {
		s = s.restarted(line)
	}
	if f.current = s; certain {
		if s.certain, f.foreign = true, 0; f.fact.wording != &clientError {
			s.format = line.Format
		}
	}
	s.read(line, &f.fact)
}

// hashicorpLinesMax is in how many lines of a file HashiCorp's raft is looked for.
const hashicorpLinesMax = 20_000

func hasFields(format logline.Format) bool {
	return format == logline.JSON || format == logline.Console || format == logline.Bracketed || format == logline.Capnslog
}

// isLog reports whether the file has lines of etcd or TiKV.
func (f *File) isLog() bool {
	for _, s := range f.ordered {
		if s.certain {
			return true
		}
	}
	return false
}

// Unrecognized returns the names of the files that have no lines of etcd or TiKV.
func (l *Logs) Unrecognized() []string {
	var names []string
	for _, f := range l.files {
		if !f.isLog() {
			names = append(names, f.name)
		}
	}
	return names
}

// Unsupported says in a sentence, without its period, that files are logs of a raft that cannot be read. It is empty if none are.
func (l *Logs) Unsupported() string {
	var names []string
	for _, f := range l.files {
		if f.isHashicorp && !f.isLog() {
			names = append(names, printable(f.name))
		}
	}
	if len(names) == 0 {
		return ""
	}
	files := listOfNames(names).String()
	return "the logs in " + files + " are from HashiCorp's raft (Consul, Vault, Nomad), which is not supported: " +
		"raftplay reads those of etcd, TiKV and other programs on their raft libraries"
}
