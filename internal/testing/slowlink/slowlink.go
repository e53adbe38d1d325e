// Package slowlink is a network link with a rate and a round trip, for tests and benchmarks. All connections share one queue in each
// direction, and the queue is very long, as in a cheap router. So whoever sends too fast delays everybody.
package slowlink

import (
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// Link is such a link. The zero Link has no limit and no delay.
type Link struct {
	mu            sync.Mutex
	bitsPerSecond int64
	roundTrip     time.Duration
	there, back   direction
}

type direction struct {
	freeAt time.Time // when the queue will be empty
	bytes  int64
}

// Set changes the link for what is sent from now on. A rate of 0 means no limit.
func (l *Link) Set(bitsPerSecond int64, roundTrip time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.bitsPerSecond, l.roundTrip = bitsPerSecond, roundTrip
}

// Bytes returns how much has been sent, in both directions together.
func (l *Link) Bytes() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.there.bytes + l.back.bytes
}

// Serve connects each connection of a listener to a new one from dial. It returns once the listener and all connections are closed.
func (l *Link) Serve(listener net.Listener, dial func() (net.Conn, error)) {
	var connections sync.WaitGroup
	defer connections.Wait()
	for {
		near, err := listener.Accept()
		if err != nil {
			return
		}
		far, err := dial()
		if err != nil {
			_ = near.Close()
			continue
		}
		connections.Go(func() { l.carry(&l.there, near, far) })
		connections.Go(func() { l.carry(&l.back, far, near) })
	}
}

// The queue holds packetsMax packets of each connection.
const packetBytesMin, packetBytesMax, packetsMax = 1_500, 16 << 10, 4 << 10

// packetBytes returns how much arrives at once: what the link carries in 10 ms.
func (l *Link) packetBytes() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.bitsPerSecond == 0 {
		return packetBytesMax
	}
	return int(min(max(l.bitsPerSecond/8/100, packetBytesMin), packetBytesMax))
}

type packet struct {
	data    []byte
	arrival time.Time
}

func (l *Link) carry(d *direction, from io.ReadCloser, to io.WriteCloser) {
	packets := make(chan packet, packetsMax)
	go func() {
		defer close(packets)
		buffer := make([]byte, packetBytesMax)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			for data := range slices.Chunk(slices.Clone(buffer[:n]), l.packetBytes()) {
				packets <- packet{data, l.enqueue(d, int64(len(data)))}
			}
		}
	}()
	for p := range packets {
		time.Sleep(time.Until(p.arrival))
		if _, err := to.Write(p.data); err != nil {
			break
		}
	}
	_, _ = from.Close(), to.Close()
	for range packets { // lets the reader end
	}
}

// enqueue returns when bytes that are sent now will have arrived.
func (l *Link) enqueue(d *direction, bytes int64) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); d.freeAt.Before(now) || l.bitsPerSecond == 0 {
		d.freeAt = now
	}
	if d.bytes += bytes; l.bitsPerSecond > 0 {
		d.freeAt = d.freeAt.Add(time.Duration(8 * bytes * int64(time.Second) / l.bitsPerSecond))
	}
	return d.freeAt.Add(l.roundTrip / 2)
}
