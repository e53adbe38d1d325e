package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	errorpb "raftplay/core/pb/errorpb/v1"
	"raftplay/internal/files/oserr"
	"raftplay/internal/text/errtext"
	"raftplay/server/rpc"
)

// NotApplied is the error of a command that was not applied and never will be, or of a read without a result.
type NotApplied struct {
	// StoreError is the error that the last store returned, or nil if no store responded. For a command that
	// is too large to be sent, it is the error that a store would return.
	StoreError *errorpb.Error
	// Cause is why no attempt succeeded. It wraps the context's error if that ended the retries.
	Cause error
}

func (e *NotApplied) Error() string { return e.Cause.Error() }
func (e *NotApplied) Unwrap() error { return e.Cause }

// UnknownOutcome is the error of a command that may have been applied, or may still be. Only a read can tell.
type UnknownOutcome struct {
	Waited time.Duration
	// Client and Sequence are the request id, or 0 if the command had none.
	Client, Sequence uint64
	// Cause is the error of the last attempt.
	Cause error
}

// ErrResponseNotKept is wrapped by the UnknownOutcome of a write that has been applied, once, but whose response is unknown: it was
// lost, and the values that the command has read were too large to keep for the retry.
var ErrResponseNotKept = errors.New("the command has been applied, but its response is lost")

func (e *UnknownOutcome) Error() string {
	if errors.Is(e.Cause, ErrResponseNotKept) {
		return e.Cause.Error()
	}
	return fmt.Sprintf("the outcome is unknown after %v: the command may have been applied, or may be yet (%v)",
		e.Waited.Round(time.Millisecond), e.Cause)
}

func (e *UnknownOutcome) Unwrap() error { return e.Cause }

// ClusterMismatch is the error of an endpoint that belongs to another cluster than the others.
type ClusterMismatch struct {
	Address             string
	ClusterID, Expected uint64
}

func (e *ClusterMismatch) Error() string {
	return fmt.Sprintf("%s belongs to cluster %d, and the others to cluster %d: name endpoints of one cluster",
		e.Address, e.ClusterID, e.Expected)
}

// learnedAddressError is why an address that is not an endpoint has given no description. It is never
// permanent: the store may be gone, and another cluster or service may have its address now.
type learnedAddressError struct{ error }

func (e *learnedAddressError) Unwrap() error { return e.error }

// ErrSeveralRegions is wrapped by the error of a command whose keys lie in different regions.
var ErrSeveralRegions = errors.New("the keys lie in different regions")

var (
	errClosed = errors.New("the client is closed")
	// errRegionChanged: the region's range has changed since the read was planned.
	errRegionChanged = errors.New("the region has changed")
)

// storeError is an error that a store returned.
type storeError struct{ err *errorpb.Error }

func (e *storeError) Error() string { return e.err.GetMessage() }

// describeRPCError turns the error of a call into one readable sentence.
func describeRPCError(address string, err error) error {
	s, is := status.FromError(err)
	if !is {
		return fmt.Errorf("%s: %w", address, err)
	}
	switch has := func(part string) bool { return strings.Contains(oserr.InUnixWords(s.Message()), part) }; {
	case s.Code() == codes.Unimplemented:
		return &rpcError{s.Code(), address + " is not a raftplay store: it does not support this call"}
	case s.Code() == codes.DeadlineExceeded, has("server preface") && has("use of closed network connection"): // closed after ConnectTimeout
		return &rpcError{s.Code(), address + " does not answer"}
	case has("remote error: tls: certificate required"):
		return &rpcError{s.Code(), address + " requires a client certificate"}
	case has("remote error: tls: "):
		_, reason, _ := strings.Cut(rpc.UnwrapMessage(s.Message()), "remote error: tls: ")
		return &rpcError{s.Code(), address + " refuses this client's certificate: " + reason}
	case has("first record does not look like a TLS handshake"):
		return &rpcError{s.Code(), address + " does not use TLS, but this client does"}
	case has("write: broken pipe"):
		return &rpcError{s.Code(), address + " closed the connection: it may require TLS or a client certificate"}
	case has("server preface"):
		return &rpcError{s.Code(), address + " does not speak gRPC: it is not a store, or it requires TLS"}
	}
	return &rpcError{s.Code(), address + ": " + stripGRPCPrefix(address, s.Message())}
}

// stripGRPCPrefix returns the cause in a gRPC message, without the address, which the caller adds.
func stripGRPCPrefix(address, message string) string {
	message = rpc.UnwrapMessage(message)
	for _, layer := range []string{"dial tcp " + address + ": ", "dial tcp: ", "connect: "} {
		message = strings.TrimPrefix(message, layer)
	}
	return message
}

// rpcError is a gRPC error with a readable message.
type rpcError struct {
	code    codes.Code
	message string
}

func (e *rpcError) Error() string { return e.message }

// isPermanent reports whether every further attempt would fail with the same error.
func isPermanent(err error) bool {
	if errors.Is(err, errClosed) || errors.Is(err, errMessageTooLarge) {
		return true
	}
	if errors.As(err, new(*learnedAddressError)) {
		return false
	}
	if errors.As(err, new(*ClusterMismatch)) || errors.As(err, new(*onlyRefusedError)) || errors.As(err, new(*rpc.TooOldError)) {
		return true
	}
	f, is := errors.AsType[*rpcError](err)
	return is && (f.code == codes.Unauthenticated || f.code == codes.PermissionDenied || f.code == codes.Unimplemented)
}

// isTimeout reports whether a store has neither answered nor refused.
func isTimeout(err error) bool {
	if f, is := errors.AsType[*rpcError](err); is {
		return f.code == codes.DeadlineExceeded || strings.HasSuffix(f.message, " does not answer") || strings.HasSuffix(f.message, "i/o timeout")
	}
	return errors.Is(err, errNoAnswer) || errors.Is(err, errNotAnsweredYet) || errors.Is(err, context.DeadlineExceeded)
}

// isExpiredCertificate reports whether a connection has failed because the store's certificate has expired. gRPC keeps only the text.
//
//raftplay:untranslated
func isExpiredCertificate(err error) bool {
	return err != nil && strings.Contains(err.Error(), "x509: certificate has expired") && strings.Contains(err.Error(), " is after ")
}

// finalError returns the error of a command that is not retried any more.
func (r *requestRunner) finalError() error {
	waited := time.Since(r.started)
	if r.ctxErr != nil && r.region != nil {
		if reason := r.c.explainNoLeader(r.region); reason != nil {
			r.lastErr = reason
		}
	}
	cause := r.lastErr
	switch after := waited.Round(time.Millisecond); {
	case r.ctxErr == nil:
	case r.lastErr == nil:
		cause = errtext.New(fmt.Sprintf("no answer within %v", after), r.ctxErr)
	case r.uncertain:
		cause = errtext.New(r.lastErr.Error(), r.lastErr, r.ctxErr)
	default:
		cause = errtext.New(fmt.Sprintf("gave up after %v: %v", after, r.lastErr), r.lastErr, r.ctxErr)
	}
	if !r.uncertain {
		return &NotApplied{StoreError: r.storeErr, Cause: cause}
	}
	h := r.header()
	return &UnknownOutcome{Waited: waited, Client: h.Client, Sequence: h.Sequence, Cause: cause}
}
