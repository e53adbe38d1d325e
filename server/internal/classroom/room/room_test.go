package room

import (
	"encoding/csv"
	"fmt"
	"strconv"
	"strings"
	"testing"
)

func TestCellsStayTextInASpreadsheet(t *testing.T) {
	for prefix, cells := range map[string][]string{
		"'": {"=A1", "+1", "-1", "@SUM(A1)", "\tx", "\rx", "  =A1", "\u3000＝A1", "\u00a0＋1", "－1", "＠x", "\u200b=A1", "\n=A1"},
		"":  {"a = b", "12", `"=A1"`, "x,=A1"},
	} {
		for _, cell := range cells {
			row, err := csv.NewReader(strings.NewReader(string(spreadsheet([][]string{{"first", cell}})))).Read()
			if want := prefix + strings.ReplaceAll(cell, "\r", ""); err != nil || len(row) != 2 || row[1] != want {
				t.Errorf("%q becomes %q, %v", cell, row, err)
			}
		}
	}
}

func TestARoomForgetsItsOldestQuestionsAtItsLimits(t *testing.T) {
	for _, devices := range []int{1, 1000} {
		rooms := NewRegistry(Config{})
		defer rooms.Close()
		r := rooms.add("ACDEF", "secret")
		kept := min(questionsMax, votesMax/devices)
		const forgotten = 3
		class := make([]device, devices)
		for i := range class {
			class[i].id = fmt.Sprint(i)
		}
		for n := range kept + forgotten {
			r.ask(&Request{Ask: &question{ID: fmt.Sprint(n), Answers: 2}})
			for i := range class {
				r.cast(&class[i], 1<<1)
			}
		}
		if rows := r.votesTable(); len(rows) != 1+2*kept || rows[1][2] != fmt.Sprint(forgotten) || r.ballots != kept*devices {
			t.Errorf("of %d devices, %d votes are kept in %d rows, from %v on", devices, r.ballots, len(rows), rows[1])
		}
	}
}

func TestANewcomerToAFullRoomSparesTheOpenVotesOfThoseWhoHaveLeft(t *testing.T) {
	const devices = 100
	rooms := NewRegistry(Config{Limits: Limits{DevicesMax: devices}})
	defer rooms.Close()
	r := rooms.add("ACDEF", "secret")
	if err := r.Teach(&Request{Ask: &question{ID: "q", Answers: 2}}); err != nil {
		t.Fatal(err)
	}
	join := func() *Page {
		p := NewPage("10.0.0.1", func(error) {})
		if err := rooms.Join(p, "ACDEF", ""); err != nil {
			t.Fatal(err)
		}
		return p
	}
	for n := range devices {
		p := join()
		if n%2 == 0 {
			p.Vote(&vote{Question: "q", chosen: chosen{Answer: 1}})
		}
		p.Leave()
	}
	for range devices / 2 {
		join()
	}
	if voted := r.poll.voted(0); voted != devices/2 {
		t.Errorf("%d of %d votes are left", voted, devices/2)
	}
	join() // Now only those who have voted can make place.
	if voted := r.poll.voted(0); voted != devices/2-1 {
		t.Errorf("%d votes are left, want %d", voted, devices/2-1)
	}
}

func TestDevicesHaveFriendlyNamesOfTheirOwn(t *testing.T) {
	names := map[string]bool{}
	for n := range len(adjectives) * len(animals) / 2 {
		names[friendlyName(strconv.Itoa(n), func(name string) bool { return names[name] })] = true
	}
	const devicesMax = 1000 // as in classroom.DefaultLimits
	if len(names) < devicesMax {
		t.Errorf("%d names are not enough", len(names))
	}
}
