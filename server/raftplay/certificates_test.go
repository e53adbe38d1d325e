package main

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

func TestAStoreRefusesTheCertificateOfAnotherStore(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	for _, args := range [][]string{
		{"cert", "authority", folder}, {"cert", "issue", folder, "store1", "--store", "1", "--host", "127.0.0.1"}, {"cert", "issue", folder, "admin"},
	} {
		if code, _, stderr := runProgram(t, args...); code != cli.ExitFine {
			t.Fatal(stderr)
		}
	}
	if code, _, stderr := runProgram(t, "cert", "issue", folder, "store2", "--store", "2"); code != cli.ExitUsage || !strings.Contains(stderr, "--host") {
		t.Errorf("without a host: code %d, %s", code, stderr)
	}
	for name, want := range map[string]string{
		"store1": "the certificate belongs to raftplay://store/1, not to S2", "admin": "the certificate belongs to a client, not to a store",
	} {
		file := filepath.Join(folder, name)
		code, _, stderr := runProgram(t, "store", "--id", "2", "--peers", "2=127.0.0.1:1", "--data-dir", t.TempDir(),
			"--tls-ca", filepath.Join(folder, "ca.pem"), "--tls-cert", file+".pem", "--tls-key", file+".key")
		if code != cli.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s", name, code, stderr)
		}
		clitest.CheckOneSentence(t, name, stderr)
	}
}

func TestOperatorsAreWarnedBeforeAnyCertificateExpires(t *testing.T) {
	folder, address := t.TempDir(), freeAddress(t)
	host, _, _ := net.SplitHostPort(address)
	for _, args := range []string{
		"authority " + folder, "issue " + folder + " store --store 1 --host " + host + " --days 20",
		"issue " + folder + " admin --days 5", "issue " + folder + " page --host 127.0.0.1 --days 2",
	} {
		if code, _, stderr := runProgram(t, append([]string{"cert"}, strings.Fields(args)...)...); code != cli.ExitFine {
			t.Fatal(stderr)
		}
	}
	load := func(name string) tls.Certificate {
		pair, err := tls.LoadX509KeyPair(filepath.Join(folder, name+".pem"), filepath.Join(folder, name+".key"))
		noError(t, err)
		return pair
	}
	authority := load("ca")
	for _, name := range []string{"store", "admin", "page"} { // as if they were issued a year ago
		file, issued := filepath.Join(folder, name+".pem"), load(name).Leaf
		issued.NotBefore = issued.NotBefore.AddDate(-1, 0, 0)
		der, err := x509.CreateCertificate(rand.Reader, issued, authority.Leaf, issued.PublicKey, authority.PrivateKey)
		if err := errors.Join(err, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	start := func(args string) *server { return startServer(t, strings.Fields(args)...) }
	certificate := func(name string) string {
		return fmt.Sprintf(" --tls-ca %[1]s/ca.pem --tls-cert %[1]s/%[2]s.pem --tls-key %[1]s/%[2]s.key", folder, name)
	}
	monitoring := freeAddress(t)
	store := start("store --id 1 --http " + monitoring + " --peers 1=" + address + " --data-dir " + folder + "/data" + certificate("store"))
	page := start("serve --listen 127.0.0.1:0 --attach " + address + certificate("admin") + " --https-cert " + folder + "/page.pem --https-key " + folder + "/page.key")

	problem := func(name string, days int) string {
		return fmt.Sprintf("the certificate in %s/%s.pem expires in %d day", folder, name, days)
	}
	for _, c := range []struct {
		args string
		want []string // in this order
	}{
		{"ctl put a 1", nil}, // waits for a leader
		{"ctl status", []string{"REGION", "\n" + problem("admin", 4), "\nS1: " + problem("store", 19)}},
		{"ctl health", []string{"S1: " + problem("store", 19)}},
	} {
		code, stdout, stderr := runProgram(t, strings.Fields(c.args+" --endpoints "+address+certificate("admin"))...)
		rest, found := stdout, true
		for _, want := range c.want {
			if found {
				_, rest, found = strings.Cut(rest, want)
			}
		}
		if code != cli.ExitFine || !found || stderr != "" {
			t.Errorf("%s: code %d, %s%s\nwant %q", c.args, code, stderr, stdout, c.want)
		}
	}
	browser := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	for _, c := range []struct {
		url        string
		log        *clitest.Output
		role, name string
		days       int
	}{
		{"http://" + monitoring + "/", &store.Stderr, "store", "store", 19}, {page.URL, &page.Stderr, "page", "page", 1}, {page.URL, &page.Stderr, "client", "admin", 4},
	} {
		logged := c.log.String()
		if n := strings.Count(logged, problem(c.name, c.days)); n != 1 {
			t.Errorf("%s: the log has the warning %d times:\n%s", c.role, n, logged)
		}
		response, err := browser.Get(c.url + "metrics")
		if err != nil {
			t.Fatal(err)
		}
		metrics, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if want := fmt.Sprintf("\nraftplay_certificate_expiry_timestamp_seconds{file=%q,role=%q} ", folder+"/"+c.name+".pem", c.role); err != nil || !strings.Contains(string(metrics), want) {
			t.Errorf("%s: the metrics lack %s: %v", c.role, want, err)
		}
	}
}
