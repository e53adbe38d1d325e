package room

import "math/bits"

// choice is the set of answers that a device has chosen, with a bit for each. A device whose
// choice is empty has not voted: it has taken back all its answers, or was removed.
type choice uint16

// A choice must have a bit for the last answer.
const _ = choice(1 << (answersMax - 1))

// chosen is a choice in a message.
type chosen struct {
	// Answer is the first one, or -1 if there is none.
	Answer int `json:"answer"`
	// Answers is only needed for more than one.
	Answers []int `json:"answers,omitempty"`
}

// choiceOf reports false if one of the answers is not among the first total.
func choiceOf(answers []int, total int) (c choice, isValid bool) {
	for _, answer := range answers {
		if answer < 0 || answer >= total {
			return 0, false
		}
		c |= 1 << answer
	}
	return c, true
}

func (m chosen) choice(total int) (c choice, isValid bool) {
	if len(m.Answers) == 0 && m.Answer != -1 {
		return choiceOf([]int{m.Answer}, total)
	}
	return choiceOf(m.Answers, total)
}

func (c choice) has(answer int) bool { return c&(1<<answer) != 0 }

func (c choice) size() int { return bits.OnesCount16(uint16(c)) }

// answers returns them in ascending order.
func (c choice) answers() (answers []int) {
	for answer := range answersMax {
		if c.has(answer) {
			answers = append(answers, answer)
		}
	}
	return answers
}

func (c choice) message() chosen {
	switch answers := c.answers(); len(answers) {
	case 0:
		return chosen{Answer: -1}
	case 1:
		return chosen{Answer: answers[0]}
	default:
		return chosen{Answer: answers[0], Answers: answers}
	}
}
