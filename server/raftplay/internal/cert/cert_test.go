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
)

func TestAnUnusableCertificateIsNotCreated(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	if code, _, stderr := runProgram(t, "cert", "authority", folder); code != exitFine {
		t.Fatal(stderr)
	}
	for _, host := range []string{"10.0.0.1:7000", "https://store1", "a b", "größe.example", `""`, "[::1]"} {
		code, _, stderr := runProgram(t, "cert", "issue", folder, "store1", "--host", host)
		if code != exitUsage || !strings.Contains(stderr, "--host") {
			t.Errorf("%s: code %d, %s", host, code, stderr)
		}
		checkOneSentence(t, host, stderr)
	}
	for _, host := range []string{"10.0.0.1", "::1", "store1.example", "store_1", "*.store.example"} {
		name := strings.Map(func(r rune) rune {
			if strings.ContainsRune(".:_*", r) {
				return '-'
			}
			return r
		}, "of"+host)
		if code, _, stderr := runProgram(t, "cert", "issue", folder, name, "--host", host); code != exitFine {
			t.Errorf("%s: code %d, %s", host, code, stderr)
		}
	}
}

func TestTheKeyIsRemovedIfItsCertificateCannotBeWritten(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	if code, _, stderr := runProgram(t, "cert", "authority", folder); code != exitFine {
		t.Fatal(stderr)
	}
	if err := os.WriteFile(filepath.Join(folder, "admin.pem"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, _ := runProgram(t, "cert", "issue", folder, "admin"); code != exitUsage {
		t.Errorf("code %d", code)
	}
	if _, err := os.Stat(filepath.Join(folder, "admin.key")); err == nil {
		t.Error("a key was left that belongs to nothing")
	}
}

func TestACertificateExpiresNoLaterThanItsAuthority(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	_, authority, _ := runProgram(t, "cert", "authority", folder)
	_, issued, _ := runProgram(t, "cert", "issue", folder, "admin", "--days", "3650")
	until := func(text string) string { return text[strings.LastIndex(text, " "):] }
	if authority == "" || issued == "" || until(authority) != until(issued) {
		t.Errorf("%s%s", authority, issued)
	}
	certificate, _, err := readAuthority(folder)
	if err != nil {
		t.Fatal(err)
	}
	template, err := newTemplate("late", 3650)
	if err != nil {
		t.Fatal(err)
	}
	template.NotAfter = certificate.NotAfter.AddDate(1, 0, 0)
	if err := limitValidity(template, certificate); err != nil || !template.NotAfter.Equal(certificate.NotAfter) {
		t.Errorf("it outlives its authority: %v, %v", template.NotAfter, err)
	}
	template.NotBefore = certificate.NotAfter.AddDate(0, 0, 1)
	if err := limitValidity(template, certificate); err == nil {
		t.Error("an authority that has expired signs")
	}
}

func TestAStoreRefusesTheCertificateOfAnotherStore(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	for _, args := range [][]string{
		{"cert", "authority", folder}, {"cert", "issue", folder, "store1", "--store", "1", "--host", "127.0.0.1"}, {"cert", "issue", folder, "admin"},
	} {
		if code, _, stderr := runProgram(t, args...); code != exitFine {
			t.Fatal(stderr)
		}
	}
	if code, _, stderr := runProgram(t, "cert", "issue", folder, "store2", "--store", "2"); code != exitUsage || !strings.Contains(stderr, "--host") {
		t.Errorf("without a host: code %d, %s", code, stderr)
	}
	for name, want := range map[string]string{
		"store1": "the certificate belongs to raftplay://store/1, not to S2", "admin": "the certificate belongs to a client, not to a store",
	} {
		file := filepath.Join(folder, name)
		code, _, stderr := runProgram(t, "store", "--id", "2", "--peers", "2=127.0.0.1:1", "--data-dir", t.TempDir(),
			"--tls-ca", filepath.Join(folder, "ca.pem"), "--tls-cert", file+".pem", "--tls-key", file+".key")
		if code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s", name, code, stderr)
		}
		checkOneSentence(t, name, stderr)
	}
}

func TestOperatorsAreWarnedBeforeAnyCertificateExpires(t *testing.T) {
	folder, address := t.TempDir(), freeAddress(t)
	host, _, _ := net.SplitHostPort(address)
	for _, args := range []string{
		"authority " + folder, "issue " + folder + " store --store 1 --host " + host + " --days 20",
		"issue " + folder + " admin --days 5", "issue " + folder + " page --host 127.0.0.1 --days 2",
	} {
		if code, _, stderr := runProgram(t, append([]string{"cert"}, strings.Fields(args)...)...); code != exitFine {
			t.Fatal(stderr)
		}
	}
	authority, key, err := readAuthority(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"store", "admin", "page"} { // as if they were issued a year ago
		file := filepath.Join(folder, name+".pem")
		der, err := readPEM(file, "CERTIFICATE")
		if err != nil {
			t.Fatal(err)
		}
		issued, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		issued.NotBefore = issued.NotBefore.AddDate(-1, 0, 0)
		der, err = x509.CreateCertificate(rand.Reader, issued, authority, issued.PublicKey, key)
		if err := errors.Join(err, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	// start runs a server until the end of the test.
	start := func(args string) (url, log string) {
		file, err := os.Create(filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		p := &Program{Stdout: io.Discard, Stderr: file, Site: onePage}
		t.Cleanup(func() {
			if err := errors.Join(p.Close(), file.Close()); err != nil {
				t.Error(err)
			}
		})
		if err := p.ParseFlags(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		if err := p.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		return p.server.URL(), file.Name()
	}
	certificate := func(name string) string {
		return fmt.Sprintf(" --tls-ca %[1]s/ca.pem --tls-cert %[1]s/%[2]s.pem --tls-key %[1]s/%[2]s.key", folder, name)
	}
	store, storeLog := start("store --id 1 --http 127.0.0.1:0 --peers 1=" + address + " --data-dir " + folder + "/data" + certificate("store"))
	page, pageLog := start("serve --listen 127.0.0.1:0 --attach " + address + certificate("admin") + " --https-cert " + folder + "/page.pem --https-key " + folder + "/page.key")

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
		if code != exitFine || !found || stderr != "" {
			t.Errorf("%s: code %d, %s%s\nwant %q", c.args, code, stderr, stdout, c.want)
		}
	}
	browser := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	for _, c := range []struct {
		url, log, role, name string
		days                 int
	}{
		{store, storeLog, "store", "store", 19}, {page, pageLog, "page", "page", 1}, {page, pageLog, "client", "admin", 4},
	} {
		logged, err := os.ReadFile(c.log)
		if n := strings.Count(string(logged), problem(c.name, c.days)); err != nil || n != 1 {
			t.Errorf("%s: the log has the warning %d times: %v\n%s", c.role, n, err, logged)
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
