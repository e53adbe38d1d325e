package lessons

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// ui/src/lesson/lessonFile.test.ts has the same test.
func TestFilesAreReadAsThePageReadsThem(t *testing.T) {
	var all struct {
		Text  string
		Cases []struct {
			Name, Problem string
			File          []byte
			Spaces        int
		}
	}
	saved, err := os.ReadFile("testdata/files.json")
	if err := cmp.Or(err, json.Unmarshal(saved, &all)); err != nil {
		t.Fatal(err)
	}
	for _, c := range all.Cases {
		text, err := Read(fstest.MapFS{"a.md": {Data: append(c.File, strings.Repeat(" ", c.Spaces)...)}}, "a.md")
		if c.Problem == "" && (err != nil || text != all.Text) {
			t.Errorf("%s: got %q, %v", c.Name, text, err)
		}
		if c.Problem != "" && (err == nil || !strings.Contains(strings.ToLower(err.Error()), strings.ToLower(c.Problem))) {
			t.Errorf("%s: got %v, want the problem %q", c.Name, err, c.Problem)
		}
	}
}

func TestLessonsAreListedByTheirTitlesInTheOrderOfTheirNumbers(t *testing.T) {
	got := NewCatalog("", map[string]string{
		"Week 10.md":      "---\n# a remark\ntitle: No\n---\n<!-- # Not this -->\n# Why C# ##\n",
		"week 2.md":       "Entry 3] of `log[3]`\n===\n\nText",
		"Week 3.md":       "No title",
		"challenge-a.md":  "#\u00a0Hard",
		"first-minute.md": "# Welcome",
	}).Text
	want := "\n## Your lessons\n\n- [Entry 3\\] of `log[3]`](week%202.md)\n- [Week 3.md](Week%203.md)\n- [Why C#](Week%2010.md)\n" +
		"\n## Your challenges\n\n- [Hard](challenge-a.md)\n"
	if got != want {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestAnOwnListMayLinkInAnyStyle(t *testing.T) {
	const name = "Übung (1).md"
	for _, line := range []string{
		"- [A](%C3%9Cbung%20%281%29.md)", "1. [A](<Übung (1).md>)", "+ [A](./U\u0308bung%20\\(1\\).MD)", "* [A](Übung (1).markdown \"Title\")",
	} {
		c := NewCatalog("", map[string]string{Index: line + " · 3 min\n<!--\n- [Exam](exam.md)\n-->", name: "", "exam.md": ""})
		if !strings.Contains(c.Text, " [A](%C3%9Cbung%20%281%29.md) · 3 min\n") || !slices.Equal(c.Unlisted, []string{"exam.md"}) {
			t.Errorf("%s: got %+v", line, c)
		}
	}
}

func TestTheCourseKeepsTheLessonsThatATeacherListsToo(t *testing.T) {
	const course, scene = "## Course\n\n- [One](01.md)\n- [Two](02.md)\n- [Hard](challenge-1.md)\n", "- [A tie](02.md#2)\n"
	const own = "## Week 3\n\n- [Two](02.md)\n- [Hard](challenge-1.md)\n\n## Demos\n\n" + scene
	got := NewCatalog(course+scene, map[string]string{Index: own}).Text
	if want := course + "\n" + ownHeading + own; got != want {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestASceneKeepsItsLastStepBesideATeachersLessons(t *testing.T) {
	const course, own = "- [Figure 8](12-figure-8.md#4 \"to step 6\") · Oslo.\n", "- [Mine](mine.md#2 \"to step 3\") · Lima.\n"
	got := NewCatalog(course, map[string]string{Index: own, "mine.md": "# Mine"}).Text
	if !strings.Contains(got, course) || !strings.Contains(got, own) {
		t.Error(got)
	}
}

func TestOnlyImagesInsideTheFolderAreFound(t *testing.T) {
	got := Images(`![a](a.png) ![b](./img/b%20(1).JPG "Title") ![c](<my c.svg>) ![d][d] ![e](img\e.gif?raw=true)
[d]: d.webp
![](../up.png) ![](img/../../up.png) ![](%2E%2E/up.png) ![](/root.png) ![](https://example.org/x.png) ![](.git/x.png) ![](x.txt) <!-- ![](old.png) -->`)
	if want := []string{"a.png", "img/b (1).JPG", "my c.svg", "img/e.gif", "d.webp"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
