package dialer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"
)

// lookupTimeout allows for several name servers that are down, each of which costs 5 s.
const lookupTimeout = time.Minute

// names resolves the host names of this process.
var names = &resolver{
	lookUp: func(ctx context.Context, host string) ([]string, error) {
		return net.DefaultResolver.LookupHost(ctx, host)
	},
	hosts: map[string]*knownHost{},
}

// resolver looks a name up for every connection, because stores move. A lookup may take longer than an attempt to connect does, so it
// goes on without its caller, and while the DNS is slow or down, the last answer is used.
type resolver struct {
	lookUp func(ctx context.Context, host string) ([]string, error)

	mu    sync.Mutex
	hosts map[string]*knownHost
}

type knownHost struct {
	ips     []string      // of the last answer
	err     error         // of the last lookup
	pending chan struct{} // closed when the current lookup ends; nil if there is none
}

func (r *resolver) resolve(ctx context.Context, name string) ([]string, error) {
	if _, err := netip.ParseAddr(name); err == nil {
		return []string{name}, nil
	}
	r.mu.Lock()
	h := r.hosts[name]
	if h == nil {
		h = &knownHost{}
		r.hosts[name] = h
	}
	if h.pending == nil {
		h.pending = make(chan struct{})
		go r.refresh(name, h)
	}
	var slow <-chan time.Time
	if len(h.ips) > 0 {
		slow = time.After(headStart)
	}
	pending := h.pending
	r.mu.Unlock()
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("lookup %s: %w", name, ctx.Err())
	case <-pending:
	case <-slow:
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(h.ips) == 0 {
		return nil, h.err
	}
	return h.ips, nil
}

func (r *resolver) refresh(name string, h *knownHost) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	ips, err := r.lookUp(ctx, name)
	r.mu.Lock()
	defer r.mu.Unlock()
	if failure, is := errors.AsType[*net.DNSError](err); err == nil || is && failure.IsNotFound {
		h.ips = ips
	}
	close(h.pending)
	h.err, h.pending = err, nil
}

// isPending reports whether a name has no address because its lookup has not ended.
func (r *resolver) isPending(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.hosts[name]
	return h != nil && h.pending != nil && len(h.ips) == 0 && h.err == nil
}
