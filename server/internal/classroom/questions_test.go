package classroom

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/classroom/clusters"
)

const (
	askLeader = `{"ask":{"id":"a/1","answers":2,"order":[1,0],"lesson":{"title":"Köln, 東京","text":"Who \"leads\"?","answers":["S1","=1+1"]}}}`
	askOther  = `{"ask":{"id":"b/1","answers":2}}`
	askOwn    = `{"ask":{"id":"own/1","answers":2,"own":{"text":" =Which store?"}}}`
	askNone   = `{"ask":{"id":""}}`
	tableHead = "\ufeffNumber,Lesson,Question,Answer,First vote,Second vote,Voters in first vote,Voters in second vote,Right,Letter\r\n"
)

func downloadVotes(t *testing.T, url, code string, secret any) (status int, file string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http"+strings.TrimPrefix(url, "ws")+votesPath+code, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", fmt.Sprint("Bearer ", secret))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

func (p *page) awaitVote(question string, answer int) {
	p.t.Helper()
	p.await("vote", map[string]any{"question": question, "answer": float64(answer)})
}

func TestVotesAreKeptWhileTheTeacherIsElsewhere(t *testing.T) {
	for name, elsewhere := range map[string]string{"a step without a question": askNone, "another lesson": askOther, "a question of their own": askOwn} {
		t.Run(name, func(t *testing.T) {
			url := serve(t, DefaultLimits)
			teacher, code := openRoom(t, url)
			a, b := join(t, url, code), join(t, url, code)
			teacher.send(askLeader)
			a.vote("a/1", 0)
			b.vote("a/1", 1)
			teacher.send(`{"reveal":true}`)
			a.await("question.open", false)
			teacher.send(`{"again":true}`)
			a.vote("a/1", 1)
			teacher.await("question.results", []any{numbers(1, 1)})
			teacher.await("counts.voted", 1.0)

			teacher.send("%s", elsewhere)
			teacher.await("counts.voted", 0.0)
			teacher.conn.Close()
			teacher = connect(t, url, `{"open":{"code":%q,"secret":%q}}`, code, teacher.told["secret"])
			a = join(t, url, code, a)
			teacher.send(askLeader)
			teacher.await("counts.voted", 1.0)
			a.awaitVote("a/1", 1)
			a.vote("a/1", 0)
			teacher.send(`{"reveal":true}`)
			b.await("question.results", []any{numbers(1, 1), numbers(1, 0)})
		})
	}
}

func TestAQuestionBeginsAgainIfNobodyHasVotedOrItWasEdited(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.send(askLeader)
	teacher.send(`{"reveal":true}`)
	student.await("question.open", false)
	teacher.send(askNone)
	teacher.send(askLeader)
	student.vote("a/1", 1)
	teacher.await("counts.voted", 1.0)
	teacher.send("%s", strings.Replace(askLeader, "leads", "follows", 1))
	teacher.await("counts.voted", 0.0)
	teacher.await("counts.questions", 1.0)
}

func TestOnlyTheTeacherGetsTheVotes(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.send(askLeader)
	student.vote("a/1", 0)
	teacher.send(`{"reveal":true}`)
	student.await("question.open", false)
	teacher.send(`{"again":true}`)
	student.vote("a/1", 1)
	teacher.send(`{"ask":{"id":"nobody votes","answers":2}}`)
	teacher.send(askOwn)
	student.vote("own/1", 0)
	teacher.send(askOther)
	student.vote("b/1", 1)
	teacher.send(askLeader)
	teacher.await("counts.questions", 3.0)

	want := tableHead + strings.ReplaceAll(`1,"Köln, 東京","Who ""leads""?",'=1+1,0,1,1,1,,A
1,"Köln, 東京","Who ""leads""?",S1,1,0,1,1,,B
2,,'=Which store?,S1,1,,1,,,
2,,'=Which store?,S2,0,,1,,,
3,,b/1,Answer 1,0,,1,,,
3,,b/1,Answer 2,1,,1,,,
`, "\n", "\r\n")
	if _, file := downloadVotes(t, url, code, teacher.told["secret"]); file != want {
		t.Errorf("the file is\n%s\nand not\n%s", file, want)
	}
	other, _ := openRoom(t, url)
	for _, secret := range []any{"", student.told["device"], other.told["secret"]} {
		if status, file := downloadVotes(t, url, code, secret); status != http.StatusForbidden {
			t.Errorf("%q gets %d: %s", secret, status, file)
		}
	}
	teacher.send(`{"end":true}`)
	student.awaitFailure(clusters.ErrEnded)
	if status, file := downloadVotes(t, url, code, teacher.told["secret"]); status != http.StatusForbidden {
		t.Errorf("the class has ended, and its teacher gets %s", file)
	}
}

func TestAQuestionWhoseOrderLacksAnAnswerIsIgnored(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, _ := openRoom(t, url)
	teacher.send(askOther)
	for _, order := range []string{"[0]", "[0,0]", "[0,2]", "[-1,0]"} {
		teacher.send(`{"ask":{"id":"c/1","answers":2,"order":%s}}`, order)
	}
	teacher.send(`{"reveal":true}`)
	teacher.await("question.open", false)
	teacher.await("question.id", "b/1")
}

func TestTheVotesForStoresHaveTheNamesOfTheStage(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.send(`{"ask":{"id":"own/1","answers":2,"own":{"text":"Who wins?","stores":["top","a"]}}}`)
	student.vote("own/1", 1)
	teacher.await("counts.questions", 1.0)

	want := tableHead + "1,,Who wins?,top,0,,1,,,\r\n1,,Who wins?,a,1,,1,,,\r\n"
	if _, file := downloadVotes(t, url, code, teacher.told["secret"]); file != want {
		t.Errorf("the file is\n%s\nand not\n%s", file, want)
	}
}

func TestServersShareTheVotesOfEarlierQuestions(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	broker := startNATS(t, "127.0.0.1:-1")
	first, firstURL := serveShared(t, broker)
	_, secondURL := serveShared(t, broker)
	teacher, code := openRoom(t, firstURL)
	a, b := enter(t, firstURL, code), enter(t, secondURL, code)
	teacher.send(askLeader)
	a.vote("a/1", 0)
	b.vote("a/1", 1)
	teacher.await("counts.voted", 2.0)
	teacher.send(`{"reveal":true}`)
	b.await("question.open", false)
	teacher.send(`{"again":true}`)
	b.vote("a/1", 0)
	teacher.await("counts.voted", 1.0)
	teacher.send(askOwn)
	b.vote("own/1", 1)
	teacher.await("counts.questions", 2.0)
	secret := teacher.told["secret"]
	_, want := downloadVotes(t, firstURL, code, secret)

	// The teacher's server fails, and one that starts only now takes its place.
	first.Close()
	_, thirdURL := serveShared(t, broker)
	b = enter(t, thirdURL, code, b)
	b.awaitVote("own/1", 1)
	teacher = connect(t, thirdURL, `{"open":{"code":%q,"secret":%q}}`, code, secret)
	teacher.await("counts.questions", 2.0)
	if _, file := downloadVotes(t, thirdURL, code, secret); file != want {
		t.Errorf("the file is\n%s\nand was\n%s", file, want)
	}
	teacher.send(askLeader)
	b.awaitVote("a/1", 0)
	b.vote("a/1", 1)
	teacher.send(`{"reveal":true}`)
	enter(t, secondURL, code).await("question.results", []any{numbers(1, 1), numbers(0, 1)})
}

func TestEverybodyIsToldHowLongTheTimeHasBeenUp(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	teacher.send(`{"timerMillis":1}`)
	for teacher.told["timeUpMillis"] == nil {
		join(t, url, code) // Each one makes the room tell the teacher again.
		teacher.read()
	}
	join(t, url, code).await("timeUpMillis")
	teacher.send(`{"timerMillis":0,"rules":{"back":1}}`)
	teacher.await("rules.back", 1.0)
	if late := join(t, url, code); late.told["timeUpMillis"] != nil {
		t.Errorf("the timer was stopped, and a student is told %v", late.told)
	}
}

func TestStudentsGetARequestForAVoteAsData(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.send(`{"ask":{"id":"own/1","answers":2,"own":{"text":"S1 asks","answers":["Yes","No"],"voteRequest":{"candidate":1,"voter":2,"term":3}}}}`)
	student.await("question.own.voteRequest.term", 3.0)
}
