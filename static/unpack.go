package static

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

const gzipSuffix = ".gz"

// unpackingFS has the files of packed, and for each NAME.gz among them also NAME. That is decompressed when it is opened.
type unpackingFS struct{ packed fs.FS }

// Stat implements fs.StatFS. It decompresses nothing.
func (u unpackingFS) Stat(name string) (fs.FileInfo, error) {
	info, notFound := fs.Stat(u.packed, name)
	if !errors.Is(notFound, fs.ErrNotExist) {
		return info, notFound
	}
	file, err := u.packed.Open(name + gzipSuffix)
	if err != nil {
		return nil, notFound
	}
	defer file.Close()
	if info, err = file.Stat(); err != nil {
		return nil, err
	}
	// The last four bytes are the size of the plain file (RFC 1952, 2.3.1). Embedded files can be read at any offset.
	var size [4]byte
	if _, err := file.(io.ReaderAt).ReadAt(size[:], info.Size()-4); err != nil {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: err}
	}
	return plainInfo{info, int64(binary.LittleEndian.Uint32(size[:]))}, nil
}

// Open implements fs.FS.
func (u unpackingFS) Open(name string) (fs.File, error) {
	info, err := u.Stat(name)
	if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return u.openFolder(name)
	}
	if _, isPacked := info.(plainInfo); !isPacked {
		return u.packed.Open(name)
	}
	file, err := u.packed.Open(name + gzipSuffix)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	plain := make([]byte, info.Size())
	decompressed, err := gzip.NewReader(file)
	if err == nil {
		_, err = io.ReadFull(decompressed, plain)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return plainFile{bytes.NewReader(plain), info}, nil
}

func (u unpackingFS) openFolder(name string) (fs.File, error) {
	entries, err := fs.ReadDir(u.packed, name)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if plain, isPacked := strings.CutSuffix(entry.Name(), gzipSuffix); isPacked {
			info, err := u.Stat(path.Join(name, plain))
			if err != nil {
				return nil, err
			}
			entries = append(entries, fs.FileInfoToDirEntry(info))
		}
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	file, err := u.packed.Open(name)
	if err != nil {
		return nil, err
	}
	return &folder{file, entries}, nil
}

// plainInfo describes the plain form of a compressed file.
type plainInfo struct {
	fs.FileInfo
	size int64
}

func (i plainInfo) Name() string { return strings.TrimSuffix(i.FileInfo.Name(), gzipSuffix) }
func (i plainInfo) Size() int64  { return i.size }

// plainFile can seek, which http.FileServerFS requires.
type plainFile struct {
	*bytes.Reader
	info fs.FileInfo
}

func (f plainFile) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f plainFile) Close() error               { return nil }

type folder struct {
	fs.File
	unread []fs.DirEntry
}

// ReadDir implements fs.ReadDirFile.
func (f *folder) ReadDir(count int) ([]fs.DirEntry, error) {
	if count > 0 && len(f.unread) == 0 {
		return nil, io.EOF
	}
	if count <= 0 || count > len(f.unread) {
		count = len(f.unread)
	}
	entries := f.unread[:count:count]
	f.unread = f.unread[count:]
	return entries, nil
}
