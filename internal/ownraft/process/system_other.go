//go:build !linux

package process

// fionread is the request FIONREAD of macOS and the BSDs.
const fionread = 0x4004667f

// adoptOrphans does nothing. On Windows, no process can leave its group, and on macOS, one that does is out of reach.
func adoptOrphans() (kill func()) { return func() {} }
