package classroom

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	"raftplay/server/internal/classroom/clusters"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// heartbeatsUntilPing answers pings until there have been so many, and returns the number of empty messages until then.
func heartbeatsUntilPing(t *testing.T, conn *websocket.Conn, pings int) (heartbeats int) {
	t.Helper()
	conn.SetPingHandler(func(string) error {
		if pings--; pings == 0 {
			return conn.Close()
		}
		return conn.WriteControl(websocket.PongMessage, nil, time.Now().Add(time.Minute))
	})
	for {
		_, message, err := conn.ReadMessage()
		if err != nil && pings > 0 {
			t.Fatal(err)
		} else if err != nil {
			return heartbeats
		} else if len(message) == 0 {
			heartbeats++
		}
	}
}

func (c *class) connectStudent(query string) *websocket.Conn {
	return connect(c.t, c.url+"?"+query, `{"join":{"code":%q}}`, c.code).conn
}

func (c *class) connectStore(query string) *websocket.Conn {
	conn, _, err := dialer.Dial(c.url+storePath+"?device="+join(c.t, c.url, c.code).told["device"].(string)+"&"+query, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	hello, _ := proto.Marshal(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Hello{Hello: &rpcpb.DeviceHello{Room: c.code, Device: clusters.NewDeviceID()}}})
	if err := conn.WriteMessage(websocket.BinaryMessage, hello); err != nil {
		c.t.Fatal(err)
	}
	return conn
}

// forStudentAndStore runs a test with each kind of connection, and with the number of pings that this may leave unanswered.
func forStudentAndStore(t *testing.T, test func(t *testing.T, c *class, open func(query string) *websocket.Conn, unansweredMax int)) {
	t.Run("a student", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := openClass(t)
			test(t, c, c.connectStudent, unansweredPingsMax)
		})
	})
	t.Run("a store", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := openClass(t)
			test(t, c, c.connectStore, storeUnansweredPingsMax)
		})
	})
}

func TestOnlyPagesThatAskGetHeartbeats(t *testing.T) {
	forStudentAndStore(t, func(t *testing.T, _ *class, open func(string) *websocket.Conn, _ int) {
		// There is one at the start, and one for the pong.
		for query, want := range map[string]int{heartbeatParameter: 2, "": 0} {
			if got := heartbeatsUntilPing(t, open(query), 2); got != want {
				t.Errorf("%d heartbeats with %q, not %d", got, query, want)
			}
		}
	})
}

// Pages of 0.2 ask for no heartbeats, and a teacher's page of 0.3 keeps no copy. A program need not do either.
func TestPagesThatAreTooOldAreToldToReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const browser, refusal = "Mozilla/5.0", "this page is too old for its server: reload it"
		class := openClass(t)
		join := fmt.Sprintf(`{"join":{"code":%q}}`, class.code)
		for _, c := range []struct{ agent, query, first, want string }{
			{browser, "", join, refusal},
			{browser, heartbeatParameter, `{"open":{}}`, refusal},
			{browser, heartbeatParameter, join, `"clusters"`},
			{browser, heartbeatParameter, `{"open":{"keepsCopy":true}}`, `"wantsCopy"`},
			{"a program", "", `{"open":{}}`, `"code"`},
		} {
			conn, _, err := dialer.Dial(class.url+"?"+c.query, http.Header{"User-Agent": {c.agent}})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			var news []byte
			for err = conn.WriteMessage(websocket.TextMessage, []byte(c.first)); err == nil && len(news) == 0; {
				_, news, err = conn.ReadMessage()
			}
			if !strings.Contains(string(news), c.want) {
				t.Errorf("%+v gets %s, %v", c, news, err)
			}
		}
	})
}

func TestAServerThatStallsKeepsItsConnections(t *testing.T) {
	forStudentAndStore(t, func(t *testing.T, c *class, open func(string) *websocket.Conn, unansweredMax int) {
		conn := open("")
		synctest.Wait()
		c.stallEnds.Store(time.Now().Add(time.Minute).UnixNano())
		heartbeatsUntilPing(t, conn, 2*unansweredMax)
	})
}

func TestADeviceThatAnswersNoPingsIsDisconnected(t *testing.T) {
	forStudentAndStore(t, func(t *testing.T, _ *class, open func(string) *websocket.Conn, unansweredMax int) {
		conn, pings := open(""), 0
		conn.SetPingHandler(func(string) error {
			if pings++; pings > unansweredMax {
				return conn.Close()
			}
			return nil
		})
		for err := error(nil); err == nil; {
			_, _, err = conn.ReadMessage()
		}
		if pings != unansweredMax {
			t.Errorf("%d pings, want %d", pings, unansweredMax)
		}
	})
}

// A reason would keep a store from connecting again.
func TestADeviceWhoseFirstMessageIsLateIsDisconnectedWithoutAReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveInMemory(t, DefaultLimits)
		for _, path := range []string{"", storePath} {
			conn, _, err := dialer.Dial(s.url+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, message, err := conn.ReadMessage(); err == nil {
				t.Errorf("the socket at %q was sent %q", path, message)
			}
		}
	})
}
