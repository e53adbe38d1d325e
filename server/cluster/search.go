package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"

	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// searchAll looks for members at all addresses in the settings and the roster. The transport tries an address only for the store that is
// known to have it, which is not enough when stores have moved at the same time.
func (s *Store) searchAll(searches *sync.WaitGroup) {
	given := slices.AppendSeq(slices.Clone(s.cfg.JoinAddresses), maps.Values(s.cfg.Peers))
	all := slices.AppendSeq(slices.Clone(given), maps.Values(s.registry.addresses()))
	slices.Sort(all)
	for _, address := range slices.Compact(all) {
		backoff := wait.Backoff{Min: 200 * time.Millisecond, Max: time.Minute}
		if slices.Contains(given, address) {
			backoff.Max = 3 * time.Second
		}
		searches.Go(func() {
			for address != s.address && wait.Sleep(s.ctx, backoff.Next(0)) && !s.isDuplicate() {
				s.search(address)
			}
		})
	}
}

// search learns from the member at an address, unless nothing can be new there. The transport then connects to it.
func (s *Store) search(address string) {
	known, missing := s.registry.snapshot(), false
	for id, store := range known.stores {
		connected := id == s.cfg.StoreID || s.receiver.IsConnected(id)
		if connected && store.Address == address {
			return
		}
		missing = missing || !connected && store.Address != ""
	}
	if !missing {
		return
	}
	s.ask(s.ctx, []target{{0, address}}, s.probeIdentity(), func(r response) bool {
		id := r.GetCallee().GetStoreId()
		if id == s.cfg.StoreID || !known.accepts(r.GetCallee()) || s.receiver.IsConnected(id) {
			return false
		}
		if own, err := s.meet(s.ctx, r.GetCallee()); err == nil && own.GetRefusal() == rpcpb.Refusal_REFUSAL_UNSPECIFIED {
			s.transport.SetAlternative(id, address) // The address that it announces may not work from here.
		}
		return false
	})
}
