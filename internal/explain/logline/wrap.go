package logline

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// widthMin and widthMax limit the widths at which text is taken to be wrapped.
const widthMin, widthMax = 40, 400

const examplesBytesMax = 8 << 10

// wrapping is how a terminal or a mail program has wrapped lines. Nothing in a row says that the next one continues it, so this is a
// guess from many rows.
type wrapping struct {
	// width is the most characters that a row has, or 0. filled is the same without the rows that are a single word, which may have been
	// left whole.
	width, filled int
	// hard means that rows end at the width, and not at the last space before it.
	hard bool
	// spaced means that the space at which a line is wrapped stays in the row.
	spaced bool
	// clipped means that rows are not continued: what is past the width is missing.
	clipped bool
	// examples is some of the file. It shows which words there are.
	examples []byte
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
	var current *beginning
	for i := range q.len() {
		row, s, continues := q.texts[i], shape{}, false
		if r.place = q.places[i]; current == nil {
			s = r.probe(row)
		} else {
			s, continues = r.continues(current, row)
		}
		if continues {
			runs[len(runs)-1] = append(runs[len(runs)-1], row)
		} else if current = nil; s.started || s.prefixed() {
			current, runs = &beginning{row, s}, append(runs, [][]byte{row})
		}
		if s.ended {
			current = nil
		}
	}
	var examples []byte
	for i := 0; i < q.len() && len(examples) < examplesBytesMax; i++ {
		examples = append(append(examples, q.texts[i][:min(len(q.texts[i]), widthMax)]...), '\n')
	}
	soft := widthsOf(runs, examples)
	hard := soft
	hard.hard = true
	h, s := hard.count(runs), soft.count(runs)
	switch {
	case h.explains(len(runs)) && h.full*10 >= s.full*9 && h.spaces <= 0:
		return hard
	case s.explains(len(runs)):
		return soft
	case hard.clips(runs):
		return wrapping{width: hard.width, clipped: true, examples: examples}
	}
	return wrapping{examples: examples}
}

// widthsOf returns a wrapping at spaces that is just wide enough for the lines. The last row of a run may be something else.
func widthsOf(runs [][][]byte, examples []byte) wrapping {
	w, spaces := wrapping{examples: examples}, 0
	for _, run := range runs {
		for i, row := range run[:max(len(run)-1, 1)] {
			if i > 0 && isProse(row) {
				break
			}
			w.width = max(w.width, utf8.RuneCount(row))
			if bytes.IndexByte(trim(row[margin(row, row):]), ' ') >= 0 {
				w.filled = max(w.filled, utf8.RuneCount(row))
			}
			if len(run) > 1 && at(row, len(row)-1) == ' ' {
				spaces += 2
			} else if len(run) > 1 && utf8.RuneCount(row) < w.width {
				spaces--
			}
		}
	}
	if w.spaced = spaces > 0; w.filled < widthMin {
		w.filled = w.width
	}
	return w
}

// breaks counts the rows that are followed by one that begins no line.
type breaks struct {
	// full are those that a wrapping explains, and others are the rest.
	full, others int
	// Of the full ones, exact have its width, and prose may be followed by a remark, like a single narrow one.
	exact, prose int
	// spaces is the sum of spaceBetween for the exact ones.
	spaces int
}

func (w wrapping) count(runs [][][]byte) (b breaks) {
	if w.width < widthMin || w.filled > widthMax {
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
			isCutLine := len(next) < len(run[0]) && isLike(next, run[0][:len(next)])
			if b.full++; isProse(next) || isCutLine || w.width < 60 && b.full == 1 {
				b.prose++
			}
			if utf8.RuneCount(row) == w.width {
				b.exact++
				b.spaces += w.spaceBetween(row, next)
			}
		}
	}
	return b
}

func (b breaks) explains(lines int) bool {
	return b.full > b.prose && b.full > 2*b.others && (b.full*50 >= lines || b.exact > 1)
}

var hexDigits = regexp.MustCompile(`[0-9a-f]+`)

// clips reports whether a pager has cut lines at the width. Many lines then have exactly that width, although they end differently.
func (w wrapping) clips(runs [][][]byte) bool {
	endings, exact := map[string]bool{}, 0
	for _, run := range runs {
		if row := run[0]; w.width >= widthMin && utf8.RuneCount(row) == w.width {
			exact++
			// Numbers and IDs do not count as a difference.
			endings[string(hexDigits.ReplaceAll(row[bytes.LastIndexByte(row, ' ')+1:], nil))] = true
		}
	}
	return len(endings) >= 3 && exact*3 >= len(runs) && w.width <= widthMax
}

// isRemark reports whether a row has the signs of a heading, a command or an omission.
func isRemark(row []byte) bool {
	const eastAsian = 0xe0 // Chinese, Japanese and Korean begin with at least this byte.
	return hasAny(row, 0, "[WARN", "...", "…", "$ ", "#", "**", "- ", "[root@", "root@", "</") || at(row, 0) >= eastAsian
}

// prose matches the beginning of a sentence, and a short row that ends with a colon.
var prose = regexp.MustCompile(`^([A-Z][a-z',]*\s|.{0,38}:$)`)

// isProse reports whether a row looks more like somebody's remark than like the rest of a line.
func isProse(row []byte) bool { return prose.Match(row) || isRemark(row) }

// frequent are words that many logs have.
const frequent = " at to from the of for in is with on and has not no term index leader follower candidate became peer member request " +
	"vote cast sent received starting election failed lost stream message connection error remote local "

func isFrequent(word []byte) bool { return strings.Contains(frequent, " "+string(word)+" ") }

// spaceBetween returns 1 if a space probably was between two rows, -1 if there probably was none, and 0 if nothing shows it.
func (w wrapping) spaceBetween(row, next []byte) int {
	end, start := row[max(len(row)-4, 0):], next[:min(len(next), 4)]
	isApart, isJoined := Contains(w.examples, string(end)+" "+string(start)), Contains(w.examples, string(end)+string(start))
	last, first := row[bytes.LastIndexAny(row, ` "`)+1:], next[:skip(next, 0, isLetter)]
	isWord := at(next, len(first)) <= '"' || at(next, len(first)) == '('
	switch {
	case at(end, len(end)-1) <= ' ', at(start, 0) <= ' ', isJoined && !isApart:
		return -1
	case isApart && !isJoined:
		return 1
	case len(last) == 0, last[len(last)-1] == '/', isOneOf(next[0], `":,.)]}`), isWord && isFrequent(slices.Concat(last, first)):
		return -1
	case isWord && isFrequent(first) && (len(first) > 2 || isFrequent(last)), len(last) > 2 && isFrequent(bytes.TrimSuffix(last, []byte(":"))),
		apart.Match(slices.Concat(last, []byte("\n"), next[:wordEnd(next, 0)])):
		return 1
	}
	return 0
}

// apart matches the last word of a row and the next row, with a line end between them, if punctuation or digits show that they are not
// one word: a number and a word, two IDs, a comma, or a bracket.
var apart = regexp.MustCompile(`^\d+\n[a-f]*[g-zA-Z][a-z]|\d{11}\n\d{10}|^[A-Za-z].*,\n|\w\n\[|\]\n[A-Za-z]`)

// isFull reports whether a row had no room for what the next one begins with.
func (w wrapping) isFull(row, next []byte) bool {
	n := utf8.RuneCount(row)
	if w.hard { // A space at the end of the row may have been removed.
		return n == w.width && !has(next, 0, "[WARN") || n == w.width-1 && !isRemark(next)
	}
	// Some programs count the space after a word.
	return n+1+utf8.RuneCount(next[:wordEnd(next, 0)]) >= w.filled && !isRemark(next)
}

// join returns the line that was wrapped into rows.
func (w wrapping) join(run [][]byte) []byte {
	text := slices.Clip(run[0])
	for i := 1; i < len(run); i++ {
		before, row := run[i-1], run[i][margin(run[0], run[i]):]
		if !w.hard && has(row, 0, "  ") {
			row = row[skip(row, 0, isSpace):]
		}
		if w.hasLostSpace(before, row) {
			text = append(text, ' ')
		}
		text = append(text, row...)
	}
	return text
}

// hasLostSpace reports whether wrapping has removed a space between two rows.
func (w wrapping) hasLostSpace(row, next []byte) bool {
	width, word := utf8.RuneCount(row), row[bytes.LastIndexByte(row, ' ')+1:]
	switch {
	case len(word) == 0:
		return false
	case w.hard:
		return width < w.width
	case w.spaced || at(next, 0) == ' ' || word[len(word)-1] == '-' && isLetter(at(word, len(word)-2)):
		return false
	case width == w.width && len(word)+wordEnd(next, 0) > w.width: // A word that is too long for a row may have been broken.
		return w.spaceBetween(row, next) > 0
	}
	return true
}

// wrappingOf guesses how a single line was wrapped.
func wrappingOf(run [][]byte, examples []byte) wrapping {
	w := widthsOf([][][]byte{run}, examples)
	spaces := 0
	for i, row := range run[:len(run)-1] {
		switch width := utf8.RuneCount(row); {
		case width < w.width-1:
			return w
		case width == w.width && i < 4:
			spaces += w.spaceBetween(row, run[i+1][margin(run[0], run[i+1]):])
		}
	}
	w.hard = spaces <= 0
	return w
}
