package etcd

import (
	"context"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
)

// ReadKey makes a call that needs a login in every version. It may log in at once.
func (c *Cluster) ReadKey(ctx context.Context) error {
	c.login.mu.Lock()
	c.login.tried = time.Time{}
	c.login.mu.Unlock()
	e, err := c.dial(c.configured[0])
	if err != nil {
		return err
	}
	defer e.close()
	_, err = etcdserverpb.NewKVClient(e.conn).Range(ctx, &etcdserverpb.RangeRequest{Key: []byte("city")})
	return err
}

// SetToken replaces the token.
func (c *Cluster) SetToken(token string) {
	c.login.mu.Lock()
	defer c.login.mu.Unlock()
	c.login.token = token
}

// ShowsLogs reports whether lines that are added to the logs no longer count as their history.
func (c *Cluster) ShowsLogs() bool { return time.Since(c.logs.opened) >= historyWait }

// A busy machine must not make a member seem frozen, or its metrics missing.
func init() {
	answerWait, searchWait = 10*time.Second, 10*time.Second
	// A member that freezes while it is measured counts as silent only after its metrics, the search for them and its status have
	// timed out. As with the real limits, an explanation waits longer than that.
	explainWithin += answerWait + searchWait + answerWait
	// Nor may one slow answer count as a time in which nobody has watched.
	unobservedMax += answerWait + searchWait + answerWait
}
