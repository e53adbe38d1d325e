package report

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"raftplay/internal/text/usertext"
)

// Visible is usertext.Terminal without tabs, whose width would spoil the columns.
func Visible(text string) string { return usertext.Terminal(strings.ReplaceAll(text, "\t", "  ")) }

func length(text string) int { return utf8.RuneCountInString(text) }

// shorten leaves out the middle of a text that has more than room characters.
func shorten(text string, room int) string {
	if length(text) <= room {
		return text
	}
	characters := []rune(text)
	return string(characters[:room/2]) + "…" + string(characters[len(characters)-(room-1)/2:])
}

// shortenMessage leaves out the middle of a message's longest values. Terms, indexes and answers stay, even if they need more room.
func shortenMessage(message string, room int) string {
	const valueMin, messageMax = 24, 4 * columns
	var parts []string
	var bulky []int
	end := 0
	for _, value := range bulkyValues(message, 0, 0) {
		parts = append(parts, Visible(message[end:value.start]), Visible(message[value.start:value.end]))
		bulky, end = append(bulky, len(parts)-1), value.end
	}
	parts = append(parts, Visible(message[end:]))
	excess := length(strings.Join(parts, "")) - room
	slices.SortStableFunc(bulky, func(a, b int) int { return cmp.Compare(len(parts[b]), len(parts[a])) })
	for _, i := range bulky {
		before := length(parts[i])
		parts[i] = shorten(parts[i], max(valueMin, before-excess))
		excess -= before - length(parts[i])
	}
	return shorten(strings.Join(parts, ""), messageMax)
}

type span struct{ start, end int }

// bulkyValues finds the lists, strings and tables in a JSON value that begins at an offset. A table is an object with more members, or at
// a greater depth, than the fields of a message have.
func bulkyValues(value string, offset, depth int) (spans []span) {
	const membersMax, depthMax = 20, 4
	whole := []span{{offset, offset + len(value)}}
	decoder := json.NewDecoder(strings.NewReader(value))
	if first, _ := decoder.Token(); first != json.Delim('{') || depth > depthMax {
		return whole
	}
	for members := 1; decoder.More(); members++ {
		var member json.RawMessage
		if _, err := decoder.Token(); err != nil || decoder.Decode(&member) != nil || members > membersMax {
			return whole
		}
		spans = append(spans, bulkyValues(string(member), offset+int(decoder.InputOffset())-len(member), depth+1)...)
	}
	return spans
}
