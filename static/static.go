// Package static holds the built page, embedded in the binary. `make ui` builds it into dist, which any static host can serve, and
// puts its compressed files into packed. Only these are embedded. Until then, packed holds nothing but .gitkeep and the binary has no
// page.
package static

import (
	"embed"
	"io/fs"
)

//go:embed all:packed
var packed embed.FS

// FS returns the built page, its root being the page's root. Beside a file, it may have variants that are compressed with brotli (.br)
// and gzip (.gz).
func FS() fs.FS {
	site, err := fs.Sub(packed, "packed")
	if err != nil {
		panic(err) // "packed" is a valid path
	}
	return unpackingFS{site}
}
