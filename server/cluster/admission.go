package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"raftplay/internal/text/errtext"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/transport"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// ErrNotAdmitted is the error of a store with an empty folder that must not start under its id.
var ErrNotAdmitted = errors.New("the store is not admitted to the cluster")

const (
	// askInterval is how long a waiting store waits before it asks the others again.
	askInterval = time.Second
	askTimeout  = 2 * time.Second
)

// admission is the state of a store that does not belong to a cluster yet: it starts a new one, together with the other initial stores,
// or joins a running one.
type admission struct {
	s *Store
	// news is signalled when a store has asked this one that had not done so before.
	news wait.Signal

	mu        sync.Mutex
	bootstrap *bootstrap
	// callers are the addresses of members that have asked this store and know its folder, by id. They may not be among the initial stores.
	callers  map[uint64]string
	heard    map[uint64]uint64 // disk ids of all stores that have asked, by id
	foreign  map[uint64]uint64 // those of which the log has warned
	admitted chan struct{}     // closed when the store is a member
	refused  error             // by a member that has asked
	waiting  string            // what the store waits for
	changed  chan struct{}     // closed when waiting changes
}

func newAdmission(s *Store, clusterID uint64) *admission {
	return &admission{
		s: s, bootstrap: newBootstrap(clusterID, s.cfg.StoreID, s.diskID, s.cfg.Peers.IDs()), news: wait.NewSignal(),
		callers: map[uint64]string{}, heard: map[uint64]uint64{}, foreign: map[uint64]uint64{},
		admitted: make(chan struct{}), changed: make(chan struct{}),
	}
}

// respond answers a store that asks while this one is waiting. It returns nil once this store is a member.
func (a *admission) respond(caller *rpcpb.StoreIdentity) *rpcpb.IdentifyResponse {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isAdmitted() {
		return nil
	}
	if !a.s.cfg.Join {
		a.bootstrap.hear(caller)
	}
	if caller.GetMember() && caller.GetClusterId() == a.bootstrap.clusterID {
		address := recordOf(caller, caller.GetStoreId()).GetAddress()
		if known := recordOf(caller, a.s.cfg.StoreID).GetDiskId(); known == a.s.diskID {
			a.callers[caller.GetStoreId()] = address
		} else if known != 0 && slices.Contains(caller.GetFacts().GetServingStores(), a.s.cfg.StoreID) {
			a.refused = a.refusalBy(caller)
		} else if known != 0 && a.foreign[caller.GetStoreId()] != caller.GetDiskId() {
			a.foreign[caller.GetStoreId()] = caller.GetDiskId()
			a.s.warnOfForeign(caller)
		}
	}
	if a.heard[caller.GetStoreId()] != caller.GetDiskId() || caller.GetMember() {
		a.heard[caller.GetStoreId()] = caller.GetDiskId()
		a.news.Notify()
	}
	return &rpcpb.IdentifyResponse{Callee: a.identity()}
}

// refusalBy returns why this store must not start: a member that it may not be able to ask knows another folder for its id, and serves a
// region that counts on that folder. A store that is left from an earlier cluster serves nothing, and cannot keep a new one from starting.
func (a *admission) refusalBy(member *rpcpb.StoreIdentity) error {
	known := roster{stores: map[uint64]disk.KnownStore{}}
	known.learnOthers(member.GetStores())
	return a.refusal(response{
		target:           target{member.GetStoreId(), latestStart(member).GetAddress()},
		IdentifyResponse: &rpcpb.IdentifyResponse{Refusal: rpcpb.Refusal_REFUSAL_OTHER_DISK, UnusedStoreId: known.unusedID()},
	})
}

// identity is what this store says about itself. a.mu is held.
func (a *admission) identity() *rpcpb.StoreIdentity {
	id := a.bootstrap.identity()
	id.Joins = a.s.cfg.Join
	return id
}

// target is a store to ask. Its id is 0 if only the address is known.
type target struct {
	id      uint64
	address string
}

func (t target) String() string {
	if t.id == 0 {
		return "the store at " + t.address
	}
	return fmt.Sprintf("store %d at %s", t.id, t.address)
}

// targets returns the stores to ask: the initial ones or those to join through, and members that have asked this store.
func (a *admission) targets() []target {
	a.mu.Lock()
	defer a.mu.Unlock()
	others := maps.Clone(a.callers)
	maps.Copy(others, a.s.cfg.Peers)
	delete(others, a.s.cfg.StoreID)
	var all []target
	for _, id := range slices.Sorted(maps.Keys(others)) {
		all = append(all, target{id, others[id]})
	}
	for _, address := range a.s.cfg.JoinAddresses {
		all = append(all, target{0, address})
	}
	return all
}

// response is what a store has answered, or why it has not.
type response struct {
	target
	*rpcpb.IdentifyResponse
	err error
}

// ask asks stores at the same time, and passes each response to handle until that returns false.
func (s *Store) ask(ctx context.Context, all []target, identity *rpcpb.StoreIdentity, handle func(response) bool) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	responses := make(chan response, len(all))
	for _, t := range all {
		go func() {
			r, err := transport.Identify(ctx, t.address, t.id, s.tls.Client(), identity)
			responses <- response{t, r, err}
		}()
	}
	for range all {
		if !handle(<-responses) {
			return
		}
	}
}

// run returns once this store is a member.
func (a *admission) run(ctx context.Context) error {
	round := a.startCluster
	if a.s.cfg.Join {
		round = a.joinCluster
	}
	for {
		again, err := round(ctx)
		a.mu.Lock()
		refused := a.refused
		a.mu.Unlock()
		switch {
		case err != nil || a.isAdmitted():
			return err
		case refused != nil:
			return refused
		case ctx.Err() != nil:
			return ctx.Err()
		case again:
			continue
		}
		select {
		case <-ctx.Done():
		case <-a.news:
		case <-time.After(askInterval):
		}
	}
}

// startCluster asks the initial stores once. again reports that all have answered that their folders are empty.
func (a *admission) startCluster(ctx context.Context) (again bool, err error) {
	a.mu.Lock()
	round, identity := a.bootstrap.beginRound(), a.identity()
	a.mu.Unlock()
	var waiting []string
	a.s.ask(ctx, a.targets(), identity, func(r response) bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		if round != a.bootstrap.round {
			return false
		}
		if err = a.refusal(r); err != nil {
			return false
		}
		if r.err == nil {
			if stores := a.bootstrap.answer(r.IdentifyResponse); stores != nil {
				err = a.admit(identity.GetClusterId(), stores)
				return false
			}
		}
		if reason := a.reason(r); reason != "" {
			waiting = append(waiting, fmt.Sprintf("%v (%s)", r.target, reason))
		}
		return true
	})
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.isAdmitted() && err == nil && len(waiting) > 0 && ctx.Err() == nil {
		slices.Sort(waiting)
		a.setWaiting("waiting until all initial stores run: " + strings.Join(waiting, ", "))
	}
	return round != a.bootstrap.round || a.bootstrap.complete(), err
}

// reason returns why a response does not let this store start a new cluster, or "".
func (a *admission) reason(r response) string {
	switch {
	case r.err != nil:
		return r.err.Error()
	case r.GetCallee().GetJoins():
		return "it was started with --join: start the initial stores without"
	case r.GetCallee().GetClusterId() != a.bootstrap.clusterID:
		return "it was started with other --peers: all initial stores need the same"
	}
	return ""
}

// joinCluster asks the known stores once. This store may start if a member accepts it, and none refuses it.
func (a *admission) joinCluster(ctx context.Context) (again bool, err error) {
	clusterID := a.s.cfg.ClusterID
	accepted := false
	known := roster{stores: map[uint64]disk.KnownStore{}}
	asked := map[string]bool{a.s.address: true}
	var waiting []string
	for next, given := a.targets(), true; len(next) > 0 && err == nil; given = false {
		a.mu.Lock()
		identity := a.identity()
		a.mu.Unlock()
		identity.ClusterId = clusterID
		a.s.ask(ctx, next, identity, func(r response) bool {
			asked[r.address] = true
			callee := r.GetCallee()
			switch {
			case r.err != nil:
				waiting = append(waiting, fmt.Sprintf("%v (%v)", r.target, r.err))
			case callee.GetStoreId() == identity.GetStoreId() && callee.GetDiskId() == identity.GetDiskId():
				err = errtext.Errorf(ErrConfig, "%s is the address of this store itself: --join needs that of a running store", r.address)
			case !callee.GetMember():
				waiting = append(waiting, fmt.Sprintf("%v (it does not belong to a cluster yet)", r.target))
			case !given && !known.accepts(callee): // a stranger has the address of a member
			case clusterID != 0 && callee.GetClusterId() != clusterID:
				err = errtext.Errorf(ErrNotAdmitted, "%s belongs to cluster %d, not to cluster %d: check the addresses and --cluster-id",
					r.address, callee.GetClusterId(), clusterID)
			case accepted && known.isForeign(callee):
				err = errtext.Errorf(ErrNotAdmitted, "%s and another store to join through belong to different clusters with the same id: check the addresses", r.address)
			default:
				if err = a.refusal(r); err == nil {
					accepted, clusterID, known.clusterID = true, callee.GetClusterId(), callee.GetClusterId()
					known.learnOthers(callee.GetStores())
				}
			}
			return err == nil
		})
		next = nil
		for _, s := range known.list() {
			if s.Address != "" && !asked[s.Address] && s.StoreID != identity.GetStoreId() {
				next = append(next, target{s.StoreID, s.Address})
			}
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil && accepted {
		err = a.admit(clusterID, known.list())
	} else if err == nil && ctx.Err() == nil {
		a.setWaiting("waiting for a running store of the cluster: " + strings.Join(waiting, ", "))
	}
	return false, err
}

// admit makes this store a member. From then on, it answers others as a member. a.mu is held, so that nobody gets another answer after
// the decision.
func (a *admission) admit(clusterID uint64, stores []disk.KnownStore) error {
	close(a.admitted) // even if the disk fails, because it may have the result nevertheless
	if err := a.s.folder.Claim(clusterID, a.s.cfg.StoreID); err != nil {
		return err
	}
	_, err := a.s.registry.update(func(r *roster) bool {
		r.clusterID, r.self.Member, r.self.Joined = clusterID, true, a.s.cfg.Join
		for _, s := range stores {
			r.learn(s)
		}
		return true
	})
	return err
}

// refusal returns why this store must not start, if a member refuses it.
func (a *admission) refusal(r response) error {
	id, unused := a.s.cfg.StoreID, r.GetUnusedStoreId()
	switch r.GetRefusal() {
	case rpcpb.Refusal_REFUSAL_OTHER_DISK:
		if a.s.cfg.Join {
			return errtext.Errorf(ErrNotAdmitted, "store id %d already belongs to another data folder, and an id cannot be reused: "+
				"start this store with an id that was never used, such as --id %d; if store %d has lost its data, then run `raftplay ctl replace %d --with %d`",
				id, unused, id, id, unused)
		}
		return errtext.Errorf(ErrNotAdmitted, "store %d has belonged to this cluster and has lost its data: folder %s is empty, and starting with it could lose "+
			"acknowledged writes; start a new store with `raftplay store --id %d --join %s --listen %s --data-dir %s` and the other settings of this one, "+
			"then run `raftplay ctl replace %d --with %d`",
			id, a.s.cfg.DataDir, unused, r.address, a.s.address, a.s.cfg.DataDir, id, unused)
	case rpcpb.Refusal_REFUSAL_NOT_INITIAL:
		return errtext.Errorf(ErrNotAdmitted, "%s belongs to a running cluster without a store %d: start this store with `--join %s` to add it",
			r.address, id, r.address)
	case rpcpb.Refusal_REFUSAL_OTHER_CLUSTER:
		return errtext.Errorf(ErrNotAdmitted, "%s belongs to a running cluster, and the --peers of this store would start another one: "+
			"to add a store, or to replace one that has lost its data, start it with `--id %d --join %s --listen %s`", r.address, unused, r.address, a.s.address)
	}
	return nil
}

// setWaiting sets what the store waits for, and logs it if it is new. a.mu is held.
func (a *admission) setWaiting(reason string) {
	if reason == a.waiting {
		return
	}
	a.waiting = reason
	a.s.cfg.Logger.Info("the store is waiting for others", "store", a.s.cfg.StoreID, "reason", reason)
	close(a.changed)
	a.changed = make(chan struct{})
}

// startAlone makes this store the only member of a new cluster.
func (a *admission) startAlone() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.admit(a.bootstrap.clusterID, []disk.KnownStore{{StoreID: a.bootstrap.storeID, DiskID: a.bootstrap.diskID}})
}

func (a *admission) isAdmitted() bool { return wait.IsClosed(a.admitted) }

// reasonToWait returns what the store waits for, and a channel that is closed when that changes.
func (a *admission) reasonToWait() (string, <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.waiting, a.changed
}
