package dialect

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// A dialect file is edited by hand, and parts of it are pasted from web pages. This file turns what people type into YAML.

var (
	// quoted matches a string in straight quotes, which stays as it is. File writes every unusual name so.
	quoted = regexp.MustCompile(`"(\\.|[^"\\])*"|'[^']*'`)
	// crampedSetting matches a setting without a space after its colon, which YAML takes for one word.
	crampedSetting = regexp.MustCompile(`(?i)^([ \t]+(?:to|` + strings.Join(settingKeys[:], "|") + `):)(\S)`)
	// punctuation is what word processors and Chinese keyboards put for YAML's.
	punctuation = strings.NewReplacer(
		"“", `"`, "”", `"`, "„", `"`, "‘", "'", "’", "'",
		"−", "-", "–", "-", "—", "-", "‐", "-", "‑", "-",
		"：", ": ", "，", ", ", "、", ", ", "【", "[", "】", "]",
	)
)

// markdownFence comes along when an example is copied from the source of the manual, or from a chat.
const markdownFence = "```"

// plainLine replaces the characters that only look like YAML's, or cannot be seen. It keeps tabs in the indentation.
func plainLine(line string) string {
	var plain strings.Builder
	end := 0
	for _, span := range quoted.FindAllStringIndex(line, -1) {
		plain.WriteString(plainText(line[end:span[0]]) + line[span[0]:span[1]])
		end = span[1]
	}
	line = plain.String() + plainText(line[end:])
	indentation, rest := cutIndentation(crampedSetting.ReplaceAllString(line, "$1 $2"))
	if rest == "" || strings.HasPrefix(rest, markdownFence) {
		return ""
	}
	return indentation + strings.ReplaceAll(rest, "\t", " ")
}

func plainText(text string) string {
	// An ideographic space is as wide as two.
	text = strings.ReplaceAll(punctuation.Replace(text), "\u3000", "  ")
	return strings.Map(func(c rune) rune {
		switch {
		case c == '\r', unicode.Is(unicode.Cf, c):
			return -1
		case unicode.Is(unicode.Zs, c):
			return ' '
		}
		return c
	}, width.Fold.String(text))
}

func cutIndentation(line string) (indentation, rest string) {
	rest = strings.TrimLeft(line, " \t")
	return line[:len(line)-len(rest)], rest
}

// tabWidths are those that editors use.
var tabWidths = []int{2, 4, 8}

// parseIndented also takes tabs, which YAML forbids. Beside spaces, their width matters, so all widths that make sense must agree.
func parseIndented(lines []string) (*Corrections, error) {
	indentedWith := func(space string) int {
		return slices.IndexFunc(lines, func(line string) bool {
			indentation, rest := cutIndentation(line)
			return strings.Contains(indentation, space) && !strings.HasPrefix(rest, "#")
		})
	}
	firstTab := indentedWith("\t")
	if firstTab < 0 || indentedWith(" ") < 0 {
		return parseYAML(expandTabs(lines, tabWidths[0]))
	}
	var readings []*Corrections
	var problems []string
	for _, columns := range tabWidths {
		if c, err := parseYAML(expandTabs(lines, columns)); err != nil {
			problems = append(problems, err.Error())
		} else if readings == nil || !reflect.DeepEqual(c, readings[0]) {
			readings = append(readings, c)
		}
	}
	if len(readings) == 1 {
		return readings[0], nil
	}
	mixed := fmt.Sprintf("line %d: a tab indents this line, and spaces indent others, so its level is unclear: use only spaces", firstTab+1)
	if readings == nil && len(slices.Compact(problems)) == 1 {
		// The file is wrong however wide a tab is.
		return nil, fmt.Errorf("%s; also, %s", problems[0], mixed)
	}
	return nil, errors.New(mixed)
}

func expandTabs(lines []string, columns int) string {
	var text strings.Builder
	for _, line := range lines {
		indentation, rest := cutIndentation(line)
		depth := 0
		for _, c := range indentation {
			if c == '\t' {
				depth += columns - depth%columns
			} else {
				depth++
			}
		}
		text.WriteString(strings.Repeat(" ", depth) + rest + "\n")
	}
	return text.String()
}
