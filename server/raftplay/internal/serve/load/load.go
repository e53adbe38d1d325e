// Package load runs the workloads of the simulation on a live cluster, at a fixed rate. keys.go keeps them away from the user's keys.
package load

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/wait"
	"raftplay/server/client"
)

const (
	// clientsMax is the limit of a simulation, which checks the workloads.
	clientsMax = 64
	// commandsPerSecondMax leaves time for the page and for the user's commands on a small machine.
	commandsPerSecondMax = 2_000
	// catchUpMax is how far a client may be behind its schedule and still make up for it. Timers are late, but no burst should follow an outage.
	catchUpMax = 50 * time.Millisecond
)

// Load is the load of one cluster. It is safe for concurrent use.
type Load struct {
	cluster *client.Client
	keys    *keySpaces

	mu     sync.Mutex
	closed bool
	// prefix is that of the keys in use, and stopClients waits for the clients. Both are unset while there is no load.
	prefix      string
	stopClients func()
}

// Open returns a Load that is stopped. It deletes what earlier processes have left in the cluster, of which there are notes in dir.
func Open(cluster *client.Client, dir string, log *slog.Logger) (*Load, error) {
	keys, err := openKeySpaces(cluster, dir, log)
	if err != nil {
		return nil, err
	}
	return &Load{cluster: cluster, keys: keys}, nil
}

// Limits returns the limits for all workloads together.
func (*Load) Limits() (clients, commandsPerSecond uint32) { return clientsMax, commandsPerSecondMax }

// Set replaces the workloads. Without any, the load stops and its keys are deleted. After an error, nothing has changed.
func (l *Load) Set(workloads []*sessionpb.Workload) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return errors.New("the server is shutting down")
	}
	if len(workloads) == 0 {
		l.stop()
		return nil
	}
	prefix := l.prefix
	if prefix == "" {
		prefix = newPrefix()
	}
	clients, err := sim.NewWorkloadCommands(workloads, rand.Uint64(), prefix)
	if err != nil {
		return err
	}
	if err := checkLive(workloads); err != nil {
		return err
	}
	if l.prefix != "" {
		l.stopClients()
	} else if err := l.keys.note(prefix); err != nil {
		return fmt.Errorf("the load cannot start: %w", err)
	}
	l.prefix = prefix
	l.stopClients = l.startClients(clients)
	return nil
}

// checkLive checks what a simulation would accept.
func checkLive(workloads []*sessionpb.Workload) error {
	rate := 0.0
	for _, w := range workloads {
		if w.GetMisroutePpm() > 0 || w.GetLateDuplicatePpm() > 0 {
			return errors.New("the clients of a live cluster neither misroute nor duplicate their commands")
		}
		if w.GetWildIdPpm() > 0 {
			return errors.New("the clients of a live cluster take no wild ids")
		}
		rate += float64(w.GetClients()) / interval(w).Seconds()
	}
	if rounded := int(math.Round(rate)); rounded > commandsPerSecondMax {
		return fmt.Errorf("the load can have at most %d commands a second, not %d", commandsPerSecondMax, rounded)
	}
	return nil
}

// interval is the time between the starts of two commands of one client.
func interval(w *sessionpb.Workload) time.Duration {
	return time.Duration(w.GetThinkMicros()) * time.Microsecond
}

func (l *Load) startClients(clients []sim.WorkloadCommands) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for i, commands := range clients {
		// The clients take turns.
		first := interval(commands.Workload()) * time.Duration(i) / time.Duration(len(clients))
		running.Go(func() { l.runClient(ctx, commands, time.Now().Add(first)) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// runClient sends one command at a time, so a slow cluster gets fewer than were asked for.
func (l *Load) runClient(ctx context.Context, commands sim.WorkloadCommands, due time.Time) {
	for wait.Sleep(ctx, time.Until(due)) && ctx.Err() == nil {
		l.send(ctx, commands)
		due = due.Add(interval(commands.Workload()))
		if time.Since(due) > catchUpMax {
			due = time.Now()
		}
	}
}

// send retries a command for as long as all its attempts would take in a simulation. The stores count the failures.
func (l *Load) send(ctx context.Context, commands sim.WorkloadCommands) {
	w := commands.Workload()
	timeout := time.Duration(w.GetTimeoutMicros()) * time.Microsecond
	ctx, cancel := context.WithTimeout(ctx, timeout*time.Duration(w.GetAttemptsMax()))
	defer cancel()
	command := commands.Next()
	response, err := l.cluster.Do(ctx, command)
	if err == nil {
		commands.Succeeded(command, response)
	}
}

// stop ends the clients, and begins to delete their keys. The caller holds the mutex.
func (l *Load) stop() {
	if l.prefix == "" {
		return
	}
	l.stopClients()
	l.keys.discard(l.prefix)
	l.prefix = ""
	l.stopClients = nil
}

// Close stops the load. Keys that cannot be deleted at once are left to the next Open.
func (l *Load) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.stop()
	l.keys.close()
}
