package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/credentials"
	grpcpeer "google.golang.org/grpc/peer"
)

const identityScheme = "raftplay"

// StoreURI returns the URI that binds a certificate to one store: raftplay://store/1, among its subject alternative names. A
// certificate without such a URI is valid for any store.
func StoreURI(storeID uint64) *url.URL {
	return &url.URL{Scheme: identityScheme, Host: "store", Path: "/" + strconv.FormatUint(storeID, 10)}
}

// checkStoreURI returns an error if the certificate is bound to other stores only. A store id of 0 stands for any store.
func checkStoreURI(certificate *x509.Certificate, storeID uint64) error {
	if storeID == 0 {
		return nil
	}
	var others []string
	for _, uri := range certificate.URIs {
		if uri.Scheme != identityScheme {
			continue
		}
		if uri.String() == StoreURI(storeID).String() {
			return nil
		}
		others = append(others, uri.String())
	}
	if len(others) > 0 {
		return fmt.Errorf("the certificate belongs to %s, not to S%d", strings.Join(others, ", "), storeID)
	}
	return nil
}

// checkStoreCertificate returns why the owner of a certificate may not act as the store, or nil. A certificate that is valid
// for clients only belongs to no store.
func checkStoreCertificate(certificate *x509.Certificate, storeID uint64) error {
	unbound := len(certificate.ExtKeyUsage) == 0 && len(certificate.UnknownExtKeyUsage) == 0
	if !unbound && !slices.ContainsFunc(certificate.ExtKeyUsage, func(usage x509.ExtKeyUsage) bool {
		return usage == x509.ExtKeyUsageServerAuth || usage == x509.ExtKeyUsageAny
	}) {
		return errors.New("the certificate belongs to a client, not to a store")
	}
	return checkStoreURI(certificate, storeID)
}

// CheckCaller returns why the caller of an RPC may not act as the store, or nil.
func CheckCaller(ctx context.Context, storeID uint64) error {
	if p, ok := grpcpeer.FromContext(ctx); ok && leafCertificate(p.AuthInfo) != nil {
		return checkStoreCertificate(leafCertificate(p.AuthInfo), storeID)
	}
	return nil
}

func leafCertificate(info credentials.AuthInfo) *x509.Certificate {
	if secured, is := info.(credentials.TLSInfo); is && len(secured.State.PeerCertificates) > 0 {
		return secured.State.PeerCertificates[0]
	}
	return nil
}

// alertWait bounds the wait for an alert that has usually arrived already.
const alertWait = 100 * time.Millisecond

// storeCredentials is TLS that also checks that the server is the intended store, and finds out why a server rejected this
// store's certificate. In TLS 1.3 the client has finished its handshake and is already writing when the server checks its
// certificate: the write fails, and the server's alert with the reason is still unread.
type storeCredentials struct {
	credentials.TransportCredentials
	storeID  uint64
	activity *readActivity
}

func (a storeCredentials) Clone() credentials.TransportCredentials {
	return storeCredentials{a.TransportCredentials.Clone(), a.storeID, a.activity}
}

func (a storeCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := a.TransportCredentials.ClientHandshake(ctx, authority, &activityConn{raw, a.activity})
	certificate := leafCertificate(info)
	if err != nil || certificate == nil {
		return conn, info, err
	}
	if err := checkStoreURI(certificate, a.storeID); err != nil {
		_ = conn.Close()
		return nil, nil, err
	}
	return &alertedConn{conn}, info, nil
}

type alertedConn struct{ net.Conn }

// Write returns the server's alert as its error, if there is one. Once a write has failed, nobody else will read from the
// connection.
func (c *alertedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if err == nil {
		return n, nil
	}
	if c.SetReadDeadline(time.Now().Add(alertWait)) == nil {
		if _, alert := c.Read(make([]byte, 1)); alert != nil && strings.Contains(alert.Error(), "remote error: tls:") {
			err = alert
		}
	}
	return n, err
}
