package cert

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

func TestAnUnusableCertificateIsNotCreated(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	if code, _, stderr := program.Run(t, "cert", "authority", folder); code != cli.ExitFine {
		t.Fatal(stderr)
	}
	for _, host := range []string{"10.0.0.1:7000", "https://store1", "a b", "größe.example", `""`, "[::1]:7000", "[::1"} {
		code, _, stderr := program.Run(t, "cert", "issue", folder, "store1", "--host", host)
		if code != cli.ExitUsage || !strings.Contains(stderr, "--host") {
			t.Errorf("%s: code %d, %s", host, code, stderr)
		}
		clitest.CheckOneSentence(t, host, stderr)
	}
	for _, host := range []string{"10.0.0.1", "::1", "store1.example", "store_1", "*.store.example"} {
		name := strings.Map(func(r rune) rune {
			if strings.ContainsRune(".:_*", r) {
				return '-'
			}
			return r
		}, "of"+host)
		if code, _, stderr := program.Run(t, "cert", "issue", folder, name, "--host", host); code != cli.ExitFine {
			t.Errorf("%s: code %d, %s", host, code, stderr)
		}
	}
}

func TestTheNameOfTheFolderStaysText(t *testing.T) {
	code, stdout, stderr := program.Run(t, "cert", "authority", filepath.Join(t.TempDir(), "a\u202eb"))
	if code != cli.ExitFine || strings.Count(stdout, `a\u202eb`) != 2 {
		t.Errorf("code %d, %q, %s", code, stdout, stderr)
	}
}

func TestTheKeyIsRemovedIfItsCertificateCannotBeWritten(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	if code, _, stderr := program.Run(t, "cert", "authority", folder); code != cli.ExitFine {
		t.Fatal(stderr)
	}
	if err := os.WriteFile(filepath.Join(folder, "admin.pem"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, _ := program.Run(t, "cert", "issue", folder, "admin"); code != cli.ExitUsage {
		t.Errorf("code %d", code)
	}
	if _, err := os.Stat(filepath.Join(folder, "admin.key")); err == nil {
		t.Error("a key was left that belongs to nothing")
	}
}

func TestACertificateExpiresNoLaterThanItsAuthority(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "secrets")
	_, authority, _ := program.Run(t, "cert", "authority", folder)
	_, issued, _ := program.Run(t, "cert", "issue", folder, "admin", "--days", "3650")
	until := func(text string) string { return text[strings.LastIndex(text, " "):] }
	if authority == "" || issued == "" || until(authority) != until(issued) {
		t.Errorf("%s%s", authority, issued)
	}
	certificate, _, err := readAuthority(folder)
	if err != nil {
		t.Fatal(err)
	}
	template := newTemplate("late", 3650)
	template.NotAfter = certificate.NotAfter.AddDate(1, 0, 0)
	if err := limitValidity(template, certificate); err != nil || !template.NotAfter.Equal(certificate.NotAfter) {
		t.Errorf("it outlives its authority: %v, %v", template.NotAfter, err)
	}
	template.NotBefore = certificate.NotAfter.AddDate(0, 0, 1)
	if err := limitValidity(template, certificate); err == nil {
		t.Error("an authority that has expired signs")
	}
}

func TestAHostMayBeWrittenAsInAnAddress(t *testing.T) {
	for typed, host := range map[string]string{
		"[::1]": "::1", "[fe80::1%eth0]": "fe80::1", "::1%lo": "::1", "[::1],[::2]": "::2", "store1.example.": "store1.example",
	} {
		folder := t.TempDir()
		program.Run(t, "cert", "authority", folder)
		_, _, stderr := program.Run(t, "cert", "issue", folder, "store", "--host", typed)
		pair, err := tls.LoadX509KeyPair(filepath.Join(folder, "store.pem"), filepath.Join(folder, "store.key"))
		if err == nil {
			err = pair.Leaf.VerifyHostname(host)
		}
		if err != nil {
			t.Errorf("%s: %v %s", typed, err, stderr)
		}
	}
}
