package room

import (
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
)

const (
	// codeLetters has no letters that look or sound like others.
	codeLetters = "ACDEFHJKMNPRTUWXY"
	codeLength  = 5
)

// Limits bound what devices can make the server store and do. They count devices and not addresses, because a school may share one.
type Limits struct {
	RoomsMax, DevicesMax int
	// ConnectionsPerDeviceMax allows for a tab that was duplicated, and for a connection whose end has not been noticed yet.
	ConnectionsPerDeviceMax int
	// TeacherAwayMax is how long a room waits for its teacher.
	TeacherAwayMax time.Duration
	// WrongCodeDelay is how long a connection waits for the response to a wrong code.
	WrongCodeDelay time.Duration
	// WriteTimeout is how long a device may take to receive a message.
	WriteTimeout time.Duration
	// ServerSilentMax is how long the devices of another server still count if that is not heard.
	ServerSilentMax time.Duration
	// FileBytesMax bounds a file that a teacher shows.
	FileBytesMax int
}

// Config is the same for all rooms of a server.
type Config struct {
	Limits Limits
	// Addresses are those at which devices can reach the page.
	Addresses []string
	// NewHandler serves the sessions of a cluster. It may be nil.
	NewHandler func(gateway.Opener, *auth.Tokens) (clusters.LiveHandler, error)
	// Gateway shows the server's live cluster to those whose token has a Role. Role is nil if there is no such cluster.
	Gateway gateway.Opener
	Role    func(token string) auth.Role
	// Servers is nil unless other servers share the rooms.
	Servers Servers
}

// Registry finds the rooms of a server by their codes.
type Registry struct {
	cfg Config

	// mu is only held to look up, add or forget a room. Nothing waits for another lock meanwhile.
	mu     sync.Mutex
	rooms  map[string]*Room
	closed bool
}

// NewRegistry returns a registry without rooms.
func NewRegistry(cfg Config) *Registry { return &Registry{cfg: cfg, rooms: map[string]*Room{}} }

// Find returns a room, or nil. The room may end at any time.
func (g *Registry) Find(code string) *Room {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.rooms[code]
}

// Codes returns those of all rooms.
func (g *Registry) Codes() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.rooms))
}

// Open makes p the teacher of a room. With the code and secret of a room that this server does not
// know, because it was restarted, the room continues from the page's copy. kept is nil for a page
// that keeps no copy.
func (g *Registry) Open(p *Page, code, secret string, kept Copy) error {
	for {
		r, err := g.findOrOpen(code, secret)
		if err != nil {
			return err
		}
		// If the room has ended meanwhile, the registry has forgotten it.
		if err := r.admitTeacher(p, kept); err != clusters.ErrEnded {
			return err
		}
	}
}

func (g *Registry) findOrOpen(code, secret string) (*Room, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch r := g.rooms[code]; {
	case g.closed:
		return nil, clusters.ErrEnded
	case r.HasSecret(secret):
		return r, nil
	case r != nil:
		return nil, ErrNotYourRoom
	case len(g.rooms) >= g.cfg.Limits.RoomsMax:
		return nil, errManyRooms
	}
	if len(code) != codeLength || strings.Trim(code, codeLetters) != "" || len(secret) < len(rand.Text()) {
		code, secret = g.newCode(), rand.Text()
	}
	r := g.add(code, secret)
	r.isOpening = true // Nobody else can find the room yet.
	return r, nil
}

func (r *Room) admitTeacher(p *Page, kept Copy) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.ended:
		return clusters.ErrEnded
	case len(r.teachers) >= r.of.cfg.Limits.ConnectionsPerDeviceMax:
		return errManyTabs
	}
	r.restore(kept)
	r.isOpening = false
	if kept != nil {
		p.copied = &copyProgress{polls: map[string]uint64{}}
	}
	p.Room, r.teachers = r, append(r.teachers, p)
	r.teachersChanged()
	p.HasNews.Notify()
	return nil
}

// findOrAdd is for a room that another server has. It returns nil if the registry is closed.
func (g *Registry) findOrAdd(code, secret string) *Room {
	g.mu.Lock()
	defer g.mu.Unlock()
	if r := g.rooms[code]; r != nil || g.closed {
		return r
	}
	return g.add(code, secret)
}

func (g *Registry) newCode() string {
	for {
		random := make([]byte, codeLength)
		_, _ = rand.Read(random) // It never fails.
		for i, b := range random {
			random[i] = codeLetters[int(b)%len(codeLetters)]
		}
		if g.rooms[string(random)] == nil {
			return string(random)
		}
	}
}

func (g *Registry) add(code, secret string) *Room {
	r := &Room{of: g, code: code, secret: secret, devices: map[string]*device{}, single: map[string]bool{}, polls: map[string]*poll{}}
	if g.cfg.Servers != nil {
		r.shared = newSharedRoom(g.cfg.Servers, r.now())
	}
	r.Clusters = clusters.New(clusters.Config{
		Code: code, Secret: secret, DevicesMax: g.cfg.Limits.DevicesMax, NewHandler: g.cfg.NewHandler,
		Show: func(state *clusters.State) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.set(partClusters, encode(state))
		},
	})
	g.rooms[code] = r
	return r
}

// forget is called once for each room, when it ends.
func (g *Registry) forget(r *Room) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.rooms, r.code)
}

// Close ends all rooms without a reason, and waits for their clusters.
func (g *Registry) Close() {
	g.mu.Lock()
	g.closed = true
	rooms := slices.Collect(maps.Values(g.rooms))
	g.mu.Unlock()
	for _, r := range rooms {
		r.mu.Lock()
		r.end(nil)
		r.mu.Unlock()
	}
	for _, r := range rooms {
		r.Clusters.Wait()
	}
}
