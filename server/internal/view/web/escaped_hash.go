package web

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// escapedHash matches the path of a link whose # a chat or mail program has escaped, once or twice.
var escapedHash = regexp.MustCompile(`(?i)^/(?:index\.html)?%(?:25)?23(.*)`)

// redirectEscapedHash leads from /%23run=… to /#run=…, and reports whether it has.
func redirectEscapedHash(w http.ResponseWriter, r *http.Request) bool {
	match := escapedHash.FindStringSubmatch(r.URL.EscapedPath())
	if match == nil {
		return false
	}
	// The address is relative, because a proxy may serve the page under a path.
	page := url.URL{Path: "./" + strings.Repeat("../", strings.Count(match[1], "/")), RawQuery: r.URL.RawQuery}
	w.Header().Set("Location", page.String()+"#"+match[1])
	w.WriteHeader(http.StatusFound)
	return true
}
