package classroom

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	ondevice "raftplay/server/classroom/device"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	storePath = "/api/classroom/store"
	livePath  = "/api/classroom/live/"

	// frameBytesMax bounds a frame of a device. The largest is the response to a scan of all keys.
	frameBytesMax = dataBytesMax + 512<<10
	// framesPerSecond and framesBurst bound the frames of a device, which then has to wait. A leader under load sends some hundreds. A large
	// frame counts as several of frameBytes.
	framesPerSecond, framesBurst = 1_000, 4_000
	frameBytes                   = 4 << 10

	// A device that sleeps is to be seen soon.
	storeUnansweredPingsMax = 3
)

// storeDevice is what the device of a store makes of 16 random bytes.
var storeDevice = regexp.MustCompile(`^[0-9a-f]{32}$`)

func newDeviceID() string {
	random := make([]byte, 16)
	_, _ = rand.Read(random) // It never fails.
	return hex.EncodeToString(random)
}

// newClusters returns the clusters of a new room.
func (s *Rooms) newClusters(r *room) *clusters {
	c := &clusters{
		room: r.code, secret: r.secret, devicesMax: s.limits.DevicesMax, newHandler: s.NewLiveHandler,
		changed: make(chan struct{}, 1), links: map[string]*link{}, members: map[string]*member{},
		show: func(state any) {
			s.mu.Lock()
			defer s.mu.Unlock()
			r.set(partClusters, encode(state))
		},
	}
	c.start()
	return c
}

// serveClusters serves requests to the paths of stores and clusters. It returns false for any other.
func (s *Rooms) serveClusters(w http.ResponseWriter, r *http.Request) bool {
	if r.URL.Path == storePath && websocket.IsWebSocketUpgrade(r) {
		s.serveStore(w, r)
		return true
	}
	name, is := strings.CutPrefix(r.URL.Path, livePath)
	if !is {
		return false
	}
	if live := s.liveHandler(name); live != nil {
		live.ServeHTTP(w, r)
	} else {
		http.Error(w, "There is no such cluster any more.", http.StatusNotFound)
	}
	return true
}

// liveHandler takes a name such as ABCDE/17: the code of a class, and the ID of its cluster.
func (s *Rooms) liveHandler(name string) LiveHandler {
	code, id, _ := strings.Cut(name, "/")
	s.mu.Lock()
	r := s.rooms[code]
	var watched *watching
	if r != nil {
		watched = r.watching
	}
	s.mu.Unlock()
	if r == nil {
		return nil
	}
	if watched != nil && watched.ID == id {
		return watched.live
	}
	r.clusters.mu.Lock()
	defer r.clusters.mu.Unlock()
	if c := r.clusters.find(id); c != nil {
		return c.live
	}
	return nil
}

// serveStore serves the websocket of a device's store until the connection ends.
func (s *Rooms) serveStore(w http.ResponseWriter, r *http.Request) {
	upgrader := websocket.Upgrader{HandshakeTimeout: firstTimeout, CheckOrigin: func(*http.Request) bool { return true }}
	conn, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return // The response says why.
	}
	defer conn.Close()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	s.running.Add(1)
	s.mu.Unlock()
	defer s.running.Done()
	l, written := newLink(), make(chan struct{})
	l.heartbeat = startHeartbeat(conn, r)
	pings := newPinger(conn, l.heartbeat, storeUnansweredPingsMax)
	go func() {
		defer close(written)
		defer conn.Close()
		ping := time.NewTicker(pingInterval)
		defer ping.Stop()
		l.run(func(frame []byte) error {
			_ = conn.SetWriteDeadline(time.Now().Add(s.limits.WriteTimeout))
			return conn.WriteMessage(websocket.BinaryMessage, frame)
		}, ping.C, func() error { return pings.ping(s.limits.WriteTimeout) })
	}()
	reason := ""
	if err := s.readStore(conn, l, r.URL.Query().Get("device")); err != nil {
		reason = err.Error()
	}
	l.end(reason)
	<-written
}

// readStore handles the frames of a device until the connection ends, and returns why, or nil if the device has gone. token is the one that
// the room has given to the same tab.
func (s *Rooms) readStore(conn *websocket.Conn, l *link, token string) error {
	conn.SetReadLimit(frameBytesMax)
	_ = conn.SetReadDeadline(time.Now().Add(firstTimeout))
	next := func() *rpcpb.DeviceFrame {
		_, raw, err := conn.ReadMessage()
		f := &rpcpb.DeviceFrame{}
		if err != nil || proto.Unmarshal(raw, f) != nil {
			return nil
		}
		return f
	}
	hello := next().GetHello()
	if hello == nil || !storeDevice.MatchString(hello.GetDevice()) {
		return errMessage
	}
	s.mu.Lock()
	r, tabs := s.rooms[strings.ToUpper(hello.GetRoom())], 0
	if r != nil {
		if id, known := r.verify(token); known && r.devices[id] != nil {
			l.student, l.name, tabs = id, r.shownName(r.devices[id]), len(r.devices[id].connections)
		}
	}
	s.mu.Unlock()
	if r == nil {
		select {
		case <-time.After(s.limits.WrongCodeDelay):
		case <-l.ended:
		}
		return nil // If the server was restarted, the teacher's page opens the class again.
	}
	if tabs <= r.clusters.storesOf(l.student, hello.GetDevice()) {
		return nil // The tab has yet to connect to the room again, or this is none.
	}
	if err := r.clusters.connect(l, hello); errors.Is(err, errNoClusters) {
		return nil // Either the teacher's page is about to restore the clusters, or the device's own page learns that they have ended.
	} else if err != nil {
		return err
	}
	defer r.clusters.disconnect(l)
	_ = conn.SetReadDeadline(time.Time{})
	limiter := rate.NewLimiter(framesPerSecond, framesBurst)
	for f := next(); f != nil; f = next() {
		time.Sleep(limiter.ReserveN(time.Now(), 1+proto.Size(f)/frameBytes).Delay())
		if err := r.clusters.receive(l, f); err != nil {
			return err
		}
	}
	return nil
}

// startOnServer runs a store in this process. It keeps its data in memory. The caller holds clusters.mu.
func (c *cluster) startOnServer(m *member) error {
	s := c.of
	d, err := ondevice.Open(ondevice.Config{Room: s.room, ID: m.device, Disk: ondevice.NewMemory()})
	if err != nil {
		return fmt.Errorf("no store can start on the server: %w", err)
	}
	l := newLink()
	l.onServer = true
	s.work.Go(func() {
		l.run(d.Receive, nil, nil)
		s.disconnect(l)
		d.Close()
	})
	return d.Connect(func(frame []byte) error {
		f := &rpcpb.DeviceFrame{}
		err := proto.Unmarshal(frame, f)
		if hello := f.GetHello(); err == nil && hello != nil {
			err = s.connect(l, hello)
		} else if err == nil {
			err = s.receive(l, f)
		}
		if err != nil {
			l.end(err.Error())
		}
		return err
	})
}

var errNoLiveHandler = errors.New("this server has no clusters for classes")
