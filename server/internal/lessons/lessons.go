// Package lessons writes the list of lessons that the page reads (ui/src/lesson/catalog.ts).
package lessons

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

const (
	// Folder is where the page has its lessons.
	Folder = "lessons/en/"
	// Index is the file with the list.
	Index = "README.md"
)

const ownHeading = "## Your lessons\n\n"

// List returns a chapter that lists lessons with their titles, given their texts by file name.
func List(texts map[string]string) string {
	list := ownHeading
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		title, _, _ := strings.Cut(strings.TrimLeft(texts[name], "\ufeff \t\r\n"), "\n")
		title = strings.TrimSpace(strings.TrimLeft(title, "# "))
		list += fmt.Sprintf("- [%s](%s)\n", cmp.Or(title, name), Escape(name))
	}
	return list
}

// Escape returns a file name as it stands in a link, with no other characters than the page accepts there.
func Escape(name string) string { return strings.ReplaceAll(url.QueryEscape(name), "+", "%20") }

// item matches a line of a list that links to a lesson or to one of its steps.
var item = regexp.MustCompile(`(?m)^[-*] \[.+\]\((?:\./)?([\w%.~-]+\.md(?:#\d+)?)\).*\n?`)

// Links returns the targets of a list's items, such as 05-tie.md and 05-tie.md#2.
func Links(list string) (targets []string) {
	for _, match := range item.FindAllStringSubmatch(list, -1) {
		targets = append(targets, match[1])
	}
	return targets
}

// Append returns the course's list followed by another one. What both have stands where the other one has it.
func Append(course, own string) string {
	listed := Links(own)
	course = item.ReplaceAllStringFunc(course, func(line string) string {
		if slices.Contains(listed, Links(line)[0]) {
			return ""
		}
		return line
	})
	// The heading is for items that have none. The page ignores empty chapters.
	return course + "\n" + ownHeading + strings.TrimPrefix(own, ownHeading)
}
