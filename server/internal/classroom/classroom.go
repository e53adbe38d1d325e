// Package classroom relays what a teacher's page shows to the pages of a class, and collects their votes. Rooms are only in memory.
// After a restart, the teacher's page restores its room (room/copy.go).
//
// This package has the network: the websockets of pages (connection.go) and of stores (stores.go), and files. The rest is in three
// packages, each of which only imports those below it:
//
//	share     several servers share their classes, over NATS
//	room      a class: what is shown, its devices, and its votes. How a vote is counted is in room/votes.go.
//	clusters  live clusters whose stores run on the devices of a class
//
// # Locks
//
// Each class has locks of its own, so a busy class delays no other. They are taken in this order: that of the room.Room, that of its
// clusters.Set, that of a clusters.Link. Nobody holds those of two classes.
//
// Three locks concern all classes: those of Rooms, room.Registry and share.Servers. They are held to read or change a map, and never
// while waiting for another lock. So the holder of a class's lock may take them.
//
// # Memory
//
// A room has at most 160 KB of state, and each connected device takes less than 100 KB, most of which is the kernel's buffer for its socket.
// Devices that need the same message share it. So a full room takes less than 100 MB, and up to 30 MB for its votes.
// Its file is on the disk.
//
// A device that runs a store takes about 150 KB more, and up to 256 KB for frames that it does not read.
package classroom

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
	"raftplay/server/internal/classroom/share"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/view/gateway"
)

// Limits bound what devices can make the server store and do.
type Limits = room.Limits

// ServerCluster is the live cluster that this server shows to those who have one of the tokens.
type ServerCluster struct {
	Gateway gateway.Opener
	Tokens  *auth.Tokens
}

// LiveHandler serves the sessions of one cluster at any path.
type LiveHandler interface {
	http.Handler
	Close(context.Context) error
}

// DefaultLimits are for one server.
var DefaultLimits = Limits{
	RoomsMax: 64, DevicesMax: 1000, ConnectionsPerDeviceMax: 4,
	TeacherAwayMax: 10 * time.Minute, WrongCodeDelay: time.Second, WriteTimeout: 10 * time.Second,
	ServerSilentMax: 4 * time.Second, FileBytesMax: 32 << 20,
}

// Rooms holds all rooms of a server. It is an http.Handler for their websockets. Its fields must be set before Share and the first request.
type Rooms struct {
	// NewLiveHandler serves the sessions of a class's cluster to those who have a token. Without it, classes have no clusters.
	NewLiveHandler func(gateway.Opener, *auth.Tokens) (LiveHandler, error)
	// ServerCluster is what classes can watch if their teachers may. It may be nil.
	ServerCluster *ServerCluster

	limits Limits
	// registry is made by its first call, from the fields above.
	registry func() *room.Registry
	servers  *share.Servers // nil unless other servers share the rooms

	mu sync.Mutex
	// ctx ends at Close, and with it the connections of all pages. running counts the websockets, and does not grow afterwards.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// New returns a server without rooms. addresses are those at which devices can reach the page, the most likely one first.
func New(addresses []string, limits Limits) *Rooms {
	s := &Rooms{limits: limits}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.registry = sync.OnceValue(func() *room.Registry {
		cfg := room.Config{Limits: room.Limits(limits), Addresses: addresses}
		if s.NewLiveHandler != nil {
			cfg.NewHandler = func(g gateway.Opener, t *auth.Tokens) (clusters.LiveHandler, error) { return s.NewLiveHandler(g, t) }
		}
		if s.ServerCluster != nil {
			cfg.Gateway, cfg.Role = s.ServerCluster.Gateway, s.ServerCluster.Tokens.Role
		}
		if s.servers != nil {
			cfg.Servers = s.servers
		}
		return room.NewRegistry(cfg)
	})
	return s
}

// Share shares the rooms with all servers that use the same NATS, whose URLs are separated by commas. It must be called before there are any
// rooms. NATS may be away, at first or later: until it is back, each server goes on alone.
func (s *Rooms) Share(urls string, log *slog.Logger) error {
	s.servers = share.New(s.limits, log)
	return s.servers.Connect(urls, s.registry())
}

const (
	storePath = "/api/classroom/store"
	// These are followed by the code of a class. livePath then has the ID of a cluster, and filePath that of a file.
	livePath  = "/api/classroom/live/"
	filePath  = "/api/classroom/file/"
	votesPath = "/api/classroom/votes/"
)

// ServeHTTP upgrades a request to a websocket and serves the page until the connection ends. The caller has checked the origin. Other
// requests get the number of rooms, by which the page knows that there can be any.
func (s *Rooms) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if name, is := strings.CutPrefix(r.URL.Path, livePath); is {
		s.serveLive(w, r, name)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	if name, is := strings.CutPrefix(r.URL.Path, filePath); is {
		s.serveFile(w, r, name, token)
	} else if code, is := strings.CutPrefix(r.URL.Path, votesPath); is {
		s.serveVotes(w, code, token)
	} else if !websocket.IsWebSocketUpgrade(r) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]int{"rooms": len(s.registry().Codes())}) // An error only means that the client is gone.
	} else if r.URL.Path == storePath {
		s.serveSocket(w, r, websocket.BinaryMessage, storeUnansweredPingsMax, s.serveStore)
	} else {
		s.serveSocket(w, r, websocket.TextMessage, unansweredPingsMax, s.servePage)
	}
}

// serveLive takes a name such as ABCDE/17: the code of a class, and the ID of its cluster.
func (s *Rooms) serveLive(w http.ResponseWriter, r *http.Request, name string) {
	code, id, _ := strings.Cut(name, "/")
	if of := s.registry().Find(code); of != nil {
		if live := of.LiveHandler(id); live != nil {
			live.ServeHTTP(w, r)
			return
		}
	}
	http.Error(w, "There is no such cluster any more.", http.StatusNotFound)
}

// Close ends all connections. Rooms continue if their teachers' pages find the server again.
func (s *Rooms) Close() {
	if s.servers != nil {
		s.servers.Close()
	}
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.registry().Close()
	s.running.Wait()
}
