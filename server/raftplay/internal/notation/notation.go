// Package notation is how commands print keys, values, numbers and the members of regions for people.
package notation

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/internal/text/words"
)

// Bytes formats bytes as a word of a POSIX shell: Oslo, 'New York', $'two\nlines'. The page uses the same notation. No argument can
// contain a zero byte, so such bytes become "$'a\x00b'", which the shell passes on as $'a\x00b', and ParseBytes decodes.
func Bytes(b []byte) string {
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

// ParseBytes is the inverse of Bytes, for an argument as the shell has passed it on. An empty result is
// not nil, which a client would take for an absent value.
func ParseBytes(argument string) (b []byte, err error) {
	if !isEscaped(argument) {
		return []byte(argument), nil
	}
	b = []byte{}
	for text := argument[2 : len(argument)-1]; len(text) > 0; {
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

// Bound formats the start or end of a key range with format. An open end is a dash.
func Bound(key []byte, format func([]byte) string) string {
	if len(key) == 0 {
		return "-"
	}
	return format(key)
}

// Count returns a number with a noun, such as "3 keys".
func Count[N int | uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Role returns the role of a peer in words, such as "learner".
func Role(role metapb.PeerRole) string {
	name := strings.TrimPrefix(role.String(), "PEER_ROLE_")
	return strings.ReplaceAll(strings.ToLower(name), "_", " ")
}

// Members lists the stores of a region, such as "S1, S2 and S4 (learner)".
func Members(region *metapb.Region) string {
	var members []string
	for _, member := range region.GetPeers() {
		name := fmt.Sprintf("S%d", member.GetStoreId())
		if member.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER {
			name += " (" + Role(member.GetRole()) + ")"
		}
		members = append(members, name)
	}
	return words.List(members)
}
