package classroom

import (
	"log/slog"
	"os/exec"
	"strings"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
)

type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestTheLogSaysWhenNATSComesAndGoes(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	broker := startNATS(t, "127.0.0.1:-1")
	broker.kill()
	_, port, _ := strings.Cut(broker.address, ":")
	startWith := func(password string) *program {
		return start(t, exec.Command("nats-server", "--addr", "127.0.0.1", "--port", port, "--user", "u", "--pass", password))
	}
	lines := make(logLines, 1000)
	await := func(want string) {
		t.Helper()
		for {
			select {
			case line := <-lines:
				if strings.Contains(line, "cret") {
					t.Errorf("the log has the password: %s", line)
				}
				if strings.Contains(strings.ToLower(line), want) {
					return
				}
			case <-time.After(time.Minute):
				t.Fatalf("the log does not say %q", want)
			}
		}
	}
	rooms, _ := serveRooms(t, DefaultLimits)
	if err := rooms.Share("nats://u:se%25cret@"+broker.address, slog.New(slog.NewTextHandler(lines, &slog.HandlerOptions{Level: slog.LevelWarn}))); err != nil {
		t.Fatal(err)
	}
	await("cannot be reached yet")
	broker = startWith("another")
	await("authorization")
	broker.kill()
	broker = startWith("se%cret")
	await("can be reached")
	broker.kill()
	await("each server continues alone")
	startWith("se%cret")
	await("can be reached")
}
