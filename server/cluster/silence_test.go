package cluster

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
)

func TestAStoreClosesAConnectionThatAnswersNoPing(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	m := newMachines(t, 1)
	m.start(nil, 1)
	conn, err := net.Dial("tcp", m.stores[1].Address())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	const preface, emptySettings = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	if _, err := io.WriteString(conn, preface+emptySettings); err != nil {
		t.Fatal(err)
	}
	_ = conn.SetReadDeadline(time.Now().Add(55 * time.Second)) // After a minute, gRPC would close it for having no calls.
	if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection is still open")
	}
}
