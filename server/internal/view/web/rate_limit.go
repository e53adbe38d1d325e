package web

import (
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// newLimiter returns a token bucket that is full at first, holds burst tokens, and gains perSecond of them a second.
func newLimiter(perSecond, burst int) *rate.Limiter {
	return rate.NewLimiter(rate.Limit(perSecond), burst)
}

// addressesMax bounds the addresses that one addressLimiter remembers. The one that was used least recently is forgotten first.
const addressesMax = 4096

// addressLimiter limits a rate for each address. It is safe for concurrent use.
type addressLimiter struct {
	perSecond rate.Limit
	burst     int

	mu        sync.Mutex
	addresses map[string]*addressLimit
}

type addressLimit struct {
	*rate.Limiter
	usedAt time.Time
}

func newAddressLimiter(perSecond rate.Limit, burst int) *addressLimiter {
	return &addressLimiter{perSecond: perSecond, burst: burst, addresses: map[string]*addressLimit{}}
}

// allow takes one of the address's tokens and reports whether there was one.
func (l *addressLimiter) allow(now time.Time, address string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.addresses[address]
	if a == nil {
		l.makeRoom()
		a = &addressLimit{Limiter: rate.NewLimiter(l.perSecond, l.burst)}
		l.addresses[address] = a
	}
	a.usedAt = now
	return a.AllowN(now, 1)
}

func (l *addressLimiter) makeRoom() {
	if len(l.addresses) < addressesMax {
		return
	}
	oldest := ""
	for address, a := range l.addresses {
		if oldest == "" || a.usedAt.Before(l.addresses[oldest].usedAt) {
			oldest = address
		}
	}
	delete(l.addresses, oldest)
}

// addressKey is the key of limits by address: the host of host:port, or the /64 of an IPv6 address, since that is the least that
// a provider assigns to one subscriber.
func addressKey(remote string) string {
	host, _, err := net.SplitHostPort(remote)
	if err != nil {
		host = remote
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return host
	}
	if ip = ip.Unmap().WithZone(""); ip.Is6() && !ip.IsLoopback() {
		prefix, _ := ip.Prefix(64) // 64 is within the bounds of IPv6
		return prefix.String()
	}
	return ip.String()
}
