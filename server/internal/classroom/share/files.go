package share

import (
	"encoding/json"
	"io"
	"time"

	"github.com/nats-io/nats.go"

	"raftplay/server/internal/classroom/room"
)

const (
	// fileSubject is where servers ask each other for a file, in pieces of pieceBytes. The last piece is shorter.
	fileSubject  = "raftplay.files"
	pieceBytes   = 512 << 10
	pieceTimeout = 3 * time.Second
)

// pieceRequest asks the other servers for a piece of a file.
type pieceRequest struct {
	Code string `json:"code"`
	ID   string `json:"id"`
	From int64  `json:"from"`
}

// FetchFile copies the file of the room with this code from another server, if one has it.
func (s *Servers) FetchFile(r *room.Room, code, id string) {
	_, _, _ = s.fetches.Do(code+id, func() (any, error) { // If it fails, the file is still missing.
		return nil, r.SaveFile(id, func(to io.Writer) (size int64, err error) {
			for n := pieceBytes; n >= pieceBytes && err == nil; size += int64(n) {
				request, _ := json.Marshal(pieceRequest{Code: code, ID: id, From: size}) // It never fails.
				var piece *nats.Msg
				if piece, err = s.conn.Request(fileSubject, request, pieceTimeout); err != nil {
					return 0, err
				}
				if size+int64(len(piece.Data)) > int64(s.limits.FileBytesMax) {
					return 0, nats.ErrMaxPayload
				}
				n, err = to.Write(piece.Data)
			}
			return size, err
		})
	})
}

// sendPiece answers the request of another server if this one has the file.
func (s *Servers) sendPiece(m *nats.Msg) {
	var request pieceRequest
	if json.Unmarshal(m.Data, &request) != nil {
		return
	}
	r := s.rooms.Find(request.Code)
	if r == nil {
		return
	}
	s.enqueue(request.Code, func() {
		f, _ := r.File(request.ID)
		if f == nil || request.From < 0 || request.From > f.Size {
			return
		}
		piece := make([]byte, min(f.Size-request.From, pieceBytes))
		if _, err := f.Disk.ReadAt(piece, request.From); err == nil {
			_ = m.Respond(piece) // The other server notices if this fails.
		}
	})
}
