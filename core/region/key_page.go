package region

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

const (
	pageKeysMax       = 100
	pageValueBytesMax = 64 << 10
	// pageBytesMax bounds the keys and cut values of a page. It is more than the largest row, so that every page makes progress.
	pageBytesMax = 256 << 10
	// A live store sends whole values, and each region takes a round trip. A page ends early when it has cost this much.
	pageReadBytesMax = 8 << 20
	pageScansMax     = 256
)

// ScanFunc reads up to limit pairs of [start, end) from the region that holds start, and returns that region. An empty end is after all
// keys. After an error, the region is nil if it is not known.
type ScanFunc func(start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error)

// ReadKeyPage answers a GetKeys, region by region, for a cluster whose keys have up to keyBytesMax. The error is about the query; that of a
// scan becomes the page's problem.
func ReadKeyPage(query *sessionpb.GetKeys, keyBytesMax int, scan ScanFunc) (*sessionpb.KeyPage, error) {
	if err := checkKeyQuery(query, keyBytesMax); err != nil {
		return nil, err
	}
	r := pageReader{query: query, keyBytesMax: keyBytesMax, page: &sessionpb.KeyPage{}, end: prefixEnd(query.GetPrefix())}
	start := slices.MaxFunc([][]byte{query.GetPrefix(), query.GetFromKey()}, bytes.Compare)
	if r.isBeforeEnd(start) {
		next := r.read(start, scan)
		if r.isBeforeEnd(next) {
			r.page.NextKey = next
		}
	}
	return r.page, nil
}

func checkKeyQuery(query *sessionpb.GetKeys, keyBytesMax int) error {
	keyBytes := max(len(query.GetPrefix()), len(query.GetFromKey()))
	switch {
	case query.GetKeysMax() < 1 || query.GetKeysMax() > pageKeysMax:
		return fmt.Errorf("a page has 1 to %d keys, not %d", pageKeysMax, query.GetKeysMax())
	case query.GetValueBytesMax() > pageValueBytesMax:
		return fmt.Errorf("a page has at most %d bytes of a value, not %d", pageValueBytesMax, query.GetValueBytesMax())
	case keyBytes > keyBytesMax:
		return fmt.Errorf("the key has %d bytes; the limit is %d", keyBytes, keyBytesMax)
	}
	return nil
}

// pageReader fills one page.
type pageReader struct {
	query       *sessionpb.GetKeys
	keyBytesMax int
	end         []byte // of the keys with the prefix; empty: after all keys

	page      *sessionpb.KeyPage
	pageBytes int
	readBytes int
}

// read adds the keys from start on, and returns where the next page begins. That is empty after the last region.
func (r *pageReader) read(start []byte, scan ScanFunc) (next []byte) {
	for range pageScansMax {
		room := int(r.query.GetKeysMax()) - len(r.page.Rows)
		// One more pair shows whether there is a next page.
		scanned, holder, err := scan(start, r.end, room+1)
		if err != nil && room == 0 {
			return start // This page lacks nothing, and the next one reports the error.
		}
		if err != nil {
			r.page.Problem = strings.ToValidUTF8(err.Error(), "?")
			return holder.GetEndKey()
		}
		pairs := scanned.GetPairs()
		for _, pair := range pairs {
			if !r.add(pair, holder) {
				return pair.GetKey()
			}
		}
		start = holder.GetEndKey()
		if scanned.GetMore() && len(pairs) > 0 {
			start = keyAfter(pairs[len(pairs)-1].GetKey(), r.keyBytesMax)
		}
		if len(start) == 0 || !r.isBeforeEnd(start) || r.readBytes >= pageReadBytesMax {
			break
		}
	}
	return start
}

// add adds a row, and reports whether there was room for it.
func (r *pageReader) add(pair *raftcmdpb.Pair, holder *metapb.Region) bool {
	key, value := pair.GetKey(), pair.GetValue()
	// A copy, so that the page does not keep a large value in memory.
	cut := bytes.Clone(value[:min(len(value), int(r.query.GetValueBytesMax()))])
	rowBytes := len(key) + len(cut)
	if len(r.page.Rows) == int(r.query.GetKeysMax()) || r.pageBytes+rowBytes > pageBytesMax {
		return false
	}
	r.pageBytes += rowBytes
	r.readBytes += len(key) + len(value)
	r.page.Rows = append(r.page.Rows, &sessionpb.KeyRow{
		Key:            key,
		Value:          cut,
		ValueSizeBytes: uint32(len(value)),
		ValueDigest:    digest(value),
		RegionId:       holder.GetId(),
	})
	return true
}

func (r *pageReader) isBeforeEnd(key []byte) bool {
	return len(r.end) == 0 || bytes.Compare(key, r.end) < 0
}

func digest(value []byte) []byte {
	sum := sha256.Sum256(value)
	return sum[:]
}

// ResolveListedValue replaces a proposal's IfUnchanged by a compare with the whole value. It fails if
// the value has changed already. The compare catches a change from now on.
func ResolveListedValue(p *sessionpb.Propose, scan ScanFunc) error {
	if p.GetRequest() == nil {
		return errors.New("the proposal has no command")
	}
	key := p.GetIfUnchanged().GetKey()
	scanned, _, err := scan(key, KeyAfter(key), 1)
	if err != nil {
		return err
	}
	if len(scanned.GetPairs()) == 0 {
		return errors.New("the key has been deleted since it was listed")
	}
	value := scanned.GetPairs()[0].GetValue()
	if !bytes.Equal(digest(value), p.GetIfUnchanged().GetValueDigest()) {
		return errors.New("the value has changed since it was listed")
	}
	compare := &raftcmdpb.Compare{Key: key, Expect: &raftcmdpb.Compare_Value{Value: value}}
	p.Request.Compares = append(p.Request.Compares, compare)
	p.IfUnchanged = nil
	return nil
}
