package transport

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"time"

	"raftplay/internal/files/input"
	"raftplay/internal/files/reload"
)

// TLSFiles names PEM files. Without any, connections are plain text. With a CA, both ends of a connection must present a
// certificate that it signed.
type TLSFiles struct{ CA, Cert, Key string }

// TLS has a program's certificate and the authorities that it trusts. A nil *TLS stands for plain text.
//
// The files are read again when they change, so that renewing a certificate or adding an authority needs no restart; while a
// changed file is invalid, the previous content stays in use.
type TLS struct {
	files       TLSFiles
	serves      bool
	checkEvery  time.Duration                     // by Watch
	certificate *reload.Content[*tls.Certificate] // nil for a client without one
	authorities *reload.Content[*authorities]     // nil if the system's are trusted
}

type authorities struct {
	pool *x509.CertPool
	all  []*x509.Certificate
}

var errIncompleteKeyPair = errors.New("TLS needs both a certificate and its key")

// LoadTLS returns the TLS of a store, or of another server if storeID is 0. A store's certificate must be valid for servers and for
// clients, must name the host that others dial, and must not be bound to another store. An error is one sentence.
func LoadTLS(files TLSFiles, storeID uint64) (*TLS, error) {
	if files == (TLSFiles{}) {
		return nil, nil
	}
	if files.Cert == "" {
		return nil, errIncompleteKeyPair
	}
	return loadTLS(&TLS{files: files, serves: true, checkEvery: checkInterval}, storeID)
}

// LoadClientTLS is LoadTLS for programs that only connect to stores. They need no certificate if the stores ask for none.
// Without a CA, the system's authorities are trusted.
func LoadClientTLS(files TLSFiles) (*TLS, error) {
	return loadTLS(&TLS{files: files, checkEvery: checkInterval}, 0)
}

func loadTLS(t *TLS, storeID uint64) (_ *TLS, err error) {
	if (t.files.Cert == "") != (t.files.Key == "") {
		return nil, errIncompleteKeyPair
	}
	if t.files.Cert != "" {
		read := func() (*tls.Certificate, error) { return readCertificate(t.files, storeID) }
		if t.certificate, err = reload.Read(read, nil, t.files.Cert, t.files.Key); err != nil {
			return nil, err
		}
	}
	if t.files.CA != "" {
		read := func() (*authorities, error) { return readCAs(t.files.CA) }
		if t.authorities, err = reload.Read(read, nil, t.files.CA); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// Client returns a function that returns the configuration of a new connection to a server, or nil for plain text.
func (t *TLS) Client() func() *tls.Config {
	if t == nil {
		return nil
	}
	return func() *tls.Config {
		config := &tls.Config{MinVersion: tls.VersionTLS12}
		if t.certificate != nil {
			config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.certificate.Current(), nil }
		}
		if t.authorities != nil {
			config.RootCAs = t.authorities.Current().pool
		}
		return config
	}
}

// Server returns the configuration of a server, or nil for plain text.
func (t *TLS) Server() *tls.Config {
	if t == nil {
		return nil
	}
	server := &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return t.certificate.Current(), nil },
	}
	if t.authorities == nil {
		return server
	}
	server.ClientAuth = tls.RequireAndVerifyClientCert
	// A resumed session would skip the check of the client's certificate.
	server.SessionTicketsDisabled = true
	base := server.Clone()
	server.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := base.Clone()
		now.ClientCAs = t.authorities.Current().pool
		return now, nil
	}
	return server
}

func readCAs(file string) (*authorities, error) {
	text, err := readPEMFile(file)
	if err != nil {
		return nil, fmt.Errorf("the authorities cannot be read: %w", err)
	}
	a := &authorities{pool: x509.NewCertPool()}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		// Bundles may have certificates that Go does not accept.
		if authority, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			a.pool.AddCert(authority)
			a.all = append(a.all, authority)
		}
	}
	if len(a.all) == 0 {
		return nil, fmt.Errorf("%s holds no certificate of an authority", file)
	}
	return a, nil
}

func readPEMFile(file string) ([]byte, error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a file", file)
	}
	return input.ReadPEM(file)
}

// readCertificate also checks that others would accept the certificate.
func readCertificate(files TLSFiles, storeID uint64) (*tls.Certificate, error) {
	cert, err := readPEMFile(files.Cert)
	if err != nil {
		return nil, fmt.Errorf("the certificate cannot be read: %w", err)
	}
	key, err := readPEMFile(files.Key)
	if err != nil {
		return nil, fmt.Errorf("the certificate's key cannot be read: %w", err)
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("%s and %s are not a certificate and its key: %w", files.Cert, files.Key, err)
	}
	switch now := time.Now(); {
	case now.After(pair.Leaf.NotAfter):
		return nil, fmt.Errorf("the certificate in %s was valid until %s", files.Cert, pair.Leaf.NotAfter.UTC().Format(time.DateTime))
	case now.Before(pair.Leaf.NotBefore):
		return nil, fmt.Errorf("the certificate in %s is valid from %s on", files.Cert, pair.Leaf.NotBefore.UTC().Format(time.DateTime))
	}
	if storeID != 0 {
		if err := checkStoreCertificate(pair.Leaf, storeID); err != nil {
			return nil, fmt.Errorf("%s: %w", files.Cert, err)
		}
	}
	return &pair, nil
}
