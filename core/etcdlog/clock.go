package etcdlog

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

const (
	second = int64(1_000_000)
	day    = 24 * 60 * 60 * second
	// Logs without any times begin in 1970, with untimedMicros from line to line. No real log is from before firstTime.
	untimedMicros = 100
	firstTime     = 365 * day
)

func isTime(micros int64) bool { return micros >= firstTime }

func utc(micros int64) time.Time { return time.UnixMicro(micros).UTC() }

// FormatTime writes microseconds since 1970 as RFC 3339, in UTC with milliseconds.
func FormatTime(micros int64) string { return utc(micros).Format("2006-01-02T15:04:05.000Z") }

// clockTime returns the time of day, such as 16:52:11.309.
func clockTime(micros int64) string { return utc(micros).Format("15:04:05.000") }

// clock writes times with no more and no less than the logs state, and need.
type clock struct {
	// first and last are the times of the first and the last line, or 0 if no line has one.
	first, last int64
	hasYear     bool
}

func (c clock) date(at int64) string {
	if c.hasYear {
		return utc(at).Format(time.DateOnly)
	}
	return utc(at).Format("Jan 2")
}

func (c clock) isOneDay() bool { return c.first/day == c.last/day }

// precise returns the time of a line of evidence, or "".
func (c clock) precise(at int64) string {
	switch {
	case !isTime(at):
		return ""
	case c.isOneDay():
		return clockTime(at)
	}
	return c.date(at) + " " + clockTime(at)
}

// time returns a time to the second.
func (c clock) time(at int64) string {
	text := c.precise(at)
	return text[:max(len(text)-len(".000"), 0)]
}

// stamp returns a time with its date, for a sentence that may be quoted alone.
func (c clock) stamp(at int64) string {
	if c.hasYear {
		return FormatTime(at)
	}
	return c.date(at) + " " + clockTime(at)
}

// opening begins a sentence about a time: "At 16:52:11, ". It is empty if the time is not known.
func (c clock) opening(at int64) string {
	switch {
	case !isTime(at):
		return ""
	case c.isOneDay():
		return "At " + c.time(at) + ", "
	}
	return "On " + c.date(at) + " at " + clockTime(at)[:8] + ", "
}

// during continues a sentence: " at 16:52:11" or " in 8 s (16:52:11 to 16:52:19)".
func (c clock) during(first, last int64) string {
	switch {
	case !isTime(first):
		return ""
	case first/second == last/second:
		return " at " + c.time(first)
	}
	return " in " + span(last-first) + " (" + c.time(first) + " to " + c.time(last) + ")"
}

// lines continues a sentence about what lines say: " at 16:52:11" or " (three lines in 8 s, 16:52:11 to 16:52:19)".
func (c clock) lines(count int, first, last int64) string {
	if count == 1 {
		return c.during(first, first)
	}
	return " (" + counted(count, "line") + strings.Replace(strings.TrimSuffix(c.during(first, last), ")"), " (", ", ", 1) + ")"
}

var durationUnit = regexp.MustCompile(`([\d.]+)([a-zµ]+)`)

// rounded writes a duration for people. It rounds down.
func rounded(d time.Duration) string {
	unit := time.Millisecond
	if d >= 10*time.Second {
		unit = time.Second
	} else if d >= time.Second {
		unit = 100 * time.Millisecond
	}
	// 1m30s becomes 1 min 30 s.
	text := durationUnit.ReplaceAllString(d.Truncate(unit).String(), "$1 $2 ")
	return strings.TrimSpace(strings.NewReplacer(" m 0 s", " min", " m ", " min ").Replace(text))
}

// span writes how long something went on, less exactly the longer that is.
func span(micros int64) string {
	switch d := duration(micros); {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%d days", d.Round(24*time.Hour)/(24*time.Hour))
	case d >= 2*time.Hour-time.Minute:
		return fmt.Sprintf("%d hours", d.Round(time.Hour)/time.Hour)
	case d >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", d.Round(time.Minute)/time.Minute)
	default:
		return rounded(d)
	}
}
