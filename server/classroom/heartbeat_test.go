package classroom

import (
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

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

func TestOnlyPagesThatAskGetHeartbeats(t *testing.T) {
	c := openClass(t)
	student := func(t *testing.T, query string) *websocket.Conn {
		return connect(t, c.url+"?"+query, `{"join":{"code":%q}}`, c.code).conn
	}
	store := func(t *testing.T, query string) *websocket.Conn {
		conn, _, err := websocket.DefaultDialer.Dial(c.url+storePath+"?device="+join(t, c.url, c.code).told["device"].(string)+"&"+query, nil)
		if err != nil {
			t.Fatal(err)
		}
		hello, _ := proto.Marshal(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Hello{Hello: &rpcpb.DeviceHello{Room: c.code, Device: newDeviceID()}}})
		if err := conn.WriteMessage(websocket.BinaryMessage, hello); err != nil {
			t.Fatal(err)
		}
		return conn
	}
	for name, test := range map[string]struct {
		open  func(*testing.T, string) *websocket.Conn
		query string
		// want is one at the start, and one for the pong.
		want int
	}{
		"a student": {student, heartbeatParameter, 2}, "a student of version 0.2": {student, "", 0},
		"a store": {store, heartbeatParameter, 2}, "a store of version 0.2": {store, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := heartbeatsUntilPing(t, test.open(t, test.query), 2); got != test.want {
				t.Errorf("%d heartbeats, not %d", got, test.want)
			}
		})
	}
}
