package classroom

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/classroom/room"
)

// roomCopy has the entries of each section, as a teacher's page keeps them.
type roomCopy map[string]map[string]any

// update takes the changes in the last message to a page.
func (c roomCopy) update(told map[string]any) {
	changes, _ := told["copy"].([]any)
	delete(told, "copy")
	for _, change := range changes {
		section := change.(map[string]any)
		name := section["name"].(string)
		if c[name] == nil {
			c[name] = map[string]any{}
		}
		maps.Copy(c[name], section["entries"].(map[string]any))
	}
}

// openWithCopy connects a teacher's page that keeps a copy. before is nil for a new class.
func openWithCopy(t *testing.T, url string, before *page) *page {
	t.Helper()
	if before == nil {
		before = &page{told: map[string]any{"code": "", "secret": ""}}
	}
	p := connect(t, url, `{"open":{"code":%q,"secret":%q,"keepsCopy":true}}`,
		before.told["code"], before.told["secret"])
	p.await("wantsCopy")
	p.copy = roomCopy{}
	sections := []any{}
	for name, entries := range before.copy {
		p.copy[name] = maps.Clone(entries)
		sections = append(sections, map[string]any{"name": name, "entries": entries})
	}
	message, err := json.Marshal(map[string]any{"copy": sections})
	if err != nil {
		t.Fatal(err)
	}
	p.send("%s", message)
	p.await("secret")
	return p
}

func TestANewServerContinuesAClassFromItsTeachersCopy(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher := openWithCopy(t, url, nil)
	code := teacher.told["code"].(string)
	absent, returns := join(t, url, code), join(t, url, code)
	teacher.send(`{"shown":{"run":"a"},"rules":{"closed":true},"timerMillis":3600000}`)
	teacher.send(`{"more":"b","position":7}`)
	teacher.send(askLeader)
	absent.vote("a/1", 1)
	teacher.send(askSeveral)
	absent.choose(`"answer":1`)
	teacher.send(`{"reveal":true}`)
	absent.await("question.open", false)
	returns.await("question.open", false)
	teacher.send(`{"again":true}`)
	absent.choose(`"answer":0,"answers":[0,2]`)
	returns.choose(`"answer":0`)
	teacher.await("question.results", []any{numbers(0, 1, 0)})
	teacher.await("counts.voted", 2.0)
	_, want := downloadVotes(t, url, code, teacher.told["secret"])

	url = serve(t, DefaultLimits)
	teacher = openWithCopy(t, url, teacher)
	if _, file := downloadVotes(t, url, code, teacher.told["secret"]); file != want {
		t.Errorf("the file is\n%s\nand was\n%s", file, want)
	}
	if teacher.told["timerMillis"].(float64) <= 0 {
		t.Error("the timer is gone")
	}
	connect(t, url, `{"join":{"code":%q}}`, code).awaitFailure(errClosed)
	returns = join(t, url, code, returns)
	returns.await("shown.run", "a")
	returns.await("more", []any{"b"})
	returns.await("position", 7.0)
	returns.awaitVote("own/2", 0)
	returns.choose(`"answer":2`)
	teacher.send(`{"reveal":true}`)
	returns.await("question.results", []any{numbers(0, 1, 0), numbers(1, 0, 2)})
	returns.await("question.voters", numbers(1, 2))
}

func TestALectureWithMoreVotesThanAMessageCanHaveIsRestoredWhole(t *testing.T) {
	const questions, devices = 40, 1000
	url := serve(t, DefaultLimits)
	teacher := connect(t, url, `{"open":{"keepsCopy":true}}`)
	teacher.await("wantsCopy")
	teacher.copy = roomCopy{}
	for n := range questions {
		entries := map[string]string{
			"poll": fmt.Sprintf(`{"asked":%d,"changed":%[1]d,"question":{"id":"q%[1]d","answers":2,"open":true}}`, n+1),
		}
		for device := range devices {
			entries[fmt.Sprintf("0 %032d", device)] = "2 1799166298516291762"
		}
		section, err := json.Marshal(map[string]any{"name": fmt.Sprint(n), "entries": entries})
		if err != nil {
			t.Fatal(err)
		}
		teacher.send(`{"copy":[%s],"copyContinues":%t}`, section, n < questions-1)
	}
	teacher.await("counts.questions", float64(questions))

	// Another tab, which has no copy yet, gets all of it.
	other := openWithCopy(t, url, &page{told: teacher.told})
	for len(other.copy) < questions && other.read() {
	}
	for name, entries := range other.copy {
		if len(entries) != 1+devices {
			t.Errorf("section %s has %d entries, want %d", name, len(entries), 1+devices)
		}
	}
}

func TestAnOlderCopyChangesNothingInARoom(t *testing.T) {
	url := serve(t, DefaultLimits)
	older := openWithCopy(t, url, nil)
	older.send(`{"ask":{"id":"q","answers":2},"rules":{"closed":true}}`)
	older.await("rules.closed", true)
	newer := openWithCopy(t, url, older)
	newer.send(`{"ask":{"id":""},"rules":{"back":1}}`)
	newer.await("rules.back", 1.0)

	// A restarted server gets the newer state, whichever tab connects first.
	for _, tabs := range [][]*page{{older, newer}, {newer, older}} {
		url := serve(t, DefaultLimits)
		for _, tab := range tabs {
			openWithCopy(t, url, tab)
		}
		student := join(t, url, older.told["code"].(string))
		student.await("rules.back", 1.0)
		if student.told["question"] != nil {
			t.Errorf("a student is asked %v", student.told["question"])
		}
	}
}

func TestAFileIsShownAgainOnlyByItsTeacher(t *testing.T) {
	teacher := openWithCopy(t, serve(t, DefaultLimits), nil)
	teacher.send(`{"shown":{"run":"a"},"rules":{"back":1}}`)
	teacher.await("rules.back", 1.0)
	teacher.send(`{"shown":{"file":"f"},"position":7,"rules":{"back":2}}`)
	teacher.await("rules.back", 2.0)
	url := serve(t, DefaultLimits)
	openWithCopy(t, url, teacher)
	student := join(t, url, teacher.told["code"].(string))
	if student.told["shown"] != nil || student.told["position"] != nil {
		t.Errorf("the server has no file, and a student is told %v", student.told)
	}
}

func TestACrowdStaysRemovedAfterARestart(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher := openWithCopy(t, url, nil)
	code := teacher.told["code"].(string)
	for n := range crowdMin {
		join(t, fmt.Sprintf("%s/?from=10.0.1.%d", url, n), code)
		join(t, url+"/?from=10.0.2.1", code)
	}
	teacher.await("counts.crowd", float64(crowdMin))
	teacher.send(`{"removeCrowd":true}`)
	teacher.await("counts.crowd", 0.0)
	url = serve(t, DefaultLimits)
	openWithCopy(t, url, teacher)
	join(t, url+"/?from=10.0.2.1", code)
	connect(t, url+"/?from=10.0.2.1", `{"join":{"code":%q}}`, code).awaitFailure(errSingle)
}

func TestDamagedEntriesOfACopyAreSkipped(t *testing.T) {
	url := serve(t, DefaultLimits)
	poll := func(fields string) map[string]any {
		return map[string]any{"poll": `{"changed":1,"question":{"id":"q","answers":2,` + fields + `}}`}
	}
	damaged := &page{told: map[string]any{"code": "", "secret": ""}, copy: roomCopy{
		"class": {
			"rules":    `{"changed":1,"value":{"back":3}}`,
			"shown":    `{"changed":1,"value":`,
			"position": `{"changed":1,"value":"` + strings.Repeat("x", room.StudentBytesMax) + `"}`,
			"question": `{"changed":1,"value":{"id":"q","answers":99,"open":true}}`,
			"clusters": `{"changed":1,"value":{"ready":1}}`,
		},
		"no round":        poll(`"open":false`),
		"a short result":  poll(`"results":[[1]]`),
		"too many voters": poll(`"results":[[1,1]],"voters":[2,2]`),
		"bad ballots": {
			"poll":                         poll(`"open":true`)["poll"],
			"7 " + strings.Repeat("a", 32): "1 1",
			"0 short":                      "1 1",
		},
	}}
	teacher := openWithCopy(t, url, damaged)
	teacher.await("counts.questions", 0.0)
	student := join(t, url, teacher.told["code"].(string))
	student.await("rules.back", 3.0)
	for _, part := range []string{"shown", "position", "question", "clusters"} {
		if student.told[part] != nil {
			t.Errorf("a student is told the %s %v", part, student.told[part])
		}
	}
}

func TestOtherServersLearnWhatATeacherRestores(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	url := serve(t, DefaultLimits)
	teacher := openWithCopy(t, url, nil)
	code := teacher.told["code"].(string)
	student := join(t, url, code)
	teacher.send(askSeveral)
	student.choose(`"answer":1,"answers":[1,2]`)
	teacher.await("counts.voted", 1.0)

	broker := startNATS(t, "127.0.0.1:-1")
	_, firstURL := serveShared(t, broker)
	_, secondURL := serveShared(t, broker)
	openWithCopy(t, firstURL, teacher)
	enter(t, secondURL, code, student).await("vote.answers", numbers(1, 2))
}
