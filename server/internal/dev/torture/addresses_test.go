//go:build unix

package torture

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/cluster"
)

func TestStoresThatAllMoveAtOnceFindEachOther(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 3)
	through := g.Peers[1]
	g.Args = func(id uint64) []string {
		if id == 1 {
			return []string{"--peers", "1=" + g.Peers[1]}
		}
		return []string{"--peers=", "--listen", g.Peers[id], "--join", through}
	}
	g.startAll()
	for id := uint64(2); id <= 3; id++ {
		mustChange(t, open(t, g.Endpoints()), 1, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, id)
		g.mustReach(id, "Oslo")
	}
	a := freeAddresses(t, 4)
	for _, move := range []struct {
		name, through string
		to            cluster.StoreAddresses
	}{
		{"new addresses", a[1], cluster.StoreAddresses{1: a[1], 2: a[2], 3: a[3]}},
		{"each has the address of another", a[2], cluster.StoreAddresses{1: a[2], 2: a[3], 3: a[1]}},
		{"the same, and --join is wrong", a[4], cluster.StoreAddresses{1: a[3], 2: a[1], 3: a[2]}},
	} {
		must(t, g.Each(g.Peers.IDs(), g.kill))
		g.Peers, through = move.to, move.through
		g.startAll()
		g.mustReplicate(move.name)
	}
}

func TestAddressesMayHaveAnIPv6Zone(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	interfaces, err := net.Interfaces()
	must(t, err)
	zone := interfaces[slices.IndexFunc(interfaces, func(i net.Interface) bool { return i.Flags&net.FlagLoopback != 0 })].Name
	host := "[::1%" + zone + "]"
	listener, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Skipf("this machine has no IPv6: %v", err)
	}
	must(t, listener.Close())
	g := newProcessCluster(t, 2)
	for id, address := range g.Peers {
		_, port, _ := net.SplitHostPort(address)
		g.Peers[id] = fmt.Sprintf("%s:%s", host, port)
	}
	mustRun(t, "cert", "authority", g.Dir)
	mustRun(t, "cert", "issue", g.Dir, "store", "--host", host)
	secure := []string{
		"--tls-ca", filepath.Join(g.Dir, "ca.pem"), "--tls-cert", filepath.Join(g.Dir, "store.pem"), "--tls-key", filepath.Join(g.Dir, "store.key"),
	}
	g.Args = func(uint64) []string { return secure }
	g.startAll()
	for _, endpoint := range []string{g.Peers[1], "https://" + strings.Replace(g.Peers[2], "%", "%25", 1)} {
		mustRun(t, append([]string{"ctl", "put", "city", "Oslo", "--timeout", "1m", "--endpoints", endpoint}, secure...)...)
	}
}
