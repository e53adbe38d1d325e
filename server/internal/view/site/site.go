// Package site writes the page as files for a host that does nothing but send them: it need not compress, set headers or know the type of
// wasm.
package site

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Files holds the contents of a site's files by their names, which have slashes.
type Files map[string][]byte

const (
	indexFile  = "index.html"
	workerFile = "sw.js"
)

// head tells the page that it has no server and that its wasm is compressed (ui/src/source/staticSite.ts). The policy takes the place of
// the header that `raftplay serve` sends.
const head = `<head>
    <meta name="raftplay-site" content="static" />
    <meta http-equiv="Content-Security-Policy" content="default-src 'self'; script-src 'self' 'wasm-unsafe-eval' INLINE; style-src 'self' INLINE; img-src 'self' data:; base-uri 'none'; form-action 'none'" />`

// inlineMeta is where the build lists the hashes of the page's inline script and style; see ui/tools/vite/inlineCode.ts.
var inlineMeta = regexp.MustCompile(`<meta name="raftplay-inline" content="([^"]*)"`)

// FromPage returns the site for a built page. If there is no page, the error is fs.ErrNotExist.
func FromPage(page fs.FS) (Files, error) {
	if _, err := fs.Stat(page, indexFile); err != nil {
		return nil, err
	}
	// Without this file, GitHub Pages turns the lessons into HTML.
	files := Files{".nojekyll": nil}
	err := fs.WalkDir(page, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && belongsToSite(name) {
			files[name], err = fs.ReadFile(page, name)
		}
		return err
	})
	index, inline := string(files[indexFile]), ""
	if match := inlineMeta.FindStringSubmatch(index); match != nil {
		inline = match[1]
	}
	files[indexFile] = []byte(strings.NewReplacer("<head>", strings.ReplaceAll(head, "INLINE", inline), `.wasm"`, `.wasm.gz"`).Replace(index))
	return files, err
}

// belongsToSite selects wasm with gzip, and all other files in plain. Only classes need the wasm of a store.
func belongsToSite(name string) bool {
	base := path.Base(name)
	if strings.HasSuffix(base, ".wasm.gz") {
		return !strings.HasPrefix(base, "store-")
	}
	return !strings.HasPrefix(base, ".") && !slices.Contains([]string{".wasm", ".gz", ".br"}, path.Ext(base))
}

// offlineList matches the list of files in the service worker; see ui/vite.config.ts.
var offlineList = regexp.MustCompile(`\[("[^"]*",)*"index\.html"(,"[^"]*")*\]`)

// asInThePage turns an escaped path into what the page asks for, which is encodeURIComponent of each part.
var asInThePage = strings.NewReplacer("+", "%20", "%2F", "/", "%21", "!", "%27", "'", "%28", "(", "%29", ")", "%2A", "*")

// withOfflineList returns the files with a service worker that keeps exactly these for use without a network.
func (f Files) withOfflineList() Files {
	if f[workerFile] == nil {
		return f
	}
	var urls []string
	hash := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if name != workerFile && !strings.HasPrefix(path.Base(name), ".") {
			urls = append(urls, asInThePage.Replace(url.QueryEscape(name)))
			hash.Write(f[name])
		}
	}
	list, _ := json.Marshal(urls) // Strings never fail.
	files := maps.Clone(f)
	// Browsers look for a new version by comparing this file.
	files[workerFile] = fmt.Appendf(offlineList.ReplaceAllLiteral(f[workerFile], list), "// %x\n", hash.Sum(nil))
	return files
}
