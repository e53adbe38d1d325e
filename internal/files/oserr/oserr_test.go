package oserr

import (
	"net"
	"strings"
	"testing"
)

func TestErrorsOfRealSocketsAreRecognised(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, err = net.Listen("tcp", listener.Addr().String())
	if !IsAddressInUse(err) || IsAddressDenied(err) || IsDiskFull(err) {
		t.Errorf("a second listener: %v", err)
	}

	// Nothing listens at the near end of a connection, and no other program can take its port.
	open, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	_, err = net.Dial("tcp", open.LocalAddr().String())
	if err == nil || !strings.HasSuffix(InUnixWords(err.Error()), "connect: connection refused") {
		t.Errorf("a port without a listener: %v", err)
	}
}
