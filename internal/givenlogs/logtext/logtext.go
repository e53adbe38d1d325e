// Package logtext reads given logs as people type or paste them. A line that is taken for a server by
// mistake changes the majority, and with it every answer. So each part of a text is understood, or
// named as ignored, or refused, and what can mean two things is read in both ways.
//
// The grammar, and the file that has each part:
//
//	text      = { row }                                       lines.go, rows.go, records.go, table.go
//	row       = server | indexes | commands | facts | prose   statement.go
//	server    = [ label [ ":" ] ] [ log ] { mark }             label_end.go
//	facts     = { mark }                                      about all servers
//	label     = names { mark } { "," names { mark } }         names.go
//	names     = name | name "-" name | count role
//	mark      = status | key value | "(" { mark } ")"         marks.go
//	log       = { entry } | "[" log "]" | "-" | "?"           entries.go
//	entry     = field { joint field } | "(" { field } ")"     fields.go
//	field     = number | key value | text
//
// The words for keys and statuses are in vocabulary.go. layout.go decides which field of all entries
// is the term. question.go puts the rows together, and strays.go and index_rows.go remove those that only
// look like servers. terms.go and servers.go make the result, counting.go asks whether its terms are
// indexes, and doubt.go repeats all that for each other meaning.
package logtext

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
)

// TextBytesMax is enough for the largest logs, also with a short command in each entry.
const TextBytesMax = 64 << 10

// Reading is what a text says.
type Reading struct {
	Servers []givenlogs.Server
	// Notes say how parts were taken that do not explain themselves.
	Notes []phrase.Phrase
	// Ignored has the parts that count for nothing, in the order of their lines.
	Ignored []Part
}

// Part is a piece of the text.
type Part struct {
	Line int
	Text string
}

// ParseError says why a text cannot be read as logs, or not in only one way.
type ParseError struct {
	// Line counts from 1. It is 0 if the cause is the whole text.
	Line int
	// Cause begins in lower case, and has no full stop.
	Cause phrase.Phrase
	// Choices are what the text may mean.
	Choices []Choice
	// IsInStoredLessons reports whether a stored lesson may have this text, and then means the first
	// choice. Only the migration of lessons reads it; see ui/src/lesson/migrateLesson.ts.
	IsInStoredLessons bool
}

// Choice is one meaning of an ambiguous text.
type Choice struct {
	// Meaning sets it apart from the others.
	Meaning []phrase.Phrase
	Servers []givenlogs.Server
	Ignored []Part
}

//raftplay:untranslated
func (e *ParseError) Error() string {
	if e.Line == 0 {
		return e.Cause.String()
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Cause)
}

type values = phrase.Values

func fail(line int, cause phrase.Template, given values) *ParseError {
	return &ParseError{Line: line, Cause: phrase.Fill(cause, given)}
}

// Parse returns only the servers that Read finds. An error is a *ParseError.
func Parse(text string) ([]givenlogs.Server, error) {
	reading, err := Read(text)
	return reading.Servers, err
}

// Read reads a line for each server, such as "S1: 1 1 2", or a table, or what a program has printed.
// docs/given-logs.md lists the forms. An error is a *ParseError.
func Read(text string) (Reading, error) {
	if len(text) > TextBytesMax {
		return Reading{}, fail(0, "the text has more than {size} KiB, which is too much for logs", values{"size": TextBytesMax >> 10})
	}
	reading, err := readText(text, false)
	if err != nil && err.Cause.Template == noLogs().Cause.Template {
		reading, err = readText(text, true)
	}
	if err != nil {
		return Reading{}, err
	}
	return reading, nil
}

func readText(text string, isInComments bool) (Reading, *ParseError) {
	doc, err := splitText(text, isInComments)
	if err != nil {
		return Reading{}, err
	}
	return readAllWays(doc)
}

func noLogs() *ParseError {
	return fail(0, "there are no logs that can be recognised: write a line for each server, such as S1: 1 1 2", nil)
}

// ignoredShownMax keeps a sentence short when each line of a program's output has something to ignore.
const ignoredShownMax = 10

// Remarks returns the notes, and a sentence that names what was ignored.
func (r Reading) Remarks() []phrase.Phrase {
	var texts []string
	for _, part := range r.Ignored {
		if text := quote(part.Text); !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	remarks := slices.Clone(r.Notes)
	switch more := len(texts) - ignoredShownMax; {
	case more > 1:
		v := values{"parts": texts[:ignoredShownMax], "count": more}
		remarks = append(remarks, phrase.Fill("Ignored: {parts}, as well as {count} more parts.", v))
	case len(texts) > 0:
		remarks = append(remarks, phrase.Fill("Ignored: {parts}.", values{"parts": texts}))
	}
	return remarks
}

// quoteCharactersMax is enough to find a text in its line.
const quoteCharactersMax = 32

func quote(text string) string {
	return strconv.Quote(shorten(strings.Join(strings.Fields(text), " "), quoteCharactersMax))
}

func shorten(text string, charactersMax int) string {
	characters := []rune(text)
	if len(characters) <= charactersMax {
		return text
	}
	return string(characters[:charactersMax-1]) + "…"
}
