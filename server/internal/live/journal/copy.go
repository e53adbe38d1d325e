package journal

import (
	"maps"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
)

const (
	// SameClockMicros is how far two times of day may differ to count as the same. A response under load takes about as long.
	SameClockMicros = 500_000
	// clockSamples is how many responses measure the clock. The quickest of them counts.
	clockSamples = 10
	// offsetChangeMin keeps the times of past events from changing with each response.
	offsetChangeMin = 100_000
)

// Copy is what a reader has of a store's journal. Its methods never change the records that it had before, so Snapshot is cheap.
type Copy struct {
	StoreID uint64
	Records []*journalpb.Record
	// Offsets has what to add to the journal's clock to get the reader's time of day, for each start during which the store was read.
	Offsets map[uint64]int64
	// SkewMicros is how far the reader's time of day is ahead of the store's.
	SkewMicros int64
	// ReadMicros is the reader's time up to which it has all records; 0 if it has never had them all.
	ReadMicros int64
	// Problem says why the store's journal cannot be read at present; empty: it can.
	Problem string
	// FirstRefusalMicros and LastRefusalMicros are when the store's address has refused the reader, since it last answered; 0: never.
	FirstRefusalMicros, LastRefusalMicros int64
	// WriteProblem says why the store cannot write it.
	WriteProblem string
	// IsObserved says that the reader has made the records from what it has seen, with its own times. The one with the StoreID 0 says when
	// stores did not answer it.
	IsObserved bool
	// IsOfCommand says that the reader is a command, not a server.
	IsOfCommand bool

	diskID, incarnation uint64
	leads               []int64
	bytes               int
}

// Request asks for the records that the copy lacks.
func (c *Copy) Request() *journalpb.ReadRequest {
	request := &journalpb.ReadRequest{DiskId: c.diskID}
	if len(c.Records) > 0 {
		last := c.Records[len(c.Records)-1]
		request.Incarnation, request.Number = last.GetIncarnation(), last.GetNumber()
	}
	return request
}

// Receive takes a response at a time of day, with its decoded records. It reports whether anything but counts and ReadMicros has changed.
func (c *Copy) Receive(response *journalpb.ReadResponse, records []*journalpb.Record, nowMicros int64) (isNews bool) {
	if response.GetIsOtherJournal() {
		*c = Copy{StoreID: c.StoreID, Problem: c.Problem, diskID: response.GetDiskId()}
	}
	isNews = c.measureClock(response, nowMicros)
	if response.GetIsComplete() {
		isNews = isNews || c.Problem != "" || c.WriteProblem != response.GetWriteProblem()
		c.Problem, c.WriteProblem = "", response.GetWriteProblem()
		c.ReadMicros = nowMicros
		c.FirstRefusalMicros, c.LastRefusalMicros = 0, 0
	}
	c.add(records, len(response.GetRecords()))
	return isNews || slices.ContainsFunc(records, func(r *journalpb.Record) bool { return ClassOf(r) != OfCounts })
}

// measureClock reports whether the offset of the present start has changed.
func (c *Copy) measureClock(response *journalpb.ReadResponse, nowMicros int64) bool {
	if c.incarnation != response.GetIncarnation() {
		c.incarnation, c.leads = response.GetIncarnation(), nil
	}
	c.leads = append(c.leads[max(0, len(c.leads)+1-clockSamples):], nowMicros-response.GetNowMicros())
	offset := slices.Min(c.leads)
	own := response.GetWallMicros() - response.GetNowMicros()
	if max(offset-own, own-offset) < SameClockMicros {
		offset = own
	}
	known, isKnown := c.Offsets[c.incarnation]
	if isKnown && max(offset-known, known-offset) < offsetChangeMin {
		return false
	}
	offsets := map[uint64]int64{}
	maps.Copy(offsets, c.Offsets)
	offsets[c.incarnation] = offset
	c.Offsets, c.SkewMicros = offsets, offset-own
	return true
}

// Observe adds what the reader has seen itself at a time of day.
func (c *Copy) Observe(r *journalpb.Record, micros int64) {
	r.Incarnation, r.Number = ObservedIncarnation, c.Request().GetNumber()+1
	r.Micros, r.Text = micros, cutText(r.Text)
	c.add([]*journalpb.Record{r}, frameBytes(r))
}

// ObservedIncarnation is that of all records that Observe adds.
const ObservedIncarnation = 1

func (c *Copy) add(records []*journalpb.Record, bytes int) {
	c.Records = append(c.Records, records...)
	c.bytes += bytes
	if c.bytes > BytesMax+responseBytesMax {
		c.Records, c.bytes = Trim(c.Records, trimmedBytes), trimmedBytes
	}
}

// Snapshot returns a copy that later responses do not change.
func (c *Copy) Snapshot() Copy {
	snapshot := *c
	snapshot.Records, snapshot.leads = slices.Clip(c.Records), nil
	return snapshot
}
