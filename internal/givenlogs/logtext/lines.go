package logtext

import (
	"regexp"
	"slices"
	"strings"
)

// What surrounds the logs in each line: comments, bullets, times, and the lines of tables.

// ruleCharacters make the horizontal lines of tables.
const ruleCharacters = `[\s|:+=\x{2500}-\x{257f}-]*`

var (
	// decoration is a line that only gives the others their form.
	decoration = regexp.MustCompile("^(" + strings.Join([]string{
		"(```|~~~)\\w*",
		`sep=.|[\s,;|">]*`, // what spreadsheets add
		ruleCharacters + `(---|==|\+-|[\x{2500}-\x{257f}])` + ruleCharacters,
	}, "|") + ")$")
	// tableRule follows the first row of a Markdown table.
	tableRule = regexp.MustCompile(`^\s*\|?(\s*:?-+:?\s*\|)+(\s*:?-+:?)?\s*$`)
	// comment is also a heading of Markdown. "# 1 2 3" has indexes.
	comment     = regexp.MustCompile(`^\s*(//|#+ +[^\d\s|])`)
	commentMark = regexp.MustCompile(`^\s*(//+!?|(#+|/?\*+/?|>|--|;;)( |\t|$))`)
	bullet      = regexp.MustCompile(`^( *(?:[-+*>] +|•\s+))[^\s-]`)
	emphasisTag = regexp.MustCompile(`</?(font|span|mark|strong|em)( [^<>]*)?>`)
	timeStamp   = regexp.MustCompile(`^\s*\[?((\d{4}[-/]\d\d[-/]\d\d)[ T])?\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d)?\]?:?`)
)

// scanLines returns the tokens of a text, and the form of each line by its number.
func (doc *document) scanLines(text string, isInComments bool) (all tokens, forms []lineForm) {
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n")
	forms = make([]lineForm, len(lines)+1)
	isCode := func(line string) bool {
		return !decoration.MatchString(strings.TrimSpace(line)) && !commentMark.MatchString(line)
	}
	isInComments = isInComments || !slices.ContainsFunc(lines, isCode)
	previous, isInTable := "", false
	for i, raw := range lines {
		line := emphasisTag.ReplaceAllString(normalize(raw), "")
		if isInComments {
			line = blankStart(line, len(commentMark.FindString(line)))
		}
		isFirstRule := !isInTable && strings.Contains(previous, "|") && tableRule.MatchString(line)
		isInTable = isFirstRule || isInTable && strings.Contains(line, "|")
		previous = line
		switch {
		case isFirstRule:
			forms[i].isTableHead = true
			continue
		case decoration.MatchString(strings.TrimSpace(line)) || decoration.MatchString(strings.TrimSpace(raw)):
			continue
		case comment.MatchString(line):
			doc.ignored = append(doc.ignored, Part{Line: i + 1, Text: strings.TrimSpace(line)})
			continue
		}
		if found := bullet.FindStringSubmatch(line); found != nil && !isMarkedEmptyLog(line) {
			forms[i+1].hasBullet = true
			line = blankStart(line, len(found[1]))
		}
		if stamp := timeStamp.FindString(line); stamp != "" {
			doc.ignored = append(doc.ignored, Part{Line: i + 1, Text: strings.TrimSpace(stamp)})
			forms[i+1].isStamped = true
			line = blankStart(line, len(stamp))
		}
		s := scanner{text: []rune(line), line: i + 1}
		if ts := s.scan(0, len(s.text)); len(ts) > 0 {
			ts[0].startsLine, ts[0].isSpaced = true, true
			all = append(all, ts...)
		}
	}
	return nest(all), forms
}

// withoutFrames removes the bars of boxes that are drawn around all lines, except for the one that a table may have.
func withoutFrames(lines []tokens) []tokens {
	isFramed := func(line tokens) bool {
		return len(line) > 2 && line[0].is("|") && line[1].is("|") && line.last().is("|")
	}
	for len(lines) > 0 && !slices.ContainsFunc(lines, func(line tokens) bool { return !isFramed(line) }) {
		for at, line := range lines {
			lines[at] = line[1 : len(line)-1 : len(line)-1]
		}
	}
	return lines
}

// isMarkedEmptyLog reports whether the dash of a line such as "- (down)" is a log, and no bullet.
func isMarkedEmptyLog(line string) bool {
	s := scanner{text: []rune(line)}
	ts := nest(s.scan(0, len(s.text)))
	return ts.at(0).isDash() && ts[1:].all(func(t token) bool { return t.kind == remark || isMarkGroup(t) })
}

// blankStart replaces the first bytes of a line by spaces, so that its columns stay.
func blankStart(line string, bytes int) string {
	return strings.Repeat(" ", len([]rune(line[:bytes]))) + line[bytes:]
}
