package session

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// exchange sends an encoded request with one command, as a worker does, and returns the frame and its size.
func exchange(t *testing.T, s *Session, c *sessionpb.Command, omitKnown bool) (*sessionpb.Frame, int) {
	t.Helper()
	request, err := proto.Marshal(&sessionpb.Request{Commands: []*sessionpb.Command{c}, OmitKnownActions: omitKnown})
	if err != nil {
		t.Fatal(err)
	}
	encoded := s.HandleBytes(request, func(int64) func() bool { return forever })
	frame := &sessionpb.Frame{}
	if err := proto.Unmarshal(encoded, frame); err != nil {
		t.Fatal(err)
	}
	return frame, proto.Size(frame.GetBranchList())
}

func newRun() *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{}}}
}

func TestAViewerThatAsksGetsEachActionOnceAndOthersGetAllEveryTime(t *testing.T) {
	asking, other := New("test"), New("test")
	exchange(t, asking, newRun(), true)
	exchange(t, other, newRun(), false)
	var sizes []int
	for i := range 900 {
		c := put(1, fmt.Sprintf("k%03d", i), "v")
		_, size := exchange(t, asking, c, true)
		sizes = append(sizes, size)
		if i >= 100 {
			continue
		}
		frame, _ := exchange(t, other, c, false)
		want := &sessionpb.BranchList{BranchId: 1, Branches: []*sessionpb.Branch{{
			Id: 1, Actions: uint32(i + 1), HeadSeq: frame.GetStatus().GetHeadSeq(),
			Run: &sessionpb.Run{Version: "test", Config: other.Run().GetConfig(), Actions: other.Run().GetActions()},
		}}}
		if got := frame.GetBranchList(); !proto.Equal(got, want) || len(got.GetBranches()[0].GetRun().GetActions()) != i+1 {
			t.Fatalf("after %d actions, the list is %v", i+1, got)
		}
	}
	// Only numbers get longer.
	if sizes[899] > sizes[49]+4 {
		t.Errorf("the list has %d bytes after the 50th action, and %d after the 900th", sizes[49], sizes[899])
	}
}

// completeList puts into a list what the source has left out, as docs/protocol.md says.
func completeList(list, previous *sessionpb.BranchList) {
	for i, b := range list.GetBranches() {
		switch {
		case b.GetRun() == nil:
			b.Run = previous.GetBranches()[i].GetRun()
		case b.GetActionsKnown() > 0:
			b.Run.Actions = slices.Concat(previous.GetBranches()[i].GetRun().GetActions()[:b.GetActionsKnown()], b.Run.Actions)
		case b.GetActionsOfParent() > 0:
			b.Run.Actions = slices.Concat(list.GetBranches()[b.GetParentId()-1].GetRun().GetActions()[:b.GetActionsOfParent()], b.Run.Actions)
		}
		b.ActionsKnown, b.ActionsOfParent = 0, 0
	}
}

func TestShortListsSayTheSameAsCompleteOnesWhateverTheViewerDoes(t *testing.T) {
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			asking, other := New("test"), New("test")
			var previous *sessionpb.BranchList
			c := newRun()
			for i := range 150 {
				got, _ := exchange(t, asking, c, r.Uint64N(10) > 0)
				want, _ := exchange(t, other, c, false)
				if list := c.GetSetBranches(); list != nil && got.GetReplies()[0].GetFailure() == "" {
					previous = list
				}
				if list := got.GetBranchList(); list != nil {
					completeList(list, previous)
					previous = list
				}
				if !proto.Equal(got, want) {
					t.Fatalf("command %d, %v: the list is\n%v\nwant\n%v", i, c, got.GetBranchList(), want.GetBranchList())
				}
				switch n := r.Uint64N(40); {
				case n == 0:
					c = newRun()
				case n < 4:
					c = &sessionpb.Command{Command: &sessionpb.Command_SetBranches{SetBranches: previous}}
				case n < 8:
					c = &sessionpb.Command{Command: &sessionpb.Command_SwitchBranch{SwitchBranch: &sessionpb.SwitchBranch{
						BranchId: 1 + uint32(r.Uint64N(uint64(len(previous.GetBranches()))))}}}
				case n < 16:
					c = seek(1 + r.Uint64N(got.GetStatus().GetHeadSeq()))
					c.GetSeek().Future = sessionpb.Future(r.Uint64N(4))
				case n < 22:
					c = step(sessionpb.StepUnit_STEP_UNIT_TICK, 0)
				default:
					c = put(1, fmt.Sprint("k", i), "v")
				}
			}
		})
	}
}

func TestAViewersListMayOnlyReferToActionsThatTheParentOrTheSessionHas(t *testing.T) {
	s := New("test")
	exchange(t, s, newRun(), false)
	frame, _ := exchange(t, s, put(1, "a", "b"), false)
	first := frame.GetBranchList().GetBranches()[0]
	const damaged = "branch 2 of the list is damaged"
	for _, test := range []struct {
		ofParent, known uint32
		failure         string
	}{{2, 0, damaged}, {0, 2, damaged}, {1, 1, damaged}, {0, 1, ""}, {1, 0, ""}} {
		second := &sessionpb.Branch{
			Id: 2, ParentId: 1, ActionsOfParent: test.ofParent, ActionsKnown: test.known, Run: &sessionpb.Run{Config: first.GetRun().GetConfig()}}
		list := &sessionpb.BranchList{BranchId: 2, Branches: []*sessionpb.Branch{first, second}}
		frame, _ := exchange(t, s, &sessionpb.Command{Command: &sessionpb.Command_SetBranches{SetBranches: list}}, true)
		if got := frame.GetReplies()[0].GetFailure(); got != test.failure {
			t.Errorf("%+v: the failure is %q", test, got)
		}
	}
	if s.world.branch.id != 2 || len(s.Run().GetActions()) != 1 {
		t.Errorf("the session is on branch %d with %d actions", s.world.branch.id, len(s.Run().GetActions()))
	}
}

func switchTo(id uint32) *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_SwitchBranch{SwitchBranch: &sessionpb.SwitchBranch{BranchId: id}}}
}

// viewerWithBranches has three branches, each of which begins in the one before it.
func viewerWithBranches(t *testing.T) *viewer {
	v := newViewer(t)
	leader := v.elect()
	for i, city := range []string{"Kyoto", "Oslo", "Lima"} {
		if i > 0 {
			v.must(seek(uint64(len(v.events)) - 20))
		}
		v.must(put(leader, "city", city))
		v.must(playAt(ppm))
		v.play(300_000)
	}
	return v
}

// resetTo returns the command that takes another session to where a viewer is.
func resetTo(v *viewer) *sessionpb.Command {
	reset := &sessionpb.Reset{Run: v.run(), RestorePosition: true, Branches: v.s.branchList()}
	return proto.CloneOf(&sessionpb.Command{Command: &sessionpb.Command_Reset_{Reset_: reset}})
}

func TestARunThatIsResetWithItsBranchesRepeatsEachOfThem(t *testing.T) {
	v := viewerWithBranches(t)
	for current := uint32(1); current <= 3; current++ {
		v.must(switchTo(current))
		other := newViewer(t)
		other.must(resetTo(v))
		if got, want := other.frame.GetBranchList(), v.s.branchList(); !proto.Equal(got, want) {
			t.Fatalf("the branches are\n%v\nand should be\n%v", got, want)
		}
		for _, id := range []uint32{current, 1, 3, 2} {
			v.must(switchTo(id))
			other.must(switchTo(id))
			if v.hash() != other.hash() {
				t.Errorf("after a reset on branch %d, branch %d has another hash", current, id)
			}
		}
	}
}

func TestAResetWithBranchesOfAnotherRunChangesNothing(t *testing.T) {
	v := viewerWithBranches(t)
	before := v.s.branchList()
	for want, damage := range map[string]func(*sessionpb.BranchList){
		"the list of branches is incomplete": func(l *sessionpb.BranchList) { l.BranchId = 4 },
		"branch 1 does not match the run":    func(l *sessionpb.BranchList) { l.BranchId = 1 },
		"branch 2 of the list is damaged":    func(l *sessionpb.BranchList) { l.Branches[1].ParentId = 2 },
		"branch 2 does not match the run":    func(l *sessionpb.BranchList) { l.Branches[1].Run.Config.Seed++ },
	} {
		reset := resetTo(v)
		damage(reset.GetReset_().GetBranches())
		if got := v.try(reset).GetFailure(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if !proto.Equal(v.s.branchList(), before) {
			t.Fatalf("the branches have changed, although %s", want)
		}
	}
}
