package dialect

import (
	"encoding/base64"
	"flag"
	"fmt"
	"strings"
	"testing"

	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/testing/skip"
)

var seeds = flag.Uint64("seeds", 2, "runs for each style")

var paper = style{
	name:     "paper",
	preVote:  "type:pre_vote, msg_id:$id, term:$term, candidate_id:$me, last_log_index:$index, last_log_term:$logterm",
	preVoted: "type:pre_vote_ok, in_reply_to:$re, term:$term, vote_granted:$ok",
	vote:     "type:request_vote, msg_id:$id, term:$term, candidate_id:$me, last_log_index:$index, last_log_term:$logterm",
	voted:    "type:request_vote_ok, in_reply_to:$re, term:$term, vote_granted:$ok",
	append:   "type:append_entries, msg_id:$id, term:$term, prev_log_index:$index, prev_log_term:$logterm, entries:$entries, leader_commit:$commit",
	appended: "type:append_entries_ok, in_reply_to:$re, term:$term, success:$ok",
	snapshot: "type:install_snapshot, msg_id:$id, term:$term, last_included_index:$index, last_included_term:$logterm, data:$data",
	restored: "type:install_snapshot_ok, in_reply_to:$re, term:$term",
	entry:    "{term:$term, op:$command, applied:<true|false>}",
}

var letters = style{
	name:    "letters",
	preVote: "type:p, t:$term, i:$index, u:$logterm", preVoted: "type:q, t:$term, g:$ok",
	vote: "type:a, t:$term, i:$index, u:$logterm", voted: "type:b, t:$term, g:$ok",
	append: "type:c, t:$term, p:$index, q:$logterm, e:$entries, c:$commit", appended: "type:d, t:$term, s:$ok, m:$match",
	snapshot: "type:e, t:$term, i:$index, u:$logterm, d:$data", restored: "type:d, t:$term, s:$ok, m:$match",
	entry: "[$index, $command, $term]",
}

// vary returns a style with pairs of old and new text replaced.
func (s style) vary(name string, pairs ...string) style {
	s.name = name
	for _, template := range []*string{&s.preVote, &s.preVoted, &s.vote, &s.voted, &s.append, &s.appended, &s.snapshot, &s.restored, &s.entry} {
		*template = strings.NewReplacer(pairs...).Replace(*template)
	}
	return s
}

func (s style) with(change func(*style)) style {
	change(&s)
	return s
}

func omitEmpty(s *style) { s.omitEmpty = true }

var withoutIDs = paper.vary("no-ids", "msg_id:$id,", "", "in_reply_to:$re,", "", "success:$ok", "success:$ok, match_index:$match")

func flat(kind int, index, logTerm, commit, reject string) string {
	return fmt.Sprintf("type:raft, m:{type:%d, to:$to, from:$from, term:$term, logTerm:%s, index:%s, entries:$entries, commit:%s, vote:0, reject:%s, rejectHint:$hint}",
		kind, logTerm, index, commit, reject)
}

var numeric = style{
	name:    "numeric-kinds",
	preVote: flat(17, "$index", "$logterm", "0", "false"), preVoted: flat(18, "0", "0", "0", "<false|true>"),
	vote: flat(5, "$index", "$logterm", "0", "false"), voted: flat(6, "0", "0", "0", "<false|true>"),
	append: flat(3, "$index", "$logterm", "$commit", "false"), appended: flat(4, "<$match|$prev>", "0", "0", "<false|true>"),
	entry: "{Term:$term, Index:$index, Data:$command}",
}

// resending returns a style whose log begins with a placeholder at an index.
func (s style) resending(name string, when resends, index int) style {
	offset := fmt.Sprintf("%+d", index)
	s = s.vary(name, "$index", "$index"+offset, "$commit", "$commit"+offset, "$match", "$match"+offset)
	s.dummy, s.resends = `{"term":0,"op":null}`, when
	return s
}

var styles = []style{
	paper, withoutIDs, letters, numeric,
	paper.vary("omitempty").with(omitEmpty),
	withoutIDs.vary("omitempty-no-ids").with(omitEmpty),
	numeric.vary("omitempty-numeric").with(omitEmpty),
	letters.vary("omitempty-letters").with(omitEmpty),
	withoutIDs.vary("from-minus-one", "$index", "$index-1", "$commit", "$commit-1", "$match", "$match-1", "$logterm", "<$logterm|-1>"),
	withoutIDs.vary("commit-counts", "$index", "$index-1", "match_index", "next_index"),
	paper.vary("dummy-is-sent", "$index", "$index+1", "$commit", "$commit+1").with(func(s *style) { s.dummy = `{"term":0,"op":null}` }),
	paper.vary("votes-count-the-dummy", "last_log_index:$index", "last_log_index:$index+1"),
	paper.vary("optional-indexes", "$index", "<$index-1|null>", "$logterm", "<$logterm|null>", "$commit", "$commit-1"),
	paper.vary("unsigned-indexes", "$index", "<$index-1|0>"),
	paper.vary("junk-term", "$logterm", "<$logterm|$term>"),
	paper.vary("strings-and-floats", "$term", `"$term"`, "$index", "$index.0", "$ok", "<1|0>"),
	paper.vary("misspelt", "prev_log_index", "pervLogIdnex", "prev_log_term", "prevLogTemr", "leader_commit", "leaderCmomit", "entries:", "enties:", "success", "sucess"),
	paper.vary("pairs", "prev_log_index:$index, prev_log_term:$logterm", "prev:[$index,$logterm]", "last_log_index:$index, last_log_term:$logterm", "last:[$logterm,$index]"),
	paper.vary("parallel-lists", "entries:$entries", "commands:$entries, terms:$terms", paper.entry, "$command"),
	paper.vary("single-entry", "entries:$entries", "entry:$entry"),
	paper.vary("one-reply", "pre_vote_ok", "res", "request_vote_ok", "res", "append_entries_ok", "res", "install_snapshot_ok", "res"),
	withoutIDs.vary("one-reply-no-ids", "request_vote_ok", "res", "append_entries_ok", "res", "vote_granted", "success"),
	paper.vary("outcome-enum", "success:$ok", "status:<Ok|LogMismatch>", "vote_granted:$ok", "result:<granted|denied>"),
	paper.vary("outcome-code", "success:$ok", "code:<0|2>", "vote_granted:$ok", "voted_for:<$you|null>"),
	withoutIDs.vary("outcome-types", "append_entries_ok", "<ack|nack>", "success:$ok, match_index:$match", "<upto:$match|retry:$hint>").
		with(func(s *style) { s.voted = "type:<vote_for_you|vote_denied>, term:$term" }),
	paper.vary("outcome-errors").with(func(s *style) {
		s.voted = "in_reply_to:$re, type:<request_vote_ok, term:$term|error, code:11>"
		s.appended = "in_reply_to:$re, type:<append_entries_ok, term:$term|error, code:22>"
	}),
	paper.vary("outcome-with-detail", "success:$ok", "s:$ok, stale:false", "request_vote_ok", "grant_vote", "vote_granted", "g"),
	paper.vary("misleading-types", "append_entries_ok", "proposed", "append_entries", "forward_log", "request_vote_ok", "promise", "request_vote", "prepare"),
	paper.vary("jargon", "request_vote_ok", "endorse", "request_vote", "canvass", "append_entries_ok", "receipt", "append_entries", "ship", "term:", "era:",
		"candidate_id", "who", "last_log_index", "tip", "last_log_", "tip_", "prev_log_index", "after", "prev_log_", "after_", "entries:", "batch:",
		"leader_commit", "safe", "success", "took", "vote_granted", "aye", "msg_id:$id", "seq:$id", "in_reply_to", "re", "last_included_", "upto_"),
	withoutIDs.vary("outcome-in-match", "success:$ok, match_index:$match", "match:<$match|-1>"),
	withoutIDs.vary("echoes", "match_index:$match", "prev_log_index:$prev, n_entries:$count"),
	withoutIDs.vary("constant-ids", " term:$term", "term:$term, msg_id:1", "$ok", "$ok, in_reply_to:1"),
	paper.vary("own-ids", "msg_id", "nonce", "in_reply_to", "echo"),
	paper.vary("pre-vote-flag", "pre_vote_ok", "request_vote_ok", "pre_vote,", "request_vote, is_pre:true,"),
	paper.vary("unnamed-pre-vote-flag", "pre_vote_ok", "request_vote_ok", "pre_vote,", "request_vote, binding:false,", "request_vote,", "request_vote, binding:true,"),
	paper.vary("pre-vote-phase", "pre_vote_ok", "request_vote_ok", "pre_vote,", "request_vote, phase:1,", "request_vote,", "request_vote, phase:2,"),
	withoutIDs.vary("unnamed-pre-vote", "pre_vote", "test_vote"),
	withoutIDs.vary("heartbeats").with(func(s *style) {
		s.heartbeat = "type:pulse, term:$term, prev_log_index:$index, prev_log_term:$logterm, leader_commit:$commit"
	}),
	paper.vary("heartbeats-with-replies").with(func(s *style) {
		s.heartbeat = "type:heartbeat, term:$term, prev_log_index:$index, prev_log_term:$logterm, leader_commit:$commit"
		s.beaten = "type:heartbeat_ack, term:$term, ok:$ok"
	}),
	paper.vary("json-in-a-string").with(func(s *style) {
		s.wrap = func(body string) string { return fmt.Sprintf(`{"type":"raft","data":%q}`, body) }
	}),
	withoutIDs.vary("base64").with(func(s *style) {
		s.wrap = func(body string) string {
			return fmt.Sprintf(`{"type":"raft","data":%q}`, base64.StdEncoding.EncodeToString([]byte(body)))
		}
	}),
	{
		name:   "kleppmann",
		vote:   "type:VoteRequest, cId:$from, cTerm:$term, cLogLength:$index, cLogTerm:$logterm",
		voted:  "type:VoteResponse, voterId:$from, term:$term, granted:$ok",
		append: "type:LogRequest, leaderId:$from, term:$term, prefixLen:$index, prefixTerm:$logterm, leaderCommit:$commit, suffix:$entries",
		entry:  "{msg:$command, term:$term}", appended: "type:LogResponse, follower:$from, term:$term, ack:$match, success:$ok",
	},
	{
		name:   "rust",
		vote:   "type:raft, term:$term, rpc:{Campaign:{last:{index:$index, term:$logterm}}}",
		voted:  "type:raft, term:$term, rpc:{CampaignResponse:{vote:$ok}}",
		append: "type:raft, term:$term, rpc:{Append:{base_index:$index, base_term:$logterm, entries:$entries, commit:$commit}}",
		entry:  "{command:$command, term:$term}", appended: "type:raft, term:$term, rpc:{AppendResponse:{<Ok:{match_index:$match}|Err:{hint:$hint}>}}",
	},
	{
		name:   "untagged",
		vote:   "type:raft, term:$term, lastLogIndex:$index, lastLogTerm:$logterm",
		voted:  "type:raft, term:$term, voteGranted:$ok",
		append: "type:raft, term:$term, prevLogIndex:$index, prevLogTerm:$logterm, entries:$entries, leaderCommit:$commit",
		entry:  "[$term, $command]", appended: "type:raft, term:$term, success:$ok, matchIndex:$match",
	},
	{
		name:     "one-struct",
		vote:     "type:RV, term:$term, lastIndex:$index, lastTerm:$logterm, prevIndex:0, prevTerm:0, entries:null, commit:0, granted:false, success:false, match:0",
		voted:    "type:RVR, term:$term, lastIndex:0, lastTerm:0, prevIndex:0, prevTerm:0, entries:null, commit:0, granted:$ok, success:false, match:0",
		append:   "type:AE, term:$term, lastIndex:0, lastTerm:0, prevIndex:$index, prevTerm:$logterm, entries:$entries, commit:$commit, granted:false, success:false, match:0",
		appended: "type:AER, term:$term, lastIndex:0, lastTerm:0, prevIndex:0, prevTerm:0, entries:null, commit:0, granted:false, success:$ok, match:$match",
		entry:    "[$term, $command]",
	},
	{
		name:   "german",
		vote:   "type:wahl, msg_id:$id, amtszeit:$term, absender:$from, länge:$index+1, letzte:$logterm",
		voted:  "type:stimme, in_reply_to:$re, amtszeit:$term, abgelehnt:<false|true>",
		append: "type:anhängen, msg_id:$id, amtszeit:$term, absender:$from, stelle:$index+1, davor:$logterm, einträge:$entries, fest:$commit+1",
		entry:  "{befehl:$command, amtszeit:$term}", appended: "type:<angehängt|verworfen>, in_reply_to:$re, amtszeit:$term",
	},
	{
		name: "tuples",
		vote: "type:m, m:[ask, $term, $index, $logterm]", voted: "type:m, m:[tell, $term, $ok]",
		append: "type:m, m:[push, $term, $index, $logterm, $entries, $commit]", appended: "type:m, m:[pushed, $term, $ok, $match]",
		entry: "[$term, $command]",
	},
	paper.vary("two-fields-called-term", " term:$term,", " hdr:{term:$term},", "prev_log_index:$index, prev_log_term:$logterm", "after:{pos:$index, term:$logterm}",
		"leader_commit", "durable", "append_entries_ok", "synced", "append_entries", "sync"),
	paper.vary("chunks", "data:$data", "offset:$id, done:false, data:$data"),
	paper.resending("dummy-is-resent", resendsDummy, 1),
	withoutIDs.resending("dummy-0-is-resent", resendsDummy, 0),
	paper.resending("previous-is-resent", resendsPrevious, 1),
}

func TestAResentPlaceholderShiftsNoIndex(t *testing.T) {
	placeholders := []string{
		`{"term":0,"op":null}`, `{"term":0,"op":{"type":"","key":0,"value":0,"from":0,"to":0}}`,
		`{"term":0,"op":{"type":"read","key":0}}`, `{"term":0,"op":{"type":"no-op"}}`,
	}
	for _, when := range []resends{resendsDummy, resendsDummyAfterTerm1, resendsPrevious} {
		for _, empty := range []int{1, 0} {
			for seed := range uint64(len(placeholders)) {
				s := []style{paper, withoutIDs}[seed/2%2].resending("resent", when, empty)
				s.dummy = placeholders[seed]
				r := simulate(seed, s.allow(testraft.Variant(seed))).write(s)
				d, v := decode(&r.Trace, nil)
				name := fmt.Sprintf("case %d, placeholder at %d, seed %d", when, empty, seed)
				if d.EmptyIndex() != empty || v != nil {
					t.Errorf("%s: an empty log ends at %d; %+v", name, d.EmptyIndex(), v)
					continue
				}
				for _, e := range filter(r.Events, func(e trace.Event) bool { return e.Kind == trace.Sent }) {
					if wrong, _ := r.compare(e.Message); wrong != "" {
						t.Errorf("%s: wrong %s: %s is read as %+v", name, wrong, e.Message.Body, e.Message.RPC)
						break
					}
				}
			}
		}
	}
}

func TestEveryStyleIsUnderstoodAndNoStartOfARunIsAccused(t *testing.T) {
	skip.Long(t)
	for i, s := range styles {
		for n := range *seeds {
			t.Run(fmt.Sprint(s.name, "/", n), func(t *testing.T) {
				seed := 1000*uint64(i) + n
				options := s.allow(testraft.Variant(seed))
				r := simulate(seed, options).write(s)
				var d *Dialect
				fail := func(format string, args ...any) {
					t.Fatalf("%s\n%+v\n%sreplay: -run '%s$' -seeds %d", fmt.Sprintf(format, args...), options, d.File(), t.Name(), n+1)
				}
				for _, events := range []int{6, 12, 25, 50, 100, 200, 500, len(r.Events)} {
					inferred, v := decode(&trace.Trace{Nodes: r.Nodes, Events: r.Events[:min(events, len(r.Events))]}, nil)
					if d = inferred; v != nil {
						fail("after %d events: %s", events, v.What)
					}
				}
				gaps := map[string]int{}
				for _, e := range filter(r.Events, func(e trace.Event) bool { return e.Kind == trace.Sent }) {
					wrong, lacking := r.compare(e.Message)
					if wrong != "" {
						fail("wrong %s: %s is read as %+v", wrong, e.Message.Body, e.Message.RPC)
					}
					// A request may be too old to be listed, and a reply may fit several.
					if gaps[lacking]++; lacking != "" && lacking != "request" && (r.truth[e.Seq].IsRequest() || gaps[lacking] > len(r.truth)/10) {
						fail("no %s in %s", lacking, e.Message.Body)
					}
				}
			})
		}
	}
}

func TestAPlaceholderThatFitsBothReadingsLeavesTheIndexesUnknown(t *testing.T) {
	// The votes say that an empty log ends at 1, and the appends go on as if it ended at 2.
	s := paper.vary("unclear", "last_log_index:$index", "last_log_index:$index+1", "prev_log_index:$index", "prev_log_index:$index+2")
	s.dummy = `{"term":0,"op":null}`
	d, v := decode(&simulate(0, testraft.Options{}).write(s).Trace, nil)
	if said := strings.Join(d.Describe(), "\n"); v != nil || strings.Contains(said, "ends at 2") || !strings.Contains(said, "the previous index") {
		t.Errorf("%s\n%+v", said, v)
	}
}

// The mistakes that are easiest to take for a way of writing messages.
func TestAMistakeIsNamedInAnyStyle(t *testing.T) {
	skip.Long(t)
	for _, mistake := range []testraft.Mistake{
		testraft.KeepsOldTerm, testraft.AcceptsOldTerm, testraft.UncheckedHeartbeats, testraft.MatchFromOwnLog, testraft.RewritesEntry, testraft.NoLogComparison,
	} {
		named := map[string]int{}
		for seed := uint64(0); named[paper.name] < 2; seed++ {
			if seed == 200 {
				t.Fatalf("%s is not found in the paper's style", mistake)
			}
			r := simulate(seed, testraft.Options{Mistake: mistake, BatchMax: 1, Pipeline: mistake == testraft.UncheckedHeartbeats})
			if _, want := decode(&r.write(paper).Trace, nil); want != nil {
				for _, s := range styles {
					if named[s.name] == 0 || s.name == paper.name {
						_, got := decode(&r.write(s).Trace, nil)
						named[s.name] += oneIf(got != nil && got.Rule == want.Rule)
					}
				}
			}
		}
		for _, s := range styles {
			// A reply without an outcome of its own says yes by having the request's term.
			isImplied := s.name == "outcome-errors" || s.name == "outcome-in-match" || s.name == "german"
			if named[s.name] == 0 && !(isImplied && (mistake == testraft.AcceptsOldTerm || mistake == testraft.KeepsOldTerm)) {
				t.Errorf("%s is not named in the style %s", mistake, s.name)
			}
		}
	}
}
