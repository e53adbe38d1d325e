package gobjson

import (
	"iter"
	"math"
	"math/bits"
)

// kind is how a value is encoded. Up to interfaceKind, it is also the id of a type that every stream has.
type kind uint8

const (
	boolKind kind = iota + 1
	intKind
	uintKind
	floatKind
	bytesKind
	stringKind
	complexKind
	interfaceKind
	listKind
	mapKind
	structKind
)

var zeros = [...]string{
	boolKind: "false", intKind: "0", uintKind: "0", floatKind: "0", bytesKind: `"` + NoBytes + `"`, stringKind: `""`, complexKind: "[0,0]",
	interfaceKind: "null", listKind: "[]", mapKind: "{}", structKind: "null",
}

var predefined = func() (all [interfaceKind + 1]gobType) {
	for id := range all {
		all[id].kind = kind(id)
	}
	return all
}()

type types map[int64]*gobType

type gobType struct {
	kind         kind
	key, element int64
	fields       []field
	// open counts the structs of this type that are being written.
	open int
}

type field struct {
	// label is the JSON between the previous field's value and this one's.
	label string
	id    int64
}

// readHeader reads the messages before the value. Each defines a type, and begins with the negative of its id.
func (d *Decoder) readHeader() {
	for ahead := d.reader; ; d.at = ahead.at {
		if message := (reader{in: ahead.bytes()}); message.int() >= 0 {
			break
		}
	}
	if d.headers == nil || len(d.headers) > headersMax {
		d.headers, d.inline = map[string]types{}, types{}
	}
	clear(d.inline)
	header := reader{in: d.in[:d.at]}
	if d.header = d.headers[string(header.in)]; d.header != nil {
		return
	}
	d.header = types{}
	for header.at < len(header.in) {
		header.count()
		id := header.int()
		d.header[-id] = header.definition()
	}
	if header.err != nil {
		d.fail(header.err)
		return
	}
	d.headers[string(header.in)] = d.header
}

func (d *Decoder) lookUp(id int64) *gobType {
	if id > 0 && id <= int64(interfaceKind) {
		return &predefined[id]
	}
	return d.defined(id)
}

func (d *Decoder) defined(id int64) *gobType {
	if t := d.header[id]; t != nil {
		return t
	}
	if t := d.inline[id]; t != nil {
		return t
	}
	d.fail(errCorrupt)
	return &predefined[0]
}

// reader reads gob's numbers and type definitions. After an error, it reads only zeros.
type reader struct {
	in  []byte
	at  int
	err error
}

func (r *reader) fail(err error) {
	if r.at = len(r.in); r.err == nil {
		r.err = err
	}
}

func (r *reader) uint() (n uint64) {
	in := r.in[r.at:]
	if len(in) > 0 && in[0] < 0x80 {
		r.at++
		return uint64(in[0])
	}
	// The first byte is the negative of the number of bytes that follow.
	if len(in) == 0 || int(-in[0]) > min(8, len(in)-1) {
		r.fail(errCorrupt)
		return 0
	}
	digits := in[1:][:-in[0]]
	for _, b := range digits {
		n = n<<8 | uint64(b)
	}
	r.at += 1 + len(digits)
	return n
}

func (r *reader) int() int64 {
	n := r.uint()
	return int64(n>>1) ^ -int64(n&1)
}

func (r *reader) float() float64 { return math.Float64frombits(bits.ReverseBytes64(r.uint())) }

// count reads a number of things that follow, of which each takes at least one byte.
func (r *reader) count() int {
	n := r.uint()
	if n > uint64(len(r.in)-r.at) {
		r.fail(errCorrupt)
		return 0
	}
	return int(n)
}

func (r *reader) bytes() []byte {
	n := r.count()
	r.at += n
	return r.in[r.at-n : r.at]
}

// fieldNumbers yields the fields that are present in a struct that has n. The caller reads their values.
func (r *reader) fieldNumbers(n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		number := -1
		for distance := r.uint(); distance != 0; distance = r.uint() {
			if distance >= uint64(n-number) {
				r.fail(errCorrupt)
			} else if number += int(distance); !yield(number) {
				return
			}
		}
	}
}

// definition reads a type, in the form that the documentation of encoding/gob describes.
func (r *reader) definition() *gobType {
	t := &gobType{}
	kinds := [...]kind{listKind, listKind, structKind, mapKind, bytesKind, bytesKind, bytesKind}
	for variant := range r.fieldNumbers(len(kinds)) {
		t.kind = kinds[variant]
		for number := range r.fieldNumbers(3) {
			switch {
			case number == 0:
				r.nameAndID()
			case t.kind == structKind:
				t.fields = r.fieldTypes()
			case t.kind == mapKind && number == 1:
				t.key = r.int()
			case t.kind == mapKind || number == 1:
				t.element = r.int()
			default:
				r.int() // Each array repeats its length.
			}
		}
	}
	if t.kind == 0 {
		r.fail(errCorrupt)
	}
	return t
}

func (r *reader) fieldTypes() (fields []field) {
	for n, before := r.count(), `"`; n > 0 && r.err == nil; n, before = n-1, `,"` {
		name, id := r.nameAndID()
		fields = append(fields, field{string(appendEscaped([]byte(before), name)) + `":`, id})
	}
	return fields
}

func (r *reader) nameAndID() (name []byte, id int64) {
	for number := range r.fieldNumbers(2) {
		if number == 0 {
			name = r.bytes()
		} else {
			id = r.int()
		}
	}
	return name, id
}
