package runs

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/input"
	"raftplay/internal/files/recordingfile"
	"raftplay/server/share"
)

// The page packs a run into at most 4 MiB. Base64 and line breaks make that longer.
const linkBytesMax = 8 << 20

var (
	// linkPattern finds the kind of a link and its data, in what unwrap returns.
	linkPattern = regexp.MustCompile(`(?i)#(run|lesson|solution)=([\w-]*)`)
	escaped     = regexp.MustCompile(`(%[0-9A-Fa-f]{2})+`)

	errDamagedLink = input.Problemf(errInvalidRun, "is cut off or damaged: copy the whole link")
)

// unwrap undoes what mail and chat programs do to a link, as the page does: they
// escape it, break and quote its lines, and turn two hyphens into a dash.
func unwrap(link string) string {
	link = escaped.ReplaceAllStringFunc(link, func(escapes string) string {
		text, _ := url.PathUnescape(escapes) // The pattern matches only valid escapes.
		return text
	})
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || r == '\\' || r == '>' {
			return -1
		}
		return r
	}, strings.ReplaceAll(link, "—", "--"))
}

// isLink reports whether a text has a link of the page that carries something.
func isLink(text string) bool { return linkPattern.MatchString(unwrap(text)) }

// decodeLink returns the run in the first link of a text.
func decodeLink(text string) (*sessionpb.Run, error) {
	match := linkPattern.FindStringSubmatch(unwrap(text))
	if match == nil {
		return nil, errDamagedLink
	}
	kind, data := strings.ToLower(match[1]), match[2]
	if kind != "run" {
		return nil, input.Problemf(errInvalidRun, "has a %s, not a run: open it in a browser", kind)
	}
	// No base64 has this length, so its last letter was added.
	if len(data)%4 == 1 {
		data = data[:len(data)-1]
	}
	packed, err := base64.RawURLEncoding.DecodeString(data)
	if err != nil {
		return nil, errDamagedLink
	}
	// The reader stops at the end of the stream, so words that follow the link do no harm.
	encoded, err := input.ReadAll(flate.NewReader(bytes.NewReader(packed)), input.RunLimits.Bytes)
	if errors.Is(err, input.ErrTooLarge) {
		return nil, err
	} else if err != nil {
		return nil, errDamagedLink
	}

	run := &sessionpb.Run{}
	if recordingfile.HasMoreValues(encoded, run, share.LinkValuesMax) {
		return nil, input.Problemf(input.ErrTooLarge, "is too large: its run has more than %d values", share.LinkValuesMax)
	}
	// The sender's note is an unknown field, which only the page shows.
	if err := (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(encoded, run); err != nil {
		return nil, errDamagedLink
	}
	// A run of a later revision must be refused if it has other unknown fields, so it keeps them.
	if run.GetConfig().GetRevision() > core.Revision && proto.Unmarshal(encoded, run) != nil {
		return nil, errDamagedLink
	}
	if run.GetConfig().GetStores() == 0 {
		return nil, input.Problemf(errInvalidRun, "contains no run")
	}
	return run, nil
}
