package transport

import (
	"crypto/x509"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const day = 24 * time.Hour

// expiryWarnings returns the times before a certificate expires at which there is a warning. One that is renewed automatically may never live
// for 30 days, and is usually renewed when a third of its time is left.
func expiryWarnings(c *x509.Certificate) []time.Duration {
	lifetime := c.NotAfter.Sub(c.NotBefore)
	return []time.Duration{min(30*day, lifetime/4), min(7*day, lifetime/10), 0}
}

// tlsFile is what an operator should know about a file with certificates.
type tlsFile struct {
	path    string
	expires time.Time
	// warnings is how many of expiryWarnings are due. If any, expiry says in one sentence when it expires and what to do.
	warnings int
	expiry   string
	// invalid says in one sentence why the file cannot be used since it has changed, or is empty.
	invalid string
}

// newTLSFile describes a file by the certificate that matters, usually the one that expires first.
func newTLSFile(path, what string, c *x509.Certificate, advice string) tlsFile {
	f := tlsFile{path: path, expires: c.NotAfter}
	left := time.Until(f.expires)
	for _, before := range expiryWarnings(c) {
		if left <= before {
			f.warnings++
		}
	}
	when := fmt.Sprintf("expires in %d days,", left/day)
	switch {
	case f.warnings == 0:
		return f
	case left <= 0:
		when = "expired"
	case left < day:
		when = "expires in less than a day,"
	case left < 2*day:
		when = "expires in 1 day,"
	}
	f.expiry = fmt.Sprintf("%s in %s %s on %s: %s", what, path, when, f.expires.UTC().Format(time.DateOnly), advice)
	return f
}

func (t *TLS) describeFiles() (all []tlsFile) {
	if t == nil {
		return nil
	}
	if t.certificate != nil {
		certificate, err := t.certificate.Check()
		first := certificate.Leaf
		for _, der := range certificate.Certificate[1:] { // of intermediate authorities
			if issuer, err := x509.ParseCertificate(der); err == nil && issuer.NotAfter.Before(first.NotAfter) {
				first = issuer
			}
		}
		f := newTLSFile(t.files.Cert, "the certificate", first, "renew it")
		if err != nil {
			f.invalid = err.Error() + "; the previous certificate stays in use"
		}
		all = append(all, f)
	}
	if t.authorities != nil && t.files.CA != t.files.Cert {
		authorities, err := t.authorities.Check()
		byExpiry := slices.SortedFunc(slices.Values(authorities.all), func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		first, advice := byExpiry[0], "renew the certificates that it has signed, and remove it"
		if !t.serves { // The file may be a bundle, and its other authorities have nothing to do with the stores.
			first = byExpiry[len(byExpiry)-1]
		}
		if len(byExpiry) == 1 {
			advice = "add a new one to the file, and renew all certificates"
		}
		f := newTLSFile(t.files.CA, fmt.Sprintf("the authority %q", first.Subject.CommonName), first, advice)
		if err != nil {
			f.invalid = err.Error() + "; the previous authorities stay trusted"
		}
		all = append(all, f)
	}
	return all
}

// Problems returns what an operator should see to, each in one sentence: certificates that expire soon, and changed files that are invalid.
func (t *TLS) Problems() (all []string) {
	for _, f := range t.describeFiles() {
		for _, problem := range []string{f.invalid, f.expiry} {
			if problem != "" {
				all = append(all, problem)
			}
		}
	}
	return all
}

// Expiry returns when the program's own certificate expires, or an intermediate one before it. It is zero without a certificate.
func (t *TLS) Expiry() time.Time {
	if t == nil || t.certificate == nil {
		return time.Time{}
	}
	return t.describeFiles()[0].expires
}

// checkInterval is how often the files are checked if there are no new connections.
const checkInterval = 10 * time.Second

// Watch logs each problem once, and exports when certificates expire, until stop is called. role says what the certificates are for. The
// registerer may be nil.
func (t *TLS) Watch(role string, log *slog.Logger, registerer prometheus.Registerer) (stop func()) {
	if t == nil {
		return func() {}
	}
	labels := prometheus.Labels{"role": role}
	expiry := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "raftplay_certificate_expiry_timestamp_seconds", Help: "When the first certificate in a file expires, as a Unix time.", ConstLabels: labels,
	}, []string{"file"})
	failures := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "raftplay_certificate_reload_failures_total", Help: "How often a file with certificates has changed and was invalid.", ConstLabels: labels,
	}, []string{"file"})
	known := map[string]tlsFile{}
	check := func() {
		for _, f := range t.describeFiles() {
			last, seen := known[f.path]
			known[f.path] = f
			expiry.WithLabelValues(f.path).Set(float64(f.expires.Unix()))
			failed := failures.WithLabelValues(f.path)
			if f.invalid != "" && f.invalid != last.invalid {
				failed.Inc()
				log.Warn(f.invalid)
			}
			renewed := !f.expires.Equal(last.expires)
			if seen && renewed {
				log.Info(fmt.Sprintf("the new content of %s is in use, and valid until %s", f.path, f.expires.UTC().Format(time.DateOnly)))
			}
			if f.expiry != "" && (renewed || f.warnings != last.warnings) {
				log.Warn(f.expiry)
			}
		}
	}
	check()
	if registerer != nil {
		// This fails only if two stores of one process use the same files, and then their metrics are the same.
		_, _ = registerer.Register(expiry), registerer.Register(failures)
	}
	done := make(chan struct{})
	go func() {
		next := time.NewTicker(t.checkEvery)
		defer next.Stop()
		for {
			select {
			case <-next.C:
				check()
			case <-done:
				return
			}
		}
	}()
	return func() {
		close(done)
		if registerer != nil {
			registerer.Unregister(expiry)
			registerer.Unregister(failures)
		}
	}
}
