package repository

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestDocsHaveNoBrokenLinksAndListEveryPage(t *testing.T) {
	for _, problem := range checkDocs(t, os.DirFS(".")) {
		t.Error(problem)
	}
}

func TestDocsWithBrokenLinksOrUnlistedPagesAreReported(t *testing.T) {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"README.md": "| [a](docs/a.md#why-s1-leads) [index](docs/decisions/README.md) |\n" +
			"Not in the table: [b](docs/b.md). <img src=\"gone.gif\"> [web](https://example.com/gone)",
		"docs/a.md":                "# Why `S1` leads?\n# Twice\n# Twice\n[ok](#twice-1) `[code](gone.md)`\n````\n```\n# Code\n[code](gone.md)\n````\n[no](#code)",
		"docs/b.md":                "[two\nlines](../gone.md) [no](a.md#gone) [folder](decisions/) `docs/a.md` `core/gone`",
		"docs/decisions/README.md": "",
		"docs/decisions/c.md":      "",
	} {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	want := []string{
		"README.md links to gone.gif, which does not exist",
		"docs/a.md links to #code, but there is no such heading",
		"docs/b.md is missing from the table in README.md",
		"docs/b.md links to ../gone.md, which does not exist",
		"docs/b.md links to a.md#gone, but there is no such heading",
		"docs/b.md names core/gone, which does not exist",
		"docs/decisions/c.md is missing from the table in docs/decisions/README.md",
	}
	if got := checkDocs(t, root); !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// checkDocs returns the problems of the Markdown files at the top and in docs, sorted.
func checkDocs(t *testing.T, root fs.FS) []string {
	t.Helper()
	const readme, decisions = "README.md", "docs/decisions/README.md"
	pages := map[string]string{}
	read := func(name string, text []byte) { pages[name] = withoutCodeBlocks(string(text)) }
	visit(t, root, "docs", ".md", read)
	for _, name := range []string{readme, "CHANGELOG.md", "CONTRIBUTING.md"} {
		if text, err := fs.ReadFile(root, name); err == nil {
			read(name, text)
		}
	}

	var problems []string
	for page, text := range pages {
		for _, link := range relativeLinks(text) {
			file, anchor := resolveLink(page, link)
			content, err := fs.ReadFile(root, file)
			if _, missing := fs.Stat(root, file); missing != nil {
				problems = append(problems, fmt.Sprintf("%s links to %s, which does not exist", page, link))
			} else if anchor != "" && (err != nil || !anchorsOf(withoutCodeBlocks(string(content)))[anchor]) {
				problems = append(problems, fmt.Sprintf("%s links to %s, but there is no such heading", page, link))
			}
		}

		for _, m := range repositoryPath.FindAllStringSubmatch(text, -1) {
			if _, missing := fs.Stat(root, m[1]); missing != nil && page != "CHANGELOG.md" && !builtPath.MatchString(m[1]) {
				problems = append(problems, fmt.Sprintf("%s names %s, which does not exist", page, m[1]))
			}
		}

		index := readme
		if path.Dir(page) == path.Dir(decisions) && page != decisions {
			index = decisions
		}
		table := strings.Join(markdownTableRow.FindAllString(pages[index], -1), "\n")
		listed := slices.ContainsFunc(relativeLinks(table), func(link string) bool {
			file, _ := resolveLink(index, link)
			return file == page
		})
		if page != readme && !listed {
			problems = append(problems, fmt.Sprintf("%s is missing from the table in %s", page, index))
		}
	}
	slices.Sort(problems)
	return problems
}

var (
	markdownLink     = regexp.MustCompile(`\]\(([^)\s]+)[^)]*\)|\b(?:src|href)="([^"]+)"`)
	repositoryPath   = regexp.MustCompile("`((?:core|internal|server|ui|wasm|static|docs|\\.ci)/[\\w./-]*\\w)/?`")
	builtPath        = regexp.MustCompile(`^(static/dist|ui/build|ui/test-results)`)
	markdownCode     = regexp.MustCompile("`[^`\n]*`")
	markdownFence    = regexp.MustCompile("^\\s*(`{3,})[^`]*$")
	markdownHeading  = regexp.MustCompile(`(?m)^#+ +(.*?)\s*$`)
	markdownTableRow = regexp.MustCompile(`(?m)^\|.*`)
	notInAnchor      = regexp.MustCompile(`[^\pL\pN _-]`)
)

func withoutCodeBlocks(text string) string {
	var prose strings.Builder
	open := ""
	for line := range strings.Lines(text) {
		fence := markdownFence.FindStringSubmatch(line)
		switch {
		case fence != nil && open == "":
			open = fence[1]
		case fence != nil && len(fence[1]) >= len(open):
			open = ""
		case open == "":
			prose.WriteString(line)
		}
	}
	return prose.String()
}

func relativeLinks(text string) []string {
	var links []string
	for _, m := range markdownLink.FindAllStringSubmatch(markdownCode.ReplaceAllString(text, ""), -1) {
		if link := m[1] + m[2]; !strings.Contains(link, ":") {
			links = append(links, link)
		}
	}
	return links
}

func resolveLink(page, link string) (file, anchor string) {
	file, anchor, _ = strings.Cut(link, "#")
	if file == "" {
		return page, anchor
	}
	return path.Join(path.Dir(page), file), anchor
}

// anchorsOf returns the anchors that GitHub gives to the headings.
func anchorsOf(text string) map[string]bool {
	anchors := map[string]bool{}
	for _, m := range markdownHeading.FindAllStringSubmatch(text, -1) {
		name := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		anchor := name
		for n := 1; anchors[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", name, n)
		}
		anchors[anchor] = true
	}
	return anchors
}
