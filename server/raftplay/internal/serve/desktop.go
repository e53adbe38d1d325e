package main

import (
	"bufio"
	"context"
	"fmt"
	"net"

	"github.com/pkg/browser"
	"github.com/spf13/cobra"
)

func init() {
	cobra.MousetrapHelpText = ""              // which would tell those who double-click to use a terminal
	browser.Stdout, browser.Stderr = nil, nil // A browser may write there for as long as it runs.
}

// executeInOwnWindow is execute after a double click on Windows, in a console that closes when the program ends. Without arguments, it
// shows the page.
func executeInOwnWindow(ctx context.Context, p *Program, args []string) int {
	if len(args) == 0 {
		args = serveArgs(listenDefault)
		p.notes = "close this window to stop raftplay\n"
	}
	code := execute(ctx, p, args)
	if code != exitFine && ctx.Err() == nil {
		fmt.Fprintln(p.Stderr, "Press Enter to close this window.")
		_, _ = bufio.NewReader(p.Stdin).ReadString('\n')
	}
	return code
}

// serveArgs returns the arguments for those who cannot type any. It prefers the usual address, because browsers keep finished lessons
// for each address.
func serveArgs(usual string) []string {
	listener, err := net.Listen("tcp", usual)
	if err != nil {
		return []string{"serve", "--open", "--listen", "127.0.0.1:0"}
	}
	_ = listener.Close()
	return []string{"serve", "--open"}
}

// openBrowser shows a page. On Linux, it may not return before the browser is closed.
func (p *Program) openBrowser(url string) {
	if err := browser.OpenURL(url); err != nil {
		fmt.Fprintf(p.Stderr, "raftplay: no browser could be started, so open %s yourself: %v\n", url, err)
	}
}
