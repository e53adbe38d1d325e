package classroom

import (
	"context"
	"crypto/rand"

	"raftplay/server/auth"
	"raftplay/server/gateway"
)

// ServerCluster is the live cluster that this server shows to those who have one of the tokens.
type ServerCluster struct {
	Gateway *gateway.Gateway
	Tokens  *auth.Tokens
}

// watching lets the class watch the server's live cluster, and do nothing else with it.
type watching struct {
	// ID is the last part of the address, as for the class's own clusters.
	ID    string `json:"id"`
	Token string `json:"token"`
	live  LiveHandler
}

// letWatch lets the class watch the server's live cluster if its teacher may do so with this token. Otherwise, and with nil, those who are
// watching are disconnected. The caller holds mu.
func (s *Rooms) letWatch(r *room, token *string) {
	may := token != nil && s.ServerCluster != nil && s.ServerCluster.Tokens.Role(*token) != auth.Nothing
	if may == (r.watching != nil) {
		return
	}
	if may {
		w := &watching{ID: rand.Text(), Token: rand.Text()}
		var err error
		if w.live, err = s.NewLiveHandler(s.ServerCluster.Gateway, auth.Fixed(w.Token, "")); err != nil {
			return // The class is told that it cannot watch.
		}
		r.watching = w
	} else {
		live := r.watching.live
		r.clusters.work.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
			defer cancel()
			_ = live.Close(ctx) // It then closes the connections.
		})
		r.watching = nil
	}
	r.informAll()
}
