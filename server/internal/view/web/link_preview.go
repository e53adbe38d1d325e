package web

import (
	"bytes"
	"compress/gzip"
	"html"
	"net/http"
	"net/netip"
	"strings"
)

// relativePreview is how ui/index.html names the picture that chat programs show for a link.
const relativePreview = `property="og:image" content="./`

// WithPreviewAt returns index.html with an absolute address for the picture of a link's preview, because most programs that show previews
// do not resolve a relative one. pageURL is the address of the page's folder.
func WithPreviewAt(index []byte, pageURL string) []byte {
	absolute := strings.TrimSuffix(relativePreview, "./") + html.EscapeString(strings.TrimSuffix(pageURL, "/")) + "/"
	return bytes.Replace(index, []byte(relativePreview), []byte(absolute), 1)
}

// withLinkPreview serves the files of s, and completes the picture's address in index.html if the request has a public origin.
func (h *Handler) withLinkPreview(s site) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if built := s[indexFile]; built != nil && (r.URL.Path == "/" || r.URL.Path == "/"+indexFile) {
			if origin := h.origins.publicOrigin(r); origin != "" {
				built.withContent(WithPreviewAt(s.plain(indexFile), origin)).ServeHTTP(w, r)
				return
			}
		}
		s.ServeHTTP(w, r)
	})
}

// publicOrigin returns the origin at which a request has reached this server. It returns "" for one that other machines cannot reach,
// and for a Host header that is none of the server's names: a cache in front of the server would pass that on to everybody.
func (a *originPolicy) publicOrigin(r *http.Request) string {
	host := normalizeHost(r.Host)
	if ip, _ := netip.ParseAddr(host); !a.allowsHost(r) || host == "localhost" || ip.IsLoopback() {
		return ""
	}
	if secure, _, _ := parseOrigin("https://" + r.Host); r.TLS != nil || a.origins[secure] {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// withContent returns a file that is served like f, but has another content.
func (f *file) withContent(plain []byte) *file {
	var packed bytes.Buffer
	// Writing to a buffer cannot fail.
	compressor := gzip.NewWriter(&packed)
	_, _ = compressor.Write(plain)
	_ = compressor.Close()
	of := func(encoding string, body []byte) variant {
		return variant{encoding: encoding, read: func() (content, error) { return newContent(body), nil }}
	}
	changed := *f
	changed.variants = []variant{of("gzip", packed.Bytes()), of(identity, plain)}
	return &changed
}
