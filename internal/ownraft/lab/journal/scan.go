package journal

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"io"

	"raftplay/internal/ownraft/lab/probe"
)

// Journal is what a test has left.
type Journal struct {
	Records, Output io.Reader
	// Ticks tell the time of what was printed while nothing was recorded.
	Ticks []probe.Record
}

// scan passes on the records, ticks and output in their order. A record's Data is valid only during the call.
func (j Journal) scan(record func(probe.Record), output io.Writer) (err error) {
	text, printed, buffer := bufio.NewReader(j.Output), int64(0), make([]byte, 32<<10)
	pass := func(r probe.Record) {
		if r.Printed > printed && err == nil {
			_, err = io.CopyBuffer(output, io.LimitReader(text, r.Printed-printed), buffer)
			printed = r.Printed
		}
		record(r)
	}
	_, _ = io.CopyN(io.Discard, j.Records, probe.WordBytes) // The scanner meets the same error.
	records := bufio.NewScanner(j.Records)
	records.Buffer(make([]byte, 256<<10), probe.BytesMax)
	records.Split(split)
	for records.Scan() {
		// A record is incomplete if its process has ended while it wrote that, so nothing has followed from it.
		if r, complete := probe.Decode(records.Bytes()); complete {
			for ; len(j.Ticks) > 0 && j.Ticks[0].Nanos <= r.Nanos; j.Ticks = j.Ticks[1:] {
				pass(j.Ticks[0])
			}
			pass(r)
		}
	}
	for _, tick := range j.Ticks {
		pass(tick)
	}
	_, rest := text.WriteTo(output)
	return cmp.Or(records.Err(), err, rest)
}

func split(data []byte, _ bool) (int, []byte, error) {
	if len(data) < probe.WordBytes {
		return 0, nil, nil
	} else if size := binary.LittleEndian.Uint64(data); size == 0 {
		return 0, nil, bufio.ErrFinalToken
	} else if size <= uint64(len(data)) {
		return int(size), data[:size], nil
	}
	return 0, nil, nil
}
