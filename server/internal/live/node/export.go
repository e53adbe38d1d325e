package node

import (
	"errors"
	"fmt"
	"iter"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// exportChunkBytes is the approximate size of the pairs in one response of an export. Each shows the client progress, also on a slow link.
const exportChunkBytes = 128 << 10

// pendingExport is an export whose read has been confirmed by a quorum, and that waits for the disk to have everything applied.
type pendingExport struct {
	key    []byte
	result chan<- *store.RegionExport // gets nil if there is no such region any more
}

// Export returns the region that holds a key, and then its pairs. First a quorum confirms that this store leads the region. Then the
// loop takes a snapshot of the disk, which takes constant time, and the caller's goroutine reads it.
func (n *Node) Export(key []byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	return func(yield func(*rpcpb.ExportResponse, error) bool) {
		export, err := n.startExport(key)
		if err != nil {
			yield(nil, err)
			return
		}
		defer export.Close()
		if !yield(&rpcpb.ExportResponse{Region: &rpcpb.ExportedRegion{Region: export.Region, Index: export.Index, Term: export.Term}}, nil) {
			return
		}
		for pairs, err := range export.Chunks(exportChunkBytes) {
			if !yield(&rpcpb.ExportResponse{Pairs: pairs}, err) {
				return
			}
		}
	}
}

func (n *Node) startExport(key []byte) (*store.RegionExport, error) {
	confirmed := make(chan *raftcmdpb.RaftCommandResponse, 1)
	onlyKey := &raftcmdpb.ScanRequest{StartKey: key, EndKey: region.KeyAfter(key), Limit: 1} // a get takes no empty key
	n.Propose(&raftcmdpb.RaftCommandRequest{
		Header:   &raftcmdpb.RequestHeader{},
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Scan{Scan: onlyKey}}},
	}, func(response *raftcmdpb.RaftCommandResponse) { confirmed <- response })
	if e := (<-confirmed).GetHeader().GetError(); e != nil {
		return nil, errors.New(e.GetMessage())
	}
	result := make(chan *store.RegionExport, 1)
	accepted := n.runOnLoop(func(l *loop) {
		if l == nil {
			result <- nil
			return
		}
		l.exports = append(l.exports, pendingExport{key, result})
		l.startExports()
	})
	if !accepted {
		return nil, ErrStopped
	}
	if export := <-result; export != nil {
		return export, nil
	}
	return nil, fmt.Errorf("S%d does not have the region any more", n.cfg.Store.StoreID)
}

// startExports takes the snapshots of pending exports, unless a batch is being written: the disk then lacks a part of what is applied.
func (l *loop) startExports() {
	if l.write.busy {
		return
	}
	for _, e := range l.exports {
		e.result <- l.store.Export(e.key)
	}
	l.exports = nil
}
