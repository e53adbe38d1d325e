package condition

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// phrase is a form with what its words stand for.
type phrase struct {
	*State
	form  *form
	since *mark
	// due is when the phrase becomes true by time alone.
	due  int64
	near phraseNearness

	// stores are the stores that "two stores" stands for, or else howMany of them.
	stores  storeSet
	howMany count
	count   count
	index   uint64
	micros  int64
	// choice is the position of the word chosen.
	choice int
	// named is another store, and other the one before it.
	named, other uint64
	key, text    string
}

// parsePhrase returns the phrase at the beginning of words, and the words that follow.
func parsePhrase(words []word) (*phrase, []word, error) {
	if p, rest := matchForm(words); p != nil {
		return p, rest, nil
	}
	var given []string
	isList := true
	for i, w := range words {
		// The "and" in "S1 and S2 lead" does not end the phrase.
		isList = isList && (w.store() > 0 || w.word == "and" || w.word == ",")
		if i > 0 && !isList && endsPhrase(words[i:]) {
			break
		}
		given = append(given, w.text)
	}
	text := strings.Join(given, " ")
	if text == "" {
		return nil, nil, errors.New(`the condition ends too early: write, for example, "two stores lead"`)
	}
	if at := slices.IndexFunc(words[:len(given)], word.isImpossibleStore); at >= 0 {
		name := strings.ToUpper(words[at].word)
		return nil, nil, fmt.Errorf("there can be no store %s: stores are numbered from S1 to S%d", name, storesMax)
	}
	if meant := suggest(words[:len(given)]); meant != "" {
		return nil, nil, fmt.Errorf("there is no condition %q. Did you mean %q?", text, meant)
	}
	return nil, nil, fmt.Errorf("there is no condition %q", text)
}

// matchForm returns the phrase at the beginning of words, or nil, and the words that follow.
func matchForm(words []word) (*phrase, []word) {
	for i := range forms {
		p := &phrase{form: &forms[i], howMany: atLeastOne, count: atLeastOne}
		if rest, ok := p.match(words); ok && endsPhrase(rest) {
			return p, rest
		}
	}
	return nil, nil
}

// endsPhrase reports whether a phrase can end before words.
func endsPhrase(words []word) bool {
	if len(words) == 0 {
		return true
	}
	switch words[0].word {
	case "then", "or", "and", ")":
		return true
	case "for":
		_, length := parseDuration(words[1:])
		return length > 0
	}
	return false
}

// match matches words with the phrase's form, and returns those that follow.
func (p *phrase) match(words []word) (rest []word, ok bool) {
	pattern := split(p.form.words)
	rest = words
	for i := 0; i < len(pattern); i++ {
		w := pattern[i]
		isText := w.word == "city" || w.word == "kyoto"
		for w.word != "two" && !isText && len(rest) > 0 && rest[0].isFiller() {
			rest = rest[1:]
		}
		length := 0
		switch {
		case w.isFiller():
			continue
		case len(rest) == 0:
		case w.text == "two" && i+1 < len(pattern) && isSet(pattern[i+1]):
			i++
			length = p.matchStores(rest, pattern[i].word, i == 1)
		case w.text == "two":
			// A missing count means at least one, but not where the count is all that is left to say.
			p.count, length = parseCount(rest)
			if length == 0 && i < len(pattern)-1 {
				continue
			}
		case w.store() > 0:
			if id := rest[0].store(); id > 0 {
				p.other, p.named, length = p.named, id, 1
			}
		case w.text == "3":
			if n := rest[0].number(); n > 0 {
				p.index, length = uint64(n), 1
			}
		case w.text[0] <= '9':
			p.micros, length = parseDuration(rest)
		case isText:
			p.key, p.text, length = p.text, rest[0].text, 1
		case strings.Contains(w.word, "/"):
			if p.choice = slices.Index(strings.Split(w.word, "/"), rest[0].word); p.choice >= 0 {
				length = 1
			}
		case w.word == rest[0].word:
			length = 1
		}
		if length == 0 {
			return nil, false
		}
		rest = rest[length:]
	}
	if startWith(rest, "request") {
		rest = rest[1:]
	}
	return rest, true
}

func isSet(noun word) bool { return noun.word == "store" || noun.word == "disk" || noun.word == "log" }

// matchStores matches "S2", "S2's disk" or "three disks", and returns the number of words. Only a subject can be a list.
func (p *phrase) matchStores(words []word, noun string, isSubject bool) int {
	i := 0
	for i < len(words) && words[i].store() > 0 {
		p.stores |= 1 << words[i].store()
		i++
		next := i
		for next < len(words) && (words[next].word == "and" || words[next].word == ",") {
			next++
		}
		if !isSubject || next == i || next == len(words) || words[next].store() == 0 {
			break
		}
		i = next
	}
	if startWith(words, "nobody") {
		p.howMany = count{compare: '='}
		return 1
	}
	if i == 0 {
		p.howMany, i = parseCount(words)
		if i == len(words) || words[i].word != noun && words[i].word != "store" {
			return 0
		}
		return i + 1
	}
	if i < len(words) && words[i].word == noun {
		i++
	}
	return i
}

// isTrue reports whether the phrase is true now.
func (p *phrase) isTrue() bool {
	switch of := p.form.of; {
	case p.form.holds != nil:
		return p.form.holds(p)
	case of >= values:
		return p.reaches(p.count, p.totals[of+p.choice]-p.since.totals[of+p.choice])
	case of == synced && p.stores == 0:
		return p.are(p.largest(func(s *sessionpb.StoreState) storeSet {
			// A compacted log does not say which entry it had.
			return p.disksWith(logEntry{p.index, termAt(peer(s), p.index)}) | p.disksWith(logEntry{p.index, 0})
		}))
	case of == membership:
		voters, learners := p.members()
		return p.are([]storeSet{voters, learners, voters | learners}[p.choice])
	}
	var found storeSet
	for _, s := range p.Stores {
		if p.isTrueFor(s) {
			found |= 1 << s.Id
		}
	}
	return p.are(found)
}

// isTrueFor compares a value of a store with what the phrase says.
func (p *phrase) isTrueFor(s *sessionpb.StoreState) bool {
	of := p.form.of
	switch v := p.of[s.Id][of]; {
	case of == leader:
		// A leader is not its own follower, but one of all that follow it. Those that are down do not count.
		if p.howMany.compare == all && s.Id == p.named {
			return p.of[s.Id][leading] != 0
		}
		return v == p.named || p.howMany.compare == all && !s.Up
	case of == vote:
		return v == p.named
	case of == role:
		return v == uint64(p.choice)+1
	case of >= synced && of <= lastEntry:
		return p.reachesIn(s.Id, count{n: int(p.index), compare: '>'}, int(v))
	case of == term:
		return p.reachesIn(s.Id, p.count, int(v))
	case of == voteTerm:
		return v == uint64(p.totals[terms])
	case of >= crashed:
		return v > p.since.seq
	default:
		return v != 0
	}
}

// are reports whether the given stores include those that the phrase names, or are as many as it asks for.
func (p *phrase) are(given storeSet) bool {
	wanted := p.stores
	if wanted == 0 && p.howMany.compare != all {
		p.near.stores = max(p.near.stores, p.howMany.nearness(given.size()))
		return p.howMany.is(given.size())
	}
	if wanted == 0 {
		voters, learners := p.members()
		wanted = voters | learners
		if p.form.of >= up && p.form.of <= paused || p.form.of == crashed {
			wanted = p.storesWith(up) | p.storesWith(down)
		}
	}
	p.near.stores = max(p.near.stores, fraction((wanted&given).size(), wanted.size()))
	return wanted&^given == 0
}

// havePeers reports whether the phrase's stores each have as many peers of a kind as it asks for.
func (p *phrase) havePeers(counts func(*sessionpb.StoreState, *sessionpb.PeerState) bool) bool {
	var found storeSet
	for _, s := range p.Stores {
		n := 0
		for _, of := range s.Peers {
			if counts(s, of) {
				n++
			}
		}
		if p.reachesIn(s.Id, p.regionCount(), n) {
			found |= 1 << s.Id
		}
	}
	if p.howMany.compare == all { // not only the members of the first region
		every := p.storesWith(up) | p.storesWith(down)
		p.near.stores = fraction(found.size(), every.size())
		return found == every
	}
	return p.are(found)
}

// regionCount returns how many regions the phrase asks for.
func (p *phrase) regionCount() count {
	if p.count.compare == all {
		return count{n: len(p.regions()), compare: '='}
	}
	return p.count
}

// largest returns the largest of the sets that belong to the stores.
func (p *phrase) largest(of func(*sessionpb.StoreState) storeSet) (largest storeSet) {
	for _, s := range p.Stores {
		if set := of(s); set.size() > largest.size() {
			largest = set
		}
	}
	return largest
}
