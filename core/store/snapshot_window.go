package store

import raftserverpb "raftplay/core/pb/raftserverpb/v1"

// sendWindow decides which chunks of a snapshot are in flight. A transfer must keep a long link busy, and must not flood a slow one
// with repetitions. It goes like this (go-back-N):
//
//   - The first chunk is small, and is repeated until the receiver gives the snapshot its turn.
//   - Then chunks are in flight up to SnapshotWindowBytes, and at least one.
//   - They are sent again only if the receiver reports a gap. After a timeout, the sender asks with a probe, which has no pairs.
//
// For example, chunks 5 to 8 are in flight, and 6 is lost. The receiver drops 7 and 8, and answers each with "gap, next is 6". At the
// first answer, the sender goes back to 6 and begins a new round. The second answer names the old round, so it does not go back again.
type sendWindow struct {
	// first is the number of the first unacknowledged chunk. It begins at the key cursor, after bytesAcked bytes.
	first      uint32
	cursor     []byte
	bytesAcked uint64
	// unacked has the chunks from first on that were ever sent. Since the last going back, inFlight of them were sent, with these bytes.
	unacked       []sentChunk
	inFlight      int
	bytesInFlight uint64
	// round counts how often the sender has gone back. The last time, it went to the chunk roundStart.
	round, roundStart uint32
}

type sentChunk struct {
	next  []byte // the first key after it; nil for the last chunk
	bytes uint64
}

const (
	// probeBytesMax limits what is repeated while no answer comes: a snapshot's first chunk, and raft's probe for the end of a log.
	probeBytesMax = 2 << 10
	// chunksPerReadyMax bounds the work of one Ready for one snapshot. Each acknowledgement allows that many more.
	chunksPerReadyMax = 4
)

// isOpen reports whether the receiver has taken the first chunk.
func (w *sendWindow) isOpen() bool { return w.first > 0 }

// next returns the number and the first key of the chunk to send next, unless the window is full or all are in flight.
func (w *sendWindow) next(windowBytes int) (number uint32, from []byte, hasRoom bool) {
	if w.inFlight == 0 {
		return w.first, w.cursor, true
	}
	from = w.unacked[w.inFlight-1].next
	return w.first + uint32(w.inFlight), from, from != nil && w.isOpen() && w.bytesInFlight < uint64(windowBytes)
}

// sentBefore returns the chunk that next has named, if it has been sent in an earlier round.
func (w *sendWindow) sentBefore() (chunk sentChunk, found bool) {
	if w.inFlight < len(w.unacked) {
		return w.unacked[w.inFlight], true
	}
	return sentChunk{}, false
}

// add counts the chunk that next has named as in flight, and returns the snapshot's bytes up to its end.
func (w *sendWindow) add(sent sentChunk) (bytesDone uint64) {
	if w.inFlight == len(w.unacked) {
		w.unacked = append(w.unacked, sent)
	}
	w.inFlight++
	w.bytesInFlight += sent.bytes
	return w.bytesAcked + w.bytesInFlight
}

// acknowledge moves the window up to a chunk, and reports whether that is progress. It never moves past the last chunk, which only the
// end of the transfer acknowledges.
func (w *sendWindow) acknowledge(next uint32) bool {
	count := int64(next) - int64(w.first)
	if count <= 0 || count > int64(len(w.unacked)) || w.unacked[count-1].next == nil {
		return false
	}
	for _, sent := range w.unacked[:count] {
		w.cursor = sent.next
		w.bytesAcked += sent.bytes
		if w.inFlight > 0 {
			w.inFlight--
			w.bytesInFlight -= sent.bytes
		}
	}
	w.first, w.unacked = next, w.unacked[count:]
	return true
}

func (w *sendWindow) isGapOfThisRound(ack *raftserverpb.SnapshotAck) bool {
	return ack.GetGap() && ack.GetRound() == w.round
}

// showsLostChunks reports whether the receiver lacks chunks that it has acknowledged, which are not sent again. After a restart, it has
// none, or only those of which it got late duplicates.
func (w *sendWindow) showsLostChunks(ack *raftserverpb.SnapshotAck) bool {
	if ack.GetNext() == 0 {
		return w.isOpen()
	}
	return w.isGapOfThisRound(ack) && ack.GetNext() < w.roundStart
}

// goBack lets all unacknowledged chunks be sent again.
func (w *sendWindow) goBack() {
	w.round++
	w.roundStart = w.first
	w.inFlight, w.bytesInFlight = 0, 0
}
