package classroom

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"raftplay/server/internal/platform"
)

// A teacher's page uploads the recording or lesson that it has opened from a file. The room keeps the last one, which its devices fetch. It is on the
// server's disk, so that classes do not share the memory.

const (
	// filePath is followed by the room's code and the file's id, which the teacher's page has chosen.
	filePath    = "/api/classroom/file/"
	fileIDBytes = 40
	// fileTimeout is how long an upload may take.
	fileTimeout = 2 * time.Minute

	// fileSubject is where servers ask each other for a file, in pieces of pieceBytes. The last piece is shorter.
	fileSubject  = "raftplay.files"
	pieceBytes   = 512 << 10
	pieceTimeout = 3 * time.Second
)

var (
	errNoFile     = errors.New("the class does not have this file")
	errFileLarge  = errors.New("the file is too large")
	errFileRoom   = errors.New("this server's disk has no room for the file")
	errFileBroken = errors.New("the file has not arrived")
)

// file is temporary, so the disk has room again as soon as it is closed, or when the server ends. Devices that are still being sent it then have to
// fetch what the room has instead.
type file struct {
	id   string
	disk *os.File
	size int64
}

func newFile(id string) (*file, error) {
	disk, err := platform.TempFile("")
	if err != nil {
		return nil, err
	}
	return &file{id: id, disk: disk}, nil
}

func (f *file) close() { _ = f.disk.Close() }

// serveFile serves requests for files. It returns false for other paths.
func (s *Rooms) serveFile(w http.ResponseWriter, r *http.Request) bool {
	name, is := strings.CutPrefix(r.URL.Path, filePath)
	if !is {
		return false
	}
	code, id, _ := strings.Cut(name, "/")
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	w.Header().Set("Cache-Control", "no-store")
	if r.Method == http.MethodPut {
		if status, err := s.receiveFile(w, r, code, id, token); err != nil {
			http.Error(w, err.Error(), status)
		}
		return true
	}
	f := s.openFile(code, id, token)
	if f == nil {
		http.Error(w, errNoFile.Error(), http.StatusNotFound)
		return true
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(f.disk, 0, f.size))
	return true
}

// receiveFile accepts a file from the room's teacher.
func (s *Rooms) receiveFile(w http.ResponseWriter, r *http.Request, code, id, secret string) (status int, err error) {
	s.mu.Lock()
	of := s.rooms[code]
	s.mu.Unlock()
	switch {
	case of == nil || subtle.ConstantTimeCompare([]byte(of.secret), []byte(secret)) != 1:
		return http.StatusForbidden, errNotYourRoom
	case id == "" || len(id) > fileIDBytes || r.ContentLength < 0:
		return http.StatusBadRequest, errMessage
	case r.ContentLength > int64(s.limits.FileBytesMax):
		return http.StatusRequestEntityTooLarge, errFileLarge
	}
	defer s.beginUpload(of, http.NewResponseController(w))()
	f, err := newFile(id)
	if err != nil {
		return http.StatusInsufficientStorage, errFileRoom
	}
	if f.size, err = io.Copy(f.disk, r.Body); err == nil {
		s.setFile(of, f)
		return 0, nil
	}
	f.close()
	if errors.As(err, new(*fs.PathError)) {
		return http.StatusInsufficientStorage, errFileRoom
	}
	return http.StatusBadRequest, errFileBroken
}

// beginUpload ends the upload that the room had before: the teacher has opened another file.
func (s *Rooms) beginUpload(r *room, upload *http.ResponseController) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.upload != nil {
		_ = r.upload.SetReadDeadline(time.Now().Add(-time.Second))
	}
	r.upload = upload
	// Without a deadline of its own, the upload has that of the server.
	_ = upload.SetReadDeadline(time.Now().Add(fileTimeout))
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if r.upload == upload {
			r.upload = nil
		}
	}
}

// setFile replaces the file of a room.
func (s *Rooms) setFile(r *room, f *file) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r.dropFile()
	r.file = f
	if s.rooms[r.code] != r {
		r.dropFile() // The class has ended meanwhile.
	}
	inform(r.teachers...)
}

// dropFile removes the file of a room. The caller holds Rooms.mu.
func (r *room) dropFile() {
	if r.file != nil {
		r.file.close()
		r.file = nil
	}
}

// openFile returns a file for a device of the room, or nil.
func (s *Rooms) openFile(code, id, token string) *file {
	find := func() (f *file, missing bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		r := s.rooms[code]
		if r == nil {
			return nil, false
		}
		if _, known := r.verify(token); !known {
			return nil, false
		}
		if r.file == nil || r.file.id != id {
			return nil, s.servers != nil && r.shows(id)
		}
		return r.file, false
	}
	f, missing := find()
	if missing {
		_, _, _ = s.fetches.Do(code+id, func() (any, error) { // If it fails, the file is still missing.
			s.fetchFile(code, id)
			return nil, nil
		})
		f, _ = find()
	}
	return f
}

// shows reports whether the teacher shows this file.
func (r *room) shows(id string) bool {
	var shown struct{ File string }
	return json.Unmarshal(r.parts[partShown].value, &shown) == nil && id != "" && shown.File == id
}

// pieceRequest asks the other servers for a piece of a file.
type pieceRequest struct {
	Code string `json:"code"`
	ID   string `json:"id"`
	From int64  `json:"from"`
}

// fetchFile copies a file from another server, if one has it.
func (s *Rooms) fetchFile(code, id string) {
	f, err := newFile(id)
	if err != nil {
		return
	}
	for last := false; !last; {
		piece, err := s.servers.conn.Request(fileSubject, encode(pieceRequest{Code: code, ID: id, From: f.size}), pieceTimeout)
		if err == nil {
			_, err = f.disk.Write(piece.Data)
		}
		if err != nil || f.size+int64(len(piece.Data)) > int64(s.limits.FileBytesMax) {
			f.close()
			return
		}
		f.size, last = f.size+int64(len(piece.Data)), len(piece.Data) < pieceBytes
	}
	s.mu.Lock()
	r := s.rooms[code]
	s.mu.Unlock()
	if r == nil {
		f.close()
		return
	}
	s.setFile(r, f)
}

// sendPiece answers the request of another server if this one has the file.
func (s *Rooms) sendPiece(m *nats.Msg) {
	var request pieceRequest
	if json.Unmarshal(m.Data, &request) != nil {
		return
	}
	s.mu.Lock()
	r := s.rooms[request.Code]
	var f *file
	if r != nil && r.file != nil && r.file.id == request.ID && request.From >= 0 && request.From <= r.file.size {
		f = r.file
	}
	s.mu.Unlock()
	if f == nil {
		return
	}
	piece := make([]byte, min(f.size-request.From, pieceBytes))
	if _, err := f.disk.ReadAt(piece, request.From); err == nil {
		_ = m.Respond(piece) // The other server notices if this fails.
	}
}
