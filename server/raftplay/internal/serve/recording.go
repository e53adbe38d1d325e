package serve

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/recordingfile"
	"raftplay/server/internal/view/web"
	"raftplay/server/raftplay/internal/cli"
)

// Recording shows a recording in the user's browser. It serves only the page and the recording, to this machine, until ctx is done.
func Recording(ctx context.Context, p *cli.Program, r *sessionpb.Recording) error {
	var file bytes.Buffer
	if err := recordingfile.Write(&file, r); err != nil {
		return err
	}
	handler, err := web.NewHandler(p.Site, web.Options{Recording: file.Bytes()})
	if err != nil {
		return err
	}
	listener, err := web.Listen("127.0.0.1:0")
	if err != nil {
		return err
	}
	s := web.Serve(listener, handler, web.ServerOptions{})
	page := strings.TrimSuffix(s.URL(), "/") + web.RecordingAddress
	// Standard output may be for a script.
	fmt.Fprintf(p.Stderr, "The recording is at %s until you press Ctrl-C.\n", page)
	go openBrowser(p, page)
	select {
	case <-ctx.Done():
	case err = <-s.Failed():
	}
	return errors.Join(err, s.Close())
}
