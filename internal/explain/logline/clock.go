package logline

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	second = int64(1_000_000)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
)

// stamp is a time as it was written. Without a zone, it is read as UTC.
type stamp struct {
	at           int64 // microseconds since 1970, or 0
	fine, noYear bool
	zone
}

// zone says whether a time has one, and whether that is not UTC. It is apart because Go keeps only structs of four fields in registers.
type zone struct{ zoned, local bool }

// calendar reads times. Its methods return a time at text[i:] and where it ends, or 0 if there is none.
type calendar struct {
	now int64
	// latest is the time of the previous line. A time without a year is probably close to it.
	latest int64
	// date is the last date that was converted, and midnight its beginning.
	date     [3]int
	midnight int64
	// written is the last time with a date, up to its minute, and minute what that means.
	written [len("2026-04-07T09:00:")]byte
	minute  int64
}

// dayStart returns the beginning of a day, or -1 if there is no such day.
func (c *calendar) dayStart(year, month, date int) int64 {
	if key := [3]int{year, month, date}; key != c.date || year == 0 {
		t := time.Date(year, time.Month(month), date, 0, 0, 0, 0, time.UTC)
		if year < 1970 || month < 1 || month > 12 || t.Day() != date {
			return -1
		}
		c.date, c.midnight = key, t.UnixMicro()
	}
	return c.midnight
}

// number reads exactly n digits, or returns -1.
func number(text []byte, i, n int) (value int) {
	for ; n > 0; i, n = i+1, n-1 {
		if !isDigit(at(text, i)) {
			return -1
		}
		value = value*10 + int(text[i]-'0')
	}
	return value
}

// timeOfDay reads 09:00:01 with any fraction.
func timeOfDay(text []byte, i int) (s stamp, end int) {
	h, m, sec := number(text, i, 2), number(text, i+3, 2), number(text, i+6, 2)
	if inRange := uint(h) < 24 && uint(m) < 60 && uint(sec) <= 60; !inRange || text[i+2] != ':' || text[i+5] != ':' {
		return s, 0
	}
	return withFraction(int64(h*3600+m*60+sec)*second, text, i+8)
}

// withFraction reads the fraction of a second, if one is at text[i:].
func withFraction(whole int64, text []byte, i int) (s stamp, end int) {
	s.at, end = whole, i
	if c := at(text, end); (c == '.' || c == ',') && isDigit(at(text, end+1)) {
		end = skip(text[:min(len(text), i+19)], i+1, isDigit)
		s.at, s.fine = s.at+leadingDigits(text[i+1:end], 6), true
	}
	return s, end
}

// withZone reads Z, UTC, +08, +0800 or +08:00, if one is at text[i:].
func withZone(s stamp, text []byte, i int) (stamp, int) {
	if at(text, i) == 'Z' {
		s.zoned = true
		return s, i + 1
	}
	start := past(text, i, " ")
	if hasAny(text, start, "UTC", "GMT") {
		s.zoned, i, start = true, start+3, start+3
	}
	h, m, end := number(text, start+1, 2), 0, start+3
	if minutes := past(text, end, ":"); minutes > end || isDigit(at(text, end)) {
		m, end = number(text, minutes, 2), minutes+2
	}
	if uint(h) > 14 || uint(m) > 59 || !isOneOf(text[start], "+-") {
		return s, i
	} else if text[start] == '+' {
		h, m = -h, -m
	}
	s.at, s.zoned, s.local = s.at+int64(h*60+m)*minute, true, h+m != 0
	return s, past(text, end, " UTC") // as Go prints a time
}

// dated reads a time such as 2026-04-07T09:00:01.5Z or 2026/04/07 09:00:01.
func (c *calendar) dated(text []byte, i int) (stamp, int) {
	if mark := at(text, i+4); mark != '-' && mark != '/' || at(text, i+7) != mark || at(text, i+10) != 'T' && at(text, i+10) != ' ' {
		return stamp{}, 0
	}
	seconds := number(text, i+len(c.written), 2)
	if uint(seconds) > 60 {
		return stamp{}, 0
	}
	if written := text[i : i+len(c.written)]; string(written) != string(c.written[:]) {
		s, end := timeOfDay(text[:i+len(c.written)+2], i+11)
		if s, end = c.onDay(s, max(number(text, i, 4), 0), number(text, i+5, 2), number(text, i+8, 2), nil, end); end == 0 {
			return stamp{}, 0
		}
		c.written, c.minute = [len(c.written)]byte(written), s.at-int64(seconds)*second
	}
	s, end := withFraction(c.minute+int64(seconds)*second, text, i+len(c.written)+2)
	return withZone(s, text, end)
}

// onDay adds a date to a time of day that ends at text[end], and reads its zone. The year is negative if it is not known.
func (c *calendar) onDay(s stamp, year, month, date int, text []byte, end int) (stamp, int) {
	if year < 0 && month > 0 {
		return c.inYear(s, month, date), end
	}
	midnight := c.dayStart(year, month, date)
	if end == 0 || midnight < 0 {
		return stamp{}, 0
	}
	s.at += midnight
	return withZone(s, text, end)
}

// epoch reads the seconds, milliseconds, microseconds or nanoseconds since 1970 of a time between 2001 and 2128. They may have decimals
// and an exponent.
func epoch(text []byte, i int) (stamp, int) {
	point := skip(text, i, isDigit)
	whole, end := point-i, skip(text, past(text, point, "."), isDigit)
	digits := text[i:end]
	if at(text, end)|0x20 == 'e' {
		start := past(text, end+1, "+")
		end = skip(text, start, isDigit)
		whole += number(text, start, end-start)
	}
	if !slices.Contains([]int{10, 13, 16, 19}, whole) || !isOneOf(text[i], "1234") {
		return stamp{}, 0
	}
	// In each of these units, the first 16 digits are the microseconds.
	return stamp{at: leadingDigits(digits, 16), zone: zone{zoned: true}, fine: whole > 10 || end > point}, end
}

// leadingDigits reads the first n digits of a number, without its decimal point. Those that are missing are zeros.
func leadingDigits(text []byte, n int) (value int64) {
	for i := 0; n > 0; i++ {
		if c := at(text, i); c != '.' {
			value, n = value*10+int64(c&15), n-1
		}
	}
	return value
}

// inYear adds a date without a year to a time of day.
func (c *calendar) inYear(s stamp, month, date int) stamp {
	s.noYear = true
	if c.latest != 0 {
		year := time.UnixMicro(c.latest).UTC().Year()
		for _, y := range [...]int{year, year + 1, year - 1} {
			if start := c.dayStart(y, month, date); start >= 0 && max(start-c.latest, c.latest-start) < 31*day {
				s.at += start
				return s
			}
		}
	}
	// The writer's zone may be up to a day ahead, and 29 February up to eight years ago.
	year := time.UnixMicro(c.now + day).UTC().Year()
	for y := year; y >= year-8; y-- {
		if start := c.dayStart(y, month, date); start >= 0 && start+s.at <= c.now+day {
			s.at += start
			return s
		}
	}
	return stamp{}
}

// monthNames has the beginnings of the names that journalctl prints in widespread locales.
var monthNames = [12]string{
	"jan ene gen sty янв oca", "feb fév fev lut фев şub", "mar mär mrz mrt maa мар", "apr avr abr kwi апр nis",
	"may mai mag mei maj мая май", "jun juin giu cze июн haz", "jul juil lug lip июл tem", "aug aoû ago sie авг ağu",
	"sep set wrz сен eyl", "oct okt ott out paź окт eki", "nov lis ноя kas", "dec dez déc dic des gru дек ara",
}

// monthOf returns the month that a word such as Apr, avril or 4月 names, or 0.
func monthOf(word []byte) int {
	if n := skip(word, 0, isDigit); n > 0 && hasAny(word, n, "月", "월") {
		return number(word, 0, n)
	}
	if i := strings.Index("JanFebMarAprMayJunJulAugSepOctNovDec", string(word)); len(word) == 3 && i%3 == 0 {
		return i/3 + 1
	}
	name := string(bytes.ToLower(word))
	for month, names := range monthNames {
		for start := range strings.SplitSeq(names, " ") {
			if strings.HasPrefix(name, start) && utf8.RuneCount(word) <= 9 {
				return month + 1
			}
		}
	}
	return 0
}

// named reads a time that begins with the name of a month: syslog's Apr  7 09:00:01 and Kibana's Apr 7, 2026 @ 09:00:01.000.
func (c *calendar) named(text []byte, i int) (stamp, int) {
	nameEnd := wordEnd(text[:min(len(text), i+20)], i)
	start := skip(text, nameEnd, isSpace)
	end := skip(text, start, isDigit)
	if end == start || end-start > 2 || start == nameEnd {
		return stamp{}, 0
	}
	date, end := number(text, start, end-start), past(text, end, ",")
	year := number(text, end+1, 4)
	if year >= 0 {
		end = past(text, end+5, " @")
	}
	if s, end := timeOfDay(text, end+1); end > 0 {
		return c.onDay(s, year, monthOf(text[i:nameEnd]), date, text, end)
	}
	return stamp{}, 0
}

// numeric reads a time that begins with a digit.
func (c *calendar) numeric(text []byte, i int) (stamp, int) {
	if s, end := c.dated(text, i); end > 0 {
		return s, end
	}
	return epoch(text, i)
}

// value reads the value of a field that is a time.
func (c *calendar) value(text []byte) stamp {
	s, end := c.numeric(text, 0)
	if end == 0 {
		s, _ = c.named(text, 0)
	}
	return s
}

// anywhere returns the first time in a text of no known format. It looks for a time of day, and then for a date before that.
func (c *calendar) anywhere(text []byte) stamp {
	text = text[:min(len(text), prefixBytesMax)]
	if _, value, _ := bytes.Cut(text, []byte(`"ts":`)); isDigit(at(value, 0)) {
		return c.value(value)
	}
	i := 0
	for i < len(text) && (at(text, i+2) != ':' || at(text, i+5) != ':' || !isDigit(text[i+4])) {
		i++
	}
	s, end := timeOfDay(text, i)
	if end == 0 {
		return stamp{}
	}
	date := dateAtEnd.FindSubmatch(text[max(i-len("2026-04-07T"), 0):i])
	if date == nil {
		return c.value(text[max(i-len("Apr  7 "), 0):])
	}
	s, _ = withZone(s, text, end)
	s, _ = c.onDay(s, number(append([]byte("20"), date[1]...), 0, 4), number(date[2], 0, 2), number(date[3], 0, 2), nil, end)
	return s
}

// dateAtEnd matches 2026-04-07T, what a cut leaves of it, glog's 0407 and CockroachDB's 260407.
var dateAtEnd = regexp.MustCompile(`(?:^|[^-/.\d])(?:(?:2?0)?(\d\d)[-/.]?|\d?[-/])?(\d\d)[-/.]?(\d\d)[-T_ ]$`)
