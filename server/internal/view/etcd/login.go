package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// ErrLogin is wrapped by errors that say that etcd does not accept the user, or requires one. They repeat neither name nor password.
var ErrLogin = errors.New("raftplay cannot log in to etcd")

var (
	errNoUser   = fmt.Errorf("%w, which requires a user: add --etcd-user and --etcd-password-file, or set ETCDCTL_USER", ErrLogin)
	errPassword = fmt.Errorf("%w: the user name or the password is wrong", ErrLogin)
	errNotRoot  = fmt.Errorf("%w: this version shows its status only to users with the role root", ErrLogin)
)

// The least time after a login, and after one that failed, until the next. Each costs a member a password hash.
const (
	loginInterval       = time.Second
	failedLoginInterval = 5 * time.Second
)

// login holds the token of a cluster with authentication. All members accept the same one, also learners, which issue none.
type login struct {
	user     string
	password func() (string, error) // nil without a user

	mu    sync.Mutex
	token string
	// tried is when the last login ended, and err why it failed.
	tried time.Time
	err   error
}

// problem returns why the last login failed, or nil.
func (l *login) problem() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// withToken returns an interceptor for the calls to a URL. It logs in only once the member has answered, so that one that is down
// delays no other.
func (c *Cluster) withToken(address string) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		call := func(token string) error {
			ctx, cancel := context.WithTimeout(ctx, answerWait)
			defer cancel()
			if token != "" {
				ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
			}
			return invoke(ctx, method, request, reply, conn, options...)
		}
		if _, logsIn := request.(*etcdserverpb.AuthenticateRequest); logsIn {
			return call("")
		}
		l := &c.login
		l.mu.Lock()
		token, unchecked := l.token, l.password != nil && (l.tried.IsZero() || l.err != nil)
		l.mu.Unlock()
		err := call(token)
		switch refused := refusesToken(err); {
		case refused && l.password == nil:
			return errNoUser
		case refused:
			if token, err = c.renewToken(ctx, address, token); err != nil {
				return err
			}
			if err = call(token); refusesToken(err) {
				return fmt.Errorf("%w: %s", ErrLogin, status.Convert(err).Message())
			}
		case err == nil && unchecked:
			// Older versions answer everybody. A wrong password is still reported, by login.problem.
			_, _ = c.renewToken(ctx, address, token)
		}
		if rpctypes.Error(err) == rpctypes.ErrPermissionDenied {
			return errNotRoot
		}
		return err
	}
}

// refusesToken reports whether a call needs a token, or a newer one. Not all versions give these errors a code.
func refusesToken(err error) bool {
	text := status.Convert(err).Message()
	return strings.HasSuffix(text, "user name is empty") || strings.HasSuffix(text, "invalid auth token") || strings.HasSuffix(text, " is old")
}

// renewToken replaces a token, unless another call has just done that.
func (c *Cluster) renewToken(ctx context.Context, address, old string) (string, error) {
	l := &c.login
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.token != old || time.Since(l.tried) < loginInterval || l.err != nil && time.Since(l.tried) < failedLoginInterval {
		return l.token, l.err
	}
	token, err := c.authenticate(ctx, address)
	if err != nil && !errors.Is(err, ErrLogin) {
		err = fmt.Errorf("%w: %v", ErrLogin, err)
	}
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if err != nil && l.err == nil {
		c.logger.Warn(err.Error())
	}
	l.token, l.err, l.tried = token, err, time.Now()
	return token, err
}

// authenticate returns a new token, or none if authentication is off. The password goes only to the user's own endpoints and to members
// with a certificate, because a URL that a member advertises may lead to another program from here.
func (c *Cluster) authenticate(ctx context.Context, preferred string) (string, error) {
	password, err := c.login.password()
	if err != nil {
		return "", err
	}
	addresses := c.configured
	if slices.Contains(addresses, preferred) || strings.HasPrefix(preferred, "https://") {
		addresses = preferring(preferred, addresses)
	}
	ctx, cancel := context.WithTimeout(ctx, answerWait)
	defer cancel()
	var failed error
	for _, address := range addresses {
		e, err := c.dial(address)
		if err != nil {
			return "", err
		}
		answer, err := etcdserverpb.NewAuthClient(e.conn).Authenticate(ctx, &etcdserverpb.AuthenticateRequest{Name: c.login.user, Password: password})
		e.close()
		switch rpctypes.Error(err) {
		case nil, rpctypes.ErrAuthNotEnabled:
			return answer.GetToken(), nil
		case rpctypes.ErrAuthFailed:
			return "", errPassword
		}
		failed = cmp.Or(failed, fmt.Errorf("%s: %w", address, describeError(err)))
	}
	return "", failed
}
