package web

import (
	"io/fs"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"
)

func TestLessonsInAFolderAreServedWithTheCourseAndTheirImages(t *testing.T) {
	site := page()
	site["lessons/en/README.md"] = &fstest.MapFile{Data: []byte("## Course\n\n- [One](01-one.md)\n- [Two](02-two.md) · 3 min\n")}
	site["lessons/en/01-one.md"] = &fstest.MapFile{Data: []byte("# One")}
	site["lessons/en/02-two.md"] = &fstest.MapFile{Data: []byte("# Two")}
	lessons := fstest.MapFS{"link.png": {Mode: fs.ModeSymlink, Data: []byte("holiday.jpg")}, "linked": {Mode: fs.ModeSymlink, Data: []byte("img")}}
	for name, content := range map[string]string{
		"mine.md":   "# Who leads?\n\nYou find out. ![](img/a.svg) ![](B.JPG) ![](.hidden/a.png) ![](link.png) ![](linked/a.svg) ![](notes.txt)",
		"02-two.MD": "\ufeff# My two\r\n", "Week 3 #1 (100%)?.markdown": "# Week 3", "U\u0308bung.md": "# Übung", "old.md": "# Wer f\xfchrt?",
		"large.md": strings.Repeat("a", 1<<20+1), "img/a.svg": "<svg/>", "B.JPG": "photo",
		"notes.txt": "secret", "holiday.jpg": "secret", ".hidden/a.png": "secret", ".draft.md": "secret", "drafts/x.md": "secret",
	} {
		lessons[name] = &fstest.MapFile{Data: []byte(content)}
	}
	h, err := NewHandler(site, Options{Lessons: lessons})
	if err != nil {
		t.Fatal(err)
	}
	get := func(name string, status int, want string) http.Header {
		t.Helper()
		recorder := newRecorder()
		h.ServeHTTP(recorder, newRequest(t, "/lessons/en/"+name, "x"))
		if body := recorder.Body.String(); recorder.Code != status || !strings.Contains(body, want) {
			t.Errorf("%s: got %d %.300q, want %d %q", name, recorder.Code, body, status, want)
		}
		return recorder.Header()
	}
	get("README.md", 200, "- [One](01-one.md)\n- [My two](02-two.md)\n\n## Your lessons\n\n- [large.md](large.md)\n- [Who leads?](mine.md)")
	get("mine.md", 200, "You find out.")
	get("01-one.md", 200, "# One")
	get("02-two.md", 200, "# My two\n")
	get("Week%203%20%231%20(100%25)%3F.md", 200, "# Week 3")
	get("%C3%9Cbung.md", 200, "# Übung")
	get("U%CC%88bung.md", 200, "# Übung")
	get("old.md", 422, "WINDOWS-1252")
	get("large.md", 422, "large.md is too large: it has more than 1 MiB.")
	for name, want := range map[string]string{"img/a.svg": "image/svg+xml", "B.JPG": "image/jpeg"} {
		if header := get(name, 200, ""); header.Get("Content-Type") != want || !strings.HasPrefix(header.Get("Content-Security-Policy"), "sandbox;") {
			t.Errorf("%s has the headers %v", name, header)
		}
	}
	for _, name := range []string{"none.md", "notes.txt", "holiday.jpg", ".hidden/a.png", ".draft.md", "drafts/x.md", "link.png", "linked/a.svg", "img/"} {
		get(name, 404, "")
	}
	lessons["README.md"] = &fstest.MapFile{Data: []byte("- [Wer f\xfchrt?](mine.md)")}
	get("README.md", 200, "<!-- problem: README.md has an encoding")
}

func TestOnlyListedSitesMayEmbedThePage(t *testing.T) {
	for _, c := range []struct {
		allow []string
		want  string
	}{
		{nil, "frame-ancestors 'none'"},
		{[]string{"https://course.example", "https://*.school.example:8443"}, "frame-ancestors https://course.example https://*.school.example:8443"},
		{[]string{"*"}, "frame-ancestors *"},
	} {
		h, err := NewHandler(page(), Options{AllowEmbed: c.allow})
		if err != nil {
			t.Fatal(err)
		}
		recorder := newRecorder()
		h.ServeHTTP(recorder, newRequest(t, "/", "x"))
		if policy := recorder.Header().Get("Content-Security-Policy"); !strings.HasSuffix(policy, c.want) {
			t.Errorf("%v: the policy is %q, want %q at its end", c.allow, policy, c.want)
		}
	}
	if _, err := NewHandler(page(), Options{AllowEmbed: []string{"https://x; script-src *"}}); err == nil {
		t.Error("a site that would add a directive was accepted")
	}
}
