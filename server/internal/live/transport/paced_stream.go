package transport

import (
	"context"
	"errors"
	"io"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"raftplay/core/sizes"
	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// pacedStream sends all messages of a connection through LinkService. Snapshot chunks, and appends that do not fit into the window, go
// in fragments as the window allows. Everything else goes at once, and overtakes them.
type pacedStream struct {
	*connection
	stream       grpc.BidiStreamingClient[rpcpb.CarryRequest, rpcpb.CarryResponse]
	window       sendWindow
	acknowledged wait.Signal

	backlog appendBacklog
	// restOfAppend and restOfChunk are what has not been sent of the backlog's first append, and of a chunk. They share the link
	// equally: appendsAhead is how many more bytes of appends were sent while there were both.
	restOfAppend, restOfChunk []byte
	appendsAhead              int
	// chunkBytes is the whole size of that chunk.
	chunkBytes int
}

// overtakingBytes is how far appends may exceed the window, so that small commands do not wait for a transfer that fills it. Without
// fragments, it is also the distance between acknowledgements.
const overtakingBytes = 32 << 10

func (c *connection) newPacedStream(stream grpc.BidiStreamingClient[rpcpb.CarryRequest, rpcpb.CarryResponse]) *pacedStream {
	limits := &c.t.cfg.Limits
	return &pacedStream{connection: c, stream: stream, acknowledged: wait.NewSignal(), backlog: appendBacklog{
		messagesMax: limits.QueueMessagesMax, bytesMax: limits.QueueBytesMax, regions: map[uint64]*regionBacklog{},
	}}
}

// receiveAcknowledgements returns the error with which the stream ends.
func (p *pacedStream) receiveAcknowledgements() error {
	for {
		if _, err := p.stream.Recv(); err != nil {
			return err
		}
		p.window.acknowledge()
		p.acknowledged.Notify()
	}
}

// send sends until the stream breaks.
func (p *pacedStream) send(ctx context.Context) error {
	defer func() { p.dropped.Add(uint64(p.backlog.messages)) }()
	for {
		more, err := false, p.sendWholeMessages()
		if err == nil {
			more, err = p.sendFragment()
		}
		if errors.Is(err, io.EOF) {
			<-ctx.Done() // receiveAcknowledgements returns the reason and ends the connection
		}
		if err != nil {
			return err
		}
		if more {
			continue
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.messages.ready:
		case <-p.snapshots.ready:
		case <-p.acknowledged:
		}
	}
}

// sendWholeMessages sends a batch of the queue, except for the appends that have to wait.
func (p *pacedStream) sendWholeMessages() error {
	limits, bytes := &p.t.cfg.Limits, 0
	room, fragmentBytes := p.window.room()
	room += 2*fragmentBytes + overtakingBytes // the last fragment may have exceeded a window that has shrunk since
	batch := slices.DeleteFunc(p.messages.take(limits.BatchMessagesMax, limits.BatchBytesMax), func(m *rpcpb.MessageEnvelope) bool {
		size := approximateBytes(m)
		waits := isAppend(m) && (bytes+size > room || p.backlog.regions[m.GetMessage().GetRegionId()] != nil)
		if !waits {
			bytes += size
		} else if !p.backlog.add(m) {
			p.dropped.Add(1)
		}
		return waits
	})
	if len(batch) == 0 {
		return nil
	}
	if err := p.stream.Send(&rpcpb.CarryRequest{Messages: batch, Acknowledge: p.window.add(bytes, overtakingBytes)}); err != nil {
		p.dropped.Add(uint64(len(batch)))
		return err
	}
	p.sent.Add(uint64(len(batch)))
	return nil
}

// sendFragment reports whether there was a fragment, and room for it.
func (p *pacedStream) sendFragment() (sent bool, err error) {
	room, bytes := p.window.room()
	if room <= 0 {
		return false, nil
	}
	if err := p.encodeNext(); err != nil || p.restOfAppend == nil && p.restOfChunk == nil {
		return false, err
	}
	if p.restOfAppend == nil || p.restOfChunk == nil {
		p.appendsAhead = 0
	}
	var f *rpcpb.Fragment
	if p.restOfAppend == nil || p.appendsAhead > 0 {
		f = cutFragment(&p.restOfChunk, bytes)
		f.OfSnapshot, p.appendsAhead = true, p.appendsAhead-len(f.Data)
	} else {
		f = cutFragment(&p.restOfAppend, bytes)
		if p.appendsAhead += len(f.Data); f.Last {
			p.backlog.removeFirst()
		}
	}
	if isPartOfLargeChunk(f, p.chunkBytes) && p.t.cfg.SnapshotTraffic != nil {
		p.t.cfg.SnapshotTraffic(p.storeID, true) // there is room only as long as earlier fragments arrive
	}
	if f.Last {
		p.sent.Add(1)
	}
	return true, p.stream.Send(&rpcpb.CarryRequest{Fragment: f, Acknowledge: p.window.add(len(f.Data), fragmentBytesMin)})
}

// encodeNext begins with the next append and the next chunk, if the last ones are sent.
func (p *pacedStream) encodeNext() (err error) {
	if next := p.backlog.first(); p.restOfAppend == nil && next != nil {
		p.restOfAppend, err = proto.Marshal(next)
	}
	if p.restOfChunk == nil && err == nil {
		if next := p.snapshots.take(1, 0); len(next) > 0 {
			p.restOfChunk, err = proto.Marshal(next[0])
			p.chunkBytes = len(p.restOfChunk)
		}
	}
	return err
}

func cutFragment(rest *[]byte, bytes int) *rpcpb.Fragment {
	all := *rest
	if len(all) <= bytes {
		*rest = nil
		return &rpcpb.Fragment{Data: all, Last: true}
	}
	*rest = all[bytes:]
	return &rpcpb.Fragment{Data: all[:bytes]}
}

// Carry implements rpcpb.LinkServiceServer: it is the other end of a pacedStream.
func (s *Server) Carry(stream grpc.BidiStreamingServer[rpcpb.CarryRequest, rpcpb.CarryResponse]) error {
	incomplete := map[bool][]byte{} // by Fragment.OfSnapshot
	return serve(s, stream, stream.Recv, func(from *sender, request *rpcpb.CarryRequest, first bool) error {
		f, messages := request.GetFragment(), request.GetMessages()
		from.snapshots = f.GetOfSnapshot()
		if f == nil && len(messages) == 0 && !first {
			messages = []*rpcpb.MessageEnvelope{nil} // An empty request counts as an invalid message.
		}
		if f != nil {
			data := append(incomplete[f.OfSnapshot], f.Data...)
			if len(data) > s.cfg.Limits.MessageBytesMax {
				return s.refuse(from.storeID, "the fragments of a message have more than %d bytes", s.cfg.Limits.MessageBytesMax)
			}
			if isPartOfLargeChunk(f, len(data)) && s.cfg.SnapshotTraffic != nil {
				s.cfg.SnapshotTraffic(from.storeID, false)
			}
			if f.Last {
				whole := &rpcpb.MessageEnvelope{}
				if proto.Unmarshal(data, whole) != nil {
					return s.refuse(from.storeID, "the fragments of a message do not parse")
				}
				messages, data = append(messages, whole), nil
			}
			incomplete[f.OfSnapshot] = data
		}
		if err := s.deliver(from, messages); err != nil || !request.GetAcknowledge() {
			return err
		}
		return stream.Send(&rpcpb.CarryResponse{})
	})
}

// isPartOfLargeChunk reports whether a fragment of a chunk with at least so many bytes shows that a snapshot moves. A first chunk does
// not. It is repeated for as long as another transfer is in its way, and must not keep that one from timing out.
func isPartOfLargeChunk(f *rpcpb.Fragment, chunkBytes int) bool {
	return f.GetOfSnapshot() && chunkBytes > sizes.FirstChunkBytesMax
}
