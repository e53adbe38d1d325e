package main

import (
	"fmt"
	"slices"
	"time"

	"raftplay/core/givenlogs"
	"raftplay/core/random"
	"raftplay/internal/givenlogs/logtext"
)

const (
	givenStates = 10_000
	// decisionMax is how long somebody who types may wait for an answer.
	decisionMax = time.Second
)

// printGivenLogs prints how many random questions get all their answers in time.
func printGivenLogs(platform string) {
	fmt.Printf("%-66s %12s %14s %8s\n", "given logs, "+platform, "decided (%)", "slowest (ms)", "target")
	for _, isChanged := range []bool{false, true} {
		decided, slowest := 0, time.Duration(0)
		for seed := range uint64(givenStates) {
			draws := random.New(seed, "bench")
			servers := givenlogs.Random(&draws, givenlogs.Size{Servers: int(draws.Between(3, 7)), Entries: 12, Terms: 8})
			if isChanged {
				changeCell(&draws, servers)
			}
			start := time.Now()
			isDecided := givenlogs.Analyze(servers).Possibility != givenlogs.Undecided
			took := time.Since(start)
			slowest = max(slowest, took)
			if isDecided && took <= decisionMax {
				decided++
			}
		}
		what := "possible states: 3 to 7 servers, 12 entries, 8 terms"
		if isChanged {
			what = "the same with one cell changed"
		}
		fmt.Printf("%-66s %12.2f %14.1f %8d\n", what, 100*float64(decided)/givenStates, 1000*slowest.Seconds(), 99)
	}
	printLongestLogs()
}

const longestStates = 300

// printLongestLogs prints how long the largest questions take from their text. An undecided one counts as answered.
func printLongestLogs() {
	inTime, slowest := 0, time.Duration(0)
	for seed := range uint64(longestStates) {
		draws := random.New(seed, "bench")
		text := logtext.Write(longestState(&draws))
		start := time.Now()
		read, err := logtext.Parse(text)
		if err != nil {
			panic(err)
		}
		givenlogs.Analyze(read)
		took := time.Since(start)
		slowest = max(slowest, took)
		if took <= decisionMax {
			inTime++
		}
	}
	what := "up to 9 logs of 200 entries: answered or called undecided"
	fmt.Printf("%-66s %12.2f %14.1f %8d\n", what, 100*float64(inTime)/longestStates, 1000*slowest.Seconds(), 100)
}

// longestState returns logs that are hard to decide: many terms are free for a history, and some logs may be impossible.
func longestState(draws *random.Stream) []givenlogs.Server {
	size := givenlogs.Size{Servers: int(draws.Between(3, givenlogs.ServersMax)), Entries: int(draws.Between(5, givenlogs.LogEntriesMax))}
	size.Terms = int(draws.Between(2, int64(size.Entries)))
	servers := givenlogs.Random(draws, size)
	common := givenlogs.LogEntriesMax - size.Entries
	termsApart := uint64(draws.Between(1, 20))
	for i := range servers {
		own := servers[i].Log
		if len(own) > 0 && draws.OneIn(3) {
			own = append(slices.Clone(own[:draws.Below(uint64(len(own)))]), uint64(size.Terms+1+i))
		}
		var log givenlogs.Log
		for term := range uint64(common) {
			log = append(log, termsApart*(term+1))
		}
		for _, term := range own {
			log = append(log, termsApart*(uint64(common)+term))
		}
		servers[i].Log = log
	}
	servers[0].Leads = draws.OneIn(2)
	return servers
}

func changeCell(draws *random.Stream, servers []givenlogs.Server) {
	first := int(draws.Below(uint64(len(servers))))
	for i := range servers {
		if s := &servers[(first+i)%len(servers)]; len(s.Log) > 0 {
			s.Log = slices.Clone(s.Log)
			term := &s.Log[draws.Below(uint64(len(s.Log)))]
			*term = 1 + (*term+draws.Below(7))%8
			return
		}
	}
}
