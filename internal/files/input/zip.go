package input

import (
	"bufio"
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/crc32"
	"io"
	"math"
)

const (
	zipFileMagic       = "PK\x03\x04"
	zipDescriptorMagic = "PK\x07\x08"
	zipDirectoryMagic  = "PK\x01\x02"
	zipEndMagic        = "PK\x05\x06"
	zipSpannedMagic    = "PK00"
	zipEndBytes        = 22

	zipEncrypted     = 1 << 0 // flags
	zipHasDescriptor = 1 << 3
	zipStored        = 0 // methods
	zipDeflated      = 8
)

// zipHeader precedes each entry.
type zipHeader struct {
	Magic                              [4]byte
	Version, Flags, Method, Time, Date uint16
	CRC, PackedBytes, Bytes            uint32
	NameBytes, ExtraBytes              uint16
}

// zipArchive reads a zip file from front to back. archive/zip begins at the end, which a pipe does not allow.
type zipArchive struct {
	in      *bufio.Reader
	header  zipHeader
	entry   io.Reader // nil at the end of an entry
	crc     uint32    // of what was read of the entry
	bytes   uint64    // likewise
	skipped int64     // of all entries
	// endsAtDirectory leaves the directory unread. That of a large archive is past the limit for overhead.
	endsAtDirectory bool
}

func (z *zipArchive) next() (string, bool, error) {
	n, err := io.Copy(io.Discard, io.LimitReader(z, overheadBytesMax+1))
	if z.skipped += n; z.skipped > overheadBytesMax {
		err = errOverhead
	}
	if err != nil {
		return "", false, err
	}
	z.skip(zipSpannedMagic)
	switch magic, err := z.in.Peek(4); {
	case err != nil:
		return "", false, unexpected(err)
	case string(magic) == zipDirectoryMagic, string(magic) == zipEndMagic:
		return "", false, z.end()
	case string(magic) != zipFileMagic:
		return "", false, errCorrupt
	}
	h := &z.header
	if err := binary.Read(z.in, binary.LittleEndian, h); err != nil {
		return "", false, unexpected(err)
	}
	variable := make([]byte, int(h.NameBytes)+int(h.ExtraBytes))
	if _, err := io.ReadFull(z.in, variable); err != nil {
		return "", false, unexpected(err)
	}
	z.crc, z.bytes = 0, 0
	switch {
	case h.Flags&zipEncrypted != 0:
		return "", false, Problemf(ErrUnsupported, "is a zip file with a password: unpack it first with `unzip` or `7z x`")
	case h.Method == zipDeflated:
		z.entry = flate.NewReader(z.in)
	case h.Method != zipStored:
		return "", false, Problemf(ErrUnsupported, "is a zip file with a compression that raftplay does not read: unpack it first with `7z x`")
	case h.Flags&zipHasDescriptor != 0:
		z.entry = readerFunc(z.readUntilDescriptor)
	default:
		z.entry = io.LimitReader(z.in, storedBytes(h, variable[h.NameBytes:]))
	}
	return string(variable[:h.NameBytes]), true, nil
}

// storedBytes returns the size of an entry, which may be in the extra field of zip64.
func storedBytes(h *zipHeader, extra []byte) int64 {
	for h.Bytes == math.MaxUint32 && len(extra) >= 12 {
		if binary.LittleEndian.Uint16(extra) == 1 {
			return int64(binary.LittleEndian.Uint64(extra[4:]))
		}
		extra = extra[min(len(extra), 4+int(binary.LittleEndian.Uint16(extra[2:]))):]
	}
	return int64(h.Bytes)
}

func (z *zipArchive) skip(magic string) {
	if next, _ := z.in.Peek(len(magic)); string(next) == magic { // An error comes again with the next read.
		_, _ = z.in.Discard(len(magic))
	}
}

func (z *zipArchive) Read(p []byte) (int, error) {
	if z.entry == nil {
		return 0, io.EOF
	}
	n, err := z.entry.Read(p)
	z.crc = crc32.Update(z.crc, crc32.IEEETable, p[:n])
	z.bytes += uint64(n)
	if err == io.EOF {
		z.entry, err = nil, z.endEntry()
	}
	return n, err
}

// readUntilDescriptor reads an entry that is neither compressed nor preceded by its size. It ends where its checksum and size follow.
func (z *zipArchive) readUntilDescriptor(p []byte) (int, error) {
	next, err := z.in.Peek(12)
	if err != nil {
		return 0, unexpected(err)
	}
	if string(next[:4]) == zipDescriptorMagic && binary.LittleEndian.Uint32(next[4:]) == z.crc &&
		binary.LittleEndian.Uint32(next[8:]) == uint32(z.bytes) {
		return 0, io.EOF
	}
	next, _ = z.in.Peek(min(z.in.Buffered(), len(p)+len(zipDescriptorMagic)))
	n := len(next) - len(zipDescriptorMagic)
	if i := bytes.Index(next[1:], []byte(zipDescriptorMagic)); i >= 0 {
		n = i + 1
	}
	return z.in.Read(p[:n])
}

// endEntry returns io.EOF if the entry has the right checksum.
func (z *zipArchive) endEntry() error {
	described := z.header.Flags&zipHasDescriptor != 0
	if described {
		z.skip(zipDescriptorMagic)
	}
	next, err := z.in.Peek(zipEndBytes) // At least so much follows every entry.
	if err != nil {
		return unexpected(err)
	}
	if described { // The checksum is followed by two sizes, each of four or eight bytes.
		z.header.CRC = binary.LittleEndian.Uint32(next)
		length := 20
		if magic := string(next[12:16]); magic == zipFileMagic || magic == zipDirectoryMagic {
			length = 12
		}
		_, _ = z.in.Discard(length)
	}
	if z.header.CRC != z.crc {
		return errCorrupt
	}
	return io.EOF
}

// end reads the directory, and returns io.EOF if it is complete.
func (z *zipArchive) end() error {
	if z.endsAtDirectory {
		return io.EOF
	}
	directory, err := io.ReadAll(io.LimitReader(z.in, overheadBytesMax))
	if err != nil {
		return err
	}
	if i := bytes.LastIndex(directory, []byte(zipEndMagic)); i < 0 || len(directory)-i < zipEndBytes {
		return io.ErrUnexpectedEOF
	}
	return io.EOF
}
