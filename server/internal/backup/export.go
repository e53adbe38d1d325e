package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"raftplay/server/client"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Export writes all keys of a cluster to out, one region after the other. Each region's pairs are from one point in its log, which is not
// before the start of its export; regions are not from the same moment. If a store fails, the export of its region starts over until ctx
// ends. So each region is first written to scratch, which Export overwrites. progress is called often, with the totals so far.
func Export(ctx context.Context, c *client.Client, version string, out io.Writer, scratch *os.File, progress func(Totals)) (Totals, error) {
	e := exporter{out: out, scratch: scratch, progress: progress}
	err := writeLine(out, line{Header: &Header{Format: format, ClusterID: c.ClusterID(), Time: time.Now().UTC().Truncate(time.Second), Version: version}})
	for next := []byte{}; err == nil && next != nil; next = e.end {
		if err = c.ExportWithProgress(ctx, next, e.receive, e.report); err == nil {
			err = e.copyRegion()
		}
	}
	if err != nil {
		return e.totals, err
	}
	return e.totals, writeLine(out, line{End: &e.totals})
}

type exporter struct {
	out      io.Writer
	scratch  *os.File
	progress func(Totals)
	totals   Totals // of the regions in out
	section  *section
	end      []byte // of the region in scratch; nil if it is the last one
}

// receive writes a response to scratch.
func (e *exporter) receive(response *rpcpb.ExportResponse) error {
	if exported := response.GetRegion(); exported != nil { // also if the export of the region starts over
		_, err := e.scratch.Seek(0, io.SeekStart)
		if err := errors.Join(err, e.scratch.Truncate(0)); err != nil {
			return err
		}
		region := exported.GetRegion()
		e.section, e.end = newSection(e.scratch), region.GetEndKey()
		return e.section.lines.Encode(line{Region: &Region{
			ID: region.GetId(), Start: notNull(region.GetStartKey()), End: notNull(region.GetEndKey()),
			Index: exported.GetIndex(), Term: exported.GetTerm()}})
	}
	if e.section == nil {
		return errors.New("a store has sent keys without their region")
	}
	for _, pair := range response.GetPairs() {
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
