// Command exportglobals makes two changes to a WebAssembly module for which Go's linker has no option.
//
// It exports each global variable as global0, global1 and so on. Go keeps its stack pointer and the current goroutine there, so a
// snapshot of a running program needs them; see ui/src/source/simulation/snapshots.ts.
//
// It joins the data segments. The linker starts a new one after every eight zeros, 100,000 in all. Their addresses are all different, so
// they compress far worse than the zeros that they replace. The program's memory is the same either way.
package main

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: exportglobals FILE")
		os.Exit(2)
	}
	if err := rewrite(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "exportglobals: %v\n", err)
		os.Exit(1)
	}
}

func rewrite(file string) error {
	module, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	module, err = finish(module)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return os.WriteFile(file, module, 0o755)
}

// Parts of the binary format: https://webassembly.github.io/spec/core/binary/modules.html
const (
	header           = "\x00asm\x01\x00\x00\x00"
	globalSection    = 6
	exportSection    = 7
	dataSection      = 11
	dataCountSection = 12
	globalKind       = 3
	// A segment that is copied to a constant address starts with these bytes, followed by the address and endOfAddress.
	activeSegment = "\x00\x41"
	endOfAddress  = "\x0b"
)

// gapBytesMax is the longest run of zeros that is written out between two segments.
const gapBytesMax = 4096

var (
	errDamaged  = errors.New("this is not a WebAssembly module, or it is damaged")
	errSegments = errors.New("the data segments are not as Go's linker used to write them: at constant addresses, without overlaps")
)

// finish returns the changed module. The sections are in ascending order, so the number of globals is known before the exports.
func finish(module []byte) ([]byte, error) {
	in := reader{rest: module}
	in.expect(header)
	out := []byte(header)
	globals, exported := uint64(0), false
	for len(in.rest) > 0 {
		id := in.number()
		body := in.bytes(in.number())
		if in.failed {
			return nil, errDamaged
		}
		section := reader{rest: body}
		switch id {
		case globalSection:
			globals = section.number()
		case exportSection:
			body, exported = exportGlobals(&section, globals), true
		case dataCountSection: // Only code that refers to segments by their numbers needs it.
			return nil, errSegments
		case dataSection:
			if body = joinSegments(&section); section.failed {
				return nil, errSegments
			}
		}
		out = appendSized(append(out, byte(id)), body)
	}
	if !exported {
		return nil, errDamaged
	}
	return out, nil
}

// exportGlobals returns the section of exports with an additional one for each global.
func exportGlobals(exports *reader, globals uint64) []byte {
	body := binary.AppendUvarint(nil, exports.number()+globals)
	body = append(body, exports.rest...)
	for i := range globals {
		body = appendSized(body, fmt.Appendf(nil, "global%d", i))
		body = binary.AppendUvarint(append(body, globalKind), i)
	}
	return body
}

type segment struct {
	start uint64
	// address is start as it is encoded in the module. It is signed but never negative, so it reads like an unsigned number.
	address []byte
	data    []byte
}

func (s segment) end() uint64 { return s.start + uint64(len(s.data)) }

// readSegments returns the segments of the data section in the order of their addresses.
func readSegments(in *reader) []segment {
	var segments []segment
	for count := in.number(); count > 0 && !in.failed; count-- {
		in.expect(activeSegment)
		before := in.rest
		start := in.number()
		address := before[:len(before)-len(in.rest)]
		in.expect(endOfAddress)
		segments = append(segments, segment{start, address, slices.Clone(in.bytes(in.number()))})
	}
	slices.SortFunc(segments, func(a, b segment) int { return cmp.Compare(a.start, b.start) })
	return segments
}

// joinSegments returns the data section with zeros in place of short gaps.
func joinSegments(in *reader) []byte {
	var joined []segment
	for _, s := range readSegments(in) {
		if len(joined) == 0 || s.start > joined[len(joined)-1].end()+gapBytesMax {
			joined = append(joined, s)
		} else if last := &joined[len(joined)-1]; s.start >= last.end() {
			last.data = append(append(last.data, make([]byte, s.start-last.end())...), s.data...)
		} else {
			in.fail()
		}
	}
	body := binary.AppendUvarint(nil, uint64(len(joined)))
	for _, s := range joined {
		body = append(append(append(body, activeSegment...), s.address...), endOfAddress...)
		body = appendSized(body, s.data)
	}
	return body
}

func appendSized(to, bytes []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(bytes))), bytes...)
}

// reader reads the parts of a module. After a failure, it is empty.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) fail() { r.rest, r.failed = nil, true }

func (r *reader) number() uint64 {
	value, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.rest = r.rest[n:]
	return value
}

func (r *reader) bytes(count uint64) []byte {
	if count > uint64(len(r.rest)) {
		r.fail()
		return nil
	}
	bytes := r.rest[:count]
	r.rest = r.rest[count:]
	return bytes
}

func (r *reader) expect(bytes string) {
	if string(r.bytes(uint64(len(bytes)))) != bytes {
		r.fail()
	}
}
