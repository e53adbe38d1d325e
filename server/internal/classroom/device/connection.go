package device

import (
	"sync"

	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// framesMax is how many frames may wait to be sent.
const framesMax = 1_024

// connection sends frames in their order.
type connection struct {
	frames chan *rpcpb.DeviceFrame
	once   sync.Once
	closed chan struct{}
}

func newConnection(send func([]byte) error) *connection {
	c := &connection{frames: make(chan *rpcpb.DeviceFrame, framesMax), closed: make(chan struct{})}
	go func() {
		defer c.close()
		for {
			select {
			case f := <-c.frames:
				encoded, err := proto.Marshal(f)
				if err != nil {
					continue // a string that is not UTF-8; whoever waits for the frame gets none
				}
				if send(encoded) != nil {
					return
				}
			case <-c.closed:
				return
			}
		}
	}()
	return c
}

func (c *connection) close() { c.once.Do(func() { close(c.closed) }) }

// offer queues a frame, unless too many wait.
func (c *connection) offer(f *rpcpb.DeviceFrame) (queued bool) {
	select {
	case <-c.closed:
		return false
	case c.frames <- f:
		return true
	default:
		return false
	}
}

// post queues a frame, and waits while too many do. It returns false if the connection ends first.
func (c *connection) post(f *rpcpb.DeviceFrame) (queued bool) {
	select {
	case <-c.closed:
		return false
	case c.frames <- f:
		return true
	}
}
