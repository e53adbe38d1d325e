package oracle

import (
	"slices"
	"strconv"
	"strings"
	"time"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	"raftplay/internal/explain/cause"
)

// paragraph is what the sentences of a finding have established so far. Later ones and their clauses refer to it.
type paragraph struct {
	*excerpt
	// change only says which terms are meant where the words do not, and changes are all of the answer.
	change  *cause.Change
	changes []*cause.Change
	// won is the new leadership, and former are those that the old one may be.
	won    *leadership
	former []*leadership
	// candidate is whom the voters have answered, no earlier than since.
	candidate *peer
	since     int64
	// said has the templates so far.
	said []string
}

// claim is a sentence or a clause with its values.
type claim struct {
	*paragraph
	template *etcdpb.Template
}

const noPredicate = "no predicate for: "

// firstUntrue returns the template of the first claim in a phrase that does not hold, or "".
func (p *paragraph) firstUntrue(words *etcdpb.Phrase) string {
	if t := words.GetTemplate(); t.GetEnglish() != "" {
		p.said = append(p.said, t.GetEnglish())
		if holds := predicates[t.GetEnglish()]; holds == nil {
			return noPredicate + t.GetEnglish()
		} else if !holds(claim{p, t}) {
			return t.GetEnglish()
		}
	}
	for _, part := range partsOf(words) {
		if untrue := p.firstUntrue(part); untrue != "" {
			return untrue
		}
	}
	return ""
}

func partsOf(words *etcdpb.Phrase) []*etcdpb.Phrase {
	if list := words.GetList(); list != nil {
		return list.GetItems()
	}
	return words.GetTemplate().GetValues()
}

// value returns that of the first of some placeholders that the template has, or nil.
func (c claim) value(names ...string) *etcdpb.Phrase {
	for _, name := range names {
		if i := slices.Index(c.template.GetPlaceholders(), name); i >= 0 {
			return c.template.GetValues()[i]
		}
	}
	return nil
}

func (c claim) part(names ...string) claim {
	return claim{c.paragraph, c.value(names...).GetTemplate()}
}

func (c claim) number(name string) uint64 {
	n, _ := strconv.ParseUint(c.value(name).GetVerbatim(), 10, 64)
	return n
}

// hasTerm reports whether the claim states this term, or none.
func (c claim) hasTerm(term uint64) bool { return c.value("term") == nil || c.number("term") == term }

func (c claim) peersIn(words *etcdpb.Phrase) (peers []*peer) {
	if name := words.GetVerbatim(); name != "" {
		return []*peer{c.peerCalled(name)}
	} else if values := words.GetTemplate().GetValues(); len(values) > 0 {
		return c.peersIn(values[0])
	}
	for _, item := range words.GetList().GetItems() {
		peers = append(peers, c.peersIn(item)...)
	}
	return peers
}

func (c claim) peer(names ...string) *peer {
	if peers := c.peersIn(c.value(names...)); len(peers) > 0 {
		return peers[0]
	}
	return c.peerCalled("")
}

func (c claim) member() *peer    { return c.peer("member", "members") }
func (c claim) members() []*peer { return c.peersIn(c.value("members")) }

// time returns the period that a time stands for. Without one, that is the whole excerpt.
func (c claim) time(names ...string) period {
	text := c.value(names...).GetVerbatim()
	if text == "" {
		return c.whole
	} else if at, err := time.Parse(time.RFC3339, text); err == nil {
		return c.instant(at.UnixMicro(), max(c.precision, 1000))
	}
	at, _ := time.Parse(time.DateTime, start.Format(time.DateOnly)+" "+text)
	return c.instant(at.UnixMicro(), second)
}

// when returns the part of the excerpt that the opening of a sentence stands for.
func (c claim) when() period {
	stated := c.part("opening").time("time")
	return period{max(stated.first, c.whole.first), min(stated.last, c.whole.last)}
}

// by is like when, for something that may have happened before the excerpt.
func (c claim) by() period {
	opening := c.part("opening")
	if opening.value("time") == nil || strings.Contains(opening.template.GetEnglish(), "or earlier") {
		return period{0, c.when().last}
	}
	return opening.time("time")
}

// often returns how many times something happened, and when it did first and last.
func (c claim) often() (count int, first, last period) {
	often := c.part("often", "when")
	times := often.part("times").template
	if count = max(int(times.GetCount()), 1); times.GetEnglish() == "twice" {
		count = 2
	}
	return count, often.time("first", "time"), often.time("last", "time")
}

// happened reports whether as many steps in a row as the claim says begin and end when it says.
func (c claim) happened(steps []*step) bool {
	count, first, last := c.often()
	for i := 0; i+count <= len(steps); i++ {
		if first.has(steps[i].at) && last.has(steps[i+count-1].at) {
			return true
		}
	}
	return false
}

// duration returns the true lengths that the claim's duration stands for, given its rounding and the precision of the logs.
func (c claim) duration() period {
	d := c.part("duration")
	micros := int64(d.number("minutes")*60+d.number("seconds"))*second + d.value("seconds").GetTenths()*second/10 + int64(d.number("milliseconds"))*1000
	below, above := int64(0), second/10
	if micros >= 120*second {
		below, above = 30*second, 30*second
	} else if micros >= 10*second {
		above = second
	}
	return period{(micros - below - c.precision) / c.program.slowness(), (micros + above + c.precision) / c.program.slowness()}
}
