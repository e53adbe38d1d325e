package web

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// originPolicy decides which pages may open a websocket, and under which names this server may be addressed.
type originPolicy struct {
	origins map[string]bool
	hosts   map[string]bool
}

// newOriginPolicy takes Options.AllowOrigins and Options.Hosts. The hosts of allowed origins are names of this server too.
func newOriginPolicy(allowOrigins, hosts []string) (*originPolicy, error) {
	a := &originPolicy{origins: map[string]bool{}, hosts: map[string]bool{"localhost": true}}
	for _, o := range allowOrigins {
		normal, host, err := parseOrigin(o)
		if err != nil {
			return nil, fmt.Errorf("the allowed origin %q %w", o, err)
		}
		a.origins[normal] = true
		a.hosts[host] = true
	}
	for _, h := range hosts {
		if !IsHost(h) {
			return nil, fmt.Errorf("the host %q is not a name or an address", h)
		}
		a.hosts[normalizeHost(h)] = true
	}
	return a, nil
}

// parseOrigin returns an origin in the form scheme://host:port in lower case, and its host.
func parseOrigin(origin string) (normal, host string, err error) {
	u, err := url.Parse(origin)
	if err != nil || u.Opaque != "" || u.Host == "" || !IsHost(u.Host) {
		return "", "", errors.New("is not scheme://host or scheme://host:port")
	}
	if u.User != nil || u.Path != "" || u.RawQuery != "" || u.ForceQuery || u.Fragment != "" || strings.HasSuffix(origin, "#") {
		return "", "", errors.New("has more than scheme://host:port")
	}
	port := u.Port()
	switch {
	case u.Scheme == "http" && port == "":
		port = "80"
	case u.Scheme == "https" && port == "":
		port = "443"
	case u.Scheme != "http" && u.Scheme != "https":
		return "", "", errors.New("is neither http nor https")
	}
	host = normalizeHost(u.Host)
	return u.Scheme + "://" + net.JoinHostPort(host, port), host, nil
}

// allowsOrigin reports whether a request may open a websocket. It may if it does not come from a page: browsers always send
// an Origin header with an upgrade.
func (a *originPolicy) allowsOrigin(r *http.Request) bool {
	sent := r.Header.Values("Origin")
	if len(sent) == 0 {
		return true
	}
	origin, _, err := parseOrigin(sent[0])
	if err != nil || len(sent) > 1 {
		return false // including null, the origin of sandboxed pages and local files
	}
	if a.origins[origin] {
		return true
	}
	scheme := "http"
	if r.TLS != nil {
		scheme = "https"
	}
	own, _, err := parseOrigin(scheme + "://" + r.Host)
	return err == nil && own == origin
}

// allowsHost reports whether the Host header names this server: by a loopback name or address, by the address that the
// connection was made to, or by a configured name. Any other name could belong to a foreign page that has pointed it at this
// machine.
func (a *originPolicy) allowsHost(r *http.Request) bool {
	if !IsHost(r.Host) {
		return false
	}
	host := normalizeHost(r.Host)
	if a.hosts[host] {
		return true
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return false
	}
	ip = ip.Unmap()
	if ip.IsLoopback() {
		return true
	}
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && ip.WithZone("") == local.AddrPort().Addr().Unmap().WithZone("")
}

// normalizeHost returns the host of host or host:port in lower case, without brackets or a trailing dot.
func normalizeHost(hostPort string) string {
	host := hostPort
	if h, _, err := net.SplitHostPort(hostPort); err == nil {
		host = h
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// IsHost reports whether a string has only the characters of host or host:port.
func IsHost(host string) bool {
	return host != "" && !strings.ContainsFunc(host, func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
		return !letter && !strings.ContainsRune("-._:[]", r)
	})
}
