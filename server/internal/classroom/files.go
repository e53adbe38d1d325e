package classroom

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"raftplay/server/internal/classroom/room"
)

const (
	fileIDBytes = 40
	// fileTimeout is how long an upload may take.
	fileTimeout = 2 * time.Minute
)

var (
	errNoFile     = errors.New("the class does not have this file")
	errFileLarge  = errors.New("the file is too large")
	errFileRoom   = errors.New("this server's disk has no room for the file")
	errFileBroken = errors.New("the file has not arrived")
)

// serveFile takes a name such as ABCDE/a1: the code of a class, and the id of the file that its teacher shows.
func (s *Rooms) serveFile(w http.ResponseWriter, r *http.Request, name, token string) {
	code, id, _ := strings.Cut(name, "/")
	if r.Method == http.MethodPut {
		if status, err := s.receiveFile(w, r, code, id, token); err != nil {
			http.Error(w, err.Error(), status)
		}
	} else if f := s.openFile(code, id, token); f == nil {
		http.Error(w, errNoFile.Error(), http.StatusNotFound)
	} else {
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(f.Disk, 0, f.Size))
	}
}

// receiveFile accepts a file from the room's teacher.
func (s *Rooms) receiveFile(w http.ResponseWriter, r *http.Request, code, id, secret string) (status int, err error) {
	of, upload := s.registry().Find(code), http.NewResponseController(w)
	switch {
	case !of.HasSecret(secret):
		return http.StatusForbidden, room.ErrNotYourRoom
	case id == "" || len(id) > fileIDBytes || r.ContentLength < 0:
		return http.StatusBadRequest, room.ErrMessage
	case r.ContentLength > int64(s.limits.FileBytesMax):
		return http.StatusRequestEntityTooLarge, errFileLarge
	}
	// Without a deadline of its own, the upload has that of the server.
	_ = upload.SetReadDeadline(time.Now().Add(fileTimeout))
	defer of.BeginUpload(upload)()
	switch err := of.SaveFile(id, func(to io.Writer) (int64, error) { return io.Copy(to, r.Body) }); {
	case err == nil:
		return 0, nil
	case errors.As(err, new(*fs.PathError)):
		return http.StatusInsufficientStorage, errFileRoom
	}
	return http.StatusBadRequest, errFileBroken
}

// openFile returns a file for a device of the room, or nil.
func (s *Rooms) openFile(code, id, token string) *room.File {
	of := s.registry().Find(code)
	if !of.HasToken(token) {
		return nil
	}
	f, missing := of.File(id)
	if missing && s.servers != nil {
		s.servers.FetchFile(of, code, id)
		f, _ = of.File(id)
	}
	return f
}

// serveVotes gives a room's teacher its votes as CSV.
//
//raftplay:untranslated
func (s *Rooms) serveVotes(w http.ResponseWriter, code, secret string) {
	of := s.registry().Find(code)
	if !of.HasSecret(secret) {
		http.Error(w, "only the teacher of a class gets its votes", http.StatusForbidden)
		return
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	_, _ = w.Write(of.VotesCSV()) // An error only means that the client is gone.
}
