package main

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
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
	return formatBytes(b)
}

// formatBytes formats bytes as a word of a POSIX shell: Oslo, 'New York', $'two\nlines'. The page uses the same notation. No argument can
// contain a zero byte, so such bytes become "$'a\x00b'", which the shell passes on as $'a\x00b', and parseBytes decodes.
func formatBytes(b []byte) string {
	text := string(b)
	forShell, plain := !strings.Contains(text, "\x00") && !isEscaped(text), utf8.Valid(b)
	for _, r := range text {
		plain = plain && strconv.IsPrint(r) && r != '\''
	}
	switch {
	case forShell && plain && text != "" && text != "-" && !strings.ContainsAny(text, " \"\\$`!&|;<>()[]{}*?") && !strings.ContainsAny(text[:1], "~#="):
		return text
	case forShell && plain:
		return "'" + text + "'"
	case forShell:
		return "$'" + escape(text, `\'`) + "'"
	}
	return `"$'` + escape(text, "\\'\"$`!") + `'"`
}

// escape replaces what is not printable, and the special characters, by escape sequences.
func escape(text, special string) string {
	var out strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		short := strings.IndexRune("\n\t\r", r)
		switch {
		case short >= 0:
			out.WriteString([]string{`\n`, `\t`, `\r`}[short])
		case strconv.IsPrint(r) && (r != utf8.RuneError || size > 1) && !strings.ContainsRune(special, r):
			out.WriteString(text[:size])
		default:
			for _, b := range []byte(text[:size]) {
				fmt.Fprintf(&out, `\x%02x`, b)
			}
		}
		text = text[size:]
	}
	return out.String()
}

// isEscaped reports whether an argument has the form $'…'.
func isEscaped(argument string) bool {
	return len(argument) > 2 && strings.HasPrefix(argument, "$'") && strings.HasSuffix(argument, "'")
}

// bytes decodes a key or value given as an argument.
func (o *ctl) bytes(what, argument string) (b []byte, err error) {
	switch encoding := o.encoding(); {
	case encoding == asHex:
		b, err = hex.DecodeString(argument)
	case encoding == asBase64:
		b, err = base64.StdEncoding.DecodeString(argument)
	case isEscaped(argument):
		if b, err = unescape(argument[2 : len(argument)-1]); err != nil {
			return nil, fmt.Errorf("the %s %q: %w", what, argument, err)
		}
	default:
		b = []byte(argument)
	}
	if err != nil {
		return nil, fmt.Errorf("the %s %q is not %s", what, argument, o.encoding())
	}
	return b, nil
}

// unescape is the inverse of escape.
func unescape(text string) (b []byte, err error) {
	for len(text) > 0 {
		if text[0] != '\\' {
			b, text = append(b, text[0]), text[1:]
			continue
		}
		if len(text) >= 4 && text[1] == 'x' {
			if value, err := strconv.ParseUint(text[2:4], 16, 8); err == nil {
				b, text = append(b, byte(value)), text[4:]
				continue
			}
		}
		at := -1
		if len(text) > 1 {
			at = strings.IndexByte(`ntr\'`, text[1])
		}
		if at < 0 {
			return nil, errors.New(`between $' and ', a backslash begins one of \n, \t, \r, \\, \' and \xff`)
		}
		b, text = append(b, "\n\t\r\\'"[at]), text[2:]
	}
	return b, nil
}
