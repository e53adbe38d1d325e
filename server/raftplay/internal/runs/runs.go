// Package runs reads the runs and recordings that the page has saved or shared, and plays runs (play.go), for `raftplay sim` and `raftplay trace`.
package runs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/files/input"
	"raftplay/internal/files/recordingfile"
	"raftplay/server/raftplay/internal/cli"
)

// ReadTrace reads a recording, or a run as ReadRun does. One of them is nil.
func ReadTrace(name string, stdin io.Reader) (recording *sessionpb.Recording, run *sessionpb.Run, err error) {
	err = readContent(name, stdin, "is neither a recording nor an exported run", func(content *input.Content) (err error) {
		if content.Kind() == input.Recording {
			recording, err = recordingfile.Read(content)
		} else {
			run, err = decodeRun(content)
		}
		return err
	})
	return recording, run, err
}

// ReadRun reads a run that the page has exported or shared. name is a file with the run or its link, or the link itself.
func ReadRun(name string, stdin io.Reader) (run *sessionpb.Run, err error) {
	err = readContent(name, stdin, "is not an exported run", func(content *input.Content) (err error) {
		run, err = decodeRun(content)
		return err
	})
	return run, err
}

// readContent passes a file's content to decode, and returns errors as sentences about the file. isOther says that it is not the wanted kind.
func readContent(name string, stdin io.Reader, isOther string, decode func(*input.Content) error) error {
	file, called, err := open(name, stdin)
	if err != nil {
		return err
	}
	defer file.Close()
	content, err := input.Unpack(file)
	if err == nil {
		err = content.ExplainWithin(decode(content), input.RunLimits.Bytes)
	}
	if errors.Is(err, input.ErrEmpty) || errors.Is(err, input.ErrBinary) || errors.Is(err, errNoObject) {
		return fmt.Errorf("%s %s: %w", called, isOther, err)
	}
	return input.Named(called, err)
}

// open is cli.OpenInput for a name that may also be a link. A file of that name comes first.
func open(name string, stdin io.Reader) (file io.ReadCloser, called string, err error) {
	file, called, err = cli.OpenInput(name, stdin)
	switch {
	case err == nil:
		return file, called, nil
	case isLink(name):
		return io.NopCloser(strings.NewReader(name)), "the link", nil
	case strings.HasPrefix(name, "http://") || strings.HasPrefix(name, "https://"):
		return nil, "", errors.New("the link has no run: copy one with #run= from Share, and put it in quotes")
	}
	return nil, "", err
}

var (
	errNoObject   = errors.New("it is text, but not a JSON object")
	errInvalidRun = errors.New("invalid run")
)

func decodeRun(content *input.Content) (*sessionpb.Run, error) {
	if err := content.Misplaced(input.Run); err != nil {
		return nil, err
	}
	decoded, err := content.Text()
	if err != nil {
		return nil, err
	}
	head, err := decoded.Peek(decoded.Size())
	if err != nil && err != io.EOF {
		return nil, err
	}
	if head = bytes.TrimSpace(head); len(head) > 0 && head[0] != '{' && head[0] != '[' {
		if !isLink(string(head)) {
			return nil, errNoObject
		}
		link, err := input.ReadAll(decoded, linkBytesMax)
		if err != nil {
			return nil, err
		}
		return decodeLink(string(link))
	}
	text, err := input.ReadJSON(decoded, input.RunLimits)
	if err != nil {
		return nil, err
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, input.Problemf(input.ErrEmpty, "is empty")
	}
	run := &sessionpb.Run{}
	// Upgrading takes longer than parsing, and few runs need it.
	if text = withoutNote(text); protojson.Unmarshal(text, run) == nil {
		return run, nil
	}
	if err := protojson.Unmarshal(sessionpb.UpgradeRunJSON(text), run); err != nil {
		if revision := revisionOf(text); revision > uint64(core.Revision) {
			return nil, input.Problemf(errInvalidRun, "cannot be played: %v", sim.NewerRunError(revision))
		}
		cause := stripProtoPrefix(err)
		if json.NewDecoder(bytes.NewReader(text)).Decode(new(struct{})) == io.ErrUnexpectedEOF {
			cause = "its end is missing, so copy or download it again"
		}
		return nil, input.Problemf(errInvalidRun, "is not an exported run: %s", cause)
	}
	return run, nil
}

// revisionOf returns the revision of a run that this version cannot parse, or 0. A later one may have new settings and actions.
func revisionOf(text []byte) uint64 {
	var run struct {
		Config struct{ Revision json.Number }
	}
	if json.Unmarshal(text, &run) != nil {
		return 0
	}
	revision, _ := strconv.ParseUint(run.Config.Revision.String(), 10, 64)
	return revision
}

// withoutNote overwrites the sender's note in an exported run with spaces, so that errors keep their lines. Only the page shows it; see
// ui/src/source/runs/runNote.ts.
func withoutNote(text []byte) []byte {
	fields := json.NewDecoder(bytes.NewReader(text))
	if first, _ := fields.Token(); first != json.Delim('{') || !bytes.Contains(text, []byte(`"note"`)) {
		return text
	}
	for fields.More() {
		start := fields.InputOffset()
		name, err := fields.Token()
		if err != nil || fields.Decode(new(json.RawMessage)) != nil {
			break // Parsing the run reports it.
		}
		if name != "note" {
			continue
		}
		end := fields.InputOffset()
		if text[start] != ',' && fields.More() { // The first field has its comma after it.
			end = min(fields.InputOffset()+1, int64(len(text)))
		}
		for i := start; i < end; i++ {
			if text[i] != '\n' {
				text[i] = ' '
			}
		}
		break
	}
	return text
}

// stripProtoPrefix returns protojson's error text without its prefix and without the white space that it varies at random. The text may
// quote a whole value, and is shortened.
func stripProtoPrefix(err error) string {
	text := strings.ReplaceAll(fmt.Sprintf("%.200s", err), "\u00a0", " ")
	return strings.TrimPrefix(strings.Join(strings.Fields(text), " "), "proto: ")
}
