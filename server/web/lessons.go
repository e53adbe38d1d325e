package web

import (
	"errors"
	"io/fs"
	"net/http"
	"path"
	"strings"

	"raftplay/server/internal/lessons"
)

// lessonsPath is where the page finds its lessons.
const lessonsPath = "/" + lessons.Folder

// lessonFolder serves the lessons that somebody is writing. The page's own lessons remain available.
type lessonFolder struct {
	files fs.FS
	site  site
}

func (f *lessonFolder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(path.Clean(r.URL.Path), lessonsPath)
	info, err := fs.Stat(f.files, name)
	switch {
	case name == lessons.Index && errors.Is(err, fs.ErrNotExist):
		writeText(w, http.StatusOK, "# Lessons\n\n"+lessons.List(f.read()))
	case err != nil || info.IsDir() || path.Ext(name) != ".md":
		f.site.ServeHTTP(w, r)
	default:
		// The page looks for a newer version of files that have a Last-Modified.
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("Content-Type", contentType(name))
		http.ServeFileFS(w, r, f.files, name)
	}
}

// read returns the texts of the files that can be read, by name.
func (f *lessonFolder) read() map[string]string {
	names, err := fs.Glob(f.files, "*.md")
	if err != nil {
		panic(err) // the pattern is valid
	}
	texts := map[string]string{}
	for _, name := range names {
		if content, err := fs.ReadFile(f.files, name); err == nil {
			texts[name] = string(content)
		}
	}
	return texts
}
