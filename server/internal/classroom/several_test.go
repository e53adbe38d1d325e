package classroom

import (
	"log/slog"
	"testing"

	"raftplay/internal/testing/skip"
)

const askSeveral = `{"ask":{"id":"own/2","answers":3,"several":true,
	"own":{"text":"Who?","stores":["a","b","c"]}}}`

// choose sends the fields of a vote on askSeveral, and waits until the server has read it.
func (p *page) choose(fields string) {
	p.t.Helper()
	p.await("question.id", "own/2")
	p.await("question.open", true)
	p.send(`{"vote":{"question":"own/2",%s}}`, fields)
	p.sync()
}

// sync waits until the server has handled all that the page has sent.
func (p *page) sync() {
	p.t.Helper()
	delete(p.told, "answer")
	p.send(`{"key":{"id":1}}`)
	p.await("answer")
}

func TestADeviceWithSeveralAnswersIsOneVoter(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	both, earlierPage, undecided := join(t, url, code), join(t, url, code), join(t, url, code)
	teacher.send(askSeveral)
	both.choose(`"answer":2,"answers":[2,0,2]`)
	both.choose(`"answer":1,"answers":[1,3]`) // There is no such answer.
	earlierPage.choose(`"answer":0`)
	undecided.choose(`"answer":1`)
	undecided.choose(`"answer":-1`)
	join(t, url, code, both).await("vote.answers", numbers(0, 2))

	teacher.send(`{"reveal":true}`)
	both.await("question.results", []any{numbers(2, 0, 1)})
	both.await("question.voters", numbers(2))
	if right := both.told["question"].(map[string]any)["right"]; right != nil {
		t.Errorf("the teacher has not revealed %v", right)
	}
	teacher.send(`{"right":[3]}`)
	teacher.send(`{"right":[2,0]}`)
	both.await("question.right", numbers(0, 2))
	want := tableHead + "1,,Who?,a,2,,2,,yes,\r\n1,,Who?,b,0,,2,,no,\r\n1,,Who?,c,1,,2,,yes,\r\n"
	if _, file := downloadVotes(t, url, code, teacher.told["secret"]); file != want {
		t.Errorf("the file is\n%s\nand not\n%s", file, want)
	}
}

func TestAQuestionWithOneAnswerRefusesSeveralOrNone(t *testing.T) {
	url := serve(t, DefaultLimits)
	teacher, code := openRoom(t, url)
	student := join(t, url, code)
	teacher.send(`{"ask":{"id":"own/2","answers":3}}`)
	student.choose(`"answer":1`)
	student.choose(`"answer":0,"answers":[0,2]`)
	student.choose(`"answer":-1`)
	teacher.send(`{"reveal":true}`)
	student.await("question.results", []any{numbers(0, 1, 0)})
}

func serveShared(t *testing.T, broker *program) (rooms *Rooms, url string) {
	rooms, url = serveRooms(t, sharingLimits)
	if err := rooms.Share("nats://"+broker.address, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	return rooms, url
}

func TestServersShareSeveralAnswersAndTheRightOnes(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	broker := startNATS(t, "127.0.0.1:-1")
	_, firstURL := serveShared(t, broker)
	_, secondURL := serveShared(t, broker)
	teacher, code := openRoom(t, firstURL)
	near, far := enter(t, firstURL, code), enter(t, secondURL, code)
	teacher.send(askSeveral)
	near.choose(`"answer":0`)
	far.choose(`"answer":0,"answers":[0,1]`)
	teacher.await("counts.voted", 2.0)
	teacher.send(`{"right":[0,1]}`)
	far.await("question.right", numbers(0, 1))
	want := tableHead + "1,,Who?,a,2,,2,,yes,\r\n1,,Who?,b,1,,2,,yes,\r\n1,,Who?,c,0,,2,,no,\r\n"
	for _, url := range []string{firstURL, secondURL} {
		if _, file := downloadVotes(t, url, code, teacher.told["secret"]); file != want {
			t.Errorf("the file is\n%s\nand not\n%s", file, want)
		}
	}
}
