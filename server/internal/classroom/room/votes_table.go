package room

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// VotesCSV returns the table of votes as a file for a spreadsheet.
func (r *Room) VotesCSV() []byte {
	r.mu.Lock()
	rows := r.votesTable()
	r.mu.Unlock()
	return spreadsheet(rows)
}

// votesTable has a row for each answer of each question with votes, in the order in which they were first asked.
func (r *Room) votesTable() [][]string {
	rows := [][]string{{
		"Number", "Lesson", "Question", "Answer", "First vote", "Second vote",
		"Voters in first vote", "Voters in second vote", "Right", "Letter",
	}}
	polls := slices.DeleteFunc(slices.Collect(maps.Values(r.polls)), func(p *poll) bool { return !p.hasVotes() })
	slices.SortFunc(polls, func(a, b *poll) int { return cmp.Compare(a.asked, b.asked) })
	for n, p := range polls {
		rows = append(rows, p.rows(n+1)...)
	}
	return rows
}

// rows leaves the cells of a round empty if that has not begun.
func (p *poll) rows(number int) (rows [][]string) {
	var tallies [][]int
	var voters [roundsMax]string
	for round := range p.round() + 1 {
		tallies = append(tallies, p.tally(round))
		voters[round] = strconv.Itoa(p.voted(round))
	}
	texts := p.texts()
	order, hasLetters := p.shownOrder()
	for at, answer := range order {
		var votes [roundsMax]string
		for round, tally := range tallies {
			votes[round] = strconv.Itoa(tally[answer])
		}
		var letter string
		if hasLetters {
			letter = string(rune('A' + at))
		}
		about := []string{strconv.Itoa(number), texts.Title, texts.Text, texts.Answers[answer]}
		rows = append(rows, slices.Concat(about, votes[:], voters[:], []string{p.verdict(answer), letter}))
	}
	return rows
}

// shownOrder returns the answers as the class has seen them. Stores have no letters, and neither do answers whose order is not known.
func (q *question) shownOrder() (order []int, hasLetters bool) {
	if len(q.Order) > 0 {
		return q.Order, true
	}
	return q.writtenOrder(), q.Own != nil && len(q.Own.Answers) > 0
}

// verdict says whether an answer is right. It is empty until the teacher has revealed that.
func (q *question) verdict(answer int) string {
	switch {
	case len(q.Right) == 0:
		return ""
	case slices.Contains(q.Right, answer):
		return "yes"
	}
	return "no"
}

// texts returns a text for the question and for each answer. It numbers those that the question does not name.
func (q *question) texts() lessonQuestion {
	texts, format := lessonQuestion{Text: q.ID}, "Answer %d"
	switch {
	case q.Lesson != nil:
		return *q.Lesson
	case q.Own != nil && len(q.Own.Stores) > 0:
		return lessonQuestion{Text: q.Own.Text, Answers: q.Own.Stores}
	case q.Own != nil:
		texts, format = lessonQuestion{Text: q.Own.Text, Answers: q.Own.Answers}, "S%d"
	}
	for n := len(texts.Answers); n < q.Answers; n++ {
		texts.Answers = append(texts.Answers, fmt.Sprintf(format, n+1))
	}
	return texts
}

// formula matches what a spreadsheet may compute.
var formula = regexp.MustCompile(`^[\s\pZ\pC]*[\t\r=+\-@＝＋－＠]`)

// spreadsheet returns CSV in which each cell stays text. Without the byte order mark, Excel would not read it as UTF-8.
func spreadsheet(rows [][]string) []byte {
	for _, row := range rows {
		for i, cell := range row {
			if formula.MatchString(cell) {
				row[i] = "'" + cell
			}
		}
	}
	file := bytes.NewBufferString("\ufeff")
	table := csv.NewWriter(file)
	table.UseCRLF = true
	_ = table.WriteAll(rows) // A buffer never fails.
	return file.Bytes()
}
