package room

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

const (
	// answersMax allows for a question about all stores of a large cluster.
	answersMax = 16
	roundsMax  = 2

	ownAnswersMax              = 5
	questionRunes, answerRunes = 200, 100
	// lessonRunes bounds each text of a lesson's question.
	lessonRunes = 500
	// questionIDBytes allows for the longest name of a file, percent-encoded, and a step.
	questionIDBytes = 800
)

// question is what the class votes on.
type question struct {
	ID string `json:"id"`
	// Answers is how many there are.
	Answers int `json:"answers"`
	// Own is a question of the teacher's. The pages know those of lessons, and Lesson is only for the table of votes.
	Own    *ownQuestion    `json:"own,omitempty"`
	Lesson *lessonQuestion `json:"lesson,omitempty"`
	// Order has the answers in the order in which the pages show them, if that is known. Only those of lessons are shuffled.
	Order []int `json:"order,omitempty"`
	// Several says that a device may choose more than one answer.
	Several bool `json:"several,omitempty"`
	// Open says that votes are accepted.
	Open bool `json:"open"`
	// Results has the number of votes for each answer, in each round that the teacher has revealed.
	Results [][]int `json:"results"`
	// Voters has the number of devices that have voted in each of those rounds.
	Voters []int `json:"voters"`
	// Right has the right answers, once the teacher has revealed them.
	Right []int `json:"right,omitempty"`
}

type ownQuestion struct {
	Text string `json:"text"`
	// Answers are empty if each answer is a store: the first one is store 1.
	Answers []string `json:"answers"`
	// Stores has their names on the teacher's stage in that case.
	Stores []string `json:"stores,omitempty"`
	// VoteRequest is set if the question is what a store answers. Each device words it in its own language.
	VoteRequest *voteRequest `json:"voteRequest,omitempty"`
}

type voteRequest struct {
	Candidate    uint64    `json:"candidate"`
	Voter        uint64    `json:"voter"`
	PreVote      bool      `json:"preVote"`
	Term         uint64    `json:"term"`
	CandidateLog [2]uint64 `json:"candidateLog"`
	VoterLog     [2]uint64 `json:"voterLog"`
	VotedFor     uint64    `json:"votedFor"`
	Region       uint64    `json:"region,omitempty"`
}

type lessonQuestion struct {
	Title   string   `json:"title"`
	Text    string   `json:"text"`
	Answers []string `json:"answers"`
}

// key is the same whenever the same question is asked. After a lesson was edited, its step may have another question with the same ID.
func (q *question) key() string {
	sum := sha256.Sum256(encode([]any{q.ID, q.Answers, q.Own, q.Lesson}))
	return hex.EncodeToString(sum[:8])
}

// isValid also makes the texts harmless.
func (q *question) isValid() bool {
	if q.Own != nil && !q.Own.isValid(q.Answers) {
		return false
	}
	if lesson := q.Lesson; lesson != nil {
		lesson.Title, lesson.Text = plainText(lesson.Title, lessonRunes), plainText(lesson.Text, lessonRunes)
		for i, answer := range lesson.Answers {
			lesson.Answers[i] = plainText(answer, lessonRunes)
		}
		if len(lesson.Answers) != q.Answers {
			return false
		}
	}
	if len(q.ID) > questionIDBytes || q.Answers < 2 || q.Answers > answersMax {
		return false
	}
	return len(q.Order) == 0 || slices.Equal(slices.Sorted(slices.Values(q.Order)), q.writtenOrder())
}

// writtenOrder returns the numbers of all answers, from 0.
func (q *question) writtenOrder() []int {
	order := make([]int, q.Answers)
	for answer := range order {
		order[answer] = answer
	}
	return order
}

func (own *ownQuestion) isValid(answers int) bool {
	own.Text = plainText(own.Text, questionRunes)
	for _, texts := range [][]string{own.Answers, own.Stores} {
		if len(texts) > 0 && len(texts) != answers {
			return false
		}
		for i, text := range texts {
			texts[i] = plainText(text, answerRunes)
		}
	}
	return len(own.Answers) <= ownAnswersMax
}

// hasValidResults checks the results from another server or from a copy. It also sorts the right answers.
func (q *question) hasValidResults() bool {
	if q.round() < 0 || q.round() >= roundsMax {
		return false
	}
	for _, result := range q.Results {
		if len(result) != q.Answers {
			return false
		}
	}
	right, isValid := choiceOf(q.Right, q.Answers)
	q.Right = right.answers()
	return isValid && len(q.Voters) == len(q.Results)
}

// round counts from 0.
func (q *question) round() int {
	if q.Open {
		return len(q.Results)
	}
	return len(q.Results) - 1
}
