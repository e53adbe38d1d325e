//go:build !unix

package connlimit

import "math"

// openFilesLimit returns how many files this process may have open. Other systems than Unix have no such limit.
func openFilesLimit() int { return math.MaxInt32 }
