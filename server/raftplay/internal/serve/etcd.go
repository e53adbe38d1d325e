package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftplay/internal/files/input"
	"raftplay/internal/text/parse"
	"raftplay/server/internal/live/transport"
	"raftplay/server/internal/view/etcd"
	"raftplay/server/internal/view/gateway"
	"raftplay/server/raftplay/internal/cli"
)

// etcdWait is how long `serve --etcd` waits for an answer before it says that there is none. It tries again later.
const etcdWait = 3 * time.Second

const passwordFileBytesMax = 64 << 10

// etcdFlags holds the flags of `raftplay serve` for a running etcd cluster.
type etcdFlags struct {
	endpoints, metrics, logs []string
	tls                      transport.TLSFiles
	user, passwordFile       string
	// password is from the environment, and variables are those of etcdctl that are used.
	password  string
	variables []string
}

func (f *etcdFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringSliceVar(&f.endpoints, "etcd", nil, "show a running etcd cluster, given by the client `URLs` of one or more members, or by env for ETCDCTL_ENDPOINTS; it is only read")
	flags.StringVar(&f.tls.CA, "etcd-cacert", "", "with --etcd: `file` with the authorities that have signed the certificates of the members")
	flags.StringVar(&f.tls.Cert, "etcd-cert", "", "with --etcd: `file` with the client certificate for the members")
	flags.StringVar(&f.tls.Key, "etcd-key", "", "with --etcd: `file` with the private key of --etcd-cert")
	flags.StringArrayVar(&f.logs, "etcd-log", nil, "with --etcd: a member's log, as a `file` or a command such as 'kubectl logs -f …'; shows elections message by message")
	flags.StringVar(&f.user, "etcd-user", "", "with --etcd: `name` of a user, if authentication is on; this and the other flags take precedence over etcdctl's ETCDCTL_* variables")
	flags.StringVar(&f.passwordFile, "etcd-password-file", "", "with --etcd: `file` with the password of --etcd-user")
	flags.StringSliceVar(&f.metrics, "etcd-metrics", nil, "with --etcd: the `URLs` of the members' --listen-metrics-urls, if their client URLs serve no metrics")
}

// check completes the flags from etcdctl's variables, and names what is missing. These alone never make `serve` show etcd.
func (f *etcdFlags) check() error {
	if len(f.endpoints) > 0 {
		return f.complete(os.Getenv)
	}
	if f.tls != (transport.TLSFiles{}) || len(f.logs) > 0 {
		return errors.New("--etcd-cacert, --etcd-cert, --etcd-key and --etcd-log require --etcd")
	}
	if f.user != "" || f.passwordFile != "" || len(f.metrics) > 0 {
		return errors.New("--etcd-user, --etcd-password-file and --etcd-metrics require --etcd")
	}
	return nil
}

func (f *etcdFlags) complete(getenv func(string) string) error {
	fill := func(value *string, variable string) {
		if *value == "" && getenv(variable) != "" {
			*value, f.variables = getenv(variable), append(f.variables, variable)
		}
	}
	// Variables that are meant for another cluster must not turn `--etcd host:port` into an https URL.
	secure := f.tls != transport.TLSFiles{} || slices.ContainsFunc(f.endpoints, parse.AsksForTLS)
	if slices.Equal(f.endpoints, []string{"env"}) {
		list := ""
		fill(&list, "ETCDCTL_ENDPOINTS")
		if f.endpoints, secure = parse.List(list), true; len(f.endpoints) == 0 {
			return errors.New("--etcd env requires the variable ETCDCTL_ENDPOINTS")
		}
	}
	if secure {
		fill(&f.tls.CA, "ETCDCTL_CACERT")
		fill(&f.tls.Cert, "ETCDCTL_CERT")
		if f.tls.Cert != "" {
			fill(&f.tls.Key, "ETCDCTL_KEY")
		}
	}
	byFlag := f.user != ""
	if fill(&f.user, "ETCDCTL_USER"); f.user != "" && f.passwordFile == "" {
		fill(&f.password, "ETCDCTL_PASSWORD")
	}
	if !byFlag && f.password == "" { // as in etcdctl, where a name may contain a colon if the password is given separately
		f.user, f.password, _ = strings.Cut(f.user, ":")
	}
	switch hasPassword := f.password != "" || f.passwordFile != ""; {
	case f.user == "" && f.passwordFile != "":
		return errors.New("--etcd-password-file requires --etcd-user")
	case byFlag && !hasPassword:
		return errors.New("--etcd-user takes only a name, because other users can see a command line: give the password with --etcd-password-file or ETCDCTL_PASSWORD")
	}
	return nil
}

// readPassword reads the file each time, so that the password can be changed. Spaces are part of it, but the end of the line is not.
func (f *etcdFlags) readPassword() (string, error) {
	if f.passwordFile == "" {
		return f.password, nil
	}
	text, err := input.ReadText(f.passwordFile, passwordFileBytesMax)
	if err != nil {
		// The name of the file is left out: it may be the password itself, given by mistake.
		return "", errors.New("--etcd-password-file does not name a readable text file with a password")
	}
	return strings.TrimRight(string(text), "\r\n"), nil
}

// openEtcd attaches to a cluster of etcd.
func (s *server) openEtcd(config gateway.Config) (*gateway.Gateway, error) {
	f := &s.o.etcd
	reach := etcd.Config{Endpoints: f.endpoints, Metrics: f.metrics, Logs: f.logs, Logger: config.Logger}
	variables := strings.Join(f.variables, ", ")
	if variables != "" {
		s.notes += "it uses etcdctl's " + variables + "\n"
	}
	if f.tls != (transport.TLSFiles{}) {
		clientTLS, err := transport.LoadClientTLS(f.tls)
		if err != nil && variables != "" {
			return nil, cli.Usagef("%w (with %s)", err, variables)
		} else if err != nil {
			return nil, cli.Usage(err)
		}
		s.Defer(clientTLS.Watch("etcd", s.Log, s.Metrics))
		reach.TLS = clientTLS.Client()
	}
	if password, err := f.readPassword(); err != nil {
		return nil, cli.Usage(err)
	} else if password != "" {
		reach.User, reach.Password = f.user, f.readPassword
	} else if f.user != "" {
		s.notes += "it does not log in, because ETCDCTL_USER has no password: set ETCDCTL_PASSWORD, or add --etcd-password-file\n"
	}
	c, err := etcd.Open(reach)
	if err != nil {
		return nil, cli.Usagef("--etcd: %w", err)
	}
	s.OnClose(c.Close)
	config.Cluster, config.Hidden = c, c.Hidden()
	ctx, cancel := context.WithTimeout(context.Background(), etcdWait)
	defer cancel()
	if _, err := c.Stores(ctx); errors.Is(err, etcd.ErrLogin) {
		s.notes += fmt.Sprintln(err)
	} else if err != nil {
		s.notes += fmt.Sprintf("etcd does not answer yet: %v\n", err)
	}
	return s.openGateway(config)
}
