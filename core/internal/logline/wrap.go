package logline

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// widthMin and widthMax limit the widths at which text is taken to be wrapped.
const widthMin, widthMax = 40, 400

// wrapping is how a terminal or a mail program has wrapped lines. Nothing in a row says that the next one continues it, so this is a
// guess from many rows.
type wrapping struct {
	width int // in characters, or 0
	// hard means that rows end at the width, and not at the last space before it.
	hard bool
	// wholeWords means that a word that is longer than the width is not broken.
	wholeWords bool
	// clipped means that rows are not continued: what is past the width is missing.
	clipped bool
}

// margin returns how much of a row is the indentation or the quoting that the first row of its line has too.
func margin(first, row []byte) int {
	n := skip(first, 0, func(c byte) bool { return c == '>' || isSpace(c) })
	if !bytes.HasPrefix(row, first[:n]) {
		return 0
	}
	return n
}

// measure finds out how rows are wrapped.
func (r *Reader) measure(q *rows) wrapping {
	// A run is a row that begins a line, with the rows after it that begin none.
	var runs [][][]byte
	inRun, hasPrefix := false, false
	for i := range q.len() {
		row := q.row(i)
		r.place = q.places[i]
		if !r.continues(row, hasPrefix) {
			if inRun, hasPrefix = r.started || r.prefixed, r.prefixed; inRun {
				runs = append(runs, [][]byte{row})
			}
		} else if inRun {
			runs[len(runs)-1] = append(runs[len(runs)-1], row)
		}
		inRun = inRun && !r.ended
	}
	return fit(runs)
}

// fit returns the wrapping that explains most rows that begin no line, if there is one. No line may be wider than it.
func fit(runs [][][]byte) wrapping {
	var hard, soft wrapping
	for _, run := range runs {
		for i, row := range run[:max(len(run)-1, 1)] {
			if i > 0 && isProse(row) {
				break
			}
			if i == 0 {
				hard.width = max(hard.width, utf8.RuneCount(row))
			}
			if bytes.IndexByte(trim(row[margin(row, row):]), ' ') >= 0 {
				soft.width = max(soft.width, utf8.RuneCount(row))
			}
		}
	}
	if soft.width < widthMin {
		soft.width = hard.width
	}
	hard.hard, soft.wholeWords = true, hard.width > soft.width
	h, s := hard.count(runs), soft.count(runs)
	switch {
	case h.explains(len(runs)) && h.full*10 >= s.full*9 && h.exact*3 >= h.full*2 && h.atWord*2 <= h.exact:
		return hard
	case s.explains(len(runs)):
		return soft
	case hard.clips(runs):
		return wrapping{width: hard.width, clipped: true}
	}
	return wrapping{}
}

// breaks counts the rows that are followed by one that begins no line.
type breaks struct {
	// full are those that a wrapping explains. Of these, exact ones have its width, atWord ones also seem to end with a word, and prose
	// ones may be followed by a remark. So may a single narrow one.
	full, exact, atWord, prose int
	others                     int
}

func (w wrapping) count(runs [][][]byte) (b breaks) {
	if w.width < widthMin || w.width > widthMax {
		return b
	}
	for _, run := range runs {
		for i := 1; i < len(run); i++ {
			row, next := run[i-1], run[i][margin(run[0], run[i]):]
			if !w.isFull(row, next) {
				if !isProse(next) {
					b.others++
				}
				break
			}
			if b.full++; isProse(next) || w.width < 60 && b.full == 1 {
				b.prose++
			}
			if utf8.RuneCount(row) == w.width {
				if b.exact++; endsAtWord(row, next) {
					b.atWord++
				}
			}
		}
	}
	return b
}

func (b breaks) explains(lines int) bool {
	return b.full > b.prose && b.full > 2*b.others && (b.full*20 >= lines || b.exact > 1)
}

// clips reports whether a pager has cut lines at the width. Many lines then have exactly that width, although they end differently.
func (w wrapping) clips(runs [][][]byte) bool {
	endings, exact := map[string]bool{}, 0
	for _, run := range runs {
		if row := run[0]; w.width >= widthMin && utf8.RuneCount(row) == w.width {
			exact++
			// Numbers and IDs do not count as a difference.
			word := bytes.Map(func(c rune) rune {
				if c >= '0' && c <= '9' || c >= 'a' && c <= 'f' {
					return -1
				}
				return c
			}, row[bytes.LastIndexByte(row, ' ')+1:])
			endings[string(word)] = true
		}
	}
	return len(endings) >= 3 && exact*3 >= len(runs) && w.width <= widthMax
}

// isRemark reports whether a row has the signs of a heading, a command or an omission.
func isRemark(row []byte) bool {
	for _, start := range [...]string{"[WARN", "...", "…", "$ ", "#", "**", "- ", "[root@", "root@", "</"} {
		if has(row, 0, start) {
			return true
		}
	}
	return at(row, 0) >= 0xe0 // Chinese, Japanese and Korean
}

// isProse reports whether a row looks more like somebody's remark than like the rest of a line.
func isProse(row []byte) bool {
	word := row[:wordEnd(row, 0)]
	capital := isUpper(at(word, 0)) && skip(word, 1, func(c byte) bool { return c-'a' < 26 || c == '\'' || c == ',' }) == len(word)
	return capital && len(word) < len(row) || len(row) < widthMin && at(row, len(row)-1) == ':' || isRemark(row)
}

// endsAtWord reports whether a break is probably between two words. Without a dictionary, only numbers and frequent words show it.
func endsAtWord(row, next []byte) bool {
	const frequent = " at to from the of for in is with on and has not term leader follower candidate became peer member request "
	last, first := row[bytes.LastIndexAny(row, ` "`)+1:], next[:skip(next, 0, isLetter)]
	if len(last) == 0 || isSpace(at(next, 0)) {
		return false
	}
	return len(first) > 2 && at(next, len(first)) <= '"' && strings.Contains(frequent, " "+string(first)+" ") ||
		len(last) > 1 && strings.Contains(frequent, " "+string(last)+" ") ||
		skip(last, 0, isDigit) == len(last) && len(first) > 2 && len(bytes.Trim(first, "abcdef")) > 0
}

// isFull reports whether a row had no room for what the next one begins with.
func (w wrapping) isFull(row, next []byte) bool {
	n := utf8.RuneCount(row)
	if w.hard { // A space at the end of the row may have been removed.
		return n == w.width || n == w.width-1 && !isRemark(next)
	}
	// Some programs count the space after a word.
	return n+1+utf8.RuneCount(next[:wordEnd(next, 0)]) >= w.width && !isRemark(next)
}

// join returns the line that was wrapped into rows.
func (w wrapping) join(q *rows) []byte {
	if q.len() == 1 {
		return q.text
	}
	text := append(make([]byte, 0, len(q.text)+q.len()), q.row(0)...)
	// A program that keeps the spaces at which it wraps has broken a word wherever there is none.
	spaced := false
	for i := range q.len() - 1 {
		spaced = spaced || !w.wholeWords && bytes.HasSuffix(q.row(i), []byte(" "))
	}
	for i := 1; i < q.len(); i++ {
		before, row := q.row(i-1), q.row(i)[margin(q.row(0), q.row(i)):]
		width, word := utf8.RuneCount(before), before[bytes.LastIndexByte(before, ' ')+1:]
		if !w.hard && has(row, 0, "  ") {
			row = row[skip(row, 0, isSpace):]
		}
		switch {
		case w.hard && width >= w.width:
		case w.hard:
			text = append(text, ' ')
		case spaced || len(word) == 0:
		case word[len(word)-1] == '-' && isLetter(at(word, len(word)-2)):
		case !w.wholeWords && width == w.width && len(word)+wordEnd(row, 0) > w.width:
		default:
			text = append(text, ' ')
		}
		text = append(text, row...)
	}
	return text
}

// wrappingOf guesses how a single line was wrapped.
func wrappingOf(q *rows) wrapping {
	w := wrapping{hard: true}
	for i := range q.len() {
		w.width = max(w.width, utf8.RuneCount(q.row(i)))
	}
	for i := range q.len() - 1 {
		w.hard = w.hard && w.isFull(q.row(i), nil)
	}
	if q.len() == 2 {
		w.width = utf8.RuneCount(q.row(0))
		w.hard = !endsAtWord(q.row(0), q.row(1))
	}
	w.wholeWords = !w.hard
	return w
}
