package region

import (
	"bytes"

	metapb "raftplay/core/pb/metapb/v1"
)

// Gaps returns the key ranges that lie in none of some regions. These are sorted by their start keys,
// and may overlap.
func Gaps[E any](sorted []E, regionOf func(E) *metapb.Region) (gaps []*metapb.Region) {
	var end []byte
	for _, e := range sorted {
		r := regionOf(e)
		if bytes.Compare(r.GetStartKey(), end) > 0 {
			gaps = append(gaps, &metapb.Region{StartKey: end, EndKey: r.GetStartKey()})
		}
		if len(r.GetEndKey()) == 0 {
			return gaps
		}
		if bytes.Compare(r.GetEndKey(), end) > 0 {
			end = r.GetEndKey()
		}
	}
	return append(gaps, &metapb.Region{StartKey: end})
}
