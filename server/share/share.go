// Package share turns the run of a simulated world into a link or a file. The page and `raftplay sim run --actions` open both, and
// replay the run up to the world's present position. The world must have been made with sim.KeepActions.
package share

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/files/input"
	"raftplay/internal/files/recordingfile"
	"raftplay/internal/text/errtext"
	"raftplay/internal/text/usertext"
)

// The page has the same limits; see ui/src/source/runs/shareLink.ts.
const (
	// LinkValuesMax limits the messages and repeated values in the run of a link.
	LinkValuesMax = 1_500_000
	linkLengthMax = 1_000_000
)

// ErrTooLarge is wrapped by the error for a run that does not fit into a link, or into a file.
var ErrTooLarge = errors.New("the run is too large")

// Link returns a link that opens the run. page is the address of any raftplay page, such as http://127.0.0.1:8080/. The link
// contains the whole run, so nothing is sent anywhere.
func Link(world *sim.World, page string) (string, error) {
	run, err := world.KeptRun()
	if err != nil {
		return "", err
	}
	encoded, err := proto.Marshal(run)
	if err != nil {
		return "", err
	}
	if int64(len(encoded)) > input.RunLimits.Bytes {
		return "", fmt.Errorf("%w for a link or a file: it has more than %s", ErrTooLarge, input.Size(input.RunLimits.Bytes))
	}
	if recordingfile.HasMoreValues(encoded, run, LinkValuesMax) {
		return "", fmt.Errorf("%w for a link: it has more than %d values; write a file instead", ErrTooLarge, LinkValuesMax)
	}
	// The level is valid and a buffer takes every write, so packing cannot fail.
	var packed bytes.Buffer
	packer, _ := flate.NewWriter(&packed, flate.BestCompression)
	_, _ = packer.Write(encoded)
	_ = packer.Close()

	page, _, _ = strings.Cut(page, "#")
	link := page + "#run=" + base64.RawURLEncoding.EncodeToString(packed.Bytes())
	if len(link) > linkLengthMax {
		return "", fmt.Errorf("%w for a link: it needs %d characters, and the limit is %d; write a file instead", ErrTooLarge, len(link), linkLengthMax)
	}
	return link, nil
}

// WriteFile writes the run to a file, which it creates or replaces. It writes nothing if the file would be too large to open.
func WriteFile(world *sim.World, name string) error {
	run, err := world.KeptRun()
	if err != nil {
		return err
	}
	text, err := Encode(run)
	if err != nil {
		return err
	}
	if _, err := input.ReadJSON(bytes.NewReader(text), input.RunLimits); err != nil {
		return errtext.New(input.Named("the run's file", err).Error(), ErrTooLarge)
	}
	return os.WriteFile(name, text, 0o644)
}

// Encode returns the content of a run's file. It indents by itself, because protojson varies its white space from one build to the next.
func Encode(run *sessionpb.Run) ([]byte, error) {
	text, err := protojson.Marshal(run)
	if err != nil {
		return nil, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, append(usertext.JSON(text), '\n'), "", "  ")
	return indented.Bytes(), err
}
