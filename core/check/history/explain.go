package history

import (
	"fmt"
	"strings"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// explainMax is the largest number of transactions that are all searched for a simple explanation.
const explainMax = 2_000

// explain returns the operation that shows the violation, and the reason as a sentence, or "" if there is no simple one.
// It first tries the operation at which the longest order got stuck: the one that ended first among those without a
// place.
func (s *search) explain(longest []*transaction) (*transaction, string) {
	placed := map[*transaction]bool{}
	for _, t := range longest {
		placed[t] = true
	}
	var stuck *transaction
	for _, t := range s.transactions {
		if !placed[t] && (stuck == nil || t.until < stuck.until) {
			stuck = t
		}
	}
	if stuck == nil { // all have a place: the search was exhausted at that moment
		stuck = s.transactions[0]
	}
	if reason := s.explainOperation(stuck); reason != "" {
		return stuck, reason
	}
	if len(s.transactions) <= explainMax {
		for _, t := range s.transactions {
			if reason := s.explainOperation(t); reason != "" {
				return t, reason
			}
		}
	}
	return stuck, ""
}

// explainOperation looks for a simple reason: the operation read a value that nobody wrote, or that had certainly been
// overwritten before it began. It returns "" if there is none.
func (s *search) explainOperation(t *transaction) string {
	if !t.answered || t.malformedResponse {
		return ""
	}
	for _, seen := range t.observations() {
		if reason := s.explainObservation(t, seen); reason != "" {
			return reason
		}
	}
	return ""
}

func (s *search) explainObservation(t *transaction, seen observation) string {
	since, known, reason := s.presentSince(t, seen)
	if reason != "" || !known {
		return reason
	}
	var last *transaction
	for _, o := range s.transactions {
		effect, writes := o.effectOn(seen.key)
		replaces := writes && o.answered && o.start > since && o.until < t.start && !effect.same(seen)
		if o != t && replaces && !s.mayBeDeletedAgain(t, o, seen) && (last == nil || o.until > last.until) {
			last = o
		}
	}
	if last == nil {
		return ""
	}
	return fmt.Sprintf("%s, although %s (operation %d) was acknowledged before it began",
		t.readText(seen), last.writeText(seen.key), last.id)
}

// presentSince returns the latest moment by which a key first held the value that t observed, or the reason why it never
// did.
func (s *search) presentSince(t *transaction, seen observation) (since int64, known bool, reason string) {
	if !seen.found {
		return -1, true, "" // at the start
	}
	var writer *transaction
	for _, o := range s.transactions {
		if effect, writes := o.effectOn(seen.key); o != t && writes && effect.same(seen) {
			if writer != nil {
				return 0, false, ""
			}
			writer = o
		}
	}
	switch {
	case writer == nil:
		return 0, false, t.readText(seen) + ", which no operation had written"
	case writer.start > t.until:
		return 0, false, fmt.Sprintf("%s before %s (operation %d) began", t.readText(seen), writer.writeText(seen.key), writer.id)
	}
	since = writer.until
	for _, o := range s.transactions {
		for _, also := range o.observations() {
			if o != t && o.answered && also.same(seen) && string(also.key) == string(seen.key) {
				since = min(since, o.until)
			}
		}
	}
	return since, true, ""
}

// mayBeDeletedAgain reports whether a delete after a write can explain that t found no value.
func (s *search) mayBeDeletedAgain(t, write *transaction, seen observation) bool {
	for _, o := range s.transactions {
		effect, writes := o.effectOn(seen.key)
		if o != t && !seen.found && writes && !effect.found && o.until > write.start && o.start < t.until {
			return true
		}
	}
	return false
}

// observation is the value of a key that an operation read or wrote.
type observation struct {
	key   []byte
	found bool
	value []byte
	// byGet is whether a get returned it, and not a compare.
	byGet bool
}

func (a observation) same(b observation) bool {
	return a.found == b.found && string(a.value) == string(b.value)
}

func (a observation) String() string {
	if !a.found {
		return keyText(a.key) + " = nothing"
	}
	return keyText(a.key) + " = " + raftcmdpb.Quote(a.value)
}

// observations returns the values that a transaction found before it changed them.
func (t *transaction) observations() []observation {
	if t.observed == nil && t.answered && !t.malformedResponse {
		t.observed = t.observe()
	}
	return t.observed
}

func (t *transaction) observe() []observation {
	if failed := t.response.GetCompareFailed(); failed != nil {
		return []observation{{key: failed.GetKey(), found: failed.GetFound(), value: failed.GetValue()}}
	}
	var all []observation
	for _, c := range t.request.GetCompares() {
		want, found := c.GetExpect().(*raftcmdpb.Compare_Value)
		seen := observation{key: c.GetKey(), found: found}
		if found {
			seen.value = want.Value
		}
		all = append(all, seen)
	}
	own := map[string]bool{}
	for i, r := range t.request.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *raftcmdpb.Request_Get:
			if got := t.response.GetResponses()[i].GetGet(); !own[string(r.Get.GetKey())] {
				all = append(all, observation{key: r.Get.GetKey(), found: got.GetFound(), value: got.GetValue(), byGet: true})
			}
		case *raftcmdpb.Request_Put:
			own[string(r.Put.GetKey())] = true
		case *raftcmdpb.Request_Delete:
			own[string(r.Delete.GetKey())] = true
		}
	}
	return all
}

// effectOn returns the value that a transaction leaves in a key, if it takes effect and writes the key.
func (t *transaction) effectOn(key []byte) (effect observation, writes bool) {
	if t.failed >= 0 {
		return effect, false
	}
	for _, r := range t.request.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *raftcmdpb.Request_Put:
			if string(r.Put.GetKey()) == string(key) {
				effect, writes = observation{key: key, found: true, value: r.Put.GetValue()}, true
			}
		case *raftcmdpb.Request_Delete:
			if string(r.Delete.GetKey()) == string(key) {
				effect, writes = observation{key: key}, true
			}
		}
	}
	return effect, writes
}

func (t *transaction) readText(seen observation) string {
	if seen.byGet {
		return fmt.Sprintf("S%d returned %v to operation %d", t.storeID, seen, t.id)
	}
	return fmt.Sprintf("S%d found %v in operation %d", t.storeID, seen, t.id)
}

func (t *transaction) writeText(key []byte) string {
	effect, _ := t.effectOn(key)
	if !effect.found {
		return "delete " + keyText(key)
	}
	return "put " + effect.String()
}

// describeResponse summarizes what a transaction read.
func (t *transaction) describeResponse() string {
	var all []string
	for _, seen := range t.observations() {
		all = append(all, seen.String())
	}
	const most = 6
	if len(all) > most {
		all = append(all[:most], "…")
	}
	if len(all) == 0 {
		return "success"
	}
	return strings.Join(all, ", ")
}

// keyText returns a key without quotes if it is readable that way.
func keyText(key []byte) string {
	quoted := raftcmdpb.Quote(key)
	if quoted == `"`+string(key)+`"` && !strings.ContainsAny(quoted, " =,") {
		return string(key)
	}
	return quoted
}
