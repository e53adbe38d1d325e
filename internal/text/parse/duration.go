package parse

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

const day = 24 * time.Hour

var (
	// units are in lower case. Their plurals end in s.
	units = map[string]time.Duration{
		"ns": time.Nanosecond, "nanosecond": time.Nanosecond,
		"us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond, "microsecond": time.Microsecond,
		"ms": time.Millisecond, "msec": time.Millisecond, "millisecond": time.Millisecond,
		"s": time.Second, "sec": time.Second, "second": time.Second,
		"m": time.Minute, "min": time.Minute, "minute": time.Minute,
		"h": time.Hour, "hr": time.Hour, "hour": time.Hour,
		"d": day, "day": day, "w": 7 * day, "week": 7 * day,
	}
	durationPart = regexp.MustCompile(`^([\d.,]*\d) ?(\pL+)(?:,? and |, | |)`)
	bareNumber   = regexp.MustCompile(`^[\d.,]*\d$`)
	// thousands is a number whose commas could separate thousands, as in "1,000 hours".
	thousands = regexp.MustCompile(`^[1-9]\d{0,2}(,\d{3})+(\.\d+)?$`)

	errNoDuration = errors.New("a duration is a number with a unit, such as 500ms, 3.5s, 1m30s or 2h")
	errTooLong    = errors.New("no duration is longer than 292 years")
)

// Duration reads what time.ParseDuration does, and also "3.075 s", "1 min 30 s" and "1,000 hours".
func Duration(text string) (time.Duration, error) {
	text = Plain(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	text, negative := strings.CutPrefix(strings.Join(strings.Fields(text), " "), "-")
	if bareNumber.MatchString(text) {
		text = strings.ReplaceAll(text, ",", ".")
		return 0, fmt.Errorf("missing unit: write %ss for seconds, or %sms for milliseconds", text, text)
	}
	var sum time.Duration
	for first := true; first || text != ""; first = false {
		part := durationPart.FindStringSubmatch(text)
		if part == nil {
			return 0, errNoDuration
		}
		d, err := withUnit(part[1], part[2])
		if err != nil {
			return 0, err
		}
		if sum += d; sum < 0 {
			return 0, errTooLong
		}
		text = text[len(part[0]):]
	}
	if negative {
		return -sum, nil
	}
	return sum, nil
}

func withUnit(number, name string) (time.Duration, error) {
	unit, known := units[strings.ToLower(name)]
	if !known && len(name) > 2 && !strings.HasSuffix(name, "ss") {
		unit, known = units[strings.TrimSuffix(strings.ToLower(name), "s")]
	}
	switch {
	case !known || name == "M": // which may be a month
		return 0, errNoDuration
	case !thousands.MatchString(number):
		number = strings.Replace(number, ",", ".", 1)
	case unit == time.Second && strings.Count(number, ",") == 1 && !strings.Contains(number, "."):
		// Times are printed as 3.075 s, which many languages write as 3,075 s.
		return 0, fmt.Errorf("the comma is ambiguous: write %ss or %ss", strings.Replace(number, ",", ".", 1), strings.Replace(number, ",", "", 1))
	default:
		number = strings.ReplaceAll(number, ",", "")
	}
	if strings.Count(number, ".")+strings.Count(number, ",") > 1 {
		return 0, errNoDuration
	}
	// Go reads fractions exactly, but has no unit above the hour.
	factor, symbol := time.Duration(1), strings.TrimPrefix(unit.String(), "1")
	if unit >= time.Hour {
		factor, symbol = unit/time.Hour, "h"
	} else if unit == time.Minute {
		symbol = "m"
	}
	d, err := time.ParseDuration(number + symbol)
	if err != nil || d > math.MaxInt64/factor {
		return 0, errTooLong
	}
	return d * factor, nil
}
