package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// span is a time from one instant to another, both included.
type span struct{ from, to int64 }

const forever = math.MaxInt64

func (s span) has(at int64) bool { return s.from <= at && at <= s.to }

func (s span) overlaps(other span) bool { return s.from <= other.to && other.from <= s.to }

// lengthAt returns how much of the span has passed by a time.
func (s span) lengthAt(now int64) int64 { return max(min(s.to, now)-s.from, 0) }

// union returns the times that some spans cover, in ascending order.
func union(spans []span) (joined []span) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, next := range spans {
		if last := len(joined) - 1; last >= 0 && next.from <= joined[last].to {
			joined[last].to = max(joined[last].to, next.to)
		} else {
			joined = append(joined, next)
		}
	}
	return joined
}

func distance(a, b int64) int64 { return max(a, b) - min(a, b) }

// length is a duration that is known within bounds.
type length struct{ least, most int64 }

const (
	// exactMicrosMax is how far apart bounds may be to count as one time. Stores look at their
	// clocks and links about that often.
	exactMicrosMax = 3 * second / 10
	// Bounds that are at most aboutMicrosMax apart, and at most one part in aboutDivisor of the
	// greater one, are told as "about" their middle.
	aboutMicrosMax = 2 * second
	aboutDivisor   = 2
)

func (l length) plus(other length) length { return length{l.least + other.least, l.most + other.most} }

// hull returns the bounds that hold for each of two lengths. The zero length stands for none.
func (l length) hull(other length) length {
	if l == (length{}) {
		return other
	}
	return length{min(l.least, other.least), max(l.most, other.most)}
}

// words returns "18 s", "about 2.1 s", "between 2.0 s and 34 s" or "at most 34 s".
func (l length) words() string {
	middle := duration((l.least + l.most) / 2)
	switch spread := l.most - l.least; {
	case spread <= exactMicrosMax, duration(l.least) == duration(l.most):
		return middle
	case spread <= min(aboutMicrosMax, l.most/aboutDivisor):
		return fmt.Sprintf("about %s", middle)
	case l.least <= exactMicrosMax:
		return fmt.Sprintf("at most %s", duration(l.most))
	}
	return fmt.Sprintf("between %s and %s", duration(l.least), duration(l.most))
}
