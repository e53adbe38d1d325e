// Package parse reads lists, addresses, durations and paths as people type and paste them, and as raftplay prints them. Flags,
// environment variables and settings files all use it. Where a form is ambiguous, the error names the cause and shows an example.
package parse

import (
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

// Plain returns text without what copying and input methods add to it: surrounding spaces and quotes, invisible characters, unusual
// spaces and full-width forms. It is not for paths, in which all of these may be meant.
func Plain(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Cf, r):
			return -1
		}
		return r
	}, width.Fold.String(text))
	return strings.TrimSpace(unquote(strings.TrimSpace(text)))
}

var closingQuotes = map[rune]string{'"': `"`, '\'': "'", '“': "”", '‘': "’"}

// unquote removes quotes around the whole text. cmd.exe passes single quotes on, and Docker's --env-file all of them.
func unquote(text string) string {
	opening, size := utf8.DecodeRuneInString(text)
	if closing, isQuote := closingQuotes[opening]; isQuote {
		if inside, closed := strings.CutSuffix(text[size:], closing); closed && !strings.Contains(inside, closing) {
			return inside
		}
	}
	return text
}

var (
	// inBrackets matches a list as JSON or YAML write it, which may have IPv6 addresses with brackets of their own.
	inBrackets   = regexp.MustCompile(`^\[((?:[^\[\]]|\[[^\[\]]*\])*)\]$`)
	spacedEquals = regexp.MustCompile(` *= *`)
)

// List returns the items of a list, which are separated by commas or semicolons. White space separates only addresses and numbers,
// because between words it may be a mistake. No item is empty.
func List(text string) []string {
	text = spacedEquals.ReplaceAllString(Plain(text), "=")
	if inside := inBrackets.FindStringSubmatch(text); inside != nil {
		if ip, _ := netip.ParseAddr(inside[1]); !ip.Is6() {
			text = inside[1]
		}
	}
	var items []string
	for piece := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(",;、", r) }) {
		words := strings.Fields(piece)
		if slices.ContainsFunc(words, func(word string) bool { return !strings.ContainsAny(word, ":.0123456789") }) {
			words = []string{strings.TrimSpace(piece)}
		}
		for _, word := range words {
			if item := unquote(word); item != "" {
				items = append(items, item)
			}
		}
	}
	return items
}

var leadingZeros = regexp.MustCompile(`^([+-]?)0+(\d)`)

// Integer returns a whole number in the syntax of Go, in which 010 would otherwise be eight.
func Integer(text string) string {
	return strings.TrimPrefix(leadingZeros.ReplaceAllString(Plain(text), "$1$2"), "+")
}

// Bool reads true and false, and their usual synonyms.
func Bool(text string) (bool, error) {
	switch text = strings.ToLower(Plain(text)); text {
	case "yes", "on":
		return true, nil
	case "no", "off":
		return false, nil
	}
	is, err := strconv.ParseBool(text)
	if err != nil {
		return false, errors.New("use true or false")
	}
	return is, nil
}
