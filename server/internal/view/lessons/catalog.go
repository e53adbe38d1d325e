package lessons

import (
	"cmp"
	"fmt"
	"html"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const ownHeading = "## Your lessons\n\n"

// item matches a line of a list that links to a lesson or to one of its steps. Its groups are all before the title, the title, the file,
// the step, the link's own title in quotation marks, and all after the link.
var item = regexp.MustCompile(`(?im)^([ \t]*(?:[-*+]|\d+[.)])[ \t]+[*_]*)\[(.+?)\]\( *<?(?:\./)?([^/\n]+?\.(?:md|markdown))(#\d+)?>?( +"[^"\n]*")? *\)(.*\n?)`)

// Catalog is the list of lessons that the page reads (ui/src/lesson/catalog.ts).
type Catalog struct {
	Text string
	// Unlisted are the teacher's lessons that neither the course's list nor the teacher's has.
	Unlisted []string
	// Links are the lessons that the teacher's list names. Not all need exist.
	Links []string
}

// NewCatalog returns the course's list followed by a teacher's lessons, given their texts by name. If Index is among those and lists
// lessons, it decides which ones follow, and in what order. A lesson of the course keeps its place there, even if the teacher's
// list has it too. Scenes have no chapters, so one that both lists have stands only in the teacher's.
func NewCatalog(course string, texts map[string]string) Catalog {
	var c Catalog
	// listed holds the names of lessons, and names with a step.
	listed := map[string]bool{}
	own := replaceItems(visible(texts[Index]), func(before, title, name, step, after string) string {
		c.Links = append(c.Links, name)
		listed[name+step] = true
		return before + link(title, name) + step + after
	})
	inCourse := map[string]bool{}
	course = replaceItems(course, func(before, title, name, step, after string) string {
		inCourse[name] = true
		if step != "" && listed[name+step] {
			return ""
		}
		if text, replaced := texts[name]; replaced && step == "" {
			// How long it takes is no longer known.
			title, after = titleOf(name, text), ")\n"
		}
		return before + link(title, name) + step + after
	})
	var lessons, challenges string
	for _, name := range slices.SortedFunc(maps.Keys(texts), compareNames) {
		line := "- " + link(titleOf(name, texts[name]), name) + ")\n"
		switch {
		case name == Index || name == firstMinute || inCourse[name] || slices.Contains(c.Links, name):
		case len(c.Links) > 0:
			c.Unlisted = append(c.Unlisted, name)
		case strings.HasPrefix(name, "challenge-"):
			challenges += line
		default:
			lessons += line
		}
	}
	if len(c.Links) == 0 {
		own = lessons
	}
	if challenges != "" {
		own += "\n## Your challenges\n\n" + challenges
	}
	// The heading is for items that have none. The page ignores empty chapters.
	c.Text = course + "\n" + ownHeading + own
	return c
}

// firstMinute is a lesson of the course that is in no list.
const firstMinute = "first-minute.md"

func replaceItems(list string, replace func(before, title, name, step, after string) string) string {
	return item.ReplaceAllStringFunc(list, func(line string) string {
		m := item.FindStringSubmatch(line)
		name := pageName(unescape(m[3]))
		if name == "" || name == Index {
			return line
		}
		after := ")" + m[6]
		if m[4] != "" {
			after = m[5] + after // A scene's says at which step it ends.
		}
		return replace(m[1], m[2], name, m[4], after)
	})
}

// link lacks the step and the closing parenthesis.
func link(title, name string) string {
	return fmt.Sprintf("[%s](%s", title, strings.ReplaceAll(url.QueryEscape(name), "+", "%20"))
}

var (
	heading  = regexp.MustCompile(`^\s*(?:#[\s\p{Zs}]+(.+?)(?: +#+)? *(?:\n|$)|(.+)\n=+ *\n)`)
	brackets = regexp.MustCompile("\\\\.|`[^`]*`|[][\\\\]")
	number   = regexp.MustCompile(`\d+`)
)

// titleOf returns a lesson's title, or else its name, in a form that can be the text of a link.
func titleOf(name, text string) string {
	title := name
	if m := heading.FindStringSubmatch(visible(text)); m != nil {
		title = cmp.Or(m[1], m[2])
	}
	return brackets.ReplaceAllStringFunc(title, func(found string) string {
		if len(found) == 1 {
			return `\` + found
		}
		return found
	})
}

// compareNames puts "Week 2" before "week 10".
func compareNames(a, b string) int {
	key := func(name string) string {
		return number.ReplaceAllStringFunc(strings.ToLower(name), func(digits string) string { return fmt.Sprintf("%020s", digits) })
	}
	return cmp.Or(cmp.Compare(key(a), key(b)), cmp.Compare(a, b))
}

var escaped = regexp.MustCompile(`\\([[:punct:]])`)

// unescape returns the path that a link's target stands for. Text that is not valid percent-encoding, such as 100%.md, means itself.
func unescape(target string) string {
	target = html.UnescapeString(escaped.ReplaceAllString(target, "$1"))
	if plain, err := url.PathUnescape(target); err == nil {
		return plain
	}
	return target
}
