package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftplay/internal/testing/slowlink"
	"raftplay/server/client"
)

// stores is a cluster of three store processes, which a fourth may join.
type stores struct {
	dir       string
	peers     string
	processes []*process
	// The stores are reached at endpoints. With behindLinks, these are the ends of links that lead to the addresses in listen.
	endpoints, listen []string
	behindLinks       bool
	links             []*slowlink.Link
	linkListeners     []net.Listener
}

// openStores starts three stores on free ports and waits until they serve.
func openStores(ctx context.Context, raftplay string) (*stores, error) {
	s := &stores{}
	if err := s.open(ctx, raftplay); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *stores) open(ctx context.Context, raftplay string) (err error) {
	if s.dir, err = os.MkdirTemp("", "raftplay-bench-"); err != nil {
		return err
	}
	for range 3 {
		if err := s.addAddress(); err != nil {
			return err
		}
	}
	for id := 1; id <= 3; id++ {
		p, err := s.startStore(raftplay, id)
		if err != nil {
			return err
		}
		s.processes = append(s.processes, p)
	}
	return s.ready(ctx)
}

// listenOnNewPort avoids the ports of the other stores, which the system may offer again until those have started.
func (s *stores) listenOnNewPort() (net.Listener, error) {
	for {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil || !slices.Contains(s.listen, listener.Addr().String()) {
			return listener, err
		}
		defer listener.Close() // only at the end, so that the next port differs
	}
}

// addAddress chooses the address of the next store.
func (s *stores) addAddress() error {
	free, err := s.listenOnNewPort()
	if err != nil {
		return err
	}
	defer free.Close()
	address, end := free.Addr().String(), free
	if s.behindLinks {
		if end, err = s.listenOnNewPort(); err != nil {
			return err
		}
		link := &slowlink.Link{}
		s.links, s.linkListeners = append(s.links, link), append(s.linkListeners, end)
		go link.Serve(end, func() (net.Conn, error) { return net.Dial("tcp", address) })
	}
	s.listen, s.endpoints = append(s.listen, address), append(s.endpoints, end.Addr().String())
	s.peers = strings.TrimPrefix(fmt.Sprintf("%s,%d=%s", s.peers, len(s.endpoints), end.Addr()), ",")
	return nil
}

// join starts one more store.
func (s *stores) join(raftplay string) error {
	if err := s.addAddress(); err != nil {
		return err
	}
	p, err := s.startStore(raftplay, len(s.endpoints), "--join")
	if err == nil {
		s.processes = append(s.processes, p)
	}
	return err
}

func (s *stores) startStore(raftplay string, id int, flags ...string) (*process, error) {
	args := []string{"store", "--id", fmt.Sprint(id), "--peers", s.peers, "--listen", s.listen[id-1], "--data-dir", filepath.Join(s.dir, fmt.Sprint(id))}
	p, err := start(raftplay, append(args, flags...)...)
	if err != nil {
		return nil, err
	}
	if _, err := p.waitForLine("store "); err != nil {
		p.stop()
		return nil, err
	}
	return p, nil
}

// ready waits until the cluster has executed a command.
func (s *stores) ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	c, err := client.Open(client.Config{Endpoints: s.endpoints})
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Put(ctx, []byte("bench"), []byte("ready"))
}

// peakMegabytes returns the most resident memory that any of the stores has had.
func (s *stores) peakMegabytes() (peak float64, err error) {
	for _, store := range s.processes {
		kib, err := store.memoryKiB("VmHWM")
		if err != nil {
			return 0, err
		}
		peak = max(peak, float64(kib<<10)/megabyte)
	}
	return peak, nil
}

func (s *stores) close() {
	for _, p := range s.processes {
		p.stop()
	}
	for _, listener := range s.linkListeners {
		_ = listener.Close()
	}
	_ = os.RemoveAll(s.dir)
}
