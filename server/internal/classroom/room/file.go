package room

import (
	"encoding/json"
	"io"
	"os"
	"time"

	"raftplay/internal/files/platform"
)

// A teacher's page uploads the recording or lesson that it has opened from a file. The room keeps the last one, which its devices fetch. It is on the
// server's disk, so that classes do not share the memory.

// File is temporary, so the disk has room again as soon as it is closed, or when the server ends. Devices that are still being sent it then have to
// fetch what the room has instead.
type File struct {
	id   string
	Disk *os.File
	Size int64
}

// SaveFile replaces the room's file by one with the content that write gives it. id is chosen by the teacher's page.
func (r *Room) SaveFile(id string, write func(io.Writer) (size int64, err error)) (err error) {
	f := &File{id: id}
	if f.Disk, err = platform.TempFile(""); err != nil {
		return err
	}
	if f.Size, err = write(f.Disk); err != nil {
		_ = f.Disk.Close()
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropFile()
	if r.file = f; r.ended {
		r.dropFile()
	}
	inform(r.teachers...)
	return nil
}

func (r *Room) dropFile() {
	if r.file != nil {
		_ = r.file.Disk.Close()
		r.file = nil
	}
}

// File returns the room's file if it has this id, or else nil and whether the teacher shows such a file.
func (r *Room) File(id string) (f *File, missing bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.file != nil && r.file.id == id {
		return r.file, false
	}
	var shown struct{ File string }
	return nil, json.Unmarshal(r.parts[partShown].value, &shown) == nil && id != "" && shown.File == id
}

// HasToken reports whether a device has got its token from this room. The room may be nil.
func (r *Room) HasToken(token string) (known bool) {
	if r != nil {
		_, known = r.verify(token)
	}
	return known
}

// Upload is the request in which a file arrives.
type Upload interface{ SetReadDeadline(time.Time) error }

// BeginUpload ends the upload that the room had before: the teacher has opened another file.
func (r *Room) BeginUpload(upload Upload) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.upload != nil {
		_ = r.upload.SetReadDeadline(time.Now().Add(-time.Second))
	}
	r.upload = upload
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.upload == upload {
			r.upload = nil
		}
	}
}
