//go:build !js

// Command code only runs in a browser. This file exists so that `go build ./...` and editors accept the package elsewhere.
package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, "this program runs in a browser's worker: build it with GOOS=js GOARCH=wasm, or use raftplay")
	os.Exit(2)
}
