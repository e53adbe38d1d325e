package dialer

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"

	"golang.org/x/net/http/httpproxy"
)

// proxy is an HTTP proxy that the environment names.
type proxy struct {
	variable, address string
	user              *url.Userinfo
}

// proxyFor returns the proxy for a store's address, or nil. The rules, and the default port, are those of gRPC.
func proxyFor(address string) *proxy {
	u, err := httpproxy.FromEnvironment().ProxyFunc()(&url.URL{Scheme: "https", Host: address})
	if u == nil || err != nil {
		return nil
	}
	p := &proxy{variable: "HTTPS_PROXY", address: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")), user: u.User}
	if os.Getenv(p.variable) == "" {
		p.variable = "https_proxy"
	}
	return p
}

const responseBytesMax = 64 << 10

// tunnel asks the proxy for a connection to address.
func (p *proxy) tunnel(ctx context.Context, address string) (net.Conn, error) {
	conn, err := tcp(ctx, p.address)
	if err != nil {
		return nil, err
	}
	keep := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err = p.requestTunnel(conn, address)
	if !keep() {
		return nil, errors.New("it does not answer")
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

func (p *proxy) requestTunnel(conn net.Conn, address string) error {
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Host: address}, Header: http.Header{}}
	if p.user != nil {
		password, _ := p.user.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(p.user.Username()+":"+password)))
	}
	if err := request.Write(conn); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(byteByByte{io.LimitReader(conn, responseBytesMax)}), request)
	if err != nil {
		return errors.New("it does not answer as an HTTP proxy does")
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("it answers %d %s", response.StatusCode, http.StatusText(response.StatusCode))
	}
	return nil
}

// byteByByte keeps a buffer from reading past the proxy's response, into what the store sends.
type byteByByte struct{ io.Reader }

func (b byteByByte) Read(p []byte) (int, error) { return b.Reader.Read(p[:min(len(p), 1)]) }
