package web

import (
	"fmt"
	"testing"
	"time"
)

func TestEachAddressHasItsOwnRateLimit(t *testing.T) {
	start := time.Unix(1000, 0)
	l := newAddressLimiter(0.5, 3)
	for n := range 3 {
		if !l.allow(start, "a") {
			t.Fatalf("the burst ended after %d", n)
		}
	}
	if l.allow(start, "a") || !l.allow(start, "b") {
		t.Error("the addresses do not count for themselves")
	}
	if l.allow(start.Add(1900*time.Millisecond), "a") || !l.allow(start.Add(2100*time.Millisecond), "a") {
		t.Error("one does not come every two seconds")
	}
	for n := range 4 {
		if got := l.allow(start.Add(time.Hour), "a"); got != (n < 3) {
			t.Errorf("after an hour, number %d is %v: a bucket holds its burst, and no more", n, got)
		}
	}
	if l.allow(start, "a") {
		t.Error("time that runs back fills the bucket")
	}
}

func TestTheLeastRecentlyUsedAddressIsForgotten(t *testing.T) {
	start := time.Unix(1000, 0)
	l := newAddressLimiter(1, 1)
	for n := range addressesMax + 10 {
		l.allow(start.Add(time.Duration(n)*time.Microsecond), fmt.Sprint(n))
	}
	if len(l.addresses) != addressesMax {
		t.Errorf("%d addresses are remembered", len(l.addresses))
	}
	if _, known := l.addresses["9"]; known {
		t.Error("one that was longest quiet is remembered")
	}
	if _, known := l.addresses["10"]; !known {
		t.Error("one that was not longest quiet is forgotten")
	}
}

func TestAddressesOfOneSubscriberShareALimit(t *testing.T) {
	for remote, key := range map[string]string{
		"192.0.2.1:5000":              "192.0.2.1",
		"[::ffff:192.0.2.1]:5000":     "192.0.2.1",
		"[2001:db8:1:2:3:4:5:6]:5000": "2001:db8:1:2::/64",
		"[2001:db8:1:2:ffff::1]:6000": "2001:db8:1:2::/64",
		"[2001:db8:1:3::1]:6000":      "2001:db8:1:3::/64",
		"[fe80::1%eth0]:6000":         "fe80::/64",
		"[::1]:6000":                  "::1",
		"127.0.0.1:1":                 "127.0.0.1",
		"@":                           "@", // a socket without an address
	} {
		if got := addressKey(remote); got != key {
			t.Errorf("%s counts as %s, want %s", remote, got, key)
		}
	}
}
