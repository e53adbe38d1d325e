package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"raftplay/server/internal/view/lessons"
)

// lessonsPath is where the page finds its lessons.
const lessonsPath = "/" + lessons.Folder

// imagePolicy keeps an SVG from running scripts when it is opened in a tab of its own.
const imagePolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; font-src data:"

// lessonFolder serves the lessons that somebody is writing, and their images. The page's own lessons remain available.
type lessonFolder struct {
	files fs.FS
	site  site
}

func (f *lessonFolder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := lessons.Composed(strings.TrimPrefix(path.Clean(r.URL.Path), lessonsPath))
	found, _ := lessons.Find(f.files) // A folder that has gone has no lessons.
	send := func(mediaType string, changed time.Time, content []byte) {
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("Content-Type", mediaType)
		http.ServeContent(w, r, "", changed, bytes.NewReader(content))
	}
	switch {
	case name == lessons.Index:
		send(contentTypes[".txt"], time.Time{}, []byte(f.catalog(found)))
	case found[name] != "":
		// The page looks for a newer version of files that have a Last-Modified.
		var changed time.Time
		if info, err := fs.Stat(f.files, found[name]); err == nil {
			changed = info.ModTime()
			w.Header().Set("Last-Modified", changed.UTC().Format(http.TimeFormat))
		}
		if text, err := lessons.Read(f.files, found[name]); err == nil {
			send(contentType(name), changed, []byte(text))
		} else {
			writeText(w, http.StatusUnprocessableEntity, err.Error()+".")
		}
	case lessons.ImageType(name) != "" && f.showsImage(found, name):
		if image, err := lessons.ReadImage(f.files, name); err == nil {
			w.Header().Set("Content-Security-Policy", imagePolicy)
			send(lessons.ImageType(name), time.Time{}, image)
		} else {
			writeText(w, http.StatusNotFound, err.Error()+".")
		}
	default:
		f.site.ServeHTTP(w, r)
	}
}

func (f *lessonFolder) catalog(found map[string]string) string {
	texts, problem := map[string]string{}, ""
	for name, file := range found {
		// A lesson that cannot be read is listed by its name, and says why when it is opened.
		text, err := lessons.Read(f.files, file)
		if texts[name] = text; err != nil && name == lessons.Index {
			problem = "\n<!-- problem: " + err.Error() + ". -->\n"
		}
	}
	return lessons.NewCatalog(string(f.site.plain(lessons.Folder+lessons.Index)), texts).Text + problem
}

func (f *lessonFolder) showsImage(found map[string]string, image string) bool {
	for name, file := range found {
		if text, _ := lessons.Read(f.files, file); name != lessons.Index && slices.Contains(lessons.Images(text), image) {
			return true
		}
	}
	return false
}
