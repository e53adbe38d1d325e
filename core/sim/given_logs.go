package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"raftplay/core/engine"
	"raftplay/core/event/record"
	"raftplay/core/givenlogs"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// Given logs are written to the disks. Playing their history instead is not always possible, because etcd's raft adds an entry at each
// election, and sends it together with older ones.

// GivenServers returns the logs with which a run starts; none if it starts with empty ones.
func GivenServers(cfg *sessionpb.Config) []givenlogs.Server {
	var servers []givenlogs.Server
	for i, given := range cfg.GetGivenLogs() {
		s := givenlogs.Server{Name: cmp.Or(given.GetName(), givenlogs.DefaultName(i)), Down: given.GetDown()}
		s.Commands, s.IndexOffset = given.GetCommands(), int(cfg.GetGivenAfterIndex())
		s.Term, s.Leads = uint64(given.GetTerm()), given.GetLeads()
		for _, term := range given.GetTerms() {
			s.Log = append(s.Log, uint64(term))
		}
		servers = append(servers, s)
	}
	return servers
}

// validateGivenLogs checks what takes no search. The command line and the page check the rest.
func validateGivenLogs(cfg *sessionpb.Config) error {
	switch logs, stores := len(cfg.GetGivenLogs()), cfg.GetStores(); {
	case logs == 0 && cfg.GetGivenAfterIndex() > 0:
		return errors.New("only given logs can begin after an index")
	case logs == 0:
		return nil
	case cfg.GetGivenAfterIndex() >= givenlogs.FirstIndexMax:
		return fmt.Errorf("given logs can begin at index %d at the latest", givenlogs.FirstIndexMax)
	case logs != int(stores):
		return fmt.Errorf("the run has %d stores, but logs are given for %d", stores, logs)
	case cfg.GetMembers() != 0 && cfg.GetMembers() != stores:
		return errors.New("with given logs, all stores must be members")
	}
	servers := GivenServers(cfg)
	isNoTerm := func(term uint64) bool { return term < 1 || term > givenlogs.TermMax }
	for i, s := range servers {
		if len(s.Log) > givenlogs.LogEntriesMax || slices.ContainsFunc(s.Log, isNoTerm) {
			return fmt.Errorf("the log of S%d must have at most %d entries, with terms from 1 to %d", i+1, givenlogs.LogEntriesMax, givenlogs.TermMax)
		}
		if (s.Leads || s.Term > 0) && isNoTerm(s.Term) {
			return fmt.Errorf("the term of S%d must be from 1 to %d", i+1, givenlogs.TermMax)
		}
		if len(s.Commands) > len(s.Log) || slices.ContainsFunc(s.Commands, isNoCommand) {
			return fmt.Errorf("each entry of S%d can have one command, with at most %d visible characters", i+1, givenlogs.CommandCharactersMax)
		}
		if cause, ok := givenlogs.CheckName(s.Name, servers[:i]); !ok {
			return fmt.Errorf("S%d: %s", i+1, cause)
		}
	}
	if at := givenlogs.FindMisleadingName(servers); at >= 0 {
		return fmt.Errorf("S%d cannot be called %q, which commands would take for another store", at+1, servers[at].Name)
	}
	if found := givenlogs.FindContradiction(servers); found != nil {
		return fmt.Errorf("the given logs cannot arise: %s", found.Reason[0])
	}
	return nil
}

func isNoCommand(text string) bool {
	return utf8.RuneCountInString(text) > givenlogs.CommandCharactersMax || !givenlogs.CanBeShown(text)
}

// GivenEntries returns which entries a run has started with.
func GivenEntries(cfg *sessionpb.Config) record.GivenEntries {
	given := record.GivenEntries{RegionID: FirstRegionID}
	for _, s := range GivenServers(cfg) {
		given.TermMax = max(given.TermMax, s.Log.LastTerm())
	}
	return given
}

// givenCommands returns record.EntryCache.GivenCommand. It is nil if the terms alone show which entries are given.
func givenCommands(cfg *sessionpb.Config) func(index, term uint64) (string, bool) {
	servers := GivenServers(cfg)
	if !slices.ContainsFunc(servers, func(s givenlogs.Server) bool { return s.Leads || len(s.Commands) > 0 }) {
		return nil
	}
	return func(index, term uint64) (command string, isGiven bool) {
		position := int(index) - int(cfg.GetGivenAfterIndex())
		for _, s := range servers {
			if s.Log.Has(position, term) {
				command, isGiven = cmp.Or(command, s.Command(position)), true
			}
		}
		return command, isGiven
	}
}

func bootstrapGivenLog(cfg *sessionpb.Config, id uint64, region *metapb.Region) *engine.Batch {
	servers := GivenServers(cfg)
	s, start := servers[id-1], givenlogs.StartOf(servers)[id-1]
	initial := store.InitialState{Term: start.Term, EntryTerms: s.Log}
	if start.VotedFor >= 0 {
		initial.Vote = region.GetPeers()[start.VotedFor].GetId()
	}
	if index := cfg.GetGivenAfterIndex(); index > 0 {
		// The lowest term fits every log and every current term.
		initial.TruncatedIndex, initial.TruncatedTerm = uint64(index), 1
		initial.Term = max(initial.Term, 1)
	}
	if s.Leads && !s.Down {
		// Its election raises the term, and appends an entry without data, which is just what a given one is.
		initial.Term, initial.Vote = s.Term-1, 0
		if s.Log.LastTerm() == s.Term {
			initial.EntryTerms = s.Log[:len(s.Log)-1]
		}
	}
	return store.BootstrapWithState(id, clusterID, region, initial)
}

// takeGivenRole stops a new store that is given as down, and elects one that is given as a leader. That takes
// no time, and sends nothing.
func (m *machine) takeGivenRole() error {
	if m.givenLog().GetDown() {
		m.stopProcess()
		return nil
	}
	if m.givenLog() == nil || !GivenServers(m.w.config)[m.id-1].Leads {
		return nil
	}
	store.AssumeElected(m.store, FirstRegionID)
	for rd, ok := m.store.Ready(); ok; rd, ok = m.store.Ready() {
		if rd.Batch != nil {
			if err := errors.Join(m.engine.Write(rd.Batch), m.engine.Sync()); err != nil {
				return fmt.Errorf("bootstrap S%d: %w", m.id, err)
			}
		}
		m.advance()
	}
	return nil
}

// givenLog returns nil if the store has none.
func (m *machine) givenLog() *sessionpb.GivenLog {
	if logs := m.w.config.GetGivenLogs(); m.id <= uint64(len(logs)) {
		return logs[m.id-1]
	}
	return nil
}
