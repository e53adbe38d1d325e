package main

import (
	"context"
	"net"
	"os"
	"slices"

	"raftplay/internal/testing/slowlink"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/dev/processes"
)

const firstStores = 3

// stores is a cluster of three store processes, which more may join.
type stores struct {
	processes.Cluster
	// The stores are reached at Peers. With behindLinks, these are the ends of links that lead to the addresses in listen.
	listen        []string
	behindLinks   bool
	links         []*slowlink.Link
	linkListeners []net.Listener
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
	if s.Dir, err = os.MkdirTemp("", "raftplay-bench-"); err != nil {
		return err
	}
	s.Program, s.Peers = raftplay, cluster.StoreAddresses{}
	s.Args = func(id uint64) []string {
		args := []string{"--listen", s.listen[id-1]}
		if id > firstStores {
			args = append(args, "--join")
		}
		return args
	}
	for range firstStores {
		if err := s.addAddress(); err != nil {
			return err
		}
	}
	if err := s.Each(s.Peers.IDs(), s.Start); err != nil {
		return err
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
	s.listen = append(s.listen, address)
	s.Peers[uint64(len(s.listen))] = end.Addr().String()
	return nil
}

// join starts one more store.
func (s *stores) join() error {
	if err := s.addAddress(); err != nil {
		return err
	}
	return s.Start(uint64(len(s.Peers)))
}

// ready waits until the cluster has executed a command.
func (s *stores) ready(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, processes.StartsWithin)
	defer cancel()
	c, err := client.Open(client.Config{Endpoints: s.Endpoints()})
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Put(ctx, []byte("bench"), []byte("ready"))
}

// peakMegabytes returns the most resident memory that any of the stores has had.
func (s *stores) peakMegabytes() (peak float64, err error) {
	for _, store := range s.Stores() {
		kib, err := store.MemoryKiB("VmHWM")
		if err != nil {
			return 0, err
		}
		peak = max(peak, float64(kib<<10)/megabyte)
	}
	return peak, nil
}

func (s *stores) close() {
	_ = s.KillAll()
	for _, listener := range s.linkListeners {
		_ = listener.Close()
	}
	_ = os.RemoveAll(s.Dir)
}
