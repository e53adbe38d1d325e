// Package usertext keeps text from outside, such as keys, names and the lines of other programs, from acting on what shows it. There is
// one function for each kind of output: Terminal, JSON, and raftcmdpb.Quote for a sentence. The page has its own in ui/src/i18n/userText.ts.
package usertext

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Emoji and some scripts need these, although they have no shape.
const zeroWidthNonJoiner, zeroWidthJoiner = '\u200c', '\u200d'

// Unicode adds emoji to this range faster than Go's tables learn them.
const firstEmoji, lastEmoji = '\U0001f000', '\U0001faff'

// IsVisible reports whether a character belongs in a line of text. The others may move a cursor, break the line, hide, or reverse what
// follows them.
func IsVisible(r rune) bool {
	return unicode.IsGraphic(r) || r == zeroWidthNonJoiner || r == zeroWidthJoiner || firstEmoji <= r && r <= lastEmoji
}

// Terminal returns a text as one line of valid UTF-8. It spells out what is not visible, as in \n, \x1b and \u202e, but keeps tabs.
// Applying it again changes nothing.
func Terminal(text string) string {
	if isPrintableASCII(text) {
		return text
	}
	var out strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		character := text[:size]
		if r != '\t' && (!IsVisible(r) || !utf8.ValidString(character)) {
			character = strings.Trim(strconv.Quote(character), `"`)
		}
		out.WriteString(character)
		text = text[size:]
	}
	return out.String()
}

// TerminalLines is Terminal for a text that is meant to have several lines.
func TerminalLines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = Terminal(line)
	}
	return strings.Join(lines, "\n")
}

// FileName replaces what is not visible, as the page does. In a path, an escape would read like a folder of Windows.
func FileName(name string) string {
	return strings.Map(func(r rune) rune {
		if !IsVisible(r) {
			return utf8.RuneError
		}
		return r
	}, name)
}

// Shorten cuts a text between characters, and marks that with an ellipsis.
func Shorten(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return raftcmdpb.Cut(text, bytesMax) + "…"
}

// isPrintableASCII is a shortcut for the usual text, of which logs have millions of lines.
func isPrintableASCII(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// JSON escapes what is not visible in encoded JSON, which keeps its value. Encoders escape only the characters below the space.
func JSON(encoded []byte) []byte {
	// Below the space, valid JSON has only the white space between its values.
	needsEscape := func(r rune) bool { return r > '~' && !IsVisible(r) }
	if !bytes.ContainsFunc(encoded, needsEscape) {
		return encoded
	}
	var out []byte
	for _, r := range string(encoded) {
		if !needsEscape(r) {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}

// WriteJSON writes a value as one line of JSON.
func WriteJSON(out io.Writer, value any) error {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return err
	}
	_, err := out.Write(JSON(line.Bytes()))
	return err
}
