// Package oserr recognises errors of the operating system. Windows has other numbers and words for them than Unix: package syscall
// defines names such as EADDRINUSE there too, but no call returns them.
package oserr

import (
	"errors"
	"slices"
	"strings"
)

// IsAddressInUse reports whether listening failed because another socket has the address.
func IsAddressInUse(err error) bool { return errors.Is(err, addressInUse) }

// IsAddressDenied reports whether listening failed because this user may not use the address.
func IsAddressDenied(err error) bool { return errors.Is(err, addressDenied) }

// IsAddressMissing reports whether listening failed because this machine does not have the address, or the interface in its zone.
func IsAddressMissing(err error) bool { return isAny(err, addressMissing) }

// IsDiskFull reports whether the disk or the user's quota is full.
func IsDiskFull(err error) bool { return isAny(err, diskFull) }

// IsLockHeld reports whether locking a file failed because another process holds the lock.
func IsLockHeld(err error) bool { return isAny(err, lockHeld) }

// IsRefusal reports whether a connection has failed because nothing listens at the address. It looks at the text, as gRPC keeps only that.
func IsRefusal(err error) bool {
	return err != nil && strings.Contains(InUnixWords(err.Error()), "connection refused")
}

func isAny(err error, kinds []error) bool {
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// InUnixWords returns the text of a network error with the words that Unix has for its cause: "connect: connection refused" and
// "write: broken pipe". It is for errors of which gRPC keeps only the text.
func InUnixWords(text string) string {
	for own, unix := range unixWords() {
		text = strings.ReplaceAll(text, own, unix)
	}
	return text
}
