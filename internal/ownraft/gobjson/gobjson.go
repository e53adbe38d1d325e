// Package gobjson turns the output of encoding/gob into JSON, without the Go types that it was made from. The JSON is for reading and
// comparing: equal values give equal text, and long strings and all bytes are replaced by a hash.
package gobjson

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// NoBytes is the string that stands for an empty []byte.
const NoBytes = "0 B"

const (
	stringBytesMax  = 40
	stringBytesKept = 24
	depthMax        = 100
	headersMax      = 1024
	// The output may be longer than the input, because it has names and zero values.
	outputBytesFree, outputBytesPerByte, outputBytesMax = 64 << 10, 256, 64 << 20
)

var (
	errCorrupt  = errors.New("the gob data is cut off or corrupt")
	errTooLarge = errors.New("the gob value is too large or too deeply nested")
)

// Decoder remembers the type definitions that it has read. The zero value is ready for use by one goroutine.
type Decoder struct {
	// headers are found by their bytes, because each process numbers its types in its own way.
	headers map[string]types
	// header has the types that are defined before the value, and inline those that are defined by the interfaces in it.
	header, inline types
	reader
	out    []byte
	outMax int
}

// JSON returns the value in a stream that a new gob.Encoder has written with one call of Encode.
//
// A struct has all its fields in order. One that gob has left out has its zero value, which is null for an interface and for a struct
// within one of the same type. An interface is its concrete value. A map is an object with sorted keys.
func (d *Decoder) JSON(stream []byte) (string, error) {
	d.reader, d.out = reader{in: stream}, d.out[:0]
	d.outMax = min(outputBytesMax, outputBytesFree+outputBytesPerByte*min(len(stream), outputBytesMax/outputBytesPerByte))
	d.readHeader()
	d.count()
	d.wholeValue(d.int(), 0)
	if d.at < len(d.in) {
		d.fail(errCorrupt)
	}
	if d.err != nil {
		return "", d.err
	}
	return string(d.out), nil
}

// String returns the JSON that a Decoder writes for a string.
func String(s string) string { return string(appendString(nil, []byte(s))) }

// wholeValue reads the value of a stream or an interface. Unless that is a struct, a zero comes first.
func (d *Decoder) wholeValue(id int64, depth int) {
	t := d.lookUp(id)
	if t.kind != structKind && d.uint() != 0 {
		d.fail(errCorrupt)
	}
	d.value(t, depth)
}

func (d *Decoder) canGoOn(depth int) bool {
	if depth > depthMax || len(d.out) > d.outMax {
		d.fail(errTooLarge)
	}
	return d.err == nil
}

func (d *Decoder) value(t *gobType, depth int) {
	if !d.canGoOn(depth) {
		return
	}
	switch t.kind {
	case boolKind:
		d.out = strconv.AppendBool(d.out, d.uint() != 0)
	case intKind:
		d.out = strconv.AppendInt(d.out, d.int(), 10)
	case uintKind:
		d.out = strconv.AppendUint(d.out, d.uint(), 10)
	case floatKind:
		d.out = appendFloat(d.out, d.float())
	case complexKind:
		d.out = append(appendFloat(append(d.out, '['), d.float()), ',')
		d.out = append(appendFloat(d.out, d.float()), ']')
	case bytesKind:
		d.out = appendBytes(d.out, d.bytes())
	case stringKind:
		d.out = appendString(d.out, d.bytes())
	case interfaceKind:
		d.concreteValue(depth + 1)
	case listKind:
		d.list(d.lookUp(t.element), depth+1)
	case mapKind:
		d.pairs(d.lookUp(t.key), d.lookUp(t.element), depth+1)
	case structKind:
		d.fields(t, d.uint(), depth+1)
	}
}

func (d *Decoder) zero(t *gobType, depth int) {
	switch {
	case !d.canGoOn(depth):
	case t.kind == structKind && t.open == 0:
		d.fields(t, 0, depth+1)
	default:
		d.out = append(d.out, zeros[t.kind]...)
	}
}

// fields writes a struct. Before each field, gob writes its distance from the previous one, and after the last one 0.
func (d *Decoder) fields(t *gobType, distance uint64, depth int) {
	t.open++
	d.out = append(d.out, '{')
	for _, f := range t.fields {
		d.out = append(d.out, f.label...)
		if distance == 1 {
			d.value(d.lookUp(f.id), depth)
			distance = d.uint()
		} else {
			d.zero(d.lookUp(f.id), depth)
			distance -= min(distance, 1)
		}
		if d.err != nil {
			break
		}
	}
	if distance != 0 {
		d.fail(errCorrupt)
	}
	d.out = append(d.out, '}')
	t.open--
}

func (d *Decoder) concreteValue(depth int) {
	if name := d.bytes(); len(name) == 0 {
		d.out = append(d.out, "null"...)
		return
	}
	// A definition ends the message that it is in, so the length of the next one follows.
	id := d.int()
	for ; id < 0; id = d.int() {
		d.inline[-id] = d.definition()
		d.count()
	}
	d.count()
	d.wholeValue(id, depth)
}

func (d *Decoder) list(element *gobType, depth int) {
	d.out = append(d.out, '[')
	for i, n := 0, d.count(); i < n && d.err == nil; i++ {
		if i > 0 {
			d.out = append(d.out, ',')
		}
		d.value(element, depth)
	}
	d.out = append(d.out, ']')
}

func (d *Decoder) pairs(key, element *gobType, depth int) {
	var pairs []string
	start := len(d.out)
	for n := d.count(); n > 0 && d.err == nil; n-- {
		from := len(d.out)
		if d.value(key, depth); key.kind != stringKind {
			d.out = appendString(d.out[:from], slices.Clone(d.out[from:]))
		}
		d.out = append(d.out, ':')
		if d.value(element, depth); d.err == nil {
			pairs = append(pairs, string(d.out[from:]))
		}
	}
	slices.Sort(pairs)
	d.out = append(d.out[:start], "{"+strings.Join(pairs, ",")+"}"...)
}

func appendFloat(out []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return fmt.Appendf(out, `"%v"`, f)
	}
	return strconv.AppendFloat(out, f, 'g', -1, 64)
}

func appendBytes(out, b []byte) []byte {
	if len(b) == 0 {
		return append(out, zeros[bytesKind]...)
	}
	return fmt.Appendf(out, `"%d B #%08x"`, len(b), crc32.ChecksumIEEE(b))
}

func appendString(out, s []byte) []byte {
	out = append(out, '"')
	if len(s) <= stringBytesMax {
		return append(appendEscaped(out, s), '"')
	}
	end := stringBytesKept
	for end > 0 && !utf8.RuneStart(s[end]) {
		end--
	}
	return fmt.Appendf(appendEscaped(out, s[:end]), `… #%08x"`, crc32.ChecksumIEEE(s))
}

func appendEscaped(out, s []byte) []byte {
	for _, r := range string(s) {
		switch {
		case r == '"' || r == '\\':
			out = append(out, '\\', byte(r))
		case r < ' ':
			out = fmt.Appendf(out, `\u%04x`, r)
		default:
			out = utf8.AppendRune(out, r)
		}
	}
	return out
}
