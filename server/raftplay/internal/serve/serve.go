// Package serve is `raftplay serve`, which serves the page with a live cluster: its own (own_cluster.go, data_dir.go), a running one
// (cluster.go), or one of etcd (etcd.go). sessions.go connects the page's websockets to a cluster's gateway.
package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pkg/browser"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/tempdir"
	"raftplay/internal/text/usertext"
	"raftplay/server/cluster"
	"raftplay/server/internal/classroom"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/transport"
	"raftplay/server/internal/view/web"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/daemon"
	"raftplay/server/raftplay/internal/settings"
)

const (
	// ListenDefault is the address of the page without --listen.
	ListenDefault   = "127.0.0.1:8080"
	classroomListen = "0.0.0.0:8080"
)

// options holds the flags of `raftplay serve`.
type options struct {
	daemon.Flags
	listen       string
	open         bool
	stores       int
	hasStores    bool // --stores was set
	temporary    bool
	storeListen  string
	attach       []string
	etcd         etcdFlags
	httpsCert    string
	httpsKey     string
	allowOrigin  []string
	trustedProxy []string
	allowConnect []string
	allowEmbed   []string
	lessons      string
	classroom    bool
	nats         string
	host         []string
}

// Command returns `raftplay serve`.
func Command(p *cli.Program) *cobra.Command {
	o := &options{}
	command := &cobra.Command{
		Use:   "serve",
		Short: "Serve the page and a live cluster",
		Long: "serve starts a web server with the page, and runs until it is interrupted. The page can simulate clusters, and it can\n" +
			"show one live cluster: by default one with three stores in this process, which `raftplay ctl` on the same machine finds\n" +
			"by itself; with --attach a cluster that is already running; with --etcd a cluster of etcd, which it only reads; with\n" +
			"--stores 0 none.\n\n" +
			"The cluster in this process keeps its data in your state folder, such as ~/.local/state/raftplay, with one folder for\n" +
			"each address of --listen. With --temporary or port 0, it keeps nothing.",
		Example: "  raftplay serve --open                         # and show the page in your browser\n" +
			"  raftplay serve --temporary                    # delete the cluster's data at the end\n" +
			"  raftplay serve --attach 10.0.0.1:7000,10.0.0.2:7000 --tls-ca ca.pem --tls-cert me.pem --tls-key me.key\n" +
			"  raftplay serve --etcd https://10.0.0.1:2379 --etcd-cacert ca.crt --etcd-cert client.crt --etcd-key client.key\n" +
			"  raftplay serve --classroom                    # a class on this network follows your page\n" +
			"  raftplay serve --listen 0.0.0.0:8080 --viewer-token-file viewer.token --operator-token-file operator.token",
		Args: func(command *cobra.Command, args []string) error {
			if len(args) > 0 && o.nats != "" { // They may be the rest of a password.
				return errors.New("serve takes no arguments: if --nats has a space in a password or token, write that as %20")
			}
			return cobra.NoArgs(command, args)
		},
		RunE: func(command *cobra.Command, _ []string) error {
			o.hasStores = command.Flags().Changed("stores")
			if o.classroom {
				o.openToClass(command.Flags())
			}
			if err := o.check(command.Flags()); err != nil {
				return err
			}
			return o.Schedule(p, func(ctx context.Context, d *daemon.Daemon) error {
				return (&server{Daemon: d, o: o, notes: p.Hint}).start(ctx)
			})
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.listen, "listen", ListenDefault, "`host:port` of the page; with port 0, a free port is used")
	flags.BoolVar(&o.open, "open", false, "open the page in the default browser")
	flags.IntVar(&o.stores, "stores", 3, "`number` of stores of the cluster in this process; 0 for no cluster")
	flags.StringVar(&o.DataDir.Path, "data-dir", "", "`folder` for the cluster's data (default one for each --listen, in your state folder)")
	flags.BoolVar(&o.temporary, "temporary", false, "without --data-dir: start an empty cluster, and delete its data at the end")
	flags.StringVar(&o.storeListen, "store-listen", "", "`host:port` of the first store; the others use the following ports (default free ports)")
	flags.StringSliceVar(&o.attach, "attach", nil, "show a cluster that is already running, given by the `host:port` of one or more stores, instead of starting one")
	flags.StringVar(&o.TLS.CA, "tls-ca", "", "with --attach: `file` with the authorities that have signed the certificates of the stores")
	flags.StringVar(&o.TLS.Cert, "tls-cert", "", "with --attach: `file` with the client certificate for the stores")
	o.etcd.addFlags(flags)
	flags.StringVar(&o.httpsCert, "https-cert", "", "`file` with the certificate of the page; enables HTTPS")
	flags.StringVar(&o.httpsKey, "https-key", "", "`file` with the private key of --https-cert")
	flags.BoolVar(&o.Insecure, "insecure", false, "allow other machines to connect without a token")
	flags.StringSliceVar(&o.allowOrigin, "allow-origin", nil, "other `origins` whose pages may connect to the cluster, such as https://raft.example")
	flags.StringSliceVar(&o.trustedProxy, "trusted-proxy", nil, "`addresses` of proxies whose X-Forwarded-For header names the client, such as 127.0.0.1 or 10.0.0.0/8")
	flags.StringSliceVar(&o.allowConnect, "allow-connect", nil, "other `servers` that the page may connect to, such as wss://10.0.0.1:8080")
	flags.StringSliceVar(&o.allowEmbed, "allow-embed", nil, "`origins` whose pages may show this one in an iframe, such as https://course.example; * for any")
	flags.StringVar(&o.lessons, "lessons", "", "`folder` with lessons of your own; an open lesson shows changes at once")
	flags.BoolVar(&o.classroom, "classroom", false, "let classes follow a teacher's page: listen on all addresses, and start no cluster unless --stores is set")
	flags.StringVar(&o.nats, "nats", "", "with --classroom: `URL` of a NATS server, over which several servers share their classes, such as nats://10.0.0.5:4222")
	flags.StringSliceVar(&o.host, "host", nil, "other host `names` of this server; only needed without tokens")
	flags.BoolVar(&o.Pprof, "pprof", false, "serve Go profiles under /debug/pprof/")
	o.AddTo(command, "warn")
	return command
}

// openToClass changes the defaults so that other devices reach the page, but no live cluster.
func (o *options) openToClass(flags *pflag.FlagSet) {
	if !flags.Changed("listen") {
		o.listen = classroomListen
	}
	if !flags.Changed("stores") {
		o.stores = 0
	}
}

// hasCluster reports whether the page can show a live cluster.
func (o *options) hasCluster() bool { return o.stores > 0 || o.observes() }

// observes reports whether the page shows a cluster that is already running.
func (o *options) observes() bool { return len(o.attach) > 0 || len(o.etcd.endpoints) > 0 }

func (o *options) check(flags *pflag.FlagSet) error {
	switch err := o.CheckLogLevel(); {
	case err != nil:
		return err
	case o.listen == "":
		return errors.New("--listen must not be empty: name the host and port of the page, as in " + ListenDefault)
	case o.stores < 0:
		return fmt.Errorf("--stores must not be negative, but is %d", o.stores)
	case len(o.attach) > 0 && len(o.etcd.endpoints) > 0:
		return errors.New("--attach and --etcd cannot be used together: the page shows one cluster")
	case o.observes() && (o.DataDir.Path != "" || o.storeListen != ""):
		return errors.New("--data-dir and --store-listen cannot be used with --attach and --etcd, which start no stores")
	case o.nats != "" && !o.classroom:
		return errors.New("--nats requires --classroom")
	case (o.httpsCert == "") != (o.httpsKey == ""):
		return errors.New("--https-cert and --https-key must be used together")
	case o.HasTLS() && len(o.attach) == 0:
		return errors.New("--tls-ca, --tls-cert and --tls-key require --attach; for the page, use --https-cert and --https-key")
	}
	return cmp.Or(
		o.etcd.check(), o.CheckTiming(), o.checkEmbedded(), o.checkPageOptions(), checkNATS(o.nats),
		settings.RequireTLS(flags, o.httpsCert != "", "--https-cert and --https-key", "listen"),
		settings.RequireTLS(flags, o.HasTLS(), "--tls-ca", "attach"),
		settings.RequireTLS(flags, false, "`raftplay store`", "store-listen"),
		o.DataDir.Resolve(flags, func(folder string) bool { return daemon.HoldsStore(1)(filepath.Join(folder, "store-1")) }),
	)
}

// checkEmbedded names the flag that keeps a cluster from starting in this process.
func (o *options) checkEmbedded() error {
	if o.stores == 0 || o.observes() {
		return nil
	}
	if err := (cluster.EmbeddedConfig{Stores: o.stores}).Check(); err != nil {
		return fmt.Errorf("--stores: %w", err)
	}
	if err := (cluster.EmbeddedConfig{Stores: o.stores, Listen: o.storeListen}).Check(); err != nil {
		return fmt.Errorf("--store-listen: %w", err)
	}
	return nil
}

// checkPageOptions names the flag that the web server would refuse.
func (o *options) checkPageOptions() error {
	for _, c := range []struct {
		flag    string
		options web.Options
	}{
		{"--allow-origin", web.Options{AllowOrigins: o.allowOrigin}},
		{"--trusted-proxy", web.Options{TrustedProxies: o.trustedProxy}},
		{"--allow-connect", web.Options{AllowConnect: o.allowConnect}},
		{"--allow-embed", web.Options{AllowEmbed: o.allowEmbed}},
		{"--host", web.Options{Hosts: o.host}},
	} {
		if _, err := web.NewHandler(nil, c.options); err != nil {
			return fmt.Errorf("%s: %w", c.flag, err)
		}
	}
	return nil
}

// checkNATS reads URLs as the client of NATS does. Its error does not repeat them, because they may have a password.
func checkNATS(urls string) error {
	for text := range strings.SplitSeq(urls, ",") {
		if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
			text = "nats://" + text
		}
		// After / ? or #, the rest of a password would be ignored, and its beginning taken for the host.
		if u, err := url.Parse(text); err != nil || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") {
			return errors.New("--nats is not a URL such as nats://10.0.0.5:4222; in a password or token, write % as %25, / as %2F, ? as %3F, # as %23, a comma as %2C and a space as %20")
		}
	}
	return nil
}

// server is `raftplay serve` while it starts.
type server struct {
	*daemon.Daemon
	o *options
	// endpoints are the addresses of the stores that are shown, if they are raftplay's.
	endpoints []string
	// notes are the lines that are printed below the address of the page.
	notes string
}

func (s *server) start(ctx context.Context) error {
	o, log, tokens := s.o, s.Log, s.Tokens
	// Without a cluster, a class may use everything there is.
	harmless := o.classroom && !o.hasCluster() && !o.Pprof
	if err := web.CheckListen(o.listen, tokens.Any(), o.Insecure || harmless); err != nil {
		return cli.Usagef("--listen: %w", err)
	}
	if len(o.trustedProxy) > 0 && !tokens.Any() && !o.Insecure && !harmless {
		return cli.Usagef("anyone who can reach the proxy could operate the cluster: set a token file, or use --insecure")
	}
	if warning := web.WarnListen(o.listen, tokens.Any(), o.httpsCert != ""); warning != "" && !harmless {
		log.Warn(warning)
	}
	// Without a certificate, the page is served without TLS.
	pageTLS, err := transport.LoadTLS(transport.TLSFiles{Cert: o.httpsCert, Key: o.httpsKey}, 0)
	if err != nil {
		return cli.Usage(err)
	}
	s.Defer(pageTLS.Watch("page", log, s.Metrics))
	handling := web.Options{
		Tokens: tokens, AllowOrigins: o.allowOrigin, TrustedProxies: o.trustedProxy, AllowConnect: o.allowConnect, Hosts: o.hosts(), Metrics: s.Metrics,
		Pprof: o.Pprof, Log: log, AllowEmbed: o.allowEmbed,
	}
	if harmless && !tokens.Any() {
		handling.Metrics = nil
	}
	if o.lessons != "" {
		if handling.Lessons, err = cli.OpenLessons(o.lessons); err != nil {
			return err
		}
	}
	stores := o.stores
	if o.observes() {
		stores = 0
	}
	files, err := connlimit.ShareFiles(stores)
	if err != nil {
		return cli.Usage(err)
	}
	// Listen first, so that no cluster is started if the port is in use.
	listener, err := s.ListenHTTP(ctx, "--listen", o.listen)
	if err != nil {
		return err
	}
	if o.DataDir.Path != "" {
		if err := o.DataDir.Use(log); err != nil {
			return err
		}
	}
	if err := tempdir.RemoveLeftovers(); err != nil {
		log.Warn("temporary data of an earlier start cannot be removed", "reason", err)
	}
	var shown *classroom.ServerCluster
	if o.hasCluster() {
		cluster, err := s.openCluster(listener.Addr().(*net.TCPAddr))
		if err != nil {
			return err
		}
		handling.Sessions, handling.ProtocolVersion = sessions{cluster}, sessionpb.ProtocolVersion
		shown = &classroom.ServerCluster{Gateway: cluster, Tokens: tokens}
	}
	serverOptions := web.ServerOptions{TLS: pageTLS.Server()}
	if o.classroom {
		rooms := classroom.New(classroom.Addresses(listener.Addr()), classroom.DefaultLimits)
		s.Defer(rooms.Close)
		rooms.NewLiveHandler, rooms.ServerCluster = newClassHandler, shown
		if o.nats != "" {
			if err := rooms.Share(o.nats, log); err != nil {
				return cli.Usagef("--nats: %w", err)
			}
		}
		handling.Classroom = rooms
		serverOptions.ConnectionsPerAddressMax = files.ConnectionsMax // A school may share one.
		s.notes += o.describeClassroom(classroom.Addresses(listener.Addr()), tokens.Any())
	}
	handler, err := web.NewHandler(s.Site, handling)
	if errors.Is(err, web.ErrNotBuilt) {
		return err
	}
	if err != nil {
		return cli.Usage(err)
	}
	address := s.Serve(listener, handler, files, serverOptions)
	if stores > 0 {
		s.publishEndpoints()
	}
	page := address
	if o.observes() {
		page += "#live"
		s.notes = fmt.Sprintf("the cluster that it watches is at %s\n%s", page, s.notes)
	} else if !o.classroom {
		s.notes += "to teach a class that follows your page and votes on its phones, add --classroom\n"
	}
	_, err = fmt.Fprintf(s.Stdout, "raftplay is at %s\n%s", address, usertext.TerminalLines(s.notes))
	if o.open && err == nil {
		go openBrowser(s.Program, page)
	}
	return err
}

// describeClassroom says where a class finds the page, and what others can do there.
func (o *options) describeClassroom(addresses []string, hasTokens bool) string {
	scheme := "http://"
	if o.httpsCert != "" {
		scheme = "https://"
	}
	cluster := "The only live clusters are those that you make of your class's devices."
	if o.hasCluster() && hasTokens {
		cluster = "The live cluster requires a token."
	} else if o.hasCluster() {
		cluster = "They can also operate the live cluster, because there is no token."
	}
	page := scheme + strings.Join(addresses, "/ or "+scheme) + "/"
	if len(o.trustedProxy) > 0 && len(o.allowOrigin) > 0 {
		page = "this page through your proxy, at " + strings.Join(o.allowOrigin, " or ")
	}
	return fmt.Sprintf("your class opens %s\nEverybody who can reach this machine can use the page, whose simulations run in their own browsers. %s\n",
		page, cluster)
}

// hosts returns the names that browsers may use for this server.
func (o *options) hosts() []string {
	hosts := slices.Clone(o.host)
	if host, _, err := net.SplitHostPort(o.listen); err == nil && web.IsHost(host) {
		hosts = append(hosts, host)
	}
	// The name of the machine may not be a valid host name.
	if name, err := os.Hostname(); err == nil && web.IsHost(name) {
		hosts = append(hosts, name)
	}
	return hosts
}

// openBrowser shows a page. On Linux, it may not return before the browser is closed.
func openBrowser(p *cli.Program, url string) {
	if err := browser.OpenURL(url); err != nil {
		p.Warnf("no browser could be started, so open %s yourself: %v", url, err)
	}
}

func init() { browser.Stdout, browser.Stderr = nil, nil } // A browser may write there for as long as it runs.
