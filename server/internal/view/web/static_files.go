package web

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// ErrNotBuilt is returned if the binary was built without the page.
var ErrNotBuilt = errors.New("this binary was built without the page: run `make build`")

// indexFile is also served as "/".
const indexFile = "index.html"

// hashedFolder contains files with a hash of their content in the name, which therefore never change.
const hashedFolder = "assets/"

// site holds the files to serve by their names.
type site map[string]*file

// file is one file of the page in all encodings that the build has written.
type file struct {
	contentType  string
	cacheControl string
	// variants is in the order of preference. The last one is always identity.
	variants []variant
}

type variant struct {
	encoding string
	// read returns the content, which it reads only once.
	read func() (content, error)
}

type content struct {
	etag string
	body []byte
}

// encodings lists the compressed variants that the build writes, in the order of preference.
var encodings = []struct{ name, suffix string }{{"br", ".br"}, {"gzip", ".gz"}}

// loadSite reads the page into memory. Files named like another one plus ".br" or ".gz" are its compressed variants; the plain
// form of such a file is read when it is first requested, which browsers never do. Hidden files are ignored.
// If there is no page, it returns ErrNotBuilt.
func loadSite(files fs.FS) (site, error) {
	if _, err := fs.Stat(files, indexFile); err != nil {
		return nil, ErrNotBuilt
	}
	s := site{}
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if hidden := name != "." && strings.HasPrefix(path.Base(name), "."); hidden {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if entry.IsDir() || isEncodingOfAnother(files, name) {
			return nil
		}
		s[name], err = loadFile(files, name)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the page: %w", err)
	}
	return s, nil
}

// plain returns the content of a file, or nothing if it is missing or cannot be read. Requests for the file itself then say so.
func (s site) plain(name string) []byte {
	var c content
	if f := s[name]; f != nil {
		c, _ = f.variants[len(f.variants)-1].read()
	}
	return c.body
}

// inlineMeta is where the build lists the hashes of the page's inline script and style; see ui/tools/vite/inlineCode.ts.
var inlineMeta = regexp.MustCompile(`<meta name="raftplay-inline" content="([^"]*)"`)

// inlineSources returns these hashes for a content security policy, each after a space.
func (s site) inlineSources() string {
	if match := inlineMeta.FindSubmatch(s.plain(indexFile)); match != nil {
		return " " + string(match[1])
	}
	return ""
}

func isEncodingOfAnother(files fs.FS, name string) bool {
	for _, e := range encodings {
		if plain, found := strings.CutSuffix(name, e.suffix); found {
			if _, err := fs.Stat(files, plain); err == nil {
				return true
			}
		}
	}
	return false
}

func loadFile(files fs.FS, name string) (*file, error) {
	f := &file{contentType: contentType(name), cacheControl: "no-cache"}
	if strings.HasPrefix(name, hashedFolder) {
		f.cacheControl = "public, max-age=31536000, immutable"
	}
	for _, e := range encodings {
		v := newVariant(files, name+e.suffix, e.name)
		_, err := v.read()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		f.variants = append(f.variants, v)
	}
	f.variants = append(f.variants, newVariant(files, name, identity))
	_, err := f.variants[0].read()
	return f, err
}

func newVariant(files fs.FS, name, encoding string) variant {
	return variant{encoding: encoding, read: sync.OnceValues(func() (content, error) {
		body, err := fs.ReadFile(files, name)
		return newContent(body), err
	})}
}

func newContent(body []byte) content {
	sum := sha256.Sum256(body)
	return content{etag: `"` + hex.EncodeToString(sum[:12]) + `"`, body: body}
}

// contentTypes replaces the tables of the operating system, which differ between machines.
var contentTypes = map[string]string{
	".css":         "text/css; charset=utf-8",
	".html":        "text/html; charset=utf-8",
	".ico":         "image/x-icon",
	".js":          "text/javascript; charset=utf-8",
	".json":        "application/json",
	".map":         "application/json",
	".md":          "text/markdown; charset=utf-8",
	".mjs":         "text/javascript; charset=utf-8",
	".png":         "image/png",
	".svg":         "image/svg+xml",
	".txt":         "text/plain; charset=utf-8",
	".wasm":        "application/wasm",
	".webmanifest": "application/manifest+json",
	".woff2":       "font/woff2",
}

func contentType(name string) string {
	return cmp.Or(contentTypes[path.Ext(name)], "application/octet-stream")
}

// ServeHTTP serves one file of the page.
func (s site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(path.Clean(r.URL.Path), "/")
	if name == "" {
		name = indexFile
	}
	f, found := s[name]
	if !found && redirectEscapedHash(w, r) {
		return
	}
	if !found {
		writeText(w, http.StatusNotFound, "Not found. The playground is at / on this server. A proxy that serves it under a path must remove "+
			"that path: in nginx, end the address after proxy_pass with a slash.\n")
		return
	}
	f.ServeHTTP(w, r)
}

// ServeHTTP serves the file in the client's preferred encoding.
func (f *file) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	v := negotiateEncoding(f.variants, strings.Join(r.Header.Values("Accept-Encoding"), ","))
	c, err := v.read()
	if err != nil {
		writeText(w, http.StatusInternalServerError, "This file of the page cannot be read.\n")
		return
	}
	header := w.Header()
	header.Set("Cache-Control", f.cacheControl)
	header.Set("ETag", c.etag)
	if len(f.variants) > 1 {
		header.Set("Vary", "Accept-Encoding")
	}
	if matchesETag(r.Header.Get("If-None-Match"), c.etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	header.Set("Content-Type", f.contentType)
	header.Set("Content-Length", strconv.Itoa(len(c.body)))
	if v.encoding != identity {
		header.Set("Content-Encoding", v.encoding)
	}
	// net/http omits the body for HEAD.
	_, _ = w.Write(c.body)
}

// matchesETag reports whether an If-None-Match header contains etag, by weak comparison (RFC 9110, 13.1.2).
func matchesETag(header, etag string) bool {
	for candidate := range strings.SplitSeq(header, ",") {
		candidate = strings.TrimSpace(candidate)
		if candidate == "*" || strings.TrimPrefix(candidate, "W/") == etag {
			return true
		}
	}
	return false
}

// identity is the name of the uncompressed encoding.
const identity = "identity"

// negotiateEncoding returns the variant with the highest weight in an Accept-Encoding header (RFC 9110, 12.5.3). For equal
// weights it returns the first of them, and if the header refuses all, the uncompressed one.
func negotiateEncoding(variants []variant, header string) variant {
	weights := parseAcceptEncoding(header)
	best, weightBest := variants[len(variants)-1], 0
	for _, v := range variants {
		if w := weights.weight(v.encoding); w > weightBest {
			best, weightBest = v, w
		}
	}
	return best
}

// encodingWeights holds the weights of a header by encoding, in thousandths.
type encodingWeights map[string]int

func (a encodingWeights) weight(encoding string) int {
	if w, named := a[encoding]; named {
		return w
	}
	w, any := a["*"]
	if encoding != identity {
		return w
	}
	if any && w == 0 {
		return 0
	}
	return 1 // An unlisted identity is acceptable, but only if nothing listed is.
}

func parseAcceptEncoding(header string) encodingWeights {
	a := encodingWeights{}
	for part := range strings.SplitSeq(header, ",") {
		name, parameters, _ := strings.Cut(part, ";")
		if name = strings.ToLower(strings.TrimSpace(name)); name == "" {
			continue
		}
		if name == "x-gzip" {
			name = "gzip"
		}
		a[name] = parseWeight(parameters)
	}
	return a
}

// parseWeight reads ";q=0.5" as 500. The default is 1,000. An invalid weight counts as 0.
func parseWeight(parameters string) int {
	key, value, found := strings.Cut(strings.TrimSpace(parameters), "=")
	if !found || !strings.EqualFold(strings.TrimSpace(key), "q") {
		return 1000
	}
	q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || q < 0 || q > 1 {
		return 0
	}
	return int(q*1000 + 0.5)
}
