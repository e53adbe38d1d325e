// Package store is `raftplay store`, which runs one store of a live cluster, and `raftplay recover` (recover.go), which works on the
// folder of a stopped one and reads the same settings.
package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/core"
	"raftplay/internal/text/parse"
	"raftplay/internal/text/usertext"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/view/web"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/daemon"
	"raftplay/server/raftplay/internal/settings"
)

// storeOptions holds the flags of `raftplay store`.
type storeOptions struct {
	daemon.Flags
	id        uint64
	peers     string
	join      joinFlag
	listen    string
	http      string
	clusterID uint64

	// withoutSync is a hidden flag for tests that have to detect the lost data.
	withoutSync bool
}

// Command returns `raftplay store`.
func Command(p *cli.Program) *cobra.Command { return new(storeOptions).command(p) }

func (o *storeOptions) command(p *cli.Program) *cobra.Command {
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
			return o.Schedule(p, func(ctx context.Context, d *daemon.Daemon) error { return o.start(ctx, d, config) })
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&o.id, "id", 0, "`ID` of this store, 1 to 999")
	flags.StringVar(&o.peers, "peers", "", "`addresses` of all stores, including this one, as 1=host:port,2=host:port")
	flags.Var(&o.join, "join", "join a running cluster, given by the `host:port` of any of its stores, instead of starting a new one")
	flags.Lookup("join").NoOptDefVal = string(joinAny)
	flags.StringVar(&o.listen, "listen", "", "`host:port` to listen on (default this store's address in --peers); with --join also the address that other stores use")
	flags.StringVar(&o.http, "http", "", "`host:port` for /metrics, /healthz and /readyz (default none)")
	flags.StringVar(&o.DataDir.Path, "data-dir", "", "`folder` for the store's data")
	flags.Uint64Var(&o.clusterID, "cluster-id", 0, "`ID` of the cluster (default derived from --peers)")
	flags.BoolVar(&o.Insecure, "insecure", false, "allow other machines to connect without TLS or tokens")
	flags.BoolVar(&o.Pprof, "pprof", false, "serve Go profiles under /debug/pprof/ on --http")
	flags.BoolVar(&o.withoutSync, "without-sync", false, "acknowledge writes before they are on disk, which loses data; only for tests")
	_ = flags.MarkHidden("without-sync")
	flags.StringVar(&o.TLS.CA, "tls-ca", "", "`file` with the authorities that sign the certificates of stores and clients; all of them then need one")
	flags.StringVar(&o.TLS.Cert, "tls-cert", "", "`file` with the certificate of this store")
	o.AddTo(command, "info")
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
	case o.DataDir.Path == "":
		return cluster.Config{}, errors.New("--data-dir is required: the folder for the data")
	case o.Pprof && o.http == "":
		return cluster.Config{}, errors.New("--pprof requires --http")
	}
	if err = cmp.Or(
		o.CheckLogLevel(),
		o.CheckTiming(),
		settings.RequireTLS(flags, o.TLS.Cert != "", "--tls-cert and --tls-key", "peers", "join", "listen"),
		settings.RequireTLS(flags, false, "a proxy", "http"),
		o.DataDir.Resolve(flags, daemon.HoldsStore(o.id)),
	); err != nil {
		return cluster.Config{}, err
	}
	return cluster.Config{
		StoreID: o.id, ClusterID: o.clusterID, Peers: peers, Join: o.join != "", JoinAddresses: o.join.addresses(), Listen: o.listen, DataDir: o.DataDir.Path,
		TLS: o.TLS, Timing: o.Timing, Version: core.Version, WithoutSync: o.withoutSync,
	}, nil
}

// start starts the store. Nothing is created until all settings have been checked and the ports are open.
func (o *storeOptions) start(ctx context.Context, d *daemon.Daemon, config cluster.Config) (err error) {
	config.Logger, config.Tokens, config.Registerer = d.Log, d.Tokens, d.Metrics
	listenFlag, listen := "--listen", o.listen
	if listen == "" {
		listenFlag, listen = "--peers", config.Peers[o.id]
	}
	// Stores accept each other only because of their certificates, so a token is not enough here.
	if err := web.CheckListen(listen, o.TLS.CA != "", o.Insecure); err != nil {
		return cli.Usagef("anyone who can reach %s could pose as a store: set --tls-ca, --tls-cert and --tls-key, or use --insecure", listen)
	}
	if config.Files, err = connlimit.ShareFiles(1); err != nil {
		return cli.Usage(err)
	}
	var monitoring net.Listener // for metrics, health checks and profiles
	if o.http != "" {
		if err := web.CheckListen(o.http, d.Tokens.HasOperator(), o.Insecure); err != nil {
			return cli.Usagef("--http: %w", err)
		}
		if monitoring, err = d.ListenHTTP(ctx, "--http", o.http); err != nil {
			return err
		}
	}
	if err := d.AwaitAddress(ctx, listenFlag, listen); err != nil {
		return err
	}
	if err := o.DataDir.Use(config.Logger); err != nil {
		return err
	}
	go limitGarbage(ctx)
	s, err := cluster.Open(config)
	if err != nil {
		return daemon.AsUsage(err)
	}
	d.OnStop(func(ctx context.Context) error {
		err := s.Stop(ctx)
		if reason := s.Err(); reason != nil && errors.Is(err, reason) {
			return nil // It had stopped by itself, which is reported below.
		}
		return err
	})
	d.FailWith(func() error {
		<-s.Done()
		if s.Err() == nil {
			return nil
		}
		return fmt.Errorf("store %d has stopped: %w", o.id, s.Err())
	})
	if monitoring != nil {
		handler, err := web.NewHandler(nil, web.Options{Tokens: d.Tokens, Ready: s.Ready, Metrics: d.Metrics, Pprof: o.Pprof, Log: config.Logger})
		if err != nil {
			return err
		}
		d.Serve(monitoring, handler, config.Files, web.ServerOptions{})
	}
	err = s.AwaitOpen(ctx, func(reason string) {
		_, _ = fmt.Fprintf(d.Stdout, "store %d is %s\n", o.id, usertext.Terminal(reason))
	})
	if err = cmp.Or(ctx.Err(), err); err != nil { // It may have been stopped while it waited.
		return daemon.AsUsage(err)
	}
	_, err = fmt.Fprintf(d.Stdout, "store %d of cluster %d serves at %s\n", o.id, s.ClusterID(), s.Address())
	return err
}
