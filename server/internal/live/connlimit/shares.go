package connlimit

import "fmt"

// Shares says how many of a process's files its stores and its ports may have open.
type Shares struct {
	// DiskFiles is the share of one store's disk, ConnectionsMax that of one port.
	DiskFiles, ConnectionsMax int
}

const (
	// runtimeFiles are for the Go runtime, standard streams, listeners, and files that are read once, such as certificates.
	runtimeFiles = 32
	// outgoingFilesMax are for connections to other stores, of which a store knows at most 128.
	outgoingFilesMax = 128

	// With fewer files than diskFilesMin, Pebble would exceed its share; with more than diskFilesMax, it would not get faster.
	diskFilesMin = 128
	diskFilesMax = 564
	// A port needs connectionsMin for a few stores, clients and probes. More than connectionsMax would need too much memory.
	connectionsMin = 16
	connectionsMax = 1024
)

// ShareFiles divides the files that this process may open between a number of stores, each with a disk and a port, and one more
// port for HTTP. Its error tells the user what to do.
func ShareFiles(stores int) (Shares, error) {
	return shareFiles(openFilesLimit(), stores)
}

func shareFiles(limit, stores int) (Shares, error) {
	enough := limit
	for shared(enough) < stores*diskFilesMin+(stores+1)*connectionsMin {
		enough++
	}
	if enough > limit {
		return Shares{}, fmt.Errorf("this process may open only %d files, and needs at least %d: raise the limit, for example with `ulimit -n 4096`",
			limit, enough)
	}
	available := shared(limit)
	var s Shares
	if stores > 0 {
		s.DiskFiles = min(max(available/2/stores, diskFilesMin), diskFilesMax)
	}
	s.ConnectionsMax = min((available-stores*s.DiskFiles)/(stores+1), connectionsMax)
	return s, nil
}

// shared returns how many files of a limit disks and ports share.
func shared(limit int) int { return limit - runtimeFiles - min(limit/8, outgoingFilesMax) }
