// Package lessons reads a teacher's folder of lessons, for `raftplay serve` and `raftplay site`. catalog.go adds them to the course, and
// images.go finds their images.
package lessons

import (
	"errors"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"

	"raftplay/internal/files/input"
)

const (
	// Folder is where the page has its lessons.
	Folder = "lessons/en/"
	// Index is the file with the list.
	Index = "README.md"
)

// lessonBytesMax bounds a file, and its text in UTF-8.
const lessonBytesMax = 1 << 20

// Find returns the Markdown files of a folder, by the names under which the page asks for them.
func Find(folder fs.FS) (map[string]string, error) {
	entries, err := fs.ReadDir(folder, ".")
	files := map[string]string{}
	for _, entry := range entries {
		file := entry.Name()
		// Word calls its lock file ~$name.
		if name := pageName(file); name != "" && !entry.IsDir() && !strings.HasPrefix(file, "~$") && (files[name] == "" || file == name) {
			files[name] = file
		}
	}
	return files, err
}

// Composed returns a name as keyboards type it, and as the page asks for it. macOS saves "ü" as two characters.
func Composed(name string) string { return norm.NFC.String(name) }

// pageName ends in .md. It is empty for a file that is not a lesson or the list.
func pageName(file string) string {
	ext := path.Ext(file)
	if !strings.EqualFold(ext, ".md") && !strings.EqualFold(ext, ".markdown") || strings.HasPrefix(file, ".") {
		return ""
	}
	name := Composed(strings.TrimSuffix(file, ext)) + ".md"
	if strings.EqualFold(name, Index) {
		return Index
	}
	return name
}

// Read returns the text of a file in UTF-8. It accepts an empty file, which is a lesson that has yet to be written. An error is a sentence
// that names the file. ui/src/lesson/lessonFile.ts does the same for the page.
func Read(folder fs.FS, file string) (string, error) {
	switch info, err := fs.Stat(folder, file); {
	case err != nil:
		return "", input.Named(file, err)
	case !info.Mode().IsRegular():
		return "", input.Named(file, input.Problemf(input.ErrFolder, "is not a file"))
	case info.Size() > lessonBytesMax:
		return "", input.Named(file, input.Problemf(input.ErrTooLarge, "is too large: it has more than %s", input.Size(lessonBytesMax)))
	}
	in, err := folder.Open(file)
	if err != nil {
		return "", input.Named(file, err)
	}
	defer in.Close()
	text, err := input.ReadTextFrom(in, file, lessonBytesMax)
	if errors.Is(err, input.ErrEmpty) {
		return "", nil
	}
	return string(text), err
}

// ui/src/lesson/markdown.ts hides the same.
var (
	frontMatter = regexp.MustCompile(`^\s*---[ \t]*\n(?:#.*\n)*[\w"'][^:\n]*:(?s:.*?)\n(?:---|\.\.\.)[ \t]*(?:\n|$)`)
	comment     = regexp.MustCompile(`(?s)<!--.*?-->`)
)

// visible returns a text without its front matter and comments.
func visible(text string) string {
	return comment.ReplaceAllString(frontMatter.ReplaceAllString(text, ""), "")
}
