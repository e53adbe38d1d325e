package raftcmdpb

import (
	"strconv"
	"unicode/utf8"
)

// Cut returns the beginning of a key, a value or another text: at most bytesMax bytes, without half a character at the end.
func Cut[T ~string | ~[]byte](text T, bytesMax int) T {
	if len(text) <= bytesMax {
		return text
	}
	return WholeCharacters(text[:bytesMax])
}

// WholeCharacters removes half a character of UTF-8 from the end of a text that was cut.
func WholeCharacters[T ~string | ~[]byte](text T) T {
	for i := len(text) - 1; i >= 0 && i > len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) {
			if !utf8.FullRune([]byte(text[i:])) {
				return text[:i]
			}
			break
		}
	}
	return text
}

// quotedBytesMax is enough to recognize a key or value, and leaves room for the sentence around it.
const quotedBytesMax = 40

// Quote returns a key or value for a sentence: in quotes, with escapes, and with an ellipsis if it was cut, which happens between
// characters.
func Quote(text []byte) string {
	quoted := strconv.Quote(string(Cut(text, quotedBytesMax)))
	if len(text) > quotedBytesMax {
		return quoted + "…"
	}
	return quoted
}
