package input

import (
	"encoding/binary"
	"errors"
	"regexp"
)

// Kind is one of the kinds of files that raftplay writes.
type Kind string

// Unknown is any other file.
const (
	Unknown   Kind = ""
	Run       Kind = "run"
	Recording Kind = "recording"
	Backup    Kind = "backup"
)

// ErrOtherKind is the kind of the problem that Misplaced returns.
var ErrOtherKind = errors.New("another kind of file")

var (
	backupStart = regexp.MustCompile(`^\s*\{\s*"raftplayExport"`)
	runStart    = regexp.MustCompile(`^\s*\{\s*"(version|config|actions|steps|now_?[Mm]icros|actions_?[Dd]one|acted|by_?[Tt]ime|note)"`)
)

// Kind says what the content begins like.
func (c *Content) Kind() Kind {
	// A recording is protobuf: an optional version, whose tag looks like a line feed, and then the hello, whose tag no text has.
	const versionTag, helloTag = 0x0a, 0x12
	rest := c.Head
	if length, n := binary.Uvarint(rest[1:]); rest[0] == versionTag && n > 0 && length < uint64(len(rest)-1-n) {
		rest = rest[1+n+int(length):]
	}
	switch start := startOfText(c.Head); {
	case rest[0] == helloTag:
		return Recording
	case backupStart.Match(start):
		return Backup
	case runStart.Match(start):
		return Run
	}
	return Unknown
}

// Misplaced returns a problem that says which command reads the content, if it is of a known kind other than the wanted one.
func (c *Content) Misplaced(wanted Kind) error {
	kind := c.Kind()
	if kind == wanted || kind == Unknown {
		return nil
	}
	return Problemf(ErrOtherKind, "is %s", map[Kind]string{
		Run:       "an exported run, which `raftplay sim run --actions` and `raftplay trace` read",
		Recording: "a recording of a live cluster, which `raftplay trace` reads",
		Backup:    "a backup of a cluster's keys, which `raftplay ctl import` reads",
	}[kind])
}
