package store

import (
	"bytes"
	"math"
	"slices"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// A seek returns one pair, but may first have to pass a million deleted keys, and a command may have 128 seeks. All regions wait
// while the store does that. So whatever walks over keys has a budget of Limits.TouchedKeysMax, and pauses when that is used up. What
// happens then depends on who has walked:
//
//	a read                         continues in later turns, on a snapshot of the engine (longReads)
//	an entry with seeks or scans   continues in later turns; its region applies nothing meanwhile (stateMachine.prepare)
//	the measurement of a region    continues in later turns (region_size.go)
//	a snapshot's chunk             ends there, even if it is empty
//	the deletion of a range        deletes it as a range
//	a viewer                       gets the keys that were found so far
//
// A command's result does not depend on where it has paused, so replicas agree whatever their engines have compacted.

// touchBudget returns how many keys one piece of work may touch.
func (l *Limits) touchBudget() int {
	if l.TouchedKeysMax == 0 {
		return math.MaxInt
	}
	return l.TouchedKeysMax
}

// lookupTouches is what it costs to find a key in the engine, compared with a step to the next key.
const lookupTouches = 16

// walksOverKeys reports whether a command has a seek or a scan.
func walksOverKeys(req *raftcmdpb.RaftCommandRequest) bool {
	return slices.ContainsFunc(req.GetRequests(), func(r *raftcmdpb.Request) bool { return r.GetSeek() != nil || r.GetScan() != nil })
}

// reading computes what the gets, seeks and scans of a command return, in as many steps as that takes. It changes no key.
type reading struct {
	region   *metapb.Region
	requests []*raftcmdpb.Request
	// responses are those of the finished requests, with nil for a put or a delete.
	responses []*raftcmdpb.Response
	// scanBytes is what scans may still return. Each returns at least one pair.
	scanBytes int

	// walk is the seek or scan in progress, or nil, and found has its pairs.
	walk  *engine.Walk
	found *raftcmdpb.ScanResponse
	// gaps are ranges without a pair that took long to cross. Later requests skip them.
	gaps []keyRange
}

type keyRange struct{ from, to []byte }

// gapsMax bounds the memory of a reading's gaps, and the time to search them.
const gapsMax = 256

func newReading(r *metapb.Region, req *raftcmdpb.RaftCommandRequest, limits *Limits) reading {
	scanBytes := limits.ScanBytesMax
	if raftcmdpb.IsWrite(req) {
		// The response to a write is stored in its session, so it must not depend on a limit that stores may set differently.
		scanBytes = math.MaxInt
	}
	return reading{region: r, requests: req.GetRequests(), scanBytes: scanBytes}
}

// step continues until the budget is used up, and reports whether all responses are known. Every step must be given the same pairs.
func (g *reading) step(pairs engine.Reader, budget *int) (done bool) {
	// written has the command's own puts and deletes, which its later requests see.
	var written *engine.Overlay
	hasWorked := false
	for i, request := range g.requests {
		isWrite := request.GetPut() != nil || request.GetDelete() != nil
		if isWrite {
			if written == nil {
				written = engine.NewOverlay(pairs)
				pairs = written
			}
			imitateWrite(written, request)
		}
		switch {
		case i < len(g.responses):
		case isWrite:
			g.responses, g.gaps = append(g.responses, nil), nil
		case hasWorked && *budget <= 0:
			return false
		default:
			*budget -= lookupTouches
			hasWorked = true
			resp := g.read(request, pairs, budget)
			if resp == nil {
				return false
			}
			g.responses = append(g.responses, resp)
		}
	}
	return true
}

func imitateWrite(written *engine.Overlay, request *raftcmdpb.Request) {
	if put := request.GetPut(); put != nil {
		written.Put(encodePair(0, put.GetKey(), put.GetValue()))
	} else {
		written.Delete(dataKey(request.GetDelete().GetKey()))
	}
}

// read begins or continues one get, seek or scan. It returns nil if that has paused.
func (g *reading) read(request *raftcmdpb.Request, pairs engine.Reader, budget *int) *raftcmdpb.Response {
	switch kind := request.GetRequest().(type) {
	case *raftcmdpb.Request_Seek:
		resp := &raftcmdpb.SeekResponse{}
		g.beginWalk(kind.Seek.GetKey(), nil, false)
		if g.continueWalk(pairs, budget, func(key, value []byte) bool {
			resp.Found, resp.Key, resp.Value = true, key, value
			return false
		}) {
			return nil
		}
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Seek{Seek: resp}}
	case *raftcmdpb.Request_Scan:
		scan := kind.Scan
		g.beginWalk(scan.GetStartKey(), scan.GetEndKey(), scan.GetReverse())
		if g.continueWalk(pairs, budget, func(key, value []byte) bool { return g.collect(key, value, int(scan.GetLimit())) }) {
			return nil
		}
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Scan{Scan: g.found}}
	}
	return getResponse(pairs, request.GetGet())
}

// collect adds a pair to the scan in progress, unless that is complete.
func (g *reading) collect(key, value []byte, limit int) bool {
	found := g.found
	if found.More = len(found.Pairs) == limit || g.scanBytes <= 0 && len(found.Pairs) > 0; found.More {
		return false
	}
	found.Pairs = append(found.Pairs, &raftcmdpb.Pair{Key: key, Value: value})
	g.scanBytes -= len(key) + len(value)
	return true
}

// beginWalk begins to walk over the region's part of [start, end), unless a walk has paused.
func (g *reading) beginWalk(start, end []byte, reverse bool) {
	if g.walk != nil {
		return
	}
	if regionEnd := g.region.GetEndKey(); len(regionEnd) > 0 && (len(end) == 0 || bytes.Compare(end, regionEnd) > 0) {
		end = regionEnd
	}
	from, to := dataBounds(start, end)
	g.walk, g.found = &engine.Walk{From: from, To: to, Reverse: reverse}, &raftcmdpb.ScanResponse{}
}

// continueWalk visits the users' keys and values.
func (g *reading) continueWalk(pairs engine.Reader, budget *int, visit func(key, value []byte) bool) (paused bool) {
	w := g.walk
	g.skipGaps()
	// gap shrinks to what lies before the first pair, or before the pause.
	gap, budgetBefore, hasPair := keyRange{w.From, w.To}, *budget, false
	paused, err := w.Continue(pairs, budget, func(key, stored []byte) bool {
		if !hasPair && w.Reverse {
			gap.from = slices.Concat(key, []byte{0})
		} else if !hasPair {
			gap.to = slices.Clone(key) // the engine's key may keep its value in memory
		}
		hasPair = true
		*budget--
		_, value := decodeValue(stored)
		return visit(key[1:], value)
	})
	mustRead(err)
	switch {
	case !paused:
		g.walk = nil
	case !hasPair && w.Reverse:
		gap.from = w.To
	case !hasPair:
		gap.to = w.From
	}
	tookLong := paused || budgetBefore-*budget > lookupTouches+len(g.found.Pairs)
	if tookLong && bytes.Compare(gap.from, gap.to) < 0 {
		g.addGap(gap)
	}
	return paused
}

// skipGaps moves the walk past the gap in which it stands.
func (g *reading) skipGaps() {
	w := g.walk
	for _, gap := range g.gaps {
		switch {
		case w.Reverse && bytes.Compare(gap.from, w.To) < 0 && bytes.Compare(w.To, gap.to) <= 0:
			w.To = gap.from
		case !w.Reverse && bytes.Compare(gap.from, w.From) <= 0 && bytes.Compare(w.From, gap.to) < 0:
			w.From = gap.to
		}
	}
}

// addGap joins a gap with those that it touches, so that a walk stands in at most one.
func (g *reading) addGap(added keyRange) {
	g.gaps = slices.DeleteFunc(g.gaps, func(gap keyRange) bool {
		if bytes.Compare(gap.from, added.to) > 0 || bytes.Compare(added.from, gap.to) > 0 {
			return false
		}
		if bytes.Compare(gap.from, added.from) < 0 {
			added.from = gap.from
		}
		if bytes.Compare(gap.to, added.to) > 0 {
			added.to = gap.to
		}
		return true
	})
	if len(g.gaps) < gapsMax {
		g.gaps = append(g.gaps, added)
	}
}

// longReads has the reads with seeks or scans for which a turn of the loop had no budget left.
//
// Such a read may be served from any later state of its region: that state is committed, and the command is still in progress. So the
// read begins again in an Advance, when the engine has all that is applied. If it pauses there, it takes a snapshot and goes on with that.
type longReads struct {
	s *Store
	// budget is what commands may still touch until the next tick or Advance.
	budget int
	// waiting take turns, so that a short read does not wait for the end of a long one.
	waiting []*longRead
	// snapshots is how many of them have one.
	snapshots int
}

type longRead struct {
	read
	p *peer
	// These are set once it has paused.
	snapshot engine.Snapshot
	reading  reading
	response *response
}

// longReadsMax bounds the reads that hold a snapshot and a part of their response. Further ones are refused as busy.
const longReadsMax = 8

func (q *longReads) refill() { q.budget = q.s.cfg.Limits.touchBudget() }

// readAtOnce executes the requests of a read, and reports whether the budget was enough.
func (q *longReads) readAtOnce(g *reading, pairs engine.Reader) (done bool) {
	return q.budget > 0 && g.step(pairs, &q.budget)
}

func (q *longReads) add(p *peer, r read) { q.waiting = append(q.waiting, &longRead{read: r, p: p}) }

// advance gives the reads their turns, until they have touched a budget's worth of keys together. Each turn has a whole budget, so that
// only a read that is long by itself pauses.
func (q *longReads) advance() {
	whole := q.s.cfg.Limits.touchBudget()
	for left := whole; left > 0 && len(q.waiting) > 0 && q.s.backlog.checkRead() == nil; {
		r, budget := q.waiting[0], whole
		q.waiting[0], q.waiting = nil, q.waiting[1:]
		if resp := q.step(r, &budget); resp != nil {
			q.finish(r, resp)
		} else {
			q.waiting = append(q.waiting, r)
		}
		left -= whole - budget
	}
}

// step returns a read's response, or nil if it has paused.
func (q *longReads) step(r *longRead, budget *int) *response {
	p := r.p
	if r.snapshot != nil {
		if !r.reading.step(r.snapshot, budget) {
			return nil
		}
		return p.endRead(r.response, &r.reading)
	}
	if p.destroyed() {
		return regionNotFound(notApplied, p.cfg.StoreID, p.region.GetId())
	}
	resp, isComplete := p.beginRead(&r.read)
	if isComplete {
		return resp
	}
	r.response, r.reading = resp, newReading(p.region, r.request, &p.cfg.Limits)
	if r.reading.step(p.data.overlay, budget) {
		return p.endRead(resp, &r.reading)
	}
	if q.snapshots == longReadsMax {
		return serverIsBusy(raftcmdpb.LongReadsLimit, longReadsMax)
	}
	r.snapshot = p.data.engineSnapshot()
	q.snapshots++
	return nil
}

func (q *longReads) finish(r *longRead, resp *response) {
	if r.snapshot != nil {
		r.snapshot.Close()
		q.snapshots--
	}
	q.s.queueResponse(r.command, resp)
}

// failAll responds to all reads with an error.
func (q *longReads) failAll(resp *response) {
	for _, r := range q.waiting {
		q.finish(r, resp)
	}
	q.waiting = nil
}
