package classroom

import (
	"errors"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"raftplay/server/internal/classroom/clusters"
	"raftplay/server/internal/classroom/room"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// framesPerSecond and framesBurst bound the frames of a device, which then has to wait. A leader under load sends some hundreds. A large
	// frame counts as several of frameBytes.
	framesPerSecond, framesBurst = 1_000, 4_000
	frameBytes                   = 4 << 10

	// A device that sleeps is to be seen soon.
	storeUnansweredPingsMax = 3
)

// storeDevice is what the device of a store makes of 16 random bytes.
var storeDevice = regexp.MustCompile(`^[0-9a-f]{32}$`)

// serveStore serves the websocket of a device's store until the connection ends.
func (s *Rooms) serveStore(c *socket, r *http.Request) {
	l := clusters.NewLink()
	c.run(func() { l.Run(c.send, c.heartbeat, c.pings.C, c.ping) }, func() { l.End(s.readStore(c, l, r.URL.Query().Get("device"))) })
}

// readStore handles the frames of a device until the connection ends, and returns why, or nil if the device has gone. token is the one that
// the room has given to the same tab.
func (s *Rooms) readStore(conn *socket, l *clusters.Link, token string) error {
	conn.SetReadLimit(clusters.FrameBytesMax)
	next := func() (*rpcpb.DeviceFrame, error) {
		_, raw, err := conn.ReadMessage()
		if err != nil {
			return nil, err
		}
		f := &rpcpb.DeviceFrame{}
		return f, proto.Unmarshal(raw, f)
	}
	first, err := next()
	if failed, is := errors.AsType[net.Error](err); is && failed.Timeout() {
		return nil // A store that is given a reason does not connect again.
	}
	hello := first.GetHello()
	if err != nil || hello == nil || !storeDevice.MatchString(hello.GetDevice()) {
		return room.ErrMessage
	}
	r := s.registry().Find(strings.ToUpper(hello.GetRoom()))
	if r == nil {
		select {
		case <-time.After(s.limits.WrongCodeDelay):
		case <-l.Ended():
		}
		return nil // If the server was restarted, the teacher's page opens the class again.
	}
	var tabs int
	if l.Student, l.Name, tabs = r.Device(token); tabs <= r.Clusters.StoresOf(l.Student, hello.GetDevice()) {
		return nil // The tab has yet to connect to the room again, or this is none.
	}
	if err := r.Clusters.Connect(l, hello); errors.Is(err, clusters.ErrNoClusters) {
		return nil // Either the teacher's page is about to restore the clusters, or the device's own page learns that they have ended.
	} else if err != nil {
		return err
	}
	defer r.Clusters.Disconnect(l)
	_ = conn.SetReadDeadline(time.Time{})
	limiter := rate.NewLimiter(framesPerSecond, framesBurst)
	for f, err := next(); err == nil; f, err = next() {
		time.Sleep(limiter.ReserveN(time.Now(), 1+proto.Size(f)/frameBytes).Delay())
		if err := r.Clusters.Receive(l, f); err != nil {
			return err
		}
	}
	return nil
}
