// Command main is the Raft of the tests, for trying `raftplay test` by hand.
package main

import (
	"os"

	"raftplay/internal/ownraft/testraft"
)

func main() { os.Exit(testraft.Main(os.Args[1:])) }
