package main

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftplay/internal/wait"
	"raftplay/server/internal/dev/processes"
)

const (
	// With three rounds, the interval of the median has about a third of the width between the quartiles.
	turnsPerRound = 20
	turnLength    = 1500 * time.Millisecond
	// samplingDelay is how long a new gateway takes to learn how busy the stores are, and to ask them for fewer events.
	samplingDelay     = 2500 * time.Millisecond
	oneViewerRatioMin = 0.95
)

// compareOneViewer keeps one load running, while a server with a viewer comes and goes. Each turn with it is compared with the turns
// before and after, because the speed of a machine changes by more than a viewer costs.
func compareOneViewer(ctx context.Context, p plan) error {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer s.close()
	load, err := startPuts(ctx, s.Endpoints(), 0)
	if err != nil {
		return err
	}
	wait.Sleep(ctx, samplingDelay)
	// The turns alternate, and begin and end without a viewer.
	turns := []time.Time{takeTurn(ctx)}
	for range turnsPerRound * p.rounds {
		var watched time.Time
		if watched, err = takeWatchedTurn(ctx, p, s); err != nil {
			break
		}
		turns = append(turns, watched, takeTurn(ctx))
	}
	load.stop()
	if err != nil {
		return err
	}

	var rates, ratios []float64
	for _, began := range turns {
		r, err := load.between(began, began.Add(turnLength))
		if err != nil {
			return err
		}
		rates = append(rates, r.PerSecond)
	}
	for i := 1; i < len(rates); i += 2 {
		ratios = append(ratios, 2*rates[i]/(rates[i-1]+rates[i+1]))
	}
	slices.Sort(ratios)
	quartile := func(n int) float64 { return ratios[len(ratios)*n/4] }
	fmt.Printf("\nPuts of %d clients with one viewer, against none; %d turns.\n\n", putClients, len(ratios))
	// The sign test gives the ranks between which the true median lies with 95 % confidence, however the ratios are distributed.
	outside := max(int(float64(len(ratios))/2-0.98*math.Sqrt(float64(len(ratios))))-1, 0)
	low, high := ratios[outside], ratios[len(ratios)-1-outside]
	fmt.Printf("median ratio %.3f, from %.3f to %.3f with 95 %% confidence; quartiles %.2f and %.2f; target at least %v%s\n",
		quartile(2), low, high, quartile(1), quartile(3), oneViewerRatioMin, unless(quartile(2) >= oneViewerRatioMin))
	if low < oneViewerRatioMin && oneViewerRatioMin <= high {
		fmt.Println("The target lies within that interval: raise -rounds to know.")
	}
	return nil
}

// takeTurn returns when it has begun.
func takeTurn(ctx context.Context) time.Time {
	began := time.Now()
	wait.Sleep(ctx, turnLength)
	return began
}

func takeWatchedTurn(ctx context.Context, p plan, s *stores) (began time.Time, err error) {
	page, address, err := s.attachServer(p)
	if err != nil {
		return began, err
	}
	defer page.Stop()
	viewer, err := attachViewers(ctx, address, 1)
	if err != nil {
		return began, err
	}
	defer viewer.close()
	wait.Sleep(ctx, samplingDelay)
	return takeTurn(ctx), nil
}

// attachServer starts `raftplay serve --attach`, and returns the address of its page.
func (s *stores) attachServer(p plan) (page *processes.Process, address string, err error) {
	args := []string{"serve", "--listen", "127.0.0.1:0", "--attach", strings.Join(s.Endpoints(), ",")}
	if p.pprof {
		args = append(args, "--pprof")
	}
	if page, err = (processes.Command{Program: p.raftplay, Args: args, Log: filepath.Join(s.Dir, "serve.log")}).Start(); err != nil {
		return nil, "", err
	}
	if address, err = page.AwaitLine("raftplay is at "); err != nil {
		page.Stop()
		return nil, "", err
	}
	return page, address, nil
}
