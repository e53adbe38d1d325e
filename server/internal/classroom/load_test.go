package classroom

import (
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftplay/server/internal/classroom/room"
)

// lecture is a large class behind one address.
type lecture struct {
	url, code string
	teacher   *page
	// received has the time of each position that a device was told.
	received chan time.Time
}

// begin lets devices join, and makes some of them leave and return, and others never read.
func begin(t testing.TB, url string, devices, returning, deaf int) *lecture {
	l := &lecture{url: url, received: make(chan time.Time, devices)}
	l.teacher, l.code = openRoom(t, l.url)
	l.teacher.send(`{"shown":{"run":%q}}`, strings.Repeat("r", room.MessageBytesMax/2))
	for n := range devices {
		p := join(t, l.url, l.code)
		if n < deaf {
			if tcp, is := p.conn.NetConn().(*net.TCPConn); is {
				_ = tcp.SetReadBuffer(room.StudentBytesMax)
			}
			continue
		}
		if n < deaf+returning {
			p.conn.Close()
			p = join(t, l.url, l.code, p)
		}
		go l.listen(p)
	}
	l.teacher.await("counts.devices", float64(devices))
	return l
}

func (l *lecture) listen(p *page) {
	_ = p.conn.SetReadDeadline(time.Time{})
	for {
		_, raw, err := p.conn.ReadMessage()
		if err != nil {
			return
		}
		if strings.Contains(string(raw), `"position":{`) {
			l.received <- time.Now()
		}
	}
}

// step shows the next position, and returns how long it took until each of the devices had it.
func (l *lecture) step(devices int) []time.Duration {
	delays := make([]time.Duration, devices)
	sent := time.Now()
	l.teacher.send(`{"position":{"micros":%d}}`, sent.UnixNano())
	for i := range delays {
		select {
		case at := <-l.received:
			delays[i] = at.Sub(sent)
		case <-time.After(time.Minute):
			l.teacher.t.Fatalf("%d of %d devices were not told", devices-i, devices)
		}
	}
	return delays
}

// dropDeaf sends a lot, until only so many devices are left.
func (l *lecture) dropDeaf(left int) {
	done, sent := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(sent)
		for {
			select {
			case <-done:
				return
			case <-time.After(time.Second):
				l.teacher.send(`{"shown":{"run":"%s%d"}}`, strings.Repeat("r", room.MessageBytesMax-100), time.Now().UnixNano())
			}
		}
	}()
	l.teacher.await("counts.devices", float64(left))
	close(done)
	<-sent
}

func memory() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc + stats.StackInuse
}

func TestDevicesThatNeverReadDisturbNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := DefaultLimits
		limits.WriteTimeout = 2 * time.Second // long before they have missed too many pings
		const devices, returning, deaf = 40, 8, 3
		l := begin(t, serveInMemory(t, limits).url, devices, returning, deaf)
		l.dropDeaf(devices - deaf)
		l.step(devices - deaf)
	})
}

// BenchmarkLecture measures how long it takes until 1,000 devices have joined, and then until they have a new position.
func BenchmarkLecture(b *testing.B) {
	const devices, returning, deaf = 1000, 200, 50
	before, began := memory(), time.Now()
	l := begin(b, serve(b, DefaultLimits), devices, returning, deaf)
	joined, bytes := time.Since(began), memory()-before
	l.dropDeaf(devices - deaf)
	var delays []time.Duration
	for b.Loop() {
		time.Sleep(time.Second / teacherPerSecond)
		delays = append(delays, l.step(devices-deaf)...)
	}
	slices.Sort(delays)
	b.ReportMetric(joined.Seconds(), "s-join")
	b.ReportMetric(float64(bytes>>20), "MiB") // This includes the devices themselves.
	b.ReportMetric(float64(delays[len(delays)/2].Microseconds())/1000, "ms-p50")
	b.ReportMetric(float64(delays[len(delays)*99/100].Microseconds())/1000, "ms-p99")
}
