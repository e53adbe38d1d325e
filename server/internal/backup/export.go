package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"raftplay/core/region"
	"raftplay/server/client"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Export writes all keys of a cluster to out, one region after the other. Each region's pairs are from one point in its log, which is not
// before the start of its export; regions are not from the same moment. If a store fails, the export of its region starts over until ctx
// ends. So each region is first written to scratch, which Export overwrites. progress is called often, with the totals so far.
//
// The ranges in missing, which are those of Unreachable or none, are left out, and the file says so.
func Export(
	ctx context.Context, c *client.Client, version string, missing []Range, out io.Writer, scratch *os.File, progress func(Totals),
) (Totals, error) {
	e := exporter{out: out, scratch: scratch, progress: progress}
	header := &Header{Format: formatWhole, ClusterID: c.ClusterID(), Time: time.Now().UTC().Truncate(time.Second), Version: version}
	if len(missing) > 0 {
		header.Format = formatPartial
	}
	err := writeLine(out, line{Header: header})
	for next := []byte{}; err == nil; {
		e.wanted = Range{Start: next}
		if len(missing) > 0 {
			e.wanted.End = missing[0].Start
		}
		if len(missing) > 0 && bytes.Equal(missing[0].Start, next) {
			err = writeLine(out, line{Missing: &missing[0]})
			next, missing = missing[0].End, missing[1:]
		} else if err = c.ExportWithProgress(ctx, next, e.receive, e.report); err == nil {
			next, err = e.kept.End, e.copyRegion()
		}
		if err == nil && len(next) == 0 {
			return e.totals, writeLine(out, line{End: &e.totals})
		}
	}
	return e.totals, err
}

const (
	// surveyTimeMax bounds one look at all regions, even if a store stays silent.
	surveyTimeMax = 15 * time.Second
	// electionTimeMax is how long Unreachable waits for a region that has a majority to elect a leader.
	electionTimeMax = 30 * time.Second
)

// survey asks all regions at once, and again while some may be electing a leader.
func survey(ctx context.Context, c *client.Client, progress func()) (*client.ClusterHealth, error) {
	for began := time.Now(); ; progress() {
		look, cancel := context.WithTimeout(ctx, surveyTimeMax)
		h, err := c.Assess(look)
		if cancel(); err != nil {
			return nil, err
		}
		answers := func(id uint64) bool {
			return slices.ContainsFunc(h.Stores, func(s client.StoreHealth) bool { return s.ID == id && s.Load != nil })
		}
		mayElect := func(r client.RegionHealth) bool { return !r.HasLeader && region.HasQuorum(r.Region.Region, answers) }
		if !slices.ContainsFunc(h.Regions, mayElect) || time.Since(began) > electionTimeMax {
			return h, nil
		}
	}
}

// Unreachable returns the ranges that no leader serves, in key order. It calls progress while it waits for an election.
func Unreachable(ctx context.Context, c *client.Client, progress func()) ([]Range, error) {
	h, err := survey(ctx, c, progress)
	if err != nil {
		return nil, err
	}
	var missing []Range
	next := []byte{}
	for _, r := range h.Regions {
		if !r.HasLeader {
			continue
		}
		served := r.Region.Region
		if bytes.Compare(next, served.GetStartKey()) < 0 {
			missing = append(missing, Range{next, served.GetStartKey()})
		}
		if len(served.GetEndKey()) == 0 {
			return missing, nil
		}
		next = slices.MaxFunc([][]byte{next, served.GetEndKey()}, bytes.Compare)
	}
	if len(next) == 0 {
		return nil, errors.New("no region has a leader")
	}
	return append(missing, Range{next, []byte{}}), nil
}

type exporter struct {
	out      io.Writer
	scratch  *os.File
	progress func(Totals)
	totals   Totals // of the regions in out
	section  *section
	// wanted has the keys from the end of out to the next missing range, and kept is the part of it that the region in scratch has. That
	// region reaches beyond wanted if a restore or a repair has joined ranges during the export.
	wanted, kept Range
}

// receive writes a response to scratch.
func (e *exporter) receive(response *rpcpb.ExportResponse) error {
	if exported := response.GetRegion(); exported != nil { // also if the export of the region starts over
		_, err := e.scratch.Seek(0, io.SeekStart)
		if err := errors.Join(err, e.scratch.Truncate(0)); err != nil {
			return err
		}
		region := exported.GetRegion()
		if !(Range{region.GetStartKey(), region.GetEndKey()}).contains(e.wanted.Start) {
			return fmt.Errorf("a store has sent region %d, which does not hold the key %q", region.GetId(), e.wanted.Start)
		}
		e.section, e.kept = newSection(e.scratch), e.wanted
		if end := region.GetEndKey(); len(end) > 0 && e.wanted.contains(end) {
			e.kept.End = end
		}
		return e.section.lines.Encode(line{Region: &Region{
			ID: region.GetId(), Start: e.kept.Start, End: notNull(e.kept.End), Index: exported.GetIndex(), Term: exported.GetTerm()}})
	}
	if e.section == nil {
		return errors.New("a store has sent keys without their region")
	}
	for _, pair := range response.GetPairs() {
		if !e.kept.contains(pair.GetKey()) {
			continue
		}
		if err := e.section.pair(pair.GetKey(), pair.GetValue()); err != nil {
			return err
		}
	}
	e.report()
	return nil
}

func (e *exporter) report() {
	totals := e.totals
	if e.section != nil {
		totals.Keys += e.section.keys
	}
	e.progress(totals)
}

// copyRegion appends the complete region in scratch to out.
func (e *exporter) copyRegion() error {
	if e.section == nil {
		return errors.New("a store has sent no region")
	}
	err := e.section.endRegion()
	if err == nil {
		_, err = e.scratch.Seek(0, io.SeekStart)
	}
	e.totals.Regions++
	e.totals.Keys += e.section.keys
	e.section = nil
	const partBytes = 64 << 10 // out may be a slow pipe
	for copied := int64(partBytes); err == nil && copied == partBytes; {
		copied, err = io.Copy(e.out, io.LimitReader(e.scratch, partBytes))
		e.progress(e.totals)
	}
	return err
}
