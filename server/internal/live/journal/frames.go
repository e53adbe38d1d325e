package journal

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"strings"

	"google.golang.org/protobuf/proto"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// A journal's file has one frame for each record: the mark, the length of the record in two bytes, its CRC-32C in four, and the record.
// Numbers are big-endian. After damage, a reader continues at the next mark that begins a valid frame. Another format needs another mark.
const (
	frameMark      = "\xf7J"
	frameHeadBytes = len(frameMark) + 2 + 4
	// frameBytesMax is enough for two regions of the most members that one may have.
	frameBytesMax = 8 << 10
	textBytesMax  = 300
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func appendFrame(frames []byte, r *journalpb.Record) []byte {
	r.Text = cutText(r.Text)
	record, err := proto.Marshal(r)
	if err != nil || frameHeadBytes+len(record) > frameBytesMax {
		gap := &journalpb.Record{
			Incarnation: r.Incarnation, Number: r.Number, Micros: r.Micros,
			Kind: journalpb.RecordKind_RECORD_KIND_GAP, Text: "an event was too large",
		}
		return appendFrame(frames, gap)
	}
	frames = append(frames, frameMark...)
	frames = binary.BigEndian.AppendUint16(frames, uint16(len(record)))
	frames = binary.BigEndian.AppendUint32(frames, crc32.Checksum(record, castagnoli))
	return append(frames, record...)
}

// cutText returns the beginning of a text, as valid UTF-8.
func cutText(text string) string {
	if len(text) > textBytesMax {
		text = text[:textBytesMax-len("…")] + "…"
	}
	return strings.ToValidUTF8(text, "")
}

func frameBytes(r *journalpb.Record) int { return frameHeadBytes + proto.Size(r) }

// Damage says what was wrong with some frames.
type Damage int

// The kinds of damage, the worst last.
const (
	Intact Damage = iota
	// Torn means that the last frame is incomplete, as after a crash during a write.
	Torn
	Damaged
)

// Decode returns the records of all valid frames.
func Decode(frames []byte) (records []*journalpb.Record, damage Damage) {
	for len(frames) > 0 {
		r, length := decodeFrame(frames)
		if r != nil {
			records = append(records, r)
			frames = frames[length:]
			continue
		}
		next := bytes.Index(frames[1:], []byte(frameMark))
		if next < 0 && length > len(frames) {
			return records, max(damage, Torn)
		}
		if next < 0 {
			return records, Damaged
		}
		frames, damage = frames[1+next:], Damaged
	}
	return records, damage
}

// decodeFrame returns the first record, or nil. The length is what its frame needs, or 0 if these bytes do not begin one.
func decodeFrame(frames []byte) (r *journalpb.Record, length int) {
	if !strings.HasPrefix(frameMark, string(frames[:min(len(frames), len(frameMark))])) {
		return nil, 0
	}
	if len(frames) < frameHeadBytes {
		return nil, frameHeadBytes
	}
	head := frames[len(frameMark):frameHeadBytes]
	length = frameHeadBytes + int(binary.BigEndian.Uint16(head))
	switch {
	case length > frameBytesMax:
		return nil, 0
	case length > len(frames):
		return nil, length
	}
	record := frames[frameHeadBytes:length]
	r = &journalpb.Record{}
	if crc32.Checksum(record, castagnoli) != binary.BigEndian.Uint32(head[2:]) || proto.Unmarshal(record, r) != nil {
		return nil, 0
	}
	return r, length
}
