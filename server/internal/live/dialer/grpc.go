package dialer

import (
	"net/netip"
	"net/url"

	"google.golang.org/grpc"
)

// NewClient is grpc.NewClient for a host:port. The name is resolved for each connection attempt; gRPC's own resolver would cache it.
func NewClient(address string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	if at, err := netip.ParseAddrPort(address); err == nil && at.Addr().Zone() != "" {
		// A zone names an interface of this machine, so the server's certificate does not have it.
		options = append(options, grpc.WithAuthority(netip.AddrPortFrom(at.Addr().WithZone(""), at.Port()).String()))
	}
	return grpc.NewClient("passthrough:///"+url.PathEscape(address), options...)
}
