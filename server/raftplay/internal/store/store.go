package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime/debug"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/core"
	"raftplay/server/auth"
	"raftplay/server/cluster"
	"raftplay/server/connlimit"
	"raftplay/server/internal/parse"
	"raftplay/server/web"
)

// storeOptions holds the flags of `raftplay store`.
type storeOptions struct {
	id        uint64
	peers     string
	join      joinFlag
	listen    string
	http      string
	dataDir   dataDir
	clusterID uint64
	tls       tlsFlags
	tokens    tokenFlags
	insecure  bool
	pprof     bool
	logLevel  string
	timing    cluster.Timing

	// withoutSync is a hidden flag for tests that have to detect the lost data.
	withoutSync bool
}

func (p *Program) storeCommand(o *storeOptions) *cobra.Command {
	command := &cobra.Command{
		Use:   "store",
		Short: "Run one store of a live cluster",
		Long: "store runs one store of a live cluster until it is interrupted, and then transfers its leaderships to other stores. It\n" +
			"keeps its data in --data-dir, and serves other stores and clients at its own address in --peers.\n\n" +
			"To start a new cluster, start all its stores with the same --peers. To add a store later, start it with an id that was\n" +
			"never used, and with --join and the address of any running store. Then `raftplay ctl peer add` puts replicas on it.",
		Example: "  raftplay store --id 1 --peers 1=10.0.0.1:7000,2=10.0.0.2:7000,3=10.0.0.3:7000 --data-dir /var/lib/raftplay\n" +
			"  raftplay store --id 4 --join 10.0.0.1:7000 --listen 10.0.0.4:7000 --data-dir /var/lib/raftplay\n" +
			"  raftplay store --config /etc/raftplay/store.yaml\n" +
			"  RAFTPLAY_ID=2 raftplay store --config /etc/raftplay/store.yaml --http 127.0.0.1:8081",
		Args: func(command *cobra.Command, args []string) error {
			// --join may stand without a value, so an address that follows it counts as an argument.
			if len(args) == 1 && o.join == joinAny {
				return command.Flags().Set("join", args[0])
			}
			return cobra.NoArgs(command, args)
		},
		RunE: func(command *cobra.Command, _ []string) error {
			config, err := o.config(command.Flags())
			if err != nil {
				return err
			}
			p.runServer(func(ctx context.Context) error { return p.runStore(ctx, o, config) })
			return nil
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&o.id, "id", 0, "`ID` of this store, 1 to 999")
	flags.StringVar(&o.peers, "peers", "", "`addresses` of all stores, including this one, as 1=host:port,2=host:port")
	flags.Var(&o.join, "join", "join a running cluster, given by the `host:port` of any of its stores, instead of starting a new one")
	flags.Lookup("join").NoOptDefVal = string(joinAny)
	flags.StringVar(&o.listen, "listen", "", "`host:port` to listen on (default this store's address in --peers); with --join also the address that other stores use")
	flags.StringVar(&o.http, "http", "", "`host:port` for /metrics, /healthz and /readyz (default none)")
	flags.StringVar(&o.dataDir.path, dataDirFlag, "", "`folder` for the store's data")
	flags.Uint64Var(&o.clusterID, "cluster-id", 0, "`ID` of the cluster (default derived from --peers)")
	flags.BoolVar(&o.insecure, "insecure", false, "allow other machines to connect without TLS or tokens")
	flags.BoolVar(&o.pprof, "pprof", false, "serve Go profiles under /debug/pprof/ on --http")
	flags.StringVar(&o.logLevel, "log-level", "info", "minimum `level` of log messages: debug, info, warn or error")
	flags.BoolVar(&o.withoutSync, "without-sync", false, "acknowledge writes before they are on disk, which loses data; only for tests")
	_ = flags.MarkHidden("without-sync")
	o.tls.addFlags(flags, "`file` with the authorities that sign the certificates of stores and clients; all of them then need one",
		"`file` with the certificate of this store")
	o.tokens.addFlags(flags)
	addTimingFlags(flags, &o.timing)
	p.withSettings(command)
	return command
}

// joinFlag is the value of --join: addresses of running stores, separated by commas, joinAny, or empty for a store that does not join.
type joinFlag string

// joinAny joins through the stores in --peers.
const joinAny joinFlag = "true"

func (j *joinFlag) String() string { return string(*j) }

// Type implements pflag.Value. The help of a bool does not show the value that stands for a missing one.
func (j *joinFlag) Type() string { return "bool" }

// Set implements pflag.Value. Settings files and variables may have true or false.
func (j *joinFlag) Set(text string) error {
	if is, err := parse.Bool(text); err == nil {
		if *j = ""; is {
			*j = joinAny
		}
		return nil
	}
	addresses, err := parse.Addresses(text)
	if err == nil && len(addresses) == 0 {
		return errors.New("name a running store, as in --join 10.0.0.1:7000")
	}
	*j = joinFlag(strings.Join(addresses, ","))
	return err
}

func (j *joinFlag) addresses() []string {
	if *j == "" || *j == joinAny {
		return nil
	}
	return strings.Split(string(*j), ",")
}

// config returns the store's configuration as far as it follows from the flags.
func (o *storeOptions) config(flags *pflag.FlagSet) (cluster.Config, error) {
	peers, err := cluster.StoreAddresses{}, error(nil)
	joins := len(o.join.addresses()) > 0
	if o.peers != "" {
		peers, err = cluster.ParsePeers(o.peers)
	}
	switch {
	case o.id == 0:
		return cluster.Config{}, errors.New("--id is required: the ID of this store")
	case o.peers == "" && o.join == joinAny:
		return cluster.Config{}, errors.New("--join needs the address of a running store, as in --join 10.0.0.1:7000")
	case o.peers == "" && !joins:
		return cluster.Config{}, errors.New("--peers is required: the addresses of all stores")
	case err != nil:
		return cluster.Config{}, fmt.Errorf("--peers: %w", err)
	case joins && peers[o.id] == "" && o.listen == "":
		return cluster.Config{}, errors.New("--listen is required with --join: the address of this store")
	case !joins && peers[o.id] == "":
		return cluster.Config{}, fmt.Errorf("--peers lacks store %d: include the address of this store", o.id)
	case o.dataDir.path == "":
		return cluster.Config{}, errors.New("--data-dir is required: the folder for the data")
	case o.pprof && o.http == "":
		return cluster.Config{}, errors.New("--pprof requires --http")
	}
	_, err = logLevel(o.logLevel)
	if err = cmp.Or(err,
		checkTiming(o.timing),
		requireTLS(flags, o.tls.files.Cert != "", "--tls-cert and --tls-key", "peers", "join", "listen"),
		requireTLS(flags, false, "a proxy", "http"),
		o.dataDir.resolve(flags, holdsStore(o.id)),
	); err != nil {
		return cluster.Config{}, err
	}
	return cluster.Config{
		StoreID: o.id, ClusterID: o.clusterID, Peers: peers, Join: o.join != "", JoinAddresses: o.join.addresses(), Listen: o.listen, DataDir: o.dataDir.path,
		TLS: o.tls.files, Timing: o.timing, Version: core.Version, WithoutSync: o.withoutSync,
	}, nil
}

// runStore starts the store. Nothing is created until all settings have been checked and the ports are open.
func (p *Program) runStore(ctx context.Context, o *storeOptions, config cluster.Config) error {
	config.Logger = p.logger(o.logLevel)
	tokens, err := o.tokens.read(config.Logger)
	if err != nil {
		return err
	}
	config.Tokens = tokens
	listenFlag, listen := "--listen", o.listen
	if listen == "" {
		listenFlag, listen = "--peers", config.Peers[o.id]
	}
	// Stores accept each other only because of their certificates, so a token is not enough here.
	if err := web.CheckListen(listen, o.tls.files.CA != "", o.insecure); err != nil {
		return &usageError{fmt.Errorf("anyone who can reach %s could pose as a store: set --tls-ca, --tls-cert and --tls-key, or use --insecure", listen)}
	}
	if config.Files, err = connlimit.ShareFiles(1); err != nil {
		return &usageError{err}
	}
	var monitoring net.Listener
	if o.http != "" {
		if monitoring, err = p.listenForMonitoring(ctx, o, tokens); err != nil {
			return err
		}
	}
	if err := p.awaitName(ctx, listenFlag, listen); err != nil {
		return err
	}
	if err := o.dataDir.use(config.Logger); err != nil {
		return err
	}
	reduceGarbageCollection()
	registry := newRegistry()
	config.Registerer = registry
	s, err := cluster.Open(config)
	if err != nil {
		return asUsageError(err)
	}
	p.closers = append(p.closers, func(ctx context.Context) error {
		err := s.Stop(ctx)
		if reason := s.Err(); reason != nil && errors.Is(err, reason) {
			return nil // It had stopped by itself, which Wait has reported.
		}
		return err
	})
	p.failWith(func() error {
		<-s.Done()
		if s.Err() == nil {
			return nil
		}
		return fmt.Errorf("store %d has stopped: %w", o.id, s.Err())
	})
	if monitoring != nil {
		handler, err := web.NewHandler(nil, web.Options{Tokens: tokens, Ready: s.Ready, Metrics: registry, Pprof: o.pprof, Log: config.Logger})
		if err != nil {
			return err
		}
		p.serveHTTP(monitoring, handler, config.Files, web.ServerOptions{Log: config.Logger, Registerer: registry})
	}
	err = s.AwaitOpen(ctx, func(reason string) {
		_, _ = fmt.Fprintf(p.Stdout, "store %d is %s\n", o.id, reason)
	})
	if ctx.Err() != nil {
		return nil // stopped while it waited
	}
	if err != nil {
		return asUsageError(err)
	}
	_, err = fmt.Fprintf(p.Stdout, "store %d of cluster %d serves at %s\n", o.id, s.ClusterID(), s.Address())
	return err
}

// storeGCPercent makes the garbage collector run less often. Most garbage comes from single commands, and the live heap is
// small.
const storeGCPercent = 300

func reduceGarbageCollection() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(storeGCPercent)
	}
}

// newRegistry returns a registry with the metrics of the process.
func newRegistry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return registry
}

// listenForMonitoring opens the port for metrics, health checks and profiles.
func (p *Program) listenForMonitoring(ctx context.Context, o *storeOptions, tokens *auth.Tokens) (net.Listener, error) {
	if err := web.CheckListen(o.http, tokens.HasOperator(), o.insecure); err != nil {
		return nil, &usageError{fmt.Errorf("--http: %w", err)}
	}
	return p.listenHTTP(ctx, "--http", o.http)
}
