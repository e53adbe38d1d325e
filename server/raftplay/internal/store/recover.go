package store

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/dialer"
	"raftplay/server/internal/live/transport"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/daemon"
	"raftplay/server/raftplay/internal/notation"
	"raftplay/server/raftplay/internal/settings"
)

// recoverOptions holds the flags of `raftplay recover`.
type recoverOptions struct {
	storeOptions  // so that the store's own settings file can be used
	confirm       uint64
	force         bool
	createMissing bool
}

// RecoverCommand returns `raftplay recover`.
func RecoverCommand(p *cli.Program) *cobra.Command {
	o := &recoverOptions{}
	var confirm uint64
	var force bool
	command := &cobra.Command{
		Use:   "recover",
		Short: "Continue from one store after a majority is lost for good",
		Long: "recover turns a stopped store into a new cluster of one store, with the data that it has. Use it if the folder is damaged\n" +
			"or an old copy, and no majority is left. What only the lost stores had is lost. If the surviving stores can run, use\n" +
			"`raftplay ctl repair` instead, which keeps the cluster and all its healthy regions.\n\n" +
			"First it shows the store's regions and asks the other stores whether they still run. It changes nothing until you type the\n" +
			"store's ID, or name it with --confirm-store on the command line.",
		Example: "  raftplay recover --config store.yaml\n" +
			"  raftplay recover --data-dir data/store1 --peers 1=10.0.0.1:7000,2=10.0.0.2:7000,3=10.0.0.3:7000 --confirm-store 1",
		Args: cobra.NoArgs,
		// Settings files and variables are applied later: they must never confirm anything.
		PreRun: func(*cobra.Command, []string) { o.confirm, o.force = confirm, force },
		RunE: func(command *cobra.Command, _ []string) error {
			if o.DataDir.Path == "" {
				return errors.New("--data-dir is required: the folder of the store")
			}
			if err := o.DataDir.Resolve(command.Flags(), daemon.HoldsStore(o.id)); err != nil {
				return err
			}
			return p.Schedule(func(ctx context.Context) error { return recoverFolder(ctx, p, o) })
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&confirm, "confirm-store", 0, "`ID` of the store, to confirm the recovery without a question")
	flags.BoolVar(&force, "force", false, "recover the store even if a majority still runs, which creates a second cluster")
	flags.BoolVar(&o.createMissing, "create-missing", false, "create empty regions for keys of which the store has no data")
	settings.Allow(command)
	flags.AddFlagSet(o.command(p).Flags())
	for _, name := range []string{
		"id", "join", "listen", "http", "cluster-id", "insecure", "pprof", "log-level", "tick", "heartbeat-ticks", "election-ticks",
	} {
		_ = flags.MarkHidden(name)
	}
	return command
}

func recoverFolder(ctx context.Context, p *cli.Program, o *recoverOptions) error {
	if err := o.DataDir.Use(daemon.Logger(p, slog.LevelWarn)); err != nil {
		return err
	}
	s, err := cluster.OpenSurvivor(o.DataDir.Path, nil, o.createMissing, daemon.Logger(p, slog.LevelError))
	if err != nil {
		return daemon.AsUsage(err)
	}
	err = recoverSurvivor(ctx, p, o, s)
	return errors.Join(err, s.Close())
}

func recoverSurvivor(ctx context.Context, p *cli.Program, o *recoverOptions, s *cluster.Survivor) error {
	if o.id != 0 && o.id != s.StoreID {
		return cli.Usagef("folder %s belongs to store %d, not to store %d", o.DataDir.Path, s.StoreID, o.id)
	}
	if s.Recovery != nil {
		running, err := findRunningStores(ctx, p, o, s)
		if err != nil {
			return err
		}
		printRegions(p.Stdout, s)
		printRunning(p.Stdout, running)
		if err := checkRecovery(s, running, o.force); err != nil {
			return cli.Usage(err)
		}
		printConsequences(p.Stdout, s)
	} else {
		fmt.Fprintf(p.Stdout, "An earlier recovery of store %d was interrupted, and will be completed.\n\n", s.StoreID)
	}
	if err := confirmRecovery(p, s.StoreID, o.confirm); err != nil {
		return cli.Usagef("nothing was changed: %w", err)
	}
	clusterID, err := s.Recover()
	if err != nil {
		return fmt.Errorf("the recovery was interrupted, so repeat it before you start the store: %w", err)
	}
	_, err = fmt.Fprintf(p.Stdout, "store %d is now the only one of the new cluster %d: start it as usual, and add new stores with --join\n",
		s.StoreID, clusterID)
	return err
}

// runningStore is whether another store of the cluster still runs.
type runningStore struct {
	id      uint64
	address string // empty if unknown
	runs    bool
	cluster.Refusals
}

// votes reports whether the store would count for a majority.
func (r runningStore) votes() bool { return r.runs && !r.OtherIsRefused }

// findRunningStores asks the stores that were members of the survivor's regions.
func findRunningStores(ctx context.Context, p *cli.Program, o *recoverOptions, s *cluster.Survivor) ([]runningStore, error) {
	peers, err := s.Peers()
	if err != nil {
		return nil, err
	}
	configured := cluster.StoreAddresses{}
	if o.peers != "" {
		if configured, err = cluster.ParsePeers(o.peers); err != nil {
			return nil, cli.Usagef("--peers: %w", err)
		}
	}
	tokens, err := o.ReadTokens(daemon.Logger(p, slog.LevelError))
	if err != nil {
		return nil, err
	}
	config := client.Config{Token: tokens.First}
	if o.HasTLS() {
		loaded, err := transport.LoadClientTLS(o.TLS)
		if err != nil {
			return nil, cli.Usage(err)
		}
		config.TLS = loaded.Client()
	}
	ids := append(peers.IDs(), configured.IDs()...)
	for _, r := range s.Recovery.Regions {
		for _, member := range r.Region.GetPeers() {
			ids = append(ids, member.GetStoreId())
		}
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id uint64) bool { return id == s.StoreID })
	stores := make([]runningStore, len(ids))
	var asking sync.WaitGroup
	for i, id := range ids {
		asking.Go(func() {
			stores[i] = runningStore{id: id}
			// Either address may be outdated.
			for _, address := range []string{configured[id], peers[id]} {
				if address != "" && !stores[i].runs {
					stores[i].address, stores[i].runs = address, stillRuns(ctx, config, address, s.ClusterID)
				}
			}
			if stores[i].runs {
				meeting, cancel := context.WithTimeout(ctx, askTimeout)
				defer cancel()
				stores[i].Refusals = s.Meet(meeting, stores[i].address, config.TLS)
			}
		})
	}
	asking.Wait()
	return stores, ctx.Err()
}

const askTimeout = 3 * time.Second

// stillRuns reports whether a store of the cluster may run at an address: something does, and it does not say that it belongs to another
// cluster.
func stillRuns(ctx context.Context, config client.Config, address string, clusterID uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	connection, err := dialer.Connect(ctx, address)
	if err != nil {
		return false
	}
	_ = connection.Close()
	config.Endpoints = []string{address}
	c, err := client.Open(config)
	if err != nil {
		return true
	}
	defer c.Close()
	return c.Discover(ctx) != nil || c.ClusterID() == clusterID
}

func printRegions(out io.Writer, s *cluster.Survivor) {
	fmt.Fprintf(out, "store %d of cluster %d\n\n", s.StoreID, s.ClusterID)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "REGION\tSTART\tEND\tAPPLIED\tLAST\tTERM\tMEMBERS")
	for _, r := range s.Recovery.Regions {
		members := notation.Members(r.Region)
		if r.Created {
			members = "new, and empty"
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%d\t%d\t%d\t%s\n", r.Region.GetId(), notation.Bound(r.Region.GetStartKey(), notation.Bytes), notation.Bound(r.Region.GetEndKey(), notation.Bytes),
			r.Applied, r.LastIndex, r.LastTerm, members)
	}
	_ = table.Flush()
	fmt.Fprintln(out)
}

func printRunning(out io.Writer, others []runningStore) {
	if len(others) == 0 {
		return
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "STORE\tADDRESS\tSTATE")
	for _, other := range others {
		state := "does not answer"
		switch {
		case other.OtherIsRefused:
			state = "is running, but is refused: its folder is not its latest"
		case other.SurvivorIsRefused:
			state = "is running, and refuses this store's folder as an old copy: prefer to recover that store"
		case other.SurvivorIsLost:
			state = "is running, and refuses this store as lost"
		case other.runs:
			state = "is running"
		case other.address == "":
			state = "was not asked: include its address in --peers"
		}
		fmt.Fprintf(table, "S%d\t%s\t%s\n", other.id, cmp.Or(other.address, "-"), state)
	}
	_ = table.Flush()
	fmt.Fprintln(out)
}

func printConsequences(out io.Writer, s *cluster.Survivor) {
	if loss := s.Loss(); loss != nil {
		fmt.Fprintf(out, "The folder is damaged (%v).\nKeys may be missing or have earlier values. If an undamaged store is left, recover that one instead.\n\n", loss)
	}
	for _, missing := range s.Recovery.Missing {
		fmt.Fprintf(out, "The store has no data of the keys from %s to %s, and no region will hold them: they cannot be read or written. If another\n"+
			"store has them, recover that one too, and copy its keys with `raftplay ctl export` and `import`. --create-missing creates\n"+
			"an empty region, which this requires.\n\n", notation.Bound(missing.GetStartKey(), notation.Bytes), notation.Bound(missing.GetEndKey(), notation.Bytes))
	}
	fmt.Fprint(out, "Writes that only the lost stores had are lost, even if they were acknowledged. Entries up to LAST are applied, even if they\n"+
		"were never acknowledged. If several stores are left, recover the one with the highest TERM and, within it, the highest LAST.\n"+
		"The store will belong to a new cluster, which the others cannot join with their old data. This cannot be undone: copy the\n"+
		"folder first if you can.\n\n")
}

// checkRecovery refuses a recovery that is not necessary.
func checkRecovery(s *cluster.Survivor, others []runningStore, force bool) error {
	running := 0
	for _, other := range others {
		if other.votes() {
			running++
		}
	}
	majority := 2*running > len(others)+1 // without this store
	isRefused := slices.ContainsFunc(others, func(other runningStore) bool { return other.SurvivorIsRefused })
	whole := s.Loss() == nil && !isRefused // otherwise the store cannot be started, or would not vote
	needed := s.Loss() != nil
	for _, r := range s.Recovery.Regions {
		alone := !r.Created && !slices.ContainsFunc(r.Region.GetPeers(), func(member *metapb.Peer) bool { return member.GetStoreId() != s.StoreID })
		needed = needed || !alone
		majority = majority || !r.Created && !alone && region.HasQuorum(r.Region, func(id uint64) bool {
			return id == s.StoreID && whole || slices.ContainsFunc(others, func(other runningStore) bool { return other.id == id && other.votes() })
		})
	}
	switch {
	case !needed && len(s.Recovery.Missing) > 0:
		return fmt.Errorf("nothing was changed: store %d is the only member of its regions already; use --create-missing to create those "+
			"that are missing", s.StoreID)
	case !needed:
		return fmt.Errorf("nothing was changed: store %d is the only member of its regions already, so start it", s.StoreID)
	case !force && slices.ContainsFunc(others, func(other runningStore) bool { return other.SurvivorIsLost }):
		return fmt.Errorf("nothing was changed: the cluster has been repaired without store %d; to get at its keys, use --force to create a "+
			"second cluster, and start that at another address", s.StoreID)
	case majority && !force && !whole:
		return fmt.Errorf("nothing was changed: a majority still runs, so replace store %d instead, or use --force to create a second cluster", s.StoreID)
	case majority && !force:
		return fmt.Errorf("nothing was changed: a majority still runs or would run with store %d, so start it instead; if some regions "+
			"have lost theirs for good, then run `raftplay ctl repair`; --force would create a second cluster", s.StoreID)
	}
	return nil
}

// confirmRecovery requires the store's ID, from the command line or typed on a terminal.
func confirmRecovery(p *cli.Program, storeID, confirmed uint64) error {
	if confirmed == 0 {
		if !cli.IsTerminal(p.Stdin) {
			return fmt.Errorf("confirm the recovery with --confirm-store %d", storeID)
		}
		fmt.Fprint(p.Stdout, "To recover this store, type its ID: ")
		line, err := bufio.NewReader(p.Stdin).ReadString('\n')
		if err != nil {
			return errors.New("no ID was typed")
		}
		if confirmed, err = strconv.ParseUint(strings.TrimSpace(line), 10, 64); err != nil {
			return fmt.Errorf("%q is not the ID of the store", strings.TrimSpace(line))
		}
	}
	if confirmed != storeID {
		return fmt.Errorf("the folder belongs to store %d, not to store %d", storeID, confirmed)
	}
	return nil
}
