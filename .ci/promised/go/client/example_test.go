package client_test

import (
	"context"
	"fmt"
	"log"
	"os"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/cluster"
)

// A client writes a key, and reads it after a store has crashed. It finds the leader and retries by itself.
func Example() {
	// The cluster runs in this process. For one that runs elsewhere, you need only the address of a store.
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	stores, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{Stores: 3, DataDir: dir})
	if err != nil {
		log.Fatal(err)
	}
	defer stores.Close()

	c, err := client.Open(client.Config{Endpoints: stores.Endpoints()})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	ctx := context.Background()
	if err := c.Put(ctx, []byte("city"), []byte("Kyoto")); err != nil {
		log.Fatal(err)
	}
	if err := stores.Crash(1); err != nil {
		log.Fatal(err)
	}
	value, found, err := c.Get(ctx, []byte("city"), raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(value), found)
	// Output: Kyoto true
}
