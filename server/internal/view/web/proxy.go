package web

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// trustedProxies are the addresses of proxies that name their clients truthfully.
type trustedProxies []netip.Prefix

// parseTrustedProxies takes Options.TrustedProxies.
func parseTrustedProxies(all []string) (trustedProxies, error) {
	var proxies trustedProxies
	for _, text := range all {
		prefix, err := netip.ParsePrefix(text)
		if err != nil {
			var address netip.Addr
			if address, err = netip.ParseAddr(text); err == nil {
				address = address.Unmap()
				prefix = netip.PrefixFrom(address, address.BitLen())
			}
		}
		if err != nil || prefix.Addr().Is4In6() {
			return nil, fmt.Errorf("the trusted proxy %q is neither an address nor a range such as 10.0.0.0/8", text)
		}
		proxies = append(proxies, prefix.Masked())
	}
	return proxies, nil
}

func (t trustedProxies) contain(address netip.Addr) bool {
	return slices.ContainsFunc(t, func(prefix netip.Prefix) bool { return prefix.Contains(address) })
}

// clientOf returns the address of a request's client. Each proxy appends the address of its own client to X-Forwarded-For. So the client is
// the last address there that is not that of a trusted proxy; everything before it may be invented.
func (t trustedProxies) clientOf(r *http.Request) string {
	client := r.RemoteAddr
	address, ok := parseClientAddress(client)
	if !ok || !t.contain(address) {
		return client
	}
	forwarded := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for i := len(forwarded) - 1; i >= 0; i-- {
		address, ok := parseClientAddress(strings.TrimSpace(forwarded[i]))
		if !ok {
			break
		}
		client = address.String()
		if !t.contain(address) {
			break
		}
	}
	return client
}

// parseClientAddress parses an address with or without a port.
func parseClientAddress(text string) (netip.Addr, bool) {
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr().Unmap().WithZone(""), true
	}
	address, err := netip.ParseAddr(strings.Trim(text, "[]"))
	return address.Unmap().WithZone(""), err == nil
}

// forwardedHeaders are added by proxies.
var forwardedHeaders = []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip"}

// maybeProxied reports whether a request may have come through a proxy. Not every proxy adds a header, but one that serves the page needs
// its origin in Options.AllowOrigins.
func (h *Handler) maybeProxied(r *http.Request) bool {
	return len(h.proxies)+len(h.options.AllowOrigins) > 0 ||
		slices.ContainsFunc(forwardedHeaders, func(name string) bool { return len(r.Header.Values(name)) > 0 })
}
