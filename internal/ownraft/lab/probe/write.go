package probe

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// A journal is a folder with two files. The environment variable has its path.
const (
	JournalVariable = "RAFTPLAY_LAB_JOURNAL"
	// RecordsFile begins with a word that only writers need. Records follow, and then zeros or the end.
	RecordsFile = "records"
	// OutputFile is the standard output and error of all of the test's processes.
	OutputFile = "output"
)

// Recording stops at these limits, and the test goes on.
const (
	BytesMax = 1 << 30
	RPCsMax  = 1000000
	// mappedBytes leaves room for the records that cross the limit.
	mappedBytes = BytesMax + 64<<20
)

// Prepare makes an empty file the RecordsFile. Where a large file of zeros takes no space, the processes map it into memory, which
// costs about half of what appending does.
func Prepare(records *os.File) error {
	if mapRecords != nil && (runtime.GOARCH == "amd64" || runtime.GOARCH == "arm64") && records.Truncate(mappedBytes) == nil {
		return nil
	}
	return records.Truncate(WordBytes)
}

var (
	process, journal = int64(os.Getpid()), os.Getenv(JournalVariable)
	// An os.File has a lock, which would change the order in which goroutines run.
	records, output = syscall.Stdin, syscall.Stdin
	mapped          []byte
	// end is the size of the records, or of all but the last few. All processes share it if the file is mapped.
	end           = new(int64)
	rpcs, stopped int64
)

func init() {
	if journal == "" {
		return
	}
	var err error
	if output, err = syscall.Open(filepath.Join(journal, OutputFile), syscall.O_RDONLY|syscall.O_CLOEXEC, 0); err == nil {
		records, err = syscall.Open(filepath.Join(journal, RecordsFile), syscall.O_RDWR|syscall.O_APPEND|syscall.O_CLOEXEC, 0)
	}
	if size, _ := syscall.Seek(records, 0, io.SeekEnd); err == nil && size == mappedBytes {
		if mapped, err = mapRecords(); err == nil {
			end = word(0)
		}
	}
	if err != nil {
		panic("raftplay cannot record in " + journal + ": " + err.Error())
	}
	go findOverdue()
}

func word(offset int64) *int64 { return (*int64)(unsafe.Pointer(&mapped[offset])) }

func write(r Record) {
	hideFromRaceDetector()
	defer showToRaceDetector()
	if journal == "" || atomic.LoadInt64(&stopped) != 0 {
		return
	}
	if atomic.LoadInt64(end)+r.Size() > BytesMax || atomic.LoadInt64(&rpcs) > RPCsMax {
		r = Record{Kind: Full}
	}
	r.Process, r.Printed, r.Nanos = process, outputBytes(), time.Now().UnixNano()
	// A journal with a gap could prove what has not happened.
	if !store(&r) || r.Kind == Full {
		atomic.StoreInt64(&stopped, 1)
	}
}

func store(r *Record) (ok bool) {
	size := r.Size()
	if mapped == nil {
		b := make([]byte, size)
		r.Encode(b)
		atomic.AddInt64(end, size)
		n, _ := syscall.Write(records, b)
		return n == len(b)
	}
	// A record claims its place by writing its size, so those after it can be found even if its process is killed right then.
	for at := WordBytes + atomic.LoadInt64(end); at+size <= mappedBytes; at += atomic.LoadInt64(word(at)) {
		if atomic.CompareAndSwapInt64(word(at), 0, size) {
			atomic.StoreInt64(end, at+size-WordBytes)
			r.Encode(mapped[at : at+size])
			return true
		}
	}
	return false
}

func nextRPC() int64 {
	hideFromRaceDetector()
	defer showToRaceDetector()
	return atomic.AddInt64(&rpcs, 1)
}
