package oracle

import (
	"cmp"
	"fmt"
	"slices"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sizes"
)

// Ranges checks seeks and scans, which the linearizability check leaves out:
//
//   - What one region answers is what a sorted map held at one moment during the command.
//   - A read that its client has put together from several answers is right about each key at some
//     moment during the command. It is never refused halfway.
//   - For a stale read, any earlier moment will do.
//
// It needs the events Applied, RegionChanged, OperationStarted and OperationEnded of all stores from
// their first start on, in the order in which they happened.
type Ranges struct {
	// Checked counts the commands whose responses were compared.
	Checked int
	// KeyBytesMax and ScanBytesMax are the stores' limits. 0 stands for those of a live store.
	KeyBytesMax, ScanBytesMax int

	timeline
	applied map[uint64]uint64 // by region, the highest index on any store
	running map[uint64]rangeCommand
	// firstAttempts has when each write with a session began. A retry may get the response of any attempt.
	firstAttempts map[writeID]moment
}

type writeID struct{ client, sequence uint64 }

type rangeCommand struct {
	*sessionpb.Operation
	began moment
}

// NewRanges returns the check for a cluster without keys.
func NewRanges() *Ranges {
	return &Ranges{
		timeline: timeline{versions: map[string][]version{}, borders: map[string]moment{}},
		applied:  map[uint64]uint64{},
		running:  map[uint64]rangeCommand{},

		firstAttempts: map[writeID]moment{},
	}
}

// Event returns an error if an event is the wrong response to a seek or scan.
func (r *Ranges) Event(e *sessionpb.Event) error {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_Applied:
		a := b.Applied
		if len(a.GetChanges()) > 0 && a.GetIndex() > r.applied[a.GetRegionId()] {
			r.applied[a.GetRegionId()] = a.GetIndex()
			r.change(a.GetChanges())
		}
	case *sessionpb.Event_RegionChanged:
		if b.RegionChanged.GetReason() == sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT {
			r.split(string(b.RegionChanged.GetRegion().GetEndKey()))
		}
	case *sessionpb.Event_OperationStarted:
		op := b.OperationStarted.GetOperation()
		if slices.ContainsFunc(op.GetRequest().GetRequests(), readsRange) {
			r.running[op.GetId()] = rangeCommand{op, r.beginningOf(op.GetRequest())}
		}
	case *sessionpb.Event_OperationEnded:
		if c, found := r.running[b.OperationEnded.GetId()]; found {
			delete(r.running, c.GetId())
			return r.check(c, b.OperationEnded.GetResponse())
		}
	}
	return nil
}

func (r *Ranges) beginningOf(command *raftcmdpb.RaftCommandRequest) moment {
	id := writeID{command.GetHeader().GetClient(), command.GetHeader().GetSequence()}
	if id.client == 0 || !raftcmdpb.IsWrite(command) {
		return r.now
	}
	if _, isRetry := r.firstAttempts[id]; !isRetry {
		r.firstAttempts[id] = r.now
	}
	return r.firstAttempts[id]
}

func readsRange(r *raftcmdpb.Request) bool { return r.GetSeek() != nil || r.GetScan() != nil }

func (r *Ranges) check(c rangeCommand, response *raftcmdpb.RaftCommandResponse) error {
	command, header := c.GetRequest(), response.GetHeader()
	if header.GetError().GetInvalidRequest() != nil && r.isLegalRead(c) {
		return fmt.Errorf("operation %d is a legal seek or scan, but is refused: %s",
			c.GetId(), header.GetError().GetMessage())
	}
	if header.GetError() != nil || response.GetCompareFailed() != nil {
		return nil
	}
	r.Checked++
	earliest := c.began
	isStale := command.GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_STALE
	if isStale && !raftcmdpb.IsWrite(command) || header.GetRepeatedResponse() {
		earliest = 0
	}
	if !r.fitsSince(earliest, command, response) {
		return fmt.Errorf("the keys were never as the seek or scan of operation %d has read them", c.GetId())
	}
	return nil
}

// isLegalRead reports whether a command is one seek or scan that its client has to see through.
func (r *Ranges) isLegalRead(c rangeCommand) bool {
	requests := c.GetRequest().GetRequests()
	read := newRangeRead(requests[0], nil)
	isAlone := len(requests) == 1 && len(c.GetRequest().GetCompares()) == 0
	keysFit := max(len(read.start), len(read.end)) <= cmp.Or(r.KeyBytesMax, sizes.KeyBytesMax)
	return c.GetAnyStore() && isAlone && keysFit
}

func (r *Ranges) fitsSince(earliest moment, command *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) bool {
	requests, responses := command.GetRequests(), response.GetResponses()
	if len(responses) != len(requests) {
		return false
	}
	if h := response.GetHeader(); h.GetRegionId() == 0 && h.GetIndex() == 0 {
		return r.fitsKeyByKey(earliest, newRangeRead(requests[0], responses[0]))
	}
	for at := r.now; at >= earliest; at-- {
		if r.fitsAt(at, requests, response) {
			return true
		}
	}
	return false
}

// fitsAt reports whether all seeks and scans of a command are right if it is executed at a moment.
func (r *Ranges) fitsAt(at moment, requests []*raftcmdpb.Request, response *raftcmdpb.RaftCommandResponse) bool {
	m := r.mapAt(at)
	isOfOneRegion := response.GetHeader().GetRegionId() != 0
	scannedBytes := 0
	for i, request := range requests {
		m.write(request)
		if !readsRange(request) {
			continue
		}
		read := newRangeRead(request, response.GetResponses()[i])
		if end := r.regionEnd(read.start, at); isOfOneRegion && end != "" && isBefore(end, read.end) {
			read.end = end
		}
		for _, pair := range read.pairs {
			scannedBytes += len(pair.GetKey()) + len(pair.GetValue())
		}
		isFull := isOfOneRegion && scannedBytes >= cmp.Or(r.ScanBytesMax, sizes.ScanBytesMax)
		if isFull && len(read.pairs) > 0 {
			read.limit = min(read.limit, len(read.pairs))
		}
		if !read.fits(m) {
			return false
		}
	}
	return true
}

// fitsKeyByKey looks for a version of each key, so that the read is right about the map of these.
func (r *Ranges) fitsKeyByKey(earliest moment, read rangeRead) bool {
	m := sortedMap{}
	unmatched := read.pairs
	for _, key := range keysIn(r.versions, read) {
		wanted := func(v version) bool { return v.value == nil }
		switch {
		case len(unmatched) == 0 && read.more:
			wanted = func(v version) bool { return v.value != nil }
		case len(unmatched) > 0 && string(unmatched[0].GetKey()) == key:
			returned := unmatched[0].GetValue()
			unmatched = unmatched[1:]
			wanted = func(v version) bool { return v.value.is(returned) }
		}
		versions := r.versionsSince(key, earliest)
		if chosen := versions[max(slices.IndexFunc(versions, wanted), 0)]; chosen.value != nil {
			m[key] = chosen.value
		}
	}
	return read.fits(m)
}

// rangeRead is a seek or a scan with its result.
type rangeRead struct {
	start, end string
	limit      int
	reverse    bool
	isSeek     bool

	pairs []*raftcmdpb.Pair
	more  bool
}

func newRangeRead(request *raftcmdpb.Request, response *raftcmdpb.Response) rangeRead {
	if scan := request.GetScan(); scan != nil {
		return rangeRead{
			start: string(scan.GetStartKey()), end: string(scan.GetEndKey()),
			limit: int(scan.GetLimit()), reverse: scan.GetReverse(),
			pairs: response.GetScan().GetPairs(), more: response.GetScan().GetMore(),
		}
	}
	read := rangeRead{start: string(request.GetSeek().GetKey()), limit: 1, isSeek: true}
	if found := response.GetSeek(); found.GetFound() {
		read.pairs = []*raftcmdpb.Pair{{Key: found.GetKey(), Value: found.GetValue()}}
	}
	return read
}

func (read rangeRead) fits(m sortedMap) bool {
	keys := keysIn(m, read)
	if hasMore := len(keys) > read.limit; read.more != hasMore && !read.isSeek {
		return false
	}
	return slices.EqualFunc(keys[:min(len(keys), read.limit)], read.pairs, func(key string, pair *raftcmdpb.Pair) bool {
		return key == string(pair.GetKey()) && m[key].is(pair.GetValue())
	})
}
