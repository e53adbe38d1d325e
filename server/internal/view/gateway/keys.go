package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// keyScanWait is how long a page of keys waits for one region. It is enough for an ordinary election.
const keyScanWait = 3 * time.Second

// scannable is a Cluster whose keys can be listed.
type scannable interface {
	// ScanRegion is that of client.Client.
	ScanRegion(ctx context.Context, start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error)
}

func (r clientCluster) ScanRegion(ctx context.Context, start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
	return r.c.ScanRegion(ctx, start, end, limit)
}

// keySource returns the cluster if the viewer may list its keys.
func (s *Session) keySource(hello *sessionpb.Hello) (scannable, error) {
	cluster, can := s.g.cfg.Cluster.(scannable)
	switch {
	case s.onlyWatches:
		return nil, errors.New("you can only watch this cluster")
	case !can || hello.GetLive().GetHidden() != "":
		return nil, errors.New("the keys of this cluster cannot be listed")
	}
	return cluster, nil
}

func (s *Session) currentKeySource() (scannable, error) {
	s.w.mu.Lock()
	hello := s.w.hello
	s.w.mu.Unlock()
	return s.keySource(hello)
}

// offerKeys makes the viewer's own hello say whether it may read and list the keys.
func (s *Session) offerKeys(hello *sessionpb.Hello) {
	if s.onlyWatches {
		hello.Capabilities = slices.DeleteFunc(hello.Capabilities, func(c sessionpb.Capability) bool {
			return c == sessionpb.Capability_CAPABILITY_READ
		})
	}
	if _, err := s.keySource(hello); err == nil {
		hello.Capabilities = append(hello.Capabilities, sessionpb.Capability_CAPABILITY_GET_KEYS)
	}
}

// getKeys reads a page of keys from the leaders. Its scans are not interactive, so no page takes them for a user's commands.
func (s *Session) getKeys(id uint64, query *sessionpb.GetKeys) {
	cluster, err := s.currentKeySource()
	if err != nil {
		s.refuse(id, "%s", err)
		return
	}
	// The query belongs to the caller of Handle, which may return before the work begins.
	query = proto.CloneOf(query)
	s.replyAsync(id, func(ctx context.Context) (*sessionpb.Reply, error) {
		page, err := region.ReadKeyPage(query, keyBytesMax, scanWithin(ctx, cluster))
		return &sessionpb.Reply{Result: &sessionpb.Reply_Keys{Keys: page}}, err
	})
}

// resolveListedValue is region.ResolveListedValue for the keys that getKeys lists.
func (s *Session) resolveListedValue(ctx context.Context, p *sessionpb.Propose) error {
	cluster, err := s.currentKeySource()
	if err != nil {
		return err
	}
	return region.ResolveListedValue(p, scanWithin(ctx, cluster))
}

func scanWithin(ctx context.Context, cluster scannable) region.ScanFunc {
	return func(start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
		ctx, cancel := context.WithTimeout(ctx, keyScanWait)
		defer cancel()
		scanned, holder, err := cluster.ScanRegion(ctx, start, end, limit)
		switch {
		case err == nil:
		case holder == nil:
			err = fmt.Errorf("the cluster did not respond: %w", err)
		default:
			err = fmt.Errorf("region %d cannot be read: %w", holder.GetId(), err)
		}
		return scanned, holder, err
	}
}
