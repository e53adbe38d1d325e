package etcdlog

import "time"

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

func (c clock) date(at int64) phrase {
	if c.hasYear {
		return verbatim(utc(at).Format(time.DateOnly))
	}
	return phrase{form: dayForm, number: at}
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
	return c.date(at).String() + " " + clockTime(at)
}

func clockSecond(micros int64) string { return utc(micros).Format(time.TimeOnly) }

const dateAndTime template = "{date} {time}"

// time is a time to the second, or is empty.
func (c clock) time(at int64) phrase {
	switch {
	case !isTime(at):
		return phrase{}
	case c.isOneDay():
		return verbatim(clockSecond(at))
	}
	return say(dateAndTime, c.date(at), clockSecond(at))
}

// stamp is a time with its date, for a sentence that may be quoted alone.
func (c clock) stamp(at int64) phrase {
	if c.hasYear {
		return verbatim(FormatTime(at))
	}
	return say(dateAndTime, c.date(at), clockTime(at))
}

// opening begins a sentence about a time and a region: "At 16:52:11, " or "At 16:52:11 in region 10, ". Either may be 0. isBy: it
// happened at that time or earlier.
func (c clock) opening(at int64, region uint64, isBy bool) phrase {
	switch {
	case !isTime(at) && region == 0:
		return phrase{}
	case !isTime(at):
		return say("In region {region}, ", region)
	case !c.isOneDay() && region == 0:
		return say("On {date} at {time}, ", c.date(at), clockSecond(at))
	case !c.isOneDay():
		return say("On {date} at {time} in region {region}, ", c.date(at), clockSecond(at), region)
	case isBy && region == 0:
		return say("By {time}, ", clockSecond(at))
	case isBy:
		return say("By {time} in region {region}, ", clockSecond(at), region)
	case region == 0:
		return say("At {time}, ", clockSecond(at))
	}
	return say("At {time} in region {region}, ", clockSecond(at), region)
}

// during continues a sentence: " at 16:52:11" or " in 8 s (16:52:11 to 16:52:19)".
func (c clock) during(first, last int64) phrase {
	switch {
	case !isTime(first):
		return phrase{}
	case first/second == last/second:
		return say(" at {time}", c.time(first))
	}
	return say(" in {duration} ({first} to {last})", span(last-first), c.time(first), c.time(last))
}

// often continues a sentence: " at 16:52:11", or " three times in 8 s (16:52:11 to 16:52:19)".
func (c clock) often(count int, first, last int64) phrase {
	switch {
	case count == 1:
		return c.during(first, first)
	case !isTime(first):
		return say(" {times}", times(count))
	case first/second == last/second:
		return say(" {times} at {time}", times(count), c.time(first))
	}
	return say(" {times} in {duration} ({first} to {last})", times(count), span(last-first), c.time(first), c.time(last))
}

// lines continues a sentence about what lines say: " at 16:52:11" or " (three lines in 8 s, 16:52:11 to 16:52:19)".
func (c clock) lines(count int, first, last int64) phrase {
	switch {
	case count == 1:
		return c.during(first, first)
	case !isTime(first):
		return say(" ({lines})", someLines.of(count))
	case first/second == last/second:
		return say(" ({lines} at {time})", someLines.of(count), c.time(first))
	}
	return say(" ({lines} in {duration}, {first} to {last})", someLines.of(count), span(last-first), c.time(first), c.time(last))
}

// rounded is a duration for people. It rounds down.
func rounded(d time.Duration) phrase {
	hours, minutes, seconds := int(d/time.Hour), int(d/time.Minute%60), int(d/time.Second%60)
	switch {
	case d >= time.Hour && seconds == 0:
		return say("{hours} h {minutes} min", hours, minutes)
	case d >= time.Hour:
		return say("{hours} h {minutes} min {seconds} s", hours, minutes, seconds)
	case d >= time.Minute && seconds == 0:
		return say("{minutes} min", minutes)
	case d >= time.Minute:
		return say("{minutes} min {seconds} s", minutes, seconds)
	case d >= 10*time.Second || d < time.Millisecond:
		return say("{seconds} s", int(d/time.Second))
	case d >= time.Second:
		return say("{seconds} s", phrase{form: tenthsForm, number: int64(d / (time.Second / 10))})
	}
	return say("{milliseconds} ms", int(d/time.Millisecond))
}

// span is how long something went on, less exactly the longer that is.
func span(micros int64) phrase {
	in := func(unit time.Duration, forms plural) phrase {
		n := int(duration(micros).Round(unit) / unit)
		return forms.of(n, n)
	}
	switch d := duration(micros); {
	case d >= 48*time.Hour:
		return in(24*time.Hour, plural{"{days} day", "{days} days"})
	case d >= 2*time.Hour-time.Minute:
		return in(time.Hour, plural{"{hours} hour", "{hours} hours"})
	case d >= 2*time.Minute:
		return in(time.Minute, plural{"{minutes} minute", "{minutes} minutes"})
	default:
		return rounded(d)
	}
}
