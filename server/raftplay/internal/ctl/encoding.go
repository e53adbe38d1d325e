package ctl

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"raftplay/core/sizes"
	"raftplay/server/raftplay/internal/notation"
)

// The encodings of keys and values in arguments and output.
const (
	asText   = "text"
	asHex    = "hex"
	asBase64 = "base64"
)

func (o *ctl) encoding() string {
	switch {
	case o.hex:
		return asHex
	case o.base64:
		return asBase64
	}
	return asText
}

// encodingOf returns the encoding for JSON output: base64 if a key or value is not valid UTF-8, unless a flag has chosen
// another one.
func (o *ctl) encodingOf(all ...[]byte) string {
	encoding := o.encoding()
	for _, b := range all {
		if encoding == asText && !utf8.Valid(b) {
			return asBase64
		}
	}
	return encoding
}

// encodeAs encodes a key or value for JSON output.
func encodeAs(encoding string, b []byte) string {
	switch encoding {
	case asHex:
		return hex.EncodeToString(b)
	case asBase64:
		return base64.StdEncoding.EncodeToString(b)
	}
	return string(b)
}

// text formats a key or value for people. The result has no control characters, and can be typed as an argument.
func (o *ctl) text(b []byte) string {
	if encoding := o.encoding(); encoding != asText {
		return encodeAs(encoding, b)
	}
	return notation.Bytes(b)
}

func (o *ctl) key(argument string) ([]byte, error) {
	key, err := o.bytes("key", argument)
	if err == nil && len(key) == 0 {
		return nil, errors.New("the key is empty")
	}
	return key, err
}

// value decodes a value given as an argument. For "-" it returns standard input unchanged.
func (o *ctl) value(argument string) ([]byte, error) {
	if argument != "-" {
		return o.bytes("value", argument)
	}
	value, err := io.ReadAll(io.LimitReader(o.Stdin, sizes.ValueBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("cannot read the value from standard input: %w", err)
	}
	if len(value) > sizes.ValueBytesMax {
		return nil, fmt.Errorf("the value on standard input has more than %d bytes, the most", sizes.ValueBytesMax)
	}
	return value, nil
}

// bytes decodes a key or value given as an argument.
func (o *ctl) bytes(what, argument string) (b []byte, err error) {
	switch o.encoding() {
	case asHex:
		b, err = hex.DecodeString(argument)
	case asBase64:
		b, err = base64.StdEncoding.DecodeString(argument)
	default:
		if b, err = notation.ParseBytes(argument); err != nil {
			return nil, fmt.Errorf("the %s %q: %w", what, argument, err)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("the %s %q is not %s", what, argument, o.encoding())
	}
	return b, nil
}
