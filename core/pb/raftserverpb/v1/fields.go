package raftserverpb

import "google.golang.org/protobuf/encoding/protowire"

// Fields is the unread rest of an encoded message. It decodes the messages of every put without reflection: the caller asks for the fields
// that it expects, in the order of their numbers, which must be below 16. If anything is left then, the message is unusual or invalid, and
// has to be given to proto.Unmarshal.
type Fields []byte

func (f Fields) beginsWith(field protowire.Number, kind protowire.Type) bool {
	return len(f) > 0 && uint64(f[0]) == protowire.EncodeTag(field, kind)
}

// Uint reads a varint field if it comes next.
func (f *Fields) Uint(field protowire.Number) (v uint64, found bool) {
	if !f.beginsWith(field, protowire.VarintType) {
		return 0, false
	}
	v, n := protowire.ConsumeVarint((*f)[1:])
	if n < 0 {
		return 0, false
	}
	*f = (*f)[1+n:]
	return v, true
}

// Bytes reads bytes or a message if that field comes next, and returns nil otherwise. It does not copy them.
func (f *Fields) Bytes(field protowire.Number) Fields {
	if !f.beginsWith(field, protowire.BytesType) {
		return nil
	}
	v, n := protowire.ConsumeBytes((*f)[1:])
	if n < 0 {
		return nil
	}
	*f = (*f)[1+n:]
	return v[:len(v):len(v)]
}

// Pair reads a message of two numbers, such as a peer or an epoch, and reports whether it came next and had nothing else.
func (f *Fields) Pair(field protowire.Number, first, second *uint64) bool {
	pair := f.Bytes(field)
	*first, _ = pair.Uint(1)
	*second, _ = pair.Uint(2)
	return pair.Done()
}

// Done reports whether there was a message, and all of it has been read.
func (f Fields) Done() bool { return f != nil && len(f) == 0 }
