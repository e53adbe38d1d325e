package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

func TestAClientOutlivesAllStoresThatItKnewAtFirst(t *testing.T) {
	for name, use := range map[string]func(*testing.T, *client.Client){
		"it has sent a command": func(t *testing.T, c *client.Client) { read(t, c, "city") },
		"it only watches": func(t *testing.T, c *client.Client) {
			_, err := c.Watch(t.Context(), 1, 0)
			must(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster, operator := startInMemory(t, clienttest.Options{Stores: 1, Spare: 1})
				must(t, operator.Put(testContext(t), []byte("city"), []byte("Oslo")))
				cluster.Hide(2, true)
				c := open(t, client.Config{Endpoints: []string{cluster.Address(1)}, Dial: cluster.Dial})
				use(t, c)
				cluster.Hide(2, false)
				_, err := operator.ReplaceStore(testContext(t), 1, 2, func(client.ReplaceProgress) {})
				must(t, err)
				time.Sleep(2 * time.Second) // of virtual time
				cluster.Crash(1)
				if got := read(t, c, "city"); got != "Oslo" {
					t.Errorf("city is %q, want Oslo", got)
				}
			})
		})
	}
}
