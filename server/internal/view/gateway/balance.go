package gateway

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"raftplay/core/balance"
	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// balanceable is a Cluster that can do what client.Client.Balance does.
type balanceable interface {
	Balance(ctx context.Context, request *sessionpb.Balance, report func(*sessionpb.BalanceProgress)) error
}

// balancer runs one balance at a time. It continues when the viewer who started it has left, until the gateway is closed.
type balancer struct {
	cluster Cluster
	now     func() time.Time
	last    atomic.Pointer[balanceReport] // or nil

	mu     sync.Mutex // held while a balance starts or stops
	stop   func()     // stops the last balance and waits for it; nil before the first
	closed bool
}

type balanceReport struct {
	progress *sessionpb.BalanceProgress
	at       time.Time
}

// movesShownMax bounds the moves of a plan that viewers get.
const movesShownMax = 100

// shown returns what viewers see. A failure stays until it is dismissed.
func (b *balancer) shown() *sessionpb.BalanceProgress {
	last := b.last.Load()
	if last == nil || !balance.InProgress(last.progress) && last.progress.GetProblem() == "" && b.now().Sub(last.at) > successShownFor {
		return nil
	}
	return last.progress
}

func (b *balancer) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed = true; b.stop != nil {
		b.stop()
	}
}

// act starts a balance and waits for its plan, or stops one. After an error, nothing has changed.
func (b *balancer) act(ctx context.Context, request *sessionpb.Balance) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	cluster, can := b.cluster.(balanceable)
	switch shown := b.shown(); {
	case b.closed:
		return ErrClosed
	case !can:
		return errors.New("this cluster cannot be balanced")
	case !request.GetStop():
		request, err := balance.TakeOver(shown, request)
		if err != nil {
			return err
		}
		return b.start(ctx, cluster, request)
	case shown == nil:
		return errors.New("no balance is in progress")
	case balance.InProgress(shown):
		b.stop()
	default:
		b.last.Store(nil)
	}
	return nil
}

func (b *balancer) start(ctx context.Context, cluster balanceable, request *sessionpb.Balance) error {
	running, cancel := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, cancel)()
	begun, ended := make(chan error, 2), make(chan struct{})
	first, stopPrevious := true, b.stop
	go func() {
		defer close(ended)
		defer cancel()
		begun <- cluster.Balance(running, request, func(p *sessionpb.BalanceProgress) {
			if first && stopPrevious != nil {
				stopPrevious()
			}
			p = event.ShallowCopy(p)
			p.Moves = p.Moves[:min(len(p.Moves), movesShownMax)]
			b.last.Store(&balanceReport{p, b.now()})
			if first {
				first = false
				begun <- nil
			}
		})
	}()
	if err := <-begun; err != nil {
		return err
	}
	b.stop = func() {
		cancel()
		<-ended
	}
	return nil
}
