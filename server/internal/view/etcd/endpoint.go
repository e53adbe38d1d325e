package etcd

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/oserr"
	"raftplay/server/internal/live/dialer"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// answerWait is how long a member may take to answer.
var answerWait = 2 * time.Second

// endpoint is a connection to a member's client URL. One goroutine uses it at a time.
type endpoint struct {
	url  string
	conn *grpc.ClientConn
	http *http.Client
	// grpcOnly says that the member does not serve /debug/vars here.
	grpcOnly bool
	// metricsURL is where its metrics were found, or empty. searched is when they were last looked for.
	metricsURL string
	searched   time.Time
}

// dial returns an endpoint, which connects when it is used.
func (c *Cluster) dial(address string) (*endpoint, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.tls != nil {
		config = c.tls()
	}
	secure := insecure.NewCredentials()
	if u.Scheme == "https" {
		secure = credentials.NewTLS(config)
	}
	conn, err := dialer.NewClient(u.Host, grpc.WithTransportCredentials(secure), grpc.WithNoProxy(), grpc.WithUnaryInterceptor(c.withToken(address)))
	if err != nil {
		return nil, err
	}
	// Compressing its metrics would cost a member more than sending them.
	transport := &http.Transport{TLSClientConfig: config, DisableCompression: true, MaxIdleConnsPerHost: 1, IdleConnTimeout: time.Minute}
	return &endpoint{url: address, conn: conn, http: &http.Client{Transport: transport, Timeout: answerWait}}, nil
}

// close does nothing to nil.
func (e *endpoint) close() {
	if e != nil {
		e.http.CloseIdleConnections()
		_ = e.conn.Close() // It fails only if it is closed.
	}
}

func (e *endpoint) status(ctx context.Context) (*etcdserverpb.StatusResponse, error) {
	answer, err := etcdserverpb.NewMaintenanceClient(e.conn).Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return nil, describeError(err)
	}
	return answer, nil
}

// raftStatus is a member's view of its raft group, with etcd's IDs.
type raftStatus struct {
	id, term, vote, leader uint64
	role                   sessionpb.Role
	commit, applied        uint64
	transferee             uint64
	progress               map[uint64]progress // only on the leader
	command                []string            // with which the member was started, if it tells
}

type progress struct {
	match, next uint64
	state       string
}

// raftStatus asks the member for its state.
func (e *endpoint) raftStatus(ctx context.Context) (*raftStatus, error) {
	if !e.grpcOnly {
		var notServed *notServedError
		s, err := e.debugStatus(ctx)
		if !errors.As(err, &notServed) {
			return s, err
		}
	}
	answer, err := e.status(ctx)
	if err != nil {
		return nil, err
	}
	e.grpcOnly = true // The member answers, but not with HTTP.
	s := &raftStatus{
		id: answer.GetHeader().GetMemberId(), term: answer.GetRaftTerm(), leader: answer.GetLeader(), role: sessionpb.Role_ROLE_FOLLOWER,
		commit: answer.GetRaftIndex(), applied: answer.GetRaftAppliedIndex(),
	}
	if s.leader == s.id {
		s.role = sessionpb.Role_ROLE_LEADER
	}
	return s, nil
}

var roles = map[string]sessionpb.Role{
	"StateFollower": sessionpb.Role_ROLE_FOLLOWER, "StatePreCandidate": sessionpb.Role_ROLE_PRE_CANDIDATE,
	"StateCandidate": sessionpb.Role_ROLE_CANDIDATE, "StateLeader": sessionpb.Role_ROLE_LEADER,
}

// hexID is a member's ID in etcd's JSON.
type hexID uint64

func (id *hexID) UnmarshalText(text []byte) error {
	value, err := strconv.ParseUint(string(text), 16, 64)
	*id = hexID(value)
	return err
}

// debugStatus reads /debug/vars.
func (e *endpoint) debugStatus(ctx context.Context) (*raftStatus, error) {
	body, err := e.get(ctx, e.url+"/debug/vars")
	if err != nil {
		return nil, err
	}
	var vars struct {
		Raft struct {
			ID             hexID
			Term           uint64
			Vote, Lead     hexID
			Commit         uint64
			Applied        uint64
			RaftState      string
			LeadTransferee hexID
			Progress       map[hexID]struct {
				Match, Next uint64
				State       string
			}
		} `json:"raft.status"`
		Cmdline []string
	}
	if err := json.Unmarshal(body, &vars); err != nil || vars.Raft.ID == 0 {
		return nil, &notServedError{"it does not report the state of raft"}
	}
	r := &vars.Raft
	s := &raftStatus{
		id: uint64(r.ID), term: r.Term, vote: uint64(r.Vote), leader: uint64(r.Lead), role: roles[r.RaftState], commit: r.Commit,
		applied: r.Applied, transferee: uint64(r.LeadTransferee), progress: map[uint64]progress{}, command: vars.Cmdline,
	}
	for id, p := range r.Progress {
		s.progress[uint64(id)] = progress{p.Match, p.Next, p.State}
	}
	return s, nil
}

// flag returns the value of a flag on the member's command line, or the given one.
func (s *raftStatus) flag(name, value string) string {
	for i, argument := range s.command {
		if given, ok := strings.CutPrefix(strings.TrimLeft(argument, "-"), name); ok && strings.HasPrefix(given, "=") {
			value = given[1:]
		} else if ok && given == "" && i+1 < len(s.command) {
			value = s.command[i+1]
		}
	}
	return value
}

// timing returns the timeouts of a member: those that it was started with, or etcd's defaults. Its configuration may be elsewhere, but that
// cannot be seen.
func (s *raftStatus) timing(version string) *rpcpb.RaftTiming {
	millis := func(name string, value int64) int64 {
		if given, err := strconv.ParseInt(s.flag(name, ""), 10, 64); err == nil && given > 0 {
			return given
		}
		return value
	}
	heartbeat := millis("heartbeat-interval", 100)
	return &rpcpb.RaftTiming{
		BaseTickMicros: heartbeat * 1_000, HeartbeatTicks: 1, ElectionTicksMin: uint32(max(millis("election-timeout", 1_000)/heartbeat, 2)),
		PreVote: s.flag("pre-vote", strconv.FormatBool(!strings.HasPrefix(version, "3.4."))) != "false", CheckQuorum: true,
	}
}

// notServedError says that the URL answers, but not with what was asked for.
type notServedError struct{ reason string }

func (e *notServedError) Error() string { return e.reason }

// responseBytesMax bounds a response. The metrics of a member take about 200 kB.
const responseBytesMax = 16 << 20

func (e *endpoint) get(ctx context.Context, address string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	response, err := e.http.Do(request)
	if err != nil {
		if isUnreachable(err) {
			return nil, describeError(err)
		}
		return nil, &notServedError{err.Error()}
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, &notServedError{"HTTP status " + response.Status}
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, responseBytesMax))
	if err != nil {
		return nil, describeError(err)
	}
	return body, nil
}

func isUnreachable(err error) bool {
	var network net.Error
	var operation *net.OpError
	return errors.As(err, &network) && network.Timeout() || errors.As(err, &operation) && operation.Op == "dial" || errors.Is(err, context.Canceled)
}

// describeError returns the part of an error that helps an operator.
func describeError(err error) error {
	var network net.Error
	text := oserr.InUnixWords(status.Convert(err).Message())
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, ErrLogin):
		return err
	case strings.Contains(text, "not supported for learner"):
		return errLearner
	case strings.Contains(text, "connection refused"):
		return errRefused
	case errors.As(err, &network) && network.Timeout(), status.Code(err) == codes.DeadlineExceeded:
		return errSilent
	}
	if _, reason, ok := strings.Cut(text, "authentication handshake failed: "); ok {
		return errors.New(strings.TrimRight(reason, `"`))
	}
	if strings.Contains(text, "broken pipe") || strings.Contains(text, "certificate required") || strings.Contains(text, "bad certificate") {
		return errors.New("it has closed the connection, as it does without a client certificate that it accepts")
	}
	if strings.Contains(text, "error reading server preface") {
		return errors.New("it does not answer as etcd does; if it uses TLS, the URL begins with https://")
	}
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		return wrapped.Err
	}
	return errors.New(text)
}

var (
	errRefused = errors.New("the connection was refused")
	errLearner = errors.New("it is a learner")
	errSilent  = fmt.Errorf("it has not answered for %v", answerWait)
)
