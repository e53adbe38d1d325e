package gateway

import (
	"io"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/recordingfile"
)

// ErrNoRecording is wrapped by the errors of ReadRecording for input that is not a valid recording.
var ErrNoRecording = recordingfile.ErrNoRecording

// WriteRecording writes a recording as a file: a gzipped sessionpb.Recording.
func WriteRecording(out io.Writer, r *sessionpb.Recording) error { return recordingfile.Write(out, r) }

// ReadRecording reads a file written by WriteRecording or by the page, also after it was unpacked or packed again. It checks what
// readers rely on: each segment has a keyframe and consecutive events.
func ReadRecording(in io.Reader) (*sessionpb.Recording, error) { return recordingfile.Read(in) }
