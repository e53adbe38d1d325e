package lessons

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"raftplay/internal/files/input"
)

const imageBytesMax = 16 << 20

var imageTypes = map[string]string{
	".apng": "image/apng", ".avif": "image/avif", ".bmp": "image/bmp", ".gif": "image/gif", ".jpeg": "image/jpeg", ".jpg": "image/jpeg",
	".png": "image/png", ".svg": "image/svg+xml", ".webp": "image/webp",
}

// ImageType returns the media type for the name of an image, and "" for other names.
func ImageType(name string) string { return imageTypes[strings.ToLower(path.Ext(name))] }

// target matches what follows [text]( or [label]:, with or without angle brackets.
var target = regexp.MustCompile(`\][(:]\s*(?:<([^>\n]+)>|((?:\\.|[^\s()]|\([^\s()]*\))+))`)

// Images returns the paths of the images that a lesson names, as the page asks for them. No other image of the folder is published.
func Images(text string) (names []string) {
	for _, m := range target.FindAllStringSubmatch(visible(text), -1) {
		written, _, _ := strings.Cut(strings.ReplaceAll(m[1]+m[2], "?", "#"), "#")
		name := path.Clean(Composed(strings.ReplaceAll(unescape(written), `\`, "/")))
		isElsewhere := strings.HasPrefix(name, "/") || strings.Contains(written, ":")
		if ImageType(name) != "" && !isElsewhere && !strings.Contains("/"+name, "/.") {
			names = append(names, name)
		}
	}
	return names
}

// ReadImage reads one of Images. It follows no symbolic links, which could lead out of the folder.
func ReadImage(folder fs.FS, name string) ([]byte, error) {
	file := "."
	for part := range strings.SplitSeq(name, "/") {
		entries, _ := fs.ReadDir(folder, file) // What cannot be listed is not found.
		at := slices.IndexFunc(entries, func(e fs.DirEntry) bool {
			return Composed(e.Name()) == part && (e.IsDir() || e.Type().IsRegular())
		})
		if at < 0 {
			return nil, input.Named(name, input.Problemf(fs.ErrNotExist, "is not in the folder, or is a symbolic link"))
		}
		file = path.Join(file, entries[at].Name())
	}
	in, err := folder.Open(file)
	if err != nil {
		return nil, input.Named(name, err)
	}
	defer in.Close()
	image, err := input.ReadAll(in, imageBytesMax)
	return image, input.Named(name, err)
}
