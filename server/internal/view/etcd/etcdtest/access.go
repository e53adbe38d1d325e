//go:build unix

package etcdtest

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
)

// must makes a call and ends the test if it fails.
func must[Request, Response, Option any](c *Cluster, call func(context.Context, Request, ...Option) (Response, error), request Request) Response {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), awaitMax)
	defer cancel()
	response, err := call(ctx, request)
	if err != nil {
		c.t.Fatal(err)
	}
	return response
}

// RaiseAlarm raises an alarm for the member with an ID, which need not exist.
func (c *Cluster) RaiseAlarm(through *Member, alarm etcdserverpb.AlarmType, id uint64) {
	c.t.Helper()
	must(c, etcdserverpb.NewMaintenanceClient(through.conn).Alarm, &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, Alarm: alarm, MemberID: id})
}

// EnableAuth turns authentication on, with the user root. The other methods do not log in.
func (c *Cluster) EnableAuth(through *Member, password string) {
	c.t.Helper()
	auth := etcdserverpb.NewAuthClient(through.conn)
	must(c, auth.UserAdd, &etcdserverpb.AuthUserAddRequest{Name: "root", Password: password})
	must(c, auth.UserGrantRole, &etcdserverpb.AuthUserGrantRoleRequest{User: "root", Role: "root"})
	must(c, auth.AuthEnable, &etcdserverpb.AuthEnableRequest{})
}

// RunLearner adds a learner and starts it.
func (c *Cluster) RunLearner(through *Member) *Member {
	c.t.Helper()
	m := c.addMember()
	m.ID = must(c, etcdserverpb.NewClusterClient(through.conn).MemberAdd,
		&etcdserverpb.MemberAddRequest{PeerURLs: []string{"http://" + m.advertised}, IsLearner: true}).GetMember().GetID()
	m.clusterState = "existing"
	c.Run(m)
	return m
}

// GRPCOnly returns a URL at which a member serves gRPC but no other HTTP, as newer versions do with --listen-client-http-urls.
func (c *Cluster) GRPCOnly(m *Member) string {
	return "http://" + c.accept(func(from net.Conn) {
		defer from.Close()
		reader := bufio.NewReader(from)
		if start, _ := reader.Peek(3); string(start) != "PRI" {
			return
		}
		to, err := net.Dial("tcp", strings.TrimPrefix(m.ClientURL, "http://"))
		if err != nil {
			return
		}
		defer to.Close()
		go func() {
			_, _ = io.Copy(from, to)
			_ = from.Close()
		}()
		_, _ = io.Copy(to, reader)
	})
}

// accept returns a new address, and handles each connection to it until the test ends.
func (c *Cluster) accept(handle func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err == nil {
				go handle(conn)
			}
		}
	}()
	return l.Addr().String()
}
