//go:build !js

// Command wasm only runs in a browser. This file exists so that `go build ./...` and editors accept the package elsewhere.
package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, "this program runs in a browser's worker: use raftplay store")
	os.Exit(2)
}
