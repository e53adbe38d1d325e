package transport

import (
	"crypto/x509"
	"net/url"
	"testing"
)

func TestACertificateWithAStoreURIIsValidOnlyForThatStore(t *testing.T) {
	a := newAuthority(t, "ours")
	of := func(name string, usage x509.ExtKeyUsage, ids ...uint64) TLSFiles {
		return a.sign(name, func(c *x509.Certificate) {
			c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, usage}
			c.URIs = []*url.URL{{Scheme: "spiffe", Host: "example", Path: "/anything"}}
			for _, id := range ids {
				c.URIs = append(c.URIs, StoreURI(id))
			}
		})
	}
	const server, clientOnly = x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth
	for name, c := range map[string]struct {
		one, two TLSFiles
		want     string // "" is connected
	}{
		"both certificates match":                 {of("one", server, 1), of("two", server, 2), ""},
		"one certificate is valid for two stores": {of("both", server, 1, 2), of("two", server, 2), ""},
		"one certificate has no store URI":        {of("any", server), of("two", server, 2), ""},
		"the client is another store": {
			of("three", server, 3), of("two", server, 2), "the certificate belongs to raftplay://store/3, not to S1"},
		"the server is another store": {
			of("one", server, 1), of("four", server, 4), "the certificate belongs to raftplay://store/4, not to S2"},
		"the client has a client certificate": {
			of("admin", clientOnly), of("two", server, 2), "the certificate belongs to a client, not to a store"},
	} {
		t.Run(name, func(t *testing.T) {
			client, _ := load(t, c.one)
			_, serverTLS := load(t, c.two)
			two := newTestStore(t, 2, setup{serverTLS: serverTLS})
			one := newTestStore(t, 1, setup{client: client, known: map[uint64]string{2: two.address}, limits: fastRetries()})
			if c.want == "" {
				one.awaitConnected(2)
				return
			}
			eventually(t, "it is refused", func() bool { return one.status(2).LastError != "" })
			if got := one.status(2).LastError; got != c.want {
				t.Errorf("%s, not %s", got, c.want)
			}
			if state := one.status(2); state.Connected || state.Connects > 0 || two.server.Stats().Delivered > 0 {
				t.Errorf("the status is %+v", state)
			}
		})
	}
}
