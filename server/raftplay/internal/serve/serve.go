package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/auth"
	"raftplay/server/classroom"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/connlimit"
	"raftplay/server/disk"
	"raftplay/server/gateway"
	"raftplay/server/internal/tempdir"
	"raftplay/server/transport"
	"raftplay/server/web"
)

const (
	listenDefault   = "127.0.0.1:8080"
	classroomListen = "0.0.0.0:8080"
)

// slowDeviceTimeout is how long a student's phone may take to load the part of the page for live clusters.
const slowDeviceTimeout = 30 * time.Second

// serveOptions holds the flags of `raftplay serve`.
type serveOptions struct {
	listen       string
	open         bool
	stores       int
	dataDir      dataDir
	storeListen  string
	attach       []string
	tls          tlsFlags
	etcd         etcdFlags
	httpsCert    string
	httpsKey     string
	tokens       tokenFlags
	insecure     bool
	allowOrigin  []string
	trustedProxy []string
	allowConnect []string
	allowEmbed   []string
	lessons      string
	classroom    bool
	nats         string
	host         []string
	pprof        bool
	logLevel     string
	timing       cluster.Timing
}

func (p *Program) serveCommand() *cobra.Command {
	o := &serveOptions{}
	command := &cobra.Command{
		Use:   "serve",
		Short: "Serve the page and a live cluster",
		Long: "serve starts a web server with the page, and runs until it is interrupted. The page can simulate clusters, and it can\n" +
			"show one live cluster: by default one with three stores in this process, which `raftplay ctl` on the same machine finds\n" +
			"by itself; with --attach a cluster that is already running; with --etcd a cluster of etcd, which it only reads; with\n" +
			"--stores 0 none.",
		Example: "  raftplay serve --open                         # and show the page in your browser\n" +
			"  raftplay serve --data-dir ~/raftplay          # keep the cluster's data\n" +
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
			if o.classroom {
				o.openToClass(command.Flags())
			}
			if err := o.check(command.Flags()); err != nil {
				return err
			}
			p.runServer(func(ctx context.Context) error { return p.serve(ctx, o) })
			return nil
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.listen, "listen", listenDefault, "`host:port` of the page; with port 0, a free port is used")
	flags.BoolVar(&o.open, "open", false, "open the page in the default browser")
	flags.IntVar(&o.stores, "stores", 3, "`number` of stores of the cluster in this process; 0 for no cluster")
	flags.StringVar(&o.dataDir.path, dataDirFlag, "", "`folder` for the cluster's data (default a temporary one, removed at the end)")
	flags.StringVar(&o.storeListen, "store-listen", "", "`host:port` of the first store; the others use the following ports (default free ports)")
	flags.StringSliceVar(&o.attach, "attach", nil, "show a cluster that is already running, given by the `host:port` of one or more stores, instead of starting one")
	o.tls.addFlags(flags, "with --attach: `file` with the authorities that have signed the certificates of the stores", "with --attach: `file` with the client certificate for the stores")
	o.etcd.addFlags(flags)
	flags.StringVar(&o.httpsCert, "https-cert", "", "`file` with the certificate of the page; enables HTTPS")
	flags.StringVar(&o.httpsKey, "https-key", "", "`file` with the private key of --https-cert")
	o.tokens.addFlags(flags)
	flags.BoolVar(&o.insecure, "insecure", false, "allow other machines to connect without a token")
	flags.StringSliceVar(&o.allowOrigin, "allow-origin", nil, "other `origins` whose pages may connect to the cluster, such as https://raft.example")
	flags.StringSliceVar(&o.trustedProxy, "trusted-proxy", nil, "`addresses` of proxies whose X-Forwarded-For header names the client, such as 127.0.0.1 or 10.0.0.0/8")
	flags.StringSliceVar(&o.allowConnect, "allow-connect", nil, "other `servers` that the page may connect to, such as wss://10.0.0.1:8080")
	flags.StringSliceVar(&o.allowEmbed, "allow-embed", nil, "`origins` whose pages may show this one in an iframe, such as https://course.example; * for any")
	flags.StringVar(&o.lessons, "lessons", "", "`folder` with lessons of your own; the page shows changes at once")
	flags.BoolVar(&o.classroom, "classroom", false, "let classes follow a teacher's page: listen on all addresses, and start no cluster unless --stores is set")
	flags.StringVar(&o.nats, "nats", "", "with --classroom: `URL` of a NATS server, over which several servers share their classes, such as nats://10.0.0.5:4222")
	flags.StringSliceVar(&o.host, "host", nil, "other host `names` of this server; only needed without tokens")
	flags.BoolVar(&o.pprof, "pprof", false, "serve Go profiles under /debug/pprof/")
	flags.StringVar(&o.logLevel, "log-level", "warn", "minimum `level` of log messages: debug, info, warn or error")
	addTimingFlags(flags, &o.timing)
	p.withSettings(command)
	return command
}

// openToClass changes the defaults so that other devices reach the page, but no live cluster.
func (o *serveOptions) openToClass(flags *pflag.FlagSet) {
	if !flags.Changed("listen") {
		o.listen = classroomListen
	}
	if !flags.Changed("stores") {
		o.stores = 0
	}
}

// hasCluster reports whether the page can show a live cluster.
func (o *serveOptions) hasCluster() bool { return o.stores > 0 || o.observes() }

// observes reports whether the page shows a cluster that is already running.
func (o *serveOptions) observes() bool { return len(o.attach) > 0 || len(o.etcd.endpoints) > 0 }

func (o *serveOptions) check(flags *pflag.FlagSet) error {
	switch _, err := logLevel(o.logLevel); {
	case err != nil:
		return err
	case o.listen == "":
		return errors.New("--listen must not be empty: name the host and port of the page, as in " + listenDefault)
	case o.stores < 0:
		return fmt.Errorf("--stores must not be negative, but is %d", o.stores)
	case len(o.attach) > 0 && len(o.etcd.endpoints) > 0:
		return errors.New("--attach and --etcd cannot be used together: the page shows one cluster")
	case o.observes() && (o.dataDir.path != "" || o.storeListen != ""):
		return errors.New("--data-dir and --store-listen cannot be used with --attach and --etcd, which start no stores")
	case o.nats != "" && !o.classroom:
		return errors.New("--nats requires --classroom")
	case (o.httpsCert == "") != (o.httpsKey == ""):
		return errors.New("--https-cert and --https-key must be used together")
	case o.tls.set() && len(o.attach) == 0:
		return errors.New("--tls-ca, --tls-cert and --tls-key require --attach; for the page, use --https-cert and --https-key")
	}
	return cmp.Or(
		o.etcd.check(), checkTiming(o.timing), o.checkEmbedded(), o.checkPageOptions(), checkNATS(o.nats),
		requireTLS(flags, o.httpsCert != "", "--https-cert and --https-key", "listen"),
		requireTLS(flags, o.tls.set(), "--tls-ca", "attach"),
		requireTLS(flags, false, "`raftplay store`", "store-listen"),
		o.dataDir.resolve(flags, holdsCluster),
	)
}

// checkEmbedded names the flag that keeps a cluster from starting in this process.
func (o *serveOptions) checkEmbedded() error {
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
func (o *serveOptions) checkPageOptions() error {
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

// credentials matches the password or token of a URL, and the value of a misspelled --nats.
var credentials = regexp.MustCompile(`(://)\S*(@)|(nats=)\S+`)

// withoutCredentials is for errors that may repeat any part of the command line or of the settings.
func withoutCredentials(err error) error {
	if text := credentials.ReplaceAllString(err.Error(), "$1$3…$2"); text != err.Error() {
		return errors.New(text)
	}
	return err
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

func (p *Program) serve(ctx context.Context, o *serveOptions) error {
	log := p.logger(o.logLevel)
	tokens, err := o.tokens.read(log)
	if err != nil {
		return err
	}
	// Without a cluster, a class may use everything there is.
	harmless := o.classroom && !o.hasCluster() && !o.pprof
	if err := web.CheckListen(o.listen, tokens.Any(), o.insecure || harmless); err != nil {
		return &usageError{fmt.Errorf("--listen: %w", err)}
	}
	if len(o.trustedProxy) > 0 && !tokens.Any() && !o.insecure && !harmless {
		return &usageError{errors.New("anyone who can reach the proxy could operate the cluster: set a token file, or use --insecure")}
	}
	if warning := web.WarnListen(o.listen, tokens.Any(), o.httpsCert != ""); warning != "" && !harmless {
		log.Warn(warning)
	}
	registry := newRegistry()
	// Without a certificate, the page is served without TLS.
	pageTLS, err := transport.LoadTLS(transport.TLSFiles{Cert: o.httpsCert, Key: o.httpsKey}, 0)
	if err != nil {
		return &usageError{err}
	}
	p.watchCertificates(pageTLS, "page", registry, log)
	options := web.Options{
		Tokens: tokens, AllowOrigins: o.allowOrigin, TrustedProxies: o.trustedProxy, AllowConnect: o.allowConnect, Hosts: o.hosts(), Metrics: registry,
		Pprof: o.pprof, Log: log, AllowEmbed: o.allowEmbed,
	}
	if harmless && !tokens.Any() {
		options.Metrics = nil
	}
	if o.lessons != "" {
		if options.Lessons, err = openLessons(o.lessons); err != nil {
			return err
		}
	}
	stores := o.stores
	if o.observes() {
		stores = 0
	}
	files, err := connlimit.ShareFiles(stores)
	if err != nil {
		return &usageError{err}
	}
	// Listen first, so that no cluster is started if the port is in use.
	listener, err := p.listenHTTP(ctx, "--listen", o.listen)
	if err != nil {
		return err
	}
	if o.dataDir.path != "" {
		if err := o.dataDir.use(log); err != nil {
			return err
		}
	}
	if err := tempdir.RemoveLeftovers(); err != nil {
		log.Warn("temporary data of an earlier start cannot be removed", "reason", err)
	}
	var shown *classroom.ServerCluster
	if o.observes() || stores > 0 {
		cluster, err := p.openCluster(o, tokens, registry, log)
		if err != nil {
			return err
		}
		options.Sessions, options.ProtocolVersion = sessions{cluster}, gateway.ProtocolVersion
		shown = &classroom.ServerCluster{Gateway: cluster, Tokens: tokens}
	}
	serverOptions := web.ServerOptions{TLS: pageTLS.Server(), Log: log, Registerer: registry}
	if o.classroom {
		rooms := classroom.New(classroom.Addresses(listener.Addr()), classroom.DefaultLimits)
		p.closers = append(p.closers, func(context.Context) error { rooms.Close(); return nil })
		rooms.NewLiveHandler, rooms.ServerCluster = newClassHandler, shown
		if o.nats != "" {
			if err := rooms.Share(o.nats, log); err != nil {
				return &usageError{fmt.Errorf("--nats: %w", err)}
			}
		}
		options.Classroom = rooms
		serverOptions.ConnectionsPerAddressMax = files.ConnectionsMax // A school may share one.
		p.notes += o.describeClassroom(classroom.Addresses(listener.Addr()), tokens.Any())
	}
	handler, err := web.NewHandler(p.Site, options)
	if errors.Is(err, web.ErrNotBuilt) {
		return err
	}
	if err != nil {
		return &usageError{err}
	}
	p.serveHTTP(listener, handler, files, serverOptions)
	if stores > 0 {
		p.publishEndpoints(log)
	}
	page := p.server.URL()
	if o.observes() {
		page += "#live"
		p.notes = fmt.Sprintf("the cluster that it watches is at %s\n%s", page, p.notes)
	}
	_, err = fmt.Fprintf(p.Stdout, "raftplay is at %s\n%s", p.server.URL(), p.notes)
	if o.open && err == nil {
		go p.openBrowser(page)
	}
	return err
}

// describeClassroom says where a class finds the page, and what others can do there.
func (o *serveOptions) describeClassroom(addresses []string, hasTokens bool) string {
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
func (o *serveOptions) hosts() []string {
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

// publishEndpoints lets `ctl` on this machine find the cluster. It is called when everything is running, because a process
// that fails to start must not replace the endpoints of another one.
func (p *Program) publishEndpoints(log *slog.Logger) {
	remove, err := writeEndpoints(strings.Split(p.endpoints, ","))
	if err != nil {
		// The cluster can still be reached with --endpoints.
		log.Warn("`raftplay ctl` on this machine needs --endpoints to find the cluster", "reason", err)
		return
	}
	p.closers = append(p.closers, func(context.Context) error { return remove() })
}

// watchCertificates warns before certificates expire, until the program ends.
func (p *Program) watchCertificates(t *transport.TLS, role string, registry *prometheus.Registry, log *slog.Logger) {
	stop := t.Watch(role, log, registry)
	p.closers = append(p.closers, func(context.Context) error { stop(); return nil })
}

// openCluster starts or attaches to the cluster that the page shows.
func (p *Program) openCluster(o *serveOptions, tokens *auth.Tokens, registry *prometheus.Registry, log *slog.Logger) (*gateway.Gateway, error) {
	config := gateway.Config{Version: core.Version, Logger: log}
	if len(o.etcd.endpoints) > 0 {
		return p.openEtcd(&o.etcd, config, registry)
	}
	reach := client.Config{Endpoints: o.attach, Token: tokens.First}
	if len(o.attach) == 0 {
		embedded, err := p.openEmbedded(o, tokens, registry, log)
		if err != nil {
			return nil, err
		}
		config.Embedded, config.Operator = true, embedded
		reach.Endpoints = embedded.Endpoints()
	} else if o.tls.set() {
		clientTLS, err := transport.LoadClientTLS(o.tls.files)
		if err != nil {
			return nil, &usageError{err}
		}
		p.watchCertificates(clientTLS, "client", registry, log)
		reach.TLS = clientTLS.Client()
	}
	c, err := client.Open(reach)
	if err != nil {
		return nil, &usageError{fmt.Errorf("--attach: %w", err)}
	}
	p.closers = append(p.closers, func(context.Context) error { return c.Close() })
	config.Cluster = gateway.NewClientCluster(c)
	p.endpoints = strings.Join(reach.Endpoints, ",")
	p.notes += "endpoints " + p.endpoints + "\n"
	return p.openGateway(config)
}

func (p *Program) openGateway(config gateway.Config) (*gateway.Gateway, error) {
	g, err := gateway.Open(config)
	if err != nil {
		return nil, err
	}
	p.closers = append(p.closers, func(context.Context) error { return g.Close() })
	return g, nil
}

// openEmbedded starts a cluster in this process.
func (p *Program) openEmbedded(o *serveOptions, tokens *auth.Tokens, registry *prometheus.Registry, log *slog.Logger) (*cluster.Embedded, error) {
	dir := o.dataDir.path
	if dir == "" {
		var err error
		if dir, err = p.temporaryDataDir(); err != nil {
			return nil, err
		}
	}
	embedded, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{
		Stores: o.stores, DataDir: dir, Listen: o.storeListen, Timing: o.timing, Version: core.Version, Logger: log,
		Registerer: registry, Tokens: tokens,
	})
	if err != nil {
		return nil, asUsageError(err)
	}
	p.closers = append(p.closers, func(context.Context) error { return embedded.Close() })
	return embedded, nil
}

// newClassHandler serves the sessions of a class's cluster. The server that has the class has checked the origin, and a school may share one
// address.
func newClassHandler(g *gateway.Gateway, tokens *auth.Tokens) (classroom.LiveHandler, error) {
	limits := web.Limits{
		ViewersPerAddressMax: classroom.DefaultLimits.DevicesMax, ViewersMax: classroom.DefaultLimits.DevicesMax, FirstTimeout: slowDeviceTimeout,
	}
	live, err := web.NewHandler(nil, web.Options{Sessions: classSessions{g}, ProtocolVersion: gateway.ProtocolVersion, Tokens: tokens, Limits: limits})
	if err != nil {
		return nil, err
	}
	return classHandler{live}, nil
}

// classHandler serves sessions at any path.
type classHandler struct{ *web.Handler }

func (h classHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = r.Clone(r.Context())
	r.URL.Path = web.LivePath
	r.Header.Del("Origin")
	h.Handler.ServeHTTP(w, r)
}

// sessions adapts a gateway to web.Sessions.
type sessions struct{ *gateway.Gateway }

func (s sessions) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (web.Session, error) {
	return encoded(s.Gateway.Open(role, attach))
}

// classSessions are those of a class, whose students only watch.
type classSessions struct{ *gateway.Gateway }

func (s classSessions) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (web.Session, error) {
	if role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR {
		return encoded(s.Gateway.Open(role, attach))
	}
	return encoded(s.Watch(attach))
}

func encoded(session *gateway.Session, err error) (web.Session, error) {
	if errors.Is(err, gateway.ErrTooManyViewers) {
		return nil, &web.CloseReason{Code: web.CloseTryLater, Message: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	return encodedSession{session}, nil
}

// encodedSession adapts a gateway's session to web.Session.
type encodedSession struct{ *gateway.Session }

func (s encodedSession) Handle(ctx context.Context, r *sessionpb.Request) web.Frame {
	return s.Session.Handle(ctx, r)
}

// asUsageError marks errors that the user can correct, such as a data folder of another store or a port in use.
func asUsageError(err error) error {
	for _, kind := range []error{
		disk.ErrOtherCluster, disk.ErrOtherStore, disk.ErrNewerFormat, disk.ErrInUse, disk.ErrNotDataDir, disk.ErrNotDirectory,
		disk.ErrPermission, disk.ErrDataMissing, cluster.ErrConfig, cluster.ErrPortTaken, cluster.ErrNotAdmitted,
	} {
		if errors.Is(err, kind) {
			return &usageError{err}
		}
	}
	return err
}
