package room

import (
	"crypto/rand"

	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/live/auth"
)

// watching lets the class watch the server's live cluster, and do nothing else with it.
type watching struct {
	// ID is the last part of the address, as for the class's own clusters.
	ID    string `json:"id"`
	Token string `json:"token"`
	live  clusters.LiveHandler
}

// letWatch lets the class watch the server's live cluster if its teacher may do so with this token. Otherwise, and with nil, those who are
// watching are disconnected. The caller holds mu.
func (r *Room) letWatch(token *string) {
	cfg := &r.of.cfg
	may := token != nil && cfg.Role != nil && cfg.Role(*token) != auth.Nothing
	if may == (r.watching != nil) {
		return
	}
	if may {
		w := &watching{ID: rand.Text(), Token: rand.Text()}
		var err error
		if w.live, err = cfg.NewHandler(cfg.Gateway, auth.Fixed(w.Token, "")); err != nil {
			return // The class is told that it cannot watch.
		}
		r.watching = w
	} else {
		live := r.watching.live
		r.Clusters.Go(func() { clusters.CloseHandler(live) })
		r.watching = nil
	}
	r.informAll()
}

// LiveHandler returns the handler of a cluster that the class can watch: one of its own, or the server's. It returns nil if there is none.
func (r *Room) LiveHandler(id string) clusters.LiveHandler {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watching != nil && r.watching.ID == id {
		return r.watching.live
	}
	if c := r.Clusters.Find(id); c != nil {
		return c.Live
	}
	return nil
}
