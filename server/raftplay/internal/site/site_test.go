package site

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

// builtPage has the kinds of files that the build writes.
func builtPage(version string) fstest.MapFS {
	page := fstest.MapFS{}
	for name, content := range map[string]string{
		".gitkeep": "", "index.html": `<head><link href="./assets/raftplay-V.wasm">`, "index.html.gz": "gz", "index.html.br": "br",
		"sw.js": `var f=[...["assets/app-V.js","index.html"],""]`, "assets/app-V.js": "app",
		"assets/raftplay-V.wasm": "plain", "assets/raftplay-V.wasm.gz": "gz", "assets/raftplay-V.wasm.br": "br",
		"assets/store-V.wasm": "plain", "assets/store-V.wasm.gz": "gz",
		"lessons/en/README.md": "## Course\n\n- [One](01.md) · 3 min\n- [Two](02.md)\n\n## Scenes\n\n- [A tie](02.md#2)\n",
		"lessons/en/01.md":     "# One", "lessons/en/02.md": "# Two",
	} {
		page[strings.ReplaceAll(name, "-V.", "-"+version+".")] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(content, "-V.", "-"+version+"."))}
	}
	return page
}

func runSite(t *testing.T, page fs.FS, args ...string) (code int, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = program.Execute(t.Context(), &cli.Program{Stdout: &out, Stderr: &errs, Site: page}, append([]string{"site"}, args...))
	return code, errs.String()
}

func mustWriteSite(t *testing.T, page fs.FS, args ...string) map[string]string {
	t.Helper()
	if code, stderr := runSite(t, page, args...); code != cli.ExitFine || stderr != "" {
		t.Fatalf("site %v: code %d, %s", args, code, stderr)
	}
	return filesIn(t, args[0])
}

func filesIn(t *testing.T, folder string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(folder, name))
		files[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func putFiles(t *testing.T, folder string, files map[string]string) string {
	t.Helper()
	for name, content := range files {
		file := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

func TestASiteHasCompressedWasmAndPlainOtherFiles(t *testing.T) {
	files := mustWriteSite(t, builtPage("1"), filepath.Join(t.TempDir(), "new", "raft"))
	want := []string{
		".nojekyll", ".raftplay-site", "assets/app-1.js", "assets/raftplay-1.wasm.gz", "index.html",
		"lessons/en/01.md", "lessons/en/02.md", "lessons/en/README.md", "sw.js",
	}
	if got := slices.Sorted(maps.Keys(files)); !slices.Equal(got, want) {
		t.Errorf("the site has %v", got)
	}
	if index := files["index.html"]; !strings.Contains(index, `name="raftplay-site"`) || !strings.Contains(index, `raftplay-1.wasm.gz"`) {
		t.Errorf("index.html is %s", index)
	}
	if offline := `["` + strings.Join(want[2:8], `","`) + `"]`; !strings.Contains(files["sw.js"], offline) {
		t.Errorf("sw.js is %s", files["sw.js"])
	}
}

func TestASiteIsUpdatedInPlace(t *testing.T) {
	folder := putFiles(t, t.TempDir(), map[string]string{".git/HEAD": "ref"})
	old := mustWriteSite(t, builtPage("1"), folder, "--lessons", putFiles(t, t.TempDir(), map[string]string{"gone.md": "# Gone"}))
	// What git on Windows, Finder, and an interrupted command leave behind.
	putFiles(t, folder, map[string]string{
		"lessons/en/README.md": strings.ReplaceAll(old["lessons/en/README.md"], "\n", "\r\n"),
		".raftplay-site":       strings.ReplaceAll(old[".raftplay-site"], "\n", "\r\n"), "assets/.DS_Store": "view", ".raftplay-site.part": "ha",
	})
	want := mustWriteSite(t, builtPage("2"), t.TempDir())
	want[".git/HEAD"], want["assets/.DS_Store"] = "ref", "view"
	if got := mustWriteSite(t, builtPage("2"), folder); !maps.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestAnInterruptedSiteIsCompleted(t *testing.T) {
	folder := t.TempDir()
	mustWriteSite(t, builtPage("1"), folder)
	obstacle := filepath.Join(folder, "lessons", "en", "02.md")
	if os.Remove(obstacle) != nil || os.Mkdir(obstacle, 0o755) != nil {
		t.Fatal("no obstacle")
	}
	if code, stderr := runSite(t, builtPage("2"), folder); code != cli.ExitFailed || !strings.Contains(stderr, "can be repeated") {
		t.Fatalf("code %d, %s", code, stderr)
	}
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	if got, want := mustWriteSite(t, builtPage("2"), folder), mustWriteSite(t, builtPage("2"), t.TempDir()); !maps.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestASiteRefusesAFolderWithOtherFiles(t *testing.T) {
	for _, c := range []struct {
		hasSite    bool
		name, want string
	}{
		{false, "index.html", "did not write, index.html"},
		{false, ".htaccess", "did not write, .htaccess"},
		{true, "assets/notes.txt", "did not write, assets/notes.txt"},
		{true, "lessons/en/01.md", "was changed after raftplay wrote it"},
	} {
		folder := t.TempDir()
		if c.hasSite {
			mustWriteSite(t, builtPage("1"), folder)
		}
		before := filesIn(t, putFiles(t, folder, map[string]string{c.name: "mine"}))
		code, stderr := runSite(t, builtPage("2"), folder)
		if code != cli.ExitUsage || !strings.Contains(stderr, c.want) || !maps.Equal(filesIn(t, folder), before) {
			t.Errorf("%s: code %d, %s", c.name, code, stderr)
		}
		clitest.CheckOneSentence(t, c.name, stderr)
	}

	folder := t.TempDir()
	if err := os.Symlink(t.TempDir(), filepath.Join(folder, "assets")); err != nil {
		t.Fatal(err)
	}
	if code, stderr := runSite(t, builtPage("1"), folder); code != cli.ExitUsage || !strings.Contains(stderr, "did not write, assets") {
		t.Errorf("a link to another folder: code %d, %s", code, stderr)
	}
	if code, stderr := runSite(t, builtPage("1"), clitest.WriteFile(t, "file", "")); code != cli.ExitUsage || !strings.Contains(stderr, "is a file") {
		t.Errorf("a file: code %d, %s", code, stderr)
	}
	if code, stderr := runSite(t, fstest.MapFS{}, t.TempDir()); code != cli.ExitFailed || !strings.Contains(stderr, "make build") {
		t.Errorf("no page: code %d, %s", code, stderr)
	}
}

func TestOwnLessonsFollowTheCourseHoweverTheyWereSaved(t *testing.T) {
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune("# 第一课\r\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	lessons := putFiles(t, t.TempDir(), map[string]string{
		"Week 3 (new).MD": "\ufeff\r\n# Wer führt?\r\n", "第一课.md": string(wide), "02.md": "# My two",
		"README.md": "Notes for myself.", "._02.md": "\x00\x05", "notes.txt": "private", "drafts/x.md": "# Draft",
	})
	files := mustWriteSite(t, builtPage("1"), t.TempDir(), "--lessons", lessons)
	maps.DeleteFunc(files, func(name, _ string) bool { return !strings.HasPrefix(name, "lessons/") })
	want := map[string]string{
		"lessons/en/01.md": "# One", "lessons/en/02.md": "# My two", "lessons/en/Week 3 (new).md": "\n# Wer führt?\n", "lessons/en/第一课.md": "# 第一课\n",
		"lessons/en/README.md": strings.Replace(string(builtPage("1")["lessons/en/README.md"].Data), "[Two]", "[My two]", 1) +
			"\n## Your lessons\n\n- [Wer führt?](Week%203%20%28new%29.md)\n- [第一课](%E7%AC%AC%E4%B8%80%E8%AF%BE.md)\n",
	}
	if !maps.Equal(files, want) {
		t.Errorf("got %q\nwant %q", files, want)
	}
}

func TestAnOwnListDecidesWhatIsPublishedAndWhere(t *testing.T) {
	folder, list := t.TempDir(), "## Week 1\n\n- [Mine](mine.md)\n- [Two again](02.md)\n"
	lessons := putFiles(t, t.TempDir(), map[string]string{"README.md": list, "mine.md": "# Mine", "exam.md": "# Exam"})
	if code, stderr := runSite(t, builtPage("1"), folder, "--lessons", lessons); code != cli.ExitFine || !strings.HasSuffix(stderr, "does not list them: exam.md\n") {
		t.Errorf("code %d, %s", code, stderr)
	}
	files := filesIn(t, folder)
	want := "## Course\n\n- [One](01.md) · 3 min\n- [Two](02.md)\n\n## Scenes\n\n- [A tie](02.md#2)\n\n## Your lessons\n\n" + list
	if got := files["lessons/en/README.md"]; got != want || files["lessons/en/exam.md"] != "" || files["lessons/en/mine.md"] != "# Mine" {
		t.Errorf("the site has %q", files)
	}
}

func TestASiteHasTheImagesOfItsLessonsAndKeepsThemOffline(t *testing.T) {
	folder := t.TempDir()
	lessons := putFiles(t, t.TempDir(), map[string]string{
		"README.md": "- [Mine](<mine (1).md>)", "mine (1).md": "# Mine\n\n![a](my%20images/a.png) ![b](gone.png)", "exam.md": "![](exam.png)",
		"my images/a.png": "a", "exam.png": "secret", "holiday.jpg": "private",
	})
	code, stderr := runSite(t, builtPage("1"), folder, "--lessons", lessons)
	if code != cli.ExitFine || !strings.Contains(stderr, "left out an image of mine (1).md: gone.png is not in the folder") {
		t.Errorf("code %d, %s", code, stderr)
	}
	files := filesIn(t, folder)
	if files["lessons/en/my images/a.png"] != "a" || files["lessons/en/exam.png"]+files["lessons/en/holiday.jpg"] != "" {
		t.Errorf("the site has %q", files)
	}
	if !strings.Contains(files["sw.js"], `"lessons/en/mine%20(1).md","lessons/en/my%20images/a.png"`) {
		t.Errorf("sw.js is %s", files["sw.js"])
	}
}

func TestLessonsThatCannotBeUsedStopTheSite(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"has no lessons":                {"lesson.md.txt": "# Mine"},
		"mine.md has an encoding":       {"mine.md": "# Wer f\xfchrt?"},
		"lists other.md, but there is ": {"mine.md": "# Mine", "README.md": "- [Other](other.md)"},
	} {
		folder := filepath.Join(t.TempDir(), "site")
		code, stderr := runSite(t, builtPage("1"), folder, "--lessons", putFiles(t, t.TempDir(), files))
		if _, err := os.Stat(folder); code != cli.ExitUsage || !strings.Contains(stderr, want) || err == nil {
			t.Errorf("%s: code %d, %s", want, code, stderr)
		}
	}
}

func TestTheNameOfTheFolderStaysText(t *testing.T) {
	var out bytes.Buffer
	p := &cli.Program{Stdout: &out, Stderr: &out, Site: builtPage("1")}
	code := program.Execute(t.Context(), p, []string{"site", filepath.Join(t.TempDir(), "a\u202eb")})
	if code != cli.ExitFine || !strings.Contains(out.String(), `a\u202eb`) {
		t.Errorf("code %d, %q", code, out.String())
	}
}

func TestTheSitesAddressCompletesThePreviewOfALink(t *testing.T) {
	page := builtPage("1")
	page["index.html"].Data = []byte(`<meta property="og:image" content="./preview.png">`)
	for address, want := range map[string]string{
		"":                           "./preview.png",
		"https://example.org":        "https://example.org/preview.png",
		`https://example.org/a&"b"/`: "https://example.org/a&amp;&#34;b&#34;/preview.png",
	} {
		if got := mustWriteSite(t, page, t.TempDir(), "--url", address)["index.html"]; !strings.Contains(got, `content="`+want+`"`) {
			t.Errorf("with --url %s, the page is %s, want the picture at %s", address, got, want)
		}
	}
	for _, address := range []string{"example.org", "https://", "https://example.org/#learn"} {
		if code, stderr := runSite(t, page, t.TempDir(), "--url", address); code == cli.ExitFine || !strings.Contains(stderr, "--url must be") {
			t.Errorf("--url %s: code %d, %s", address, code, stderr)
		}
	}
}
