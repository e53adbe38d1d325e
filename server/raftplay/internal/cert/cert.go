// Package cert is `raftplay cert`, which creates certificates for clusters without a certificate authority of their organisation.
package cert

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/internal/files/input"
	"raftplay/internal/text/usertext"
	"raftplay/server/internal/live/transport"
	"raftplay/server/raftplay/internal/cli"
)

const (
	authorityName  = "ca"
	authorityYears = 10
	daysMax        = 3650
	certFileMode   = 0o644
	keyFileMode    = 0o600
	folderMode     = 0o700
)

// Command returns `raftplay cert`.
func Command(p *cli.Program) *cobra.Command {
	return cli.Group(&cobra.Command{
		Use:   "cert",
		Short: "Create TLS certificates for the stores and clients of a live cluster",
		Long: "cert creates a certificate authority for a cluster, and certificates signed by it, with which stores and clients\n" +
			"authenticate each other. If your organisation has an authority, you can use that instead.",
		Example: "  raftplay cert authority secrets\n" +
			"  raftplay cert issue secrets store1 --host 10.0.0.1",
	}, authorityCommand(p), issueCommand(p))
}

func authorityCommand(p *cli.Program) *cobra.Command {
	return &cobra.Command{
		Use:   "authority FOLDER",
		Short: "Create a certificate authority: FOLDER/ca.pem and FOLDER/ca.key",
		Long: "authority creates a certificate authority. Everybody with its private key, ca.key, can sign certificates: do not copy it\n" +
			"to the stores.",
		Example: "  raftplay cert authority secrets",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return p.Schedule(func(context.Context) error { return makeAuthority(p, args[0]) })
		},
	}
}

// issueOptions holds the flags of `raftplay cert issue`.
type issueOptions struct {
	hosts   []string
	storeID uint64 // 0 for a client, or for a certificate that any store may use
	days    int
}

func issueCommand(p *cli.Program) *cobra.Command {
	o := issueOptions{}
	command := &cobra.Command{
		Use:   "issue FOLDER NAME",
		Short: "Create a certificate: FOLDER/NAME.pem and FOLDER/NAME.key",
		Long: "issue creates a certificate signed by the authority in FOLDER. The certificate of a store needs --host with every name and\n" +
			"address under which others reach the store. With --store, no other store can use it. A client's certificate needs neither,\n" +
			"and no store can use it.",
		Example: "  raftplay cert issue secrets store1 --store 1 --host 10.0.0.1,store1.example\n" +
			"  raftplay cert issue secrets admin",
		Args: cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			switch {
			case !certName.MatchString(args[1]) || args[1] == authorityName:
				return fmt.Errorf("%q cannot be the name of a certificate: use letters, digits, . _ and -, but not %q", args[1], authorityName)
			case o.days < 1 || o.days > daysMax:
				return fmt.Errorf("--days must be 1 to %d, not %d", daysMax, o.days)
			case o.storeID != 0 && len(o.hosts) == 0:
				return errors.New("--store requires --host, which other stores and clients check")
			}
			for i, host := range o.hosts {
				if o.hosts[i] = plainHost(host); net.ParseIP(o.hosts[i]) == nil && !certHost.MatchString(o.hosts[i]) {
					return fmt.Errorf("--host: %q is not a host name or IP address, such as store1.example or 10.0.0.1 without a port", host)
				}
			}
			return p.Schedule(func(context.Context) error { return issue(p, args[0], args[1], o) })
		},
	}
	command.Flags().StringSliceVar(&o.hosts, "host", nil, "`names` and addresses under which others reach the store, separated by commas")
	command.Flags().Uint64Var(&o.storeID, "store", 0, "`ID` of the only store that may use the certificate (default any store)")
	command.Flags().IntVar(&o.days, "days", 365, "`number` of days until the certificate expires")
	return command
}

var certName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// certHost matches a host name, which may begin with a wildcard.
var certHost = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_]([A-Za-z0-9._-]{0,250}[A-Za-z0-9_])?$`)

// plainHost returns a host as a certificate names it: an IP address without brackets and zone, or a name without its last dot.
func plainHost(host string) string {
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		host = host[1 : len(host)-1]
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.WithZone("").String()
	}
	return strings.TrimSuffix(host, ".")
}

func makeAuthority(p *cli.Program, folder string) error {
	if err := os.MkdirAll(folder, folderMode); err != nil {
		return cli.Usagef("cannot create the folder: %w", err)
	}
	template := newTemplate("raftplay authority", 365*authorityYears)
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	return sign(p, folder, authorityName, template, template, nil)
}

func issue(p *cli.Program, folder, name string, o issueOptions) error {
	authority, authorityKey, err := readAuthority(folder)
	if err != nil {
		return cli.Usage(err)
	}
	template := newTemplate(name, o.days)
	template.KeyUsage = x509.KeyUsageDigitalSignature
	// Stores are also clients of each other.
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if len(o.hosts) > 0 {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	if err := limitValidity(template, authority); err != nil {
		return cli.Usage(err)
	}
	if o.storeID != 0 {
		template.URIs = []*url.URL{transport.StoreURI(o.storeID)}
	}
	for _, host := range o.hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return sign(p, folder, name, template, authority, authorityKey)
}

// newTemplate leaves the serial number to x509.CreateCertificate, which chooses a random one.
func newTemplate(name string, days int) *x509.Certificate {
	now := time.Now()
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name},
		// The clocks of other machines may be slightly behind.
		NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(0, 0, days),
	}
}

// limitValidity makes a certificate expire no later than that of its authority, after which nobody would accept it.
func limitValidity(template, authority *x509.Certificate) error {
	if !template.NotBefore.Before(authority.NotAfter) {
		return fmt.Errorf("the authority's certificate expired on %s: create another authority", authority.NotAfter.Format(time.DateOnly))
	}
	if template.NotAfter.After(authority.NotAfter) {
		template.NotAfter = authority.NotAfter
	}
	return nil
}

// sign writes a signed certificate and its new key. Without authorityKey, it signs itself. It never overwrites files.
func sign(p *cli.Program, folder, name string, template, authority *x509.Certificate, authorityKey *ecdsa.PrivateKey) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, authority, &key.PublicKey, cmp.Or(authorityKey, key))
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	certFile, keyFile := filepath.Join(folder, name+".pem"), filepath.Join(folder, name+".key")
	if err := writeNew(keyFile, keyFileMode, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})); err != nil {
		return err
	}
	if err := writeNew(certFile, certFileMode, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})); err != nil {
		return errors.Join(err, os.Remove(keyFile)) // useless without the certificate
	}
	_, err = fmt.Fprintf(p.Stdout, "%s and %s, valid until %s\n",
		usertext.Terminal(certFile), usertext.Terminal(keyFile), template.NotAfter.Format(time.DateOnly))
	return err
}

func writeNew(name string, mode fs.FileMode, content []byte) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return cli.Usagef("%s already exists: remove it, or choose another name", name)
	}
	if err != nil {
		return cli.Usage(err)
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}

func readAuthority(folder string) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	certificate, err := readPEM(filepath.Join(folder, authorityName+".pem"), "CERTIFICATE")
	if err != nil {
		return nil, nil, err
	}
	authority, err := x509.ParseCertificate(certificate)
	if err != nil {
		return nil, nil, fmt.Errorf("the authority's certificate is invalid: %w", err)
	}
	private, err := readPEM(filepath.Join(folder, authorityName+".key"), "PRIVATE KEY")
	if err != nil {
		return nil, nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(private)
	if err != nil {
		return nil, nil, fmt.Errorf("the authority's key is invalid: %w", err)
	}
	signer, is := key.(*ecdsa.PrivateKey)
	if !is {
		return nil, nil, errors.New("the authority's key is not an ECDSA key, as `raftplay cert authority` creates it")
	}
	return authority, signer, nil
}

func readPEM(file, kind string) ([]byte, error) {
	text, err := input.ReadPEM(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not exist: create an authority first, with `raftplay cert authority %s`", file, filepath.Dir(file))
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil || block.Type != kind {
		return nil, fmt.Errorf("%s contains no %s", file, kind)
	}
	return block.Bytes, nil
}
