// Package logtime has the times of log lines, in microseconds since 1970, and puts times and durations into words.
package logtime

import (
	"strings"
	"time"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	"raftplay/core/phrase"
	"raftplay/internal/explain/prose"
)

const (
	Second = int64(1_000_000)
	day    = 24 * 60 * 60 * Second
	// Logs without any times begin in 1970, with UntimedMicros from line to line. No real log is from before FirstTime.
	UntimedMicros = 100
	FirstTime     = 365 * day
)

// IsTime reports whether a line has stated a time.
func IsTime(micros int64) bool { return micros >= FirstTime }

// UTC converts microseconds since 1970.
func UTC(micros int64) time.Time { return time.UnixMicro(micros).UTC() }

// FormatTime writes microseconds since 1970 as RFC 3339, in UTC with milliseconds.
func FormatTime(micros int64) string { return UTC(micros).Format("2006-01-02T15:04:05.000Z") }

// The layouts of a day without its year, and of the time of a line.
//
//raftplay:untranslated
const monthAndDay, withMillis = "Jan 2", "15:04:05.000"

// Clock writes times with no more and no less than the logs state, and need.
type Clock struct {
	// First and Last are the times of the first and the last line, or 0 if no line has one.
	First, Last int64
	HasYear     bool
}

func (c Clock) date(at int64) phrase.Phrase {
	if c.HasYear {
		return phrase.Verbatim(UTC(at).Format(time.DateOnly))
	}
	return phrase.Phrase{English: UTC(at).Format(monthAndDay), Value: &etcdpb.Phrase{Form: &etcdpb.Phrase_DayMicros{DayMicros: at}}}
}

// Precise returns the time of a line of evidence, or "".
func (c Clock) Precise(at int64) string { return c.dated(at, withMillis).String() }

// Time is a time to the second, or is empty.
func (c Clock) Time(at int64) phrase.Phrase { return c.dated(at, time.TimeOnly) }

func (c Clock) dated(at int64, layout string) phrase.Phrase {
	timeOfDay := UTC(at).Format(layout)
	return phrase.Verbatim(timeOfDay).If(c.First/day == c.Last/day).Or(phrase.Say(dateAndTime, c.date(at), timeOfDay)).If(IsTime(at))
}

const dateAndTime phrase.Template = "{date} {time}"

// Stamp is a time with its date, for a sentence that may be quoted alone.
func (c Clock) Stamp(at int64) phrase.Phrase {
	if c.HasYear {
		return phrase.Verbatim(FormatTime(at))
	}
	return phrase.Say(dateAndTime, c.date(at), UTC(at).Format(withMillis))
}

// Opening begins a sentence about a time and a region: "At 16:52:11, " or "At 16:52:11 in region 10, ". Either may be 0. isBy: it
// happened at that time or earlier.
func (c Clock) Opening(at int64, region uint64, isBy bool) phrase.Phrase {
	switch {
	case !IsTime(at):
		return phrase.Say("In region {region}, ", region).If(region != 0)
	case isBy && region == 0:
		return phrase.Say("At {time} or earlier, ", c.Time(at))
	case isBy:
		return phrase.Say("At {time} or earlier in region {region}, ", c.Time(at), region)
	case region == 0:
		return phrase.Say("At {time}, ", c.Time(at))
	}
	return phrase.Say("At {time} in region {region}, ", c.Time(at), region)
}

// During continues a sentence: " at 16:52:11" or " in 8 s (16:52:11 to 16:52:19)".
func (c Clock) During(first, last int64) phrase.Phrase {
	return c.period(first, last, "", " at {time}", " in {duration} ({first} to {last})")
}

// Often continues a sentence: " at 16:52:11", or " three times in 8 s (16:52:11 to 16:52:19)".
func (c Clock) Often(count int, first, last int64) phrase.Phrase {
	often := c.period(first, last, " {times}", " {times} at {time}", " {times} in {duration} ({first} to {last})", prose.Times(count))
	return often.If(count != 1).Or(c.During(first, first))
}

// Lines continues a sentence about what lines say: " at 16:52:11" or " (three lines in 8 s, 16:52:11 to 16:52:19)".
func (c Clock) Lines(count int, first, last int64) phrase.Phrase {
	lines := c.period(first, last, " ({lines})", " ({lines} at {time})", " ({lines} in {duration}, {first} to {last})", prose.SomeLines.Of(count))
	return lines.If(count != 1).Or(c.During(first, first))
}

func (c Clock) period(first, last int64, untimed, instant, span phrase.Template, values ...any) phrase.Phrase {
	switch {
	case !IsTime(first):
		return phrase.Say(untimed, values...)
	case first/Second == last/Second:
		return phrase.Say(instant, append(values, c.Time(first))...)
	}
	return phrase.Say(span, append(values, Span(last-first), c.Time(first), c.Time(last))...)
}

// Rounded is a duration for people. It rounds down.
func Rounded(d time.Duration) phrase.Phrase {
	hours, minutes, seconds := int(d/time.Hour), int(d/time.Minute%60), int(d/time.Second%60)
	switch {
	case d >= time.Hour && seconds == 0:
		return phrase.Say("{hours} h {minutes} min", hours, minutes)
	case d >= time.Hour:
		return phrase.Say("{hours} h {minutes} min {seconds} s", hours, minutes, seconds)
	case d >= time.Minute && seconds == 0:
		return phrase.Say("{minutes} min", minutes)
	case d >= time.Minute:
		return phrase.Say("{minutes} min {seconds} s", minutes, seconds)
	case d >= 10*time.Second || d < time.Millisecond:
		return phrase.Say("{seconds} s", int(d/time.Second))
	case d >= time.Second:
		tenths := &etcdpb.Phrase_Tenths{Tenths: int64(d / (time.Second / 10))}
		return phrase.Say("{seconds} s", phrase.Phrase{English: strings.TrimSuffix(d.Truncate(time.Second/10).String(), "s"), Value: &etcdpb.Phrase{Form: tenths}})
	}
	return phrase.Say("{milliseconds} ms", int(d/time.Millisecond))
}

// Span is how long something went on, less exactly the longer that is.
func Span(micros int64) phrase.Phrase {
	in := func(unit time.Duration, forms phrase.Plural) phrase.Phrase {
		n := int(Duration(micros).Round(unit) / unit)
		return forms.Of(n, n)
	}
	switch d := Duration(micros); {
	case d >= 48*time.Hour:
		return in(24*time.Hour, phrase.Plural{"{days} day", "{days} days"})
	case d >= 2*time.Hour-time.Minute:
		return in(time.Hour, phrase.Plural{"{hours} hour", "{hours} hours"})
	case d >= 2*time.Minute:
		return in(time.Minute, phrase.Plural{"{minutes} minute", "{minutes} minutes"})
	}
	return Rounded(Duration(micros))
}

// Duration converts a difference of two times in microseconds.
func Duration(micros int64) time.Duration { return time.Duration(micros) * time.Microsecond }

// Times says what the lines state of their times.
func (c Clock) Times() etcdpb.LogTimes {
	switch {
	case c.First == 0:
		return etcdpb.LogTimes_LOG_TIMES_NONE
	case !c.HasYear:
		return etcdpb.LogTimes_LOG_TIMES_WITHOUT_YEAR
	}
	return etcdpb.LogTimes_LOG_TIMES_WITH_YEAR
}
