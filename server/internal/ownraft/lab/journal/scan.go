package journal

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"

	"raftplay/server/internal/ownraft/lab/probe"
)

var mark = []byte(probe.Mark)

// scan passes on a journal's records, and the text between them. Bytes are valid only during a call.
func scan(journal io.Reader, record func(probe.Record), text func([]byte)) error {
	scanner := bufio.NewScanner(journal)
	scanner.Buffer(make([]byte, 256<<10), probe.BytesMax)
	scanner.Split(split)
	for scanner.Scan() {
		b := scanner.Bytes()
		if !bytes.HasPrefix(b, mark) {
			text(b)
			continue
		}
		rest := b[probe.HeaderBytes:]
		record(probe.Record{
			Kind: probe.Kind(b[len(mark)]), Process: header(b, 0), Nanos: header(b, 1), ID: header(b, 2), A: header(b, 3), B: header(b, 4),
			C: header(b, 5), Name: string(rest[:header(b, 6)]), Data: rest[header(b, 6):],
		})
	}
	return scanner.Err()
}

func header(record []byte, i int) int64 {
	return int64(binary.LittleEndian.Uint64(record[len(mark)+1+8*i:]))
}

// split drops a last record that is incomplete.
func split(data []byte, atEnd bool) (size int, token []byte, err error) {
	switch size = bytes.Index(data, mark); {
	case size < 0 && atEnd:
		size = len(data)
	case size < 0:
		size = len(data) - len(mark) // The rest may begin a mark.
	case size == 0 && len(data) >= probe.HeaderBytes:
		name, rest := uint64(header(data, 6)), uint64(header(data, 7))
		if size = probe.HeaderBytes + int(name+rest); max(name, rest) > probe.BytesMax {
			size = 1
		}
	}
	if size <= 0 || size > len(data) {
		return 0, nil, nil
	}
	return size, data[:size], nil
}

// CopyOutput writes all that a test has printed.
func CopyOutput(to io.Writer, journal io.Reader) error {
	out := bufio.NewWriter(to)
	if err := scan(journal, func(probe.Record) {}, func(text []byte) { _, _ = out.Write(text) }); err != nil {
		return err
	}
	return out.Flush()
}
