package oracle

import (
	"bytes"
	"maps"
	"slices"
	"sort"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// moment counts the entries that have changed keys or split a region, over all regions. An entry
// counts when the first store applies it.
type moment int

// timeline has the keys and the borders of the regions at every moment.
type timeline struct {
	now      moment
	versions map[string][]version // oldest first
	borders  map[string]moment    // with the moment of their split
}

type version struct {
	since moment
	value *value // nil if the key is absent
}

// value is what events show of one: its size, and its beginning.
type value struct {
	size   int
	prefix []byte
}

func (v *value) is(whole []byte) bool {
	return v != nil && len(whole) == v.size && bytes.HasPrefix(whole, v.prefix)
}

func (t *timeline) change(changes []*sessionpb.KeyChange) {
	t.now++
	for _, c := range changes {
		next := version{since: t.now}
		if !c.GetDeleted() {
			next.value = &value{size: int(c.GetValueSizeBytes()), prefix: c.GetValue()}
		}
		key := string(c.GetKey())
		t.versions[key] = append(t.versions[key], next)
	}
}

func (t *timeline) split(key string) {
	if _, known := t.borders[key]; !known {
		t.now++
		t.borders[key] = t.now
	}
}

// versionsSince returns what a key was at a moment, and all that it has been afterwards.
func (t *timeline) versionsSince(key string, at moment) []version {
	all := t.versions[key]
	later := sort.Search(len(all), func(i int) bool { return all[i].since > at })
	if later == 0 {
		return append([]version{{}}, all...)
	}
	return all[later-1:]
}

// regionEnd returns the end of a key's region, which is empty for the last region.
func (t *timeline) regionEnd(key string, at moment) (end string) {
	for border, since := range t.borders {
		if since <= at && border > key && isBefore(border, end) {
			end = border
		}
	}
	return end
}

func isBefore(key, end string) bool { return end == "" || key < end }

// sortedMap has the keys that are present at one moment.
type sortedMap map[string]*value

func (t *timeline) mapAt(at moment) sortedMap {
	m := sortedMap{}
	for key := range t.versions {
		if v := t.versionsSince(key, at)[0].value; v != nil {
			m[key] = v
		}
	}
	return m
}

// write applies a put or a delete, and ignores other requests.
func (m sortedMap) write(r *raftcmdpb.Request) {
	if put := r.GetPut(); put != nil {
		m[string(put.GetKey())] = &value{size: len(put.GetValue()), prefix: put.GetValue()}
	}
	if r.GetDelete() != nil {
		delete(m, string(r.GetDelete().GetKey()))
	}
}

// keysIn returns those keys of a map that a read covers, in the order in which it returns them.
func keysIn[V any](m map[string]V, read rangeRead) []string {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(key string) bool {
		return key < read.start || !isBefore(key, read.end)
	})
	if read.reverse {
		slices.Reverse(keys)
	}
	return keys
}
