// Package names uses what the manual names in its prose and in fragments of code. The other folders have its whole programs.
package names

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/client"
	"raftplay/server/raftwatch"
)

// Client follows "Values, scans and errors in the client", in docs/go.md.
func Client(ctx context.Context, lastKey []byte, mode raftcmdpb.ReadMode) (isRefused bool) {
	c, _ := client.Open(client.Config{ConnectTimeout: 2 * time.Second})
	var session *client.Session = c.NewSession()
	for _, do := range []func(context.Context, *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error){c.Do, session.Do} {
		_, _ = do(ctx, &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: 1}})
	}
	_, _ = c.Seek(ctx, lastKey, mode)
	_, _, _ = c.Scan(ctx, client.Range{Start: region.KeyAfter(lastKey)}, mode)
	_, _, _ = c.Scan(ctx, client.Range{End: lastKey, Reverse: true}, mode)
	_, err := c.PutIf(ctx, lastKey, []byte{}, nil)
	return errors.As(err, new(*client.NotApplied))
}

// Watch follows "Add it to your program", in docs/raftwatch.md.
func Watch(node raft.Node, storage raft.Storage, rd raft.Ready, m *raftpb.Message) {
	watched, _ := raftwatch.New(raftwatch.Config{
		ID:        1,
		Addresses: map[uint64]string{1: "127.0.0.1:7101"},
		Status:    node.Status,
		Storage:   storage,
		Describe:  func(data []byte) string { return string(data) },
	})
	watched.Saving(rd)
	watched.Saved(rd)
	watched.Received(m)
}
