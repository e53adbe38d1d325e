package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"raftplay/server/internal/live/dialer"
	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Identify asks the store at an address who it is, without a Transport. toStore may be 0 if any store will do. An error says in one
// sentence why there is no response.
func Identify(ctx context.Context, address string, toStore uint64, secure func() *tls.Config, caller *rpcpb.StoreIdentity) (*rpcpb.IdentifyResponse, error) {
	conn, err := connect(dialer.Connect, address, toStore, secure, defaultLimits, newReadActivity())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	var server grpcpeer.Peer
	response, err := rpcpb.NewPeerServiceClient(conn).Identify(ctx, &rpcpb.IdentifyRequest{Caller: caller, ToStore: toStore}, grpc.Peer(&server))
	switch {
	case status.Code(err) == codes.DeadlineExceeded:
		return nil, errors.New("it does not respond" + dialer.Advice(address))
	case err != nil:
		reason := strings.TrimPrefix(describeError(err, toStore, secure != nil), "dial tcp "+address+": ")
		return nil, errors.New(strings.TrimPrefix(reason, "connect: ") + dialer.Advice(address))
	}
	if certificate := leafCertificate(server.AuthInfo); certificate != nil {
		if err := checkStoreCertificate(certificate, response.GetCallee().GetStoreId()); err != nil {
			return nil, err
		}
	}
	return response, nil
}

// identify tells the other store who this one is, and passes on its response.
func (c *connection) identify(ctx context.Context) error {
	cfg := &c.t.cfg
	if cfg.Identity == nil || cfg.OnIdentity == nil {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, cfg.Limits.ConnectTimeout)
	defer cancel()
	response, err := c.client.Identify(limited, &rpcpb.IdentifyRequest{Caller: cfg.Identity(), ToStore: c.storeID})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case limited.Err() != nil:
		return fmt.Errorf("S%d did not respond within %v", c.storeID, cfg.Limits.ConnectTimeout)
	case err != nil:
		return err
	}
	if err = c.checkVersion(ctx, response.GetCallee()); err == nil {
		err = cfg.OnIdentity(c.storeID, response)
	}
	if err != nil {
		return &refusedError{err}
	}
	return nil
}

// checkVersion refuses a store that is too old. If its identity has no version, the store is asked as a client would ask it. If that
// fails too, for example for lack of a token, it is accepted.
func (c *connection) checkVersion(ctx context.Context, callee *rpcpb.StoreIdentity) error {
	if c.hasCheckedVersion || !callee.GetMember() {
		return nil
	}
	c.hasCheckedVersion = true
	cfg, version := &c.t.cfg, callee.GetVersion()
	if version == "" {
		ctx, cancel := context.WithTimeout(ctx, cfg.Limits.ConnectTimeout)
		defer cancel()
		// Only TLS proves that the address belongs to a store. Without it, anybody could collect the token by posing as one.
		if cfg.TLS != nil && cfg.Token != nil && cfg.Token() != "" {
			ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+cfg.Token())
		}
		withoutRegions, _ := c.commands.Describe(ctx, &rpcpb.DescribeRequest{FromRegionId: math.MaxUint64})
		version = withoutRegions.GetVersion()
	}
	err := rpc.CheckVersion(fmt.Sprintf("S%d", c.storeID), version)
	if err != nil && cfg.OnTooOld != nil {
		cfg.OnTooOld(c.storeID, callee, err)
	}
	return err
}

// refusedError is an error of checkVersion or of Config.OnIdentity.
type refusedError struct{ error }

// identifyRepeatedly exchanges news with the other store while it is connected. It returns when one of them refuses the other. If there
// is no response, probe decides whether the connection still works.
func (c *connection) identifyRepeatedly(ctx context.Context) error {
	timer := time.NewTicker(c.t.cfg.Limits.IdentifyInterval)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timer.C:
		case <-c.announce:
		}
		if err := c.identify(ctx); errors.As(err, new(*refusedError)) {
			return err
		}
	}
}
