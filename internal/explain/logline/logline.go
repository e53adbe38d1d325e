// Package logline finds the lines that a program has logged in whatever surrounds them. It knows loggers and the tools that collect
// their output, and nothing of what any message means.
//
// Text passes through these steps:
//
//   - reader.go splits it into the rows of the file, removes what terminals and web pages have added, and picks the line from CSV.
//   - join.go joins rows that belong together, and wrap.go guesses where they were wrapped.
//   - find.go looks for a line at each word of a row, and prefix.go reads the words before it.
//   - text.go and record.go read the formats, fields.go their fields and clock.go their times. A wrapped line goes back to find.go.
//   - writer.go decides who wrote a line and when, and passes it on.
package logline

import (
	"bytes"
	"slices"
	"strings"
)

// Level is how severe a line is.
type Level uint8

// The levels. Fatal includes panics, also those that the runtimes of Go and Rust print.
const (
	NoLevel Level = iota
	Debug
	Info
	Warning
	Error
	Fatal
)

// Format is how the program itself wrote a line, whatever has wrapped it since.
type Format uint8

// The formats.
const (
	// Bare is text in no known format. Its message is what remains without the time and the prefixes that were recognised.
	Bare      Format = iota
	JSON             // zap, slog, logrus, TiKV, hclog
	Console          // zap's console encoder, and others that write a time and a level
	Capnslog         // etcd up to 3.4: 2026-12-17 16:58:41.689499 I | rafthttp: …
	Standard         // raft's default logger: raft2026/12/17 16:58:42 INFO: …
	Glog             // and klog: I1217 16:58:42.000000 1 log.go:34] …
	Logfmt           // time="…" level=info msg="…"
	Bracketed        // TiKV and PD: [2026/04/07 09:00:01.000 +08:00] [INFO] [raft.rs:1] ["…"] [key=value]
	OldTiKV          // TiKV before 3.0: 2018/04/07 09:00:01.000 INFO raft.rs:1: …
)

// Line is what a program logged at once. It and its slices are only valid during the call that passes it on.
type Line struct {
	// Number is the line of the file in which it begins, from 1, and Offset where that line begins, in bytes. Lines is how many lines of
	// the file it takes.
	Number int
	Offset int64
	Lines  int
	// Origin is what the surroundings say about who wrote it, such as a pod, a container, a host with a program, or a file of grep. It is
	// the same for all lines of one writer, so it has no times, process IDs or line numbers. It is empty if they say nothing.
	Origin []byte
	// Host is the part of Origin by which people would call the writer, such as etcd-1 or the name of the machine.
	Host []byte
	// At is in microseconds since 1970, or 0. It is the program's own time, unless only the surroundings have a complete one.
	At int64
	// Coarse means that the time has whole seconds only, and NoYear that its year was assumed. Local means that it was converted to UTC.
	Coarse, NoYear, Local bool
	Format                Format
	Level                 Level
	// Logger is the logger, package or module, such as raft or rafthttp, and Caller the place in the source, such as raft.rs:1.
	Logger, Caller []byte
	// Message has no quotes, escapes or colours.
	Message []byte
	// Text is the line as it was written, also what fits no format. If Cut is set, it may end inside a word.
	Text []byte
	// Cut means that the end of the line is visibly missing. It has the fields that are complete. A message in quotes is complete or
	// empty, and one without quotes has lost its last word.
	Cut bool

	// fields is the text that has the fields, which are only read on demand.
	fields []byte
	syntax syntax
	// taken has the positions in fields at which the values end that Line has on its own. No others come before leading.
	taken   [roles]int32
	leading int
	// absent has the bits that no key has, as far as that is known. It saves most searches in vain.
	absent uint64
}

// levelOf returns the level that a word names, in any case.
func levelOf(word []byte) Level {
	var buffer [len("information") + 1]byte
	switch string(lower(buffer[:], word)) {
	case "debug", "trace", "dbg", "debg", "trce":
		return Debug
	case "info", "notice", "inf", "information":
		return Info
	case "warn", "warning", "wrn":
		return Warning
	case "error", "err", "erro", "dpanic":
		return Error
	case "fatal", "panic", "crit", "critical", "alert", "emergency":
		return Fatal
	}
	return NoLevel
}

// levelOfLetter returns the level that capnslog or glog means by a letter.
func levelOfLetter(c byte) Level {
	return [...]Level{NoLevel, Debug, Debug, Info, Info, Warning, Error, Fatal, Fatal}[1+bytes.IndexByte([]byte("TDINWECF"), c)]
}

// lower returns as much of a word as fits into a buffer, in lower case.
func lower(buffer, word []byte) []byte {
	buffer = buffer[:copy(buffer, word)]
	for i, c := range buffer {
		if isUpper(c) {
			buffer[i] += 'a' - 'A'
		}
	}
	return buffer
}

func isDigit(c byte) bool  { return c-'0' < 10 }
func isLetter(c byte) bool { return c|0x20-'a' < 26 }
func isUpper(c byte) bool  { return c-'A' < 26 }
func isSpace(c byte) bool  { return c <= ' ' && (c == ' ' || c == '\t' || c == '\n' || c == '\r') }

func isOneOf(c byte, set string) bool { return strings.IndexByte(set, c) >= 0 }

// at returns text[i], or 0 outside of text.
func at(text []byte, i int) byte {
	if uint(i) < uint(len(text)) {
		return text[i]
	}
	return 0
}

// has reports whether word is at text[i:].
func has(text []byte, i int, word string) bool {
	return i >= 0 && i+len(word) <= len(text) && string(text[i:i+len(word)]) == word
}

func hasAny(text []byte, i int, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return at(text, i) == word[0] && has(text, i, word) })
}

// Contains reports whether a text has any of some words.
func Contains(text []byte, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return bytes.Contains(text, []byte(word)) })
}

// past returns the position after a word that may be at text[i:].
func past(text []byte, i int, word string) int {
	if has(text, i, word) {
		return i + len(word)
	}
	return i
}

// skip returns the first position from i on whose byte is not of a class.
func skip(text []byte, i int, class func(byte) bool) int {
	for i < len(text) && class(text[i]) {
		i++
	}
	return i
}

// wordEnd returns the position of the first space from i on, or the end of text.
func wordEnd(text []byte, i int) int { return skip(text, i, func(c byte) bool { return !isSpace(c) }) }

func trimEnd(text []byte) []byte {
	for isSpace(at(text, len(text)-1)) {
		text = text[:len(text)-1]
	}
	return text
}

func trim(text []byte) []byte { return trimEnd(text[skip(text, 0, isSpace):]) }
