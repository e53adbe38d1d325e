package clusters

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
)

// KeyRequest reads or writes a key of a cluster, for a device that has no store.
type KeyRequest struct {
	// ID is in the answer.
	ID      uint32 `json:"id"`
	Cluster string `json:"cluster"`
	Key     string `json:"key"`
	// Value is written; nil: the key is read.
	Value *string `json:"value"`
}

// KeyAnswer answers a KeyRequest. The page knows what it wanted.
type KeyAnswer struct {
	ID uint32 `json:"id"`
	// Value is what was read; nil: there is no such key.
	Value *string `json:"value"`
	// Failure is a sentence, or "". Unknown means that a write may have happened nevertheless, or may yet.
	Failure string `json:"failure"`
	Unknown bool   `json:"unknown"`
}

const (
	// keyTimeout is how long a device waits, and keyBytesMax how long a value can be for a message of the room.
	keyTimeout  = 10 * time.Second
	keyBytesMax = 512
	// dataBytesMax bounds the keys and values of a cluster. Every device of the cluster has all of them in memory.
	dataBytesMax = 1 << 20
	// FrameBytesMax bounds a frame of a device. The largest is the response to a scan of all keys.
	FrameBytesMax = dataBytesMax + 512<<10
)

// AnswerKey calls answer once, unless the set is closed. It does not wait for the cluster.
func (s *Set) AnswerKey(r *KeyRequest, answer func(KeyAnswer)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch of := s.find(r.Cluster); {
	case s.ctx.Err() != nil:
	case of == nil:
		s.work.Go(func() { answer(KeyAnswer{ID: r.ID, Failure: errNoCluster.Error()}) })
	default:
		s.work.Go(func() { answer(of.execute(s.ctx, r)) })
	}
}

var (
	errNoCluster   = errors.New("there is no such cluster any more")
	errClusterFull = errors.New("the cluster is full, with 1 MB of keys and values: delete keys first, or write shorter values to them")
)

// Data is how much the clients of a cluster have written.
type Data struct {
	mu    sync.Mutex
	bytes int
	pairs map[string]int // the size of each
}

// Bytes returns the size of all keys and values.
func (d *Data) Bytes() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.bytes
}

// add counts what a command writes, and returns an error if there is no room for it. A command that fails counts, too, until its keys are written
// again.
func (d *Data) add(requests []*raftcmdpb.Request) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	added := 0
	for _, r := range requests {
		if put := r.GetPut(); put != nil {
			added += len(put.GetKey()) + len(put.GetValue()) - d.pairs[string(put.GetKey())]
		}
	}
	if added > 0 && d.bytes+added > dataBytesMax {
		return errClusterFull
	}
	for _, r := range requests {
		if put := r.GetPut(); put != nil {
			d.set(put.GetKey(), len(put.GetKey())+len(put.GetValue()))
		} else if r.GetDelete() != nil {
			d.set(r.GetDelete().GetKey(), 0)
		}
	}
	return nil
}

// keep counts a pair from the time before a restart of the server, unless its key has been written since.
func (d *Data) keep(p *raftcmdpb.Pair) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pairs[string(p.GetKey())] == 0 {
		d.set(p.GetKey(), len(p.GetKey())+len(p.GetValue()))
	}
}

func (d *Data) set(key []byte, bytes int) {
	d.bytes += bytes - d.pairs[string(key)]
	if d.pairs[string(key)] = bytes; bytes == 0 {
		delete(d.pairs, string(key))
	}
}

func (c *Cluster) execute(ctx context.Context, r *KeyRequest) KeyAnswer {
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()
	answer, key := KeyAnswer{ID: r.ID}, []byte(r.Key)
	request := &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: key}}}
	if r.Value != nil {
		request.Request = &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: []byte(*r.Value)}}
	}
	// Somebody has typed it, so the teacher's page shows it as a command and not as load.
	header := &raftcmdpb.RequestHeader{ReadMode: raftcmdpb.ReadMode_READ_MODE_READ_INDEX, Interactive: true}
	response, err := c.Client.Do(ctx, &raftcmdpb.RaftCommandRequest{Header: header, Requests: []*raftcmdpb.Request{request}})
	for _, one := range response.GetResponses() {
		if get := one.GetGet(); get.GetFound() {
			answer.Value = new(strings.ToValidUTF8(string(raftcmdpb.Cut(get.GetValue(), keyBytesMax)), "?"))
		}
	}
	if err != nil {
		answer.Failure, answer.Unknown = strings.ToValidUTF8(err.Error(), "?"), errors.As(err, new(*client.UnknownOutcome))
	}
	return answer
}
