package transport

import (
	"bytes"
	"crypto/x509"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// watched is what an operator sees of a program's certificates.
type watched struct {
	*testing.T
	tls      *TLS
	log      bytes.Buffer
	registry *prometheus.Registry
}

// watch must be called in a bubble of synctest, whose time begins on 2000-01-01.
func watch(t *testing.T, loaded *TLS, err error) *watched {
	t.Helper()
	must(t, err)
	w := &watched{T: t, tls: loaded, registry: prometheus.NewPedanticRegistry()}
	w.tls.checkEvery = time.Hour
	t.Cleanup(w.tls.Watch("store", slog.New(slog.NewTextHandler(&w.log, nil)), w.registry))
	return w
}

// expect waits until the certificates have been checked several times, and compares the new log lines, in which DIR stands for dir, and the problems.
func (w *watched) expect(when, dir string, logged, problems []string) {
	w.Helper()
	time.Sleep(3 * time.Hour)
	synctest.Wait()
	var messages []string
	for line := range strings.Lines(w.log.String()) {
		_, message, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " level=")
		messages = append(messages, strings.NewReplacer(`msg="`, "", dir, "DIR", `\"`, "'").Replace(strings.TrimSuffix(message, `"`)))
	}
	w.log.Reset()
	if !slices.Equal(messages, logged) {
		w.Errorf("%s: the log has\n%s\nwant\n%s", when, strings.Join(messages, "\n"), strings.Join(logged, "\n"))
	}
	got := strings.NewReplacer(dir, "DIR", `"`, "'").Replace(strings.Join(w.tls.Problems(), "\n"))
	if want := strings.Join(problems, "\n"); got != want {
		w.Errorf("%s: the problems are\n%s\nwant\n%s", when, got, want)
	}
}

// metric returns the value of a metric of a file.
func (w *watched) metric(name, file string) float64 {
	w.Helper()
	families, err := w.registry.Gather()
	must(w, err)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if labels := m.GetLabel(); family.GetName() == name && labels[0].GetValue() == file && labels[1].GetValue() == "store" {
				return m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
	}
	w.Fatalf("%s has no metric %s", file, name)
	return 0
}

func lasting(d time.Duration) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.NotAfter = time.Now().Add(d) }
}

func TestWarningsPrecedeTheExpiryOfACertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAuthority(t, "ours", 1000*day)
		files := a.sign("one", lasting(365*day))
		loaded, err := LoadTLS(files, 1)
		w := watch(t, loaded, err)
		for _, step := range []struct {
			pass        time.Duration
			log, status string // how the certificate is described
		}{
			{0, "", ""},
			{334 * day, "", ""},
			{day, "expires in 30 days, on", "expires in 29 days, on"},
			{10 * day, "", "expires in 19 days, on"},
			{13 * day, "expires in 7 days, on", "expires in 6 days, on"},
			{5 * day, "", "expires in 1 day, on"},
			{day, "", "expires in less than a day, on"},
			{day, "expired on", "expired on"},
			{day, "", "expired on"},
		} {
			time.Sleep(step.pass)
			var logged, problems []string
			if step.log != "" {
				logged = []string{"WARN the certificate in DIR/one.pem " + step.log + " 2000-12-31: renew it"}
			}
			if step.status != "" {
				problems = []string{"the certificate in DIR/one.pem " + step.status + " 2000-12-31: renew it"}
			}
			w.expect(time.Now().Format(time.DateOnly), a.dir, logged, problems)
			if got := w.metric("raftplay_certificate_expiry_timestamp_seconds", files.Cert); got != float64(time.Date(2000, 12, 31, 0, 0, 0, 0, time.UTC).Unix()) {
				t.Errorf("it expires at %v", got)
			}
		}
		a.sign("one", lasting(365*day))
		w.expect("renewed", a.dir, []string{"INFO the new content of DIR/one.pem is in use, and valid until 2002-01-02"}, nil)
	})
}

func TestNoWarningAboutAShortLivedCertificateThatIsRenewedInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAuthority(t, "ours", 1000*day)
		loaded, err := LoadTLS(a.sign("one", lasting(10*day)), 1)
		w := watch(t, loaded, err)
		time.Sleep(7 * day)
		w.expect("after 7 days", a.dir, nil, nil)
		a.sign("one", lasting(10*day))
		w.expect("renewed", a.dir, []string{"INFO the new content of DIR/one.pem is in use, and valid until 2000-01-18"}, nil)
		const problem = "the certificate in DIR/one.pem expires in 2 days, on 2000-01-18: renew it"
		time.Sleep(8 * day)
		w.expect("eight tenths later", a.dir, []string{"WARN " + problem}, []string{strings.Replace(problem, "2 days", "1 day", 1)})
		time.Sleep(day)
		w.expect("nine tenths later", a.dir, []string{"WARN " + strings.Replace(problem, "2 days", "1 day", 1)},
			[]string{strings.Replace(problem, "2 days", "less than a day", 1)})
	})
}

func TestAnInvalidRenewalIsReportedAndTheCertificateStaysInUse(t *testing.T) {
	for name, c := range map[string]struct {
		renew func(a *authority, files TLSFiles) error
		want  string
	}{
		"damaged": {func(_ *authority, files TLSFiles) error {
			return os.WriteFile(files.Cert, []byte("half a certif"), 0o600)
		},
			"DIR/one.pem and DIR/one.key are not a certificate and its key: tls: failed to find any PEM data in certificate input"},
		"removed": {func(_ *authority, files TLSFiles) error { return os.Remove(files.Key) },
			"the certificate's key cannot be read: stat DIR/one.key: no such file or directory"},
		"with the key of another certificate": {func(a *authority, files TLSFiles) error { return os.Rename(a.sign("other", nil).Key, files.Key) },
			"DIR/one.pem and DIR/one.key are not a certificate and its key: tls: private key does not match public key"},
		"expired": {func(a *authority, _ TLSFiles) error { a.sign("one", lasting(-time.Minute)); return nil },
			"the certificate in DIR/one.pem was valid until 1999-12-31 23:59:00"},
		"of another store": {func(a *authority, _ TLSFiles) error {
			a.sign("one", func(c *x509.Certificate) { lasting(365 * day)(c); c.URIs = []*url.URL{StoreURI(2)} })
			return nil
		}, "DIR/one.pem: the certificate belongs to raftplay://store/2, not to S1"},
		"of a client": {func(a *authority, _ TLSFiles) error {
			a.sign("one", func(c *x509.Certificate) {
				lasting(365 * day)(c)
				c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
			})
			return nil
		}, "DIR/one.pem: the certificate belongs to a client, not to a store"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAuthority(t, "ours", 1000*day)
				files := a.sign("one", lasting(365*day))
				loaded, err := LoadTLS(files, 1)
				w := watch(t, loaded, err)
				used := func() *x509.Certificate {
					certificate, err := loaded.Server().GetCertificate(nil)
					must(t, err)
					return certificate.Leaf
				}
				first := used()
				must(t, c.renew(a, files))
				problem := c.want + "; the previous certificate stays in use"
				w.expect("invalid", a.dir, []string{"WARN " + problem}, []string{problem})
				if !used().Equal(first) || w.metric("raftplay_certificate_reload_failures_total", files.Cert) != 1 {
					t.Errorf("another certificate is in use, or %v failures are counted", w.metric("raftplay_certificate_reload_failures_total", files.Cert))
				}
				a.sign("one", lasting(366*day))
				w.expect("valid", a.dir, []string{"INFO the new content of DIR/one.pem is in use, and valid until 2001-01-01"}, nil)
				if used().Equal(first) || w.metric("raftplay_certificate_reload_failures_total", files.Cert) != 1 {
					t.Error("the valid renewal is not in use, or counts as a failure")
				}
			})
		})
	}
}

func TestARenewalIsUsedOnceItsTimeHasCome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAuthority(t, "ours", 1000*day)
		loaded, err := LoadTLS(a.sign("one", lasting(60*day)), 1)
		w := watch(t, loaded, err)
		a.sign("one", func(c *x509.Certificate) { c.NotBefore, c.NotAfter = time.Now().Add(day), time.Now().Add(100*day) })
		early := "the certificate in DIR/one.pem is valid from 2000-01-02 00:00:00 on; the previous certificate stays in use"
		w.expect("too early", a.dir, []string{"WARN " + early}, []string{early})
		time.Sleep(day)
		w.expect("a day later", a.dir, []string{"INFO the new content of DIR/one.pem is in use, and valid until 2000-04-10"}, nil)
	})
}

// The store's own certificate outlives the authorities here.
func TestWarningsPrecedeTheExpiryOfAnAuthority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := newAuthority(t, "old", 365*day)
		time.Sleep(345 * day)
		next := newAuthority(t, "next", 1000*day)
		files := next.sign("one", lasting(365*day))
		files.CA = filepath.Join(old.dir, "ca.pem")
		loaded, err := LoadTLS(files, 1)
		w := watch(t, loaded, err)
		alone := "the authority 'old' in DIR/ca.pem expires in 19 days, on 2000-12-31: add a new one to the file, and renew all certificates"
		w.expect("a single one", old.dir, []string{"WARN " + strings.Replace(alone, "19", "20", 1)}, []string{alone})

		both, err := os.ReadFile(files.CA)
		must(t, err)
		added, err := os.ReadFile(filepath.Join(next.dir, "ca.pem"))
		must(t, err)
		must(t, os.WriteFile(files.CA, append(both, added...), 0o600))
		w.expect("one of two", old.dir, nil, []string{
			"the authority 'old' in DIR/ca.pem expires in 19 days, on 2000-12-31: renew the certificates that it has signed, and remove it"})
		client, err := LoadClientTLS(TLSFiles{CA: files.CA})
		if must(t, err); client.Problems() != nil {
			t.Errorf("a client that trusts both warns: %v", client.Problems())
		}

		must(t, os.WriteFile(files.CA, nil, 0o600))
		w.expect("an empty file", old.dir, []string{"WARN DIR/ca.pem holds no certificate of an authority; the previous authorities stay trusted"}, []string{
			"DIR/ca.pem holds no certificate of an authority; the previous authorities stay trusted",
			"the authority 'old' in DIR/ca.pem expires in 19 days, on 2000-12-31: renew the certificates that it has signed, and remove it"})
		must(t, os.WriteFile(files.CA, added, 0o600))
		w.expect("only the new one", old.dir, []string{"INFO the new content of DIR/ca.pem is in use, and valid until 2003-09-07"}, nil)
	})
}

// The page's certificate usually has an intermediate authority in the same file, and no authorities to trust.
func TestAnIntermediateAuthorityThatExpiresFirstCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAuthority(t, "intermediate", 365*day)
		time.Sleep(360 * day)
		files := a.sign("page", lasting(90*day))
		chain, err := os.ReadFile(files.Cert)
		must(t, err)
		issuer, err := os.ReadFile(files.CA)
		must(t, err)
		must(t, os.WriteFile(files.Cert, append(chain, issuer...), 0o600))
		loaded, err := LoadTLS(TLSFiles{Cert: files.Cert, Key: files.Key}, 0)
		w := watch(t, loaded, err)
		problem := "the certificate in DIR/page.pem expires in 5 days, on 2000-12-31: renew it"
		w.expect("at first", a.dir, []string{"WARN " + problem}, []string{strings.Replace(problem, "5", "4", 1)})
	})
}
